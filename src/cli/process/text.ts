// Formats numbers, tables and records for display.
import type { SynodRecord } from 'synod-client'
import { memberSources } from '../../base/codec/json-syntax.ts'
import { listText } from '../../base/display/words.ts'
import { isJsonObject } from '../../base/json.ts'
import { amountText } from '../../base/sizes.ts'
import { outColors } from './output.ts'

const LINE_LENGTH = 80

/** Formats a table with columns as wide as their widest cell. */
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

/** 'a, b and c', or 'a, b, c and 7 more'. */
export function namesText(names: readonly string[]): string {
  return listText(names.length > 4 ? [...names.slice(0, 3), `${names.length - 3} more`] : names)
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
    const text = typeof value === 'number' ? amountText(name, value) : JSON.stringify(value)
    const setting = `${name}=${isJsonObject(value) ? '{…}' : text}`
    const longer = `${lines.at(-1)}  ${setting}`
    if (lines.length > 0 && longer.length <= LINE_LENGTH) lines[lines.length - 1] = longer
    else lines.push(setting)
  }
  return lines.join('\n')
}

/** Formats a record as `partition@offset key value`. A key with spaces is in quotes. */
export function recordText(line: string): string {
  return printable(plainText(line))
}

function plainText(line: string): string {
  const record = JSON.parse(line) as SynodRecord
  const position = `${record.partition}@${record.offset}`
  const keyText = record.keyBase64 === undefined ? record.key : `base64:${record.keyBase64}`
  const key =
    typeof keyText === 'string' ? `${/^$|^"|\s/.test(keyText) ? JSON.stringify(keyText) : keyText} ` : ''
  if (record.text !== undefined) return `${position} ${key}${record.text}`
  if (record.base64 !== undefined) return `${position} ${key}base64:${record.base64}`
  if (record.value === undefined) return `${position} ${key}(tombstone)`
  return `${position} ${key}${memberSources(line).get('value')}`
}
