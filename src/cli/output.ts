import pc from 'picocolors'
import { escapeLineSeparators } from '../types/json-line.ts'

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

export function processOutput(): Output {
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
