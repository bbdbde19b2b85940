import pc from 'picocolors'
import { escapeLineSeparators } from '../../base/json-line.ts'
import { EXIT } from './errors.ts'

const LINE_LENGTH = 80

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
  /** Writes a message for the user to standard error. */
  note(text: string): void
  /** Waits for standard output to drain, so that a slow reader applies backpressure. */
  drained(): Promise<void>
}

/** A closed pipe (`synod tail … | head`) is not an error. A server also survives a closed terminal or a full log disk. */
export function processOutput(isServer: boolean): Output {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // A worker has a listener of its own, because it must first give its records back.
    if (isServer || process.stdout.listenerCount('error') > 1) return
    if (error.code !== 'EPIPE') throw error
    process.exit(EXIT.ok)
  })
  return {
    line: (text) => void process.stdout.write(`${escapeLineSeparators(text)}\n`),
    note: (text) => void process.stderr.write(`${text}\n`),
    async drained() {
      if (!process.stdout.writableNeedDrain) return
      await new Promise<void>((resolve) => process.stdout.once('drain', resolve))
    },
  }
}

/** Columns as wide as their widest cell. */
export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = header.map((title, column) =>
    Math.max(title.length, ...rows.map((row) => row[column]?.length ?? 0)),
  )
  const format = (cells: readonly string[]): string =>
    cells
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd()
  return [outColors.bold(format(header)), ...rows.map(format)].join('\n')
}

/** 1536 -> '1.5 KiB'. */
export function bytesText(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
  let value = bytes
  let unit = 0
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024
    unit++
  }
  return `${unit === 0 ? value : value.toFixed(1)} ${units[unit]}`
}

export function countText(count: number, singular: string, plural = `${singular}s`): string {
  return `${count.toLocaleString('en')} ${count === 1 ? singular : plural}`
}

/** 90_000 -> '90 s'. Uses the largest unit that fits at least twice. */
export function durationText(ms: number): string {
  const units = { days: 86_400_000, h: 3_600_000, min: 60_000, s: 1_000 }
  const [unit, unitMs] = Object.entries(units).find(([, size]) => ms >= 2 * size) ?? ['ms', 1]
  return `${Math.round(ms / unitMs)} ${unit}`
}

/** Escapes the control characters of untrusted text, except tabs and line feeds: ESC becomes `\x1b`. */
export function printable(text: string): string {
  return text.replaceAll(
    /(?![\t\n])\p{Cc}/gu,
    (control) => `\\x${control.charCodeAt(0).toString(16).padStart(2, '0')}`,
  )
}

/** As many settings per line as fit into a terminal. */
export function settingsText(config: object): string {
  const lines: string[] = []
  for (const [name, value] of Object.entries(config)) {
    const setting = `${name}=${JSON.stringify(value)}`
    const longer = `${lines.at(-1)}  ${setting}`
    if (lines.length > 0 && longer.length <= LINE_LENGTH) lines[lines.length - 1] = longer
    else lines.push(setting)
  }
  return lines.join('\n')
}
