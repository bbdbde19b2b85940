import { base64Of } from '../../snippets/call.ts'
import { escapeLineSeparators, onOneLine } from '../../../src/base/json.ts'
import { textOf } from '../values/bytes.ts'
import { byPath } from '../values/columns.ts'
import { fieldsOf } from '../values/json.ts'
import { unquoted } from '../../../src/base/filter/fields.ts'
import type { Received } from './messages.ts'

/** A line as `synod topic export` writes it. A JSON value is copied as text, so its numbers keep every digit. */
export function jsonLine(record: Received): string {
  const { topic, partition, offset, timestamp, key, keyBase64, form, value } = record
  const { contentType, headers, headersBase64 } = record
  const head = { topic, partition, offset, timestamp, key, keyBase64, contentType, headers, headersBase64 }
  const member =
    form === 'json'
      ? `,"value":${onOneLine(textOf(value))}`
      : form === 'text'
        ? `,"text":${JSON.stringify(textOf(value))}`
        : form && `,"base64":"${base64Of(value)}"`
  return escapeLineSeparators(`${JSON.stringify(head).slice(0, -1)}${member ?? ''}}\n`)
}

/** The first line of a CSV file. Its byte order mark makes spreadsheets read the file as UTF-8. */
export function csvHeader(columns: readonly string[]): string {
  const names = ['stored', 'timestamp', 'partition', 'offset', 'key', ...columns, 'form', 'value', 'headers']
  return `\ufeff${csvRow(names)}`
}

export function csvLine(record: Received, columns: readonly string[]): string {
  const { partition, offset, timestamp, appendedAt = timestamp, key, keyBase64, form, value } = record
  const text = form === 'bytes' ? base64Of(value) : textOf(value)
  const members = byPath(columns.length > 0 ? fieldsOf(text) : [])
  const cells = columns.map((name) =>
    (members.get(name) ?? []).map((field) => unquoted(field.text)).join(', '),
  )
  const headers = { ...record.headers, ...record.headersBase64 }
  return csvRow([
    appendedAt,
    timestamp,
    `${partition}`,
    `${offset}`,
    key ?? keyBase64 ?? '',
    ...cells,
    form === 'bytes' ? 'base64' : (form ?? 'tombstone'),
    text,
    Object.keys(headers).length > 0 ? JSON.stringify(headers) : '',
  ])
}

/** Matches where a spreadsheet could see a formula begin. Some also start a cell after a semicolon or a line break. */
const FORMULA = /(?<=^|[;\t\r\n])(?=[ "]*[=+@＝＋－＠-])|^(?=\s)/g

function csvRow(cells: readonly string[]): string {
  const safe = (cell: string): string => {
    // Prefix long integers with an apostrophe, because a spreadsheet would round them to 15 digits.
    if (/^-?\d+(?:\.\d+)?$/.test(cell)) return /^-?\d{16,}$/.test(cell) ? `'${cell}` : cell
    return `"${cell.replaceAll(FORMULA, "'").replaceAll('"', '""')}"`
  }
  return `${cells.map(safe).join(',')}\r\n`
}
