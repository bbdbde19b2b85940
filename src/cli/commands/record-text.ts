import { memberSources } from '../json-members.ts'

interface RecordLine {
  readonly partition: number
  readonly offset: number
  readonly key?: string | null
  readonly keyBase64?: string
  readonly value?: unknown
  readonly text?: string
  readonly base64?: string
}

/**
 * Formats a record as `partition@offset key value`. Records are untrusted, so control characters are escaped: ESC
 * becomes `\x1b`.
 */
export function recordText(line: string): string {
  return plainText(line).replaceAll(/(?![\t\n])\p{Cc}/gu, (control) => {
    const code = control.charCodeAt(0).toString(16).padStart(2, '0')
    return `\\x${code}`
  })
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
