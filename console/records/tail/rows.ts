import { bytesText } from '../../ui/format.ts'
import { textOf } from '../values/bytes.ts'
import { fits, type Column } from '../values/columns.ts'
import type { Term } from '../values/filter.ts'
import { flatMembers, inline, unquoted, type JsonToken, type Token } from '../values/json.ts'
import { marked, type Searchable } from '../values/match.ts'
import type { Received, RecordRow } from './messages.ts'

/** With these limits, a ring of 5,000 entries stays below 16 MB, however large the records are. */
const VALUE_BYTES_MAX = 1_024
const LABEL_CHARACTERS_MAX = 100
/** More than a wide screen shows in one line. */
const LINE_CHARACTERS_MAX = 200
const CONTEXT_CHARACTERS = 24

/** As much of a record as a row can show. */
export interface Entry {
  readonly partition: number
  readonly offset: number
  readonly timeMs: number
  readonly key: string
  readonly form: Received['form']
  readonly size: number
  /** The beginning of the value, or the content type of bytes. */
  readonly head: string
}

export function entryOf(record: Received): Entry {
  const { partition, offset, form, value } = record
  return {
    partition,
    offset,
    timeMs: Date.parse(record.timestamp),
    key: shortened(record.key ?? record.keyBase64 ?? ''),
    form,
    size: value.length,
    head: form === 'bytes' ? shortened(record.contentType ?? 'binary') : textOf(value, VALUE_BYTES_MAX),
  }
}

/** A slice would keep the whole string in memory. */
function shortened(text: string): string {
  return text.length <= LABEL_CHARACTERS_MAX ? text : Array.from(text).slice(0, LABEL_CHARACTERS_MAX).join('')
}

export function searchable({ key, headers, form, value }: Received): Searchable {
  return { key, headers, text: form === 'bytes' ? '' : textOf(value), isJson: form === 'json' }
}

export function membersOf({ form, size, head }: Entry): Map<string, JsonToken> | undefined {
  return form === 'json' && size <= VALUE_BYTES_MAX ? flatMembers(head) : undefined
}

export function rowOf(entry: Entry, columns: readonly Column[], terms: readonly Term[]): RecordRow {
  const { partition, offset, timeMs } = entry
  const names = columns.map(({ name }) => name)
  const members = names.length > 0 ? membersOf(entry) : undefined
  const hasColumns = fits(members, names)
  const cellOf = (token: JsonToken) => marked(terms, { ...token, kind: 'plain', text: unquoted(token.text) })
  const cells = hasColumns ? names.map((name) => cellOf(members.get(name)!)) : [lineOf(entry, terms)]
  const key = entry.key === '' ? [] : marked(terms, { kind: 'plain', text: entry.key }, true)
  return { partition, offset, timeMs, key, cells, hasColumns }
}

function lineOf({ form, size, head }: Entry, terms: readonly Term[]): Token[] {
  if (form === undefined) return [{ kind: 'punctuation', text: 'tombstone' }]
  if (form === 'bytes') return [{ kind: 'punctuation', text: `${bytesText(size)} ${head}` }]
  if (size === 0) return [{ kind: 'punctuation', text: 'empty' }]
  const tokens = form === 'text' ? [{ kind: 'plain', text: head } as const] : [...inline(head)]
  return excerpt(tokens.flatMap((token) => marked(terms, token)))
}

/** As much as fits a line. It begins shortly before the first match, if that would be out of sight. */
function excerpt(tokens: readonly Token[]): Token[] {
  const before = tokens.slice(
    0,
    Math.max(
      0,
      tokens.findIndex(({ isMarked }) => isMarked),
    ),
  )
  const matchAt = before.reduce((sum, { text }) => sum + text.length, 0)
  const start = matchAt > 2 * CONTEXT_CHARACTERS ? matchAt - CONTEXT_CHARACTERS : 0
  const line: Token[] = start > 0 ? [{ kind: 'punctuation', text: '…' }] : []
  let at = -start
  for (const token of tokens) {
    const text = token.text.slice(Math.max(0, -at), Math.max(0, LINE_CHARACTERS_MAX - at))
    if (text !== '') line.push({ ...token, text })
    at += token.text.length
  }
  return line
}
