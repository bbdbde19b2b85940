import { memberSources } from '../../base/codec/json-syntax.ts'
import { printable } from './output.ts'

interface RecordLine {
  readonly partition: number
  readonly offset: number
  readonly key?: string | null
  readonly keyBase64?: string
  readonly value?: unknown
  readonly text?: string
  readonly base64?: string
}

/** Formats a record as `partition@offset key value`. */
export function recordText(line: string): string {
  return printable(plainText(line))
}

function plainText(line: string): string {
  const record = JSON.parse(line) as RecordLine
  const place = `${record.partition}@${record.offset}`
  const keyText = record.keyBase64 === undefined ? record.key : `base64:${record.keyBase64}`
  const key = typeof keyText === 'string' ? `${keyText} ` : ''
  if (record.text !== undefined) return `${place} ${key}${record.text}`
  if (record.base64 !== undefined) return `${place} ${key}base64:${record.base64}`
  if (record.value === undefined) return `${place} ${key}(tombstone)`
  return `${place} ${key}${memberSources(line).get('value')}`
}
