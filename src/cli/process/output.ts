import pc from 'picocolors'
import { escapeLineSeparators } from '../../base/json.ts'
import { EXIT } from './errors.ts'

/** Only terminals get colours. Pipes, logs and CI jobs get plain text. */
function colorsFor(stream: NodeJS.WriteStream) {
  const isWanted = stream.isTTY === true && (process.env['NO_COLOR'] ?? '') === ''
  return pc.createColors(isWanted)
}

export const outColors = colorsFor(process.stdout)
export const errorColors = colorsFor(process.stderr)

/** The output streams of a command. Tests replace them. */
export interface Output {
  /** Writes a result to standard output. */
  line(text: string): void
  /** Writes a result as it is, without a line break. */
  bytes(bytes: Uint8Array): void
  /** Writes a message for the user to standard error. */
  note(text: string): void
  /** Waits for standard output to drain, so that a slow reader applies backpressure. */
  drained(): Promise<void>
}

/** Output to stdout and stderr. A closed pipe (`synod tail … | head`) is no error, and a server survives any stdout error. */
export function processOutput(isServer: boolean): Output {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // `synod work` adds its own error listener, because it must release its records before it exits.
    if (isServer || process.stdout.listenerCount('error') > 1) return
    if (error.code !== 'EPIPE') throw error
    process.exit(EXIT.ok)
  })
  return {
    line: (text) => void process.stdout.write(`${escapeLineSeparators(text)}\n`),
    bytes: (bytes) => void process.stdout.write(bytes),
    note: (text) => void process.stderr.write(`${text}\n`),
    async drained() {
      if (!process.stdout.writableNeedDrain) return
      await new Promise<void>((resolve) => process.stdout.once('drain', resolve))
    },
  }
}
