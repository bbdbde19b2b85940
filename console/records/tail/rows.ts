import { bytesText } from '../../ui/format.ts'
import { textOf } from '../values/bytes.ts'
import { byPath, type Members } from '../values/columns.ts'
import type { Term } from '../../../src/base/filter/parse.ts'
import { fieldsOf, inline, isContainer, type Field, type JsonToken, type Token } from '../values/json.ts'
import { unquoted } from '../../../src/base/filter/fields.ts'
import { marked } from '../values/marks.ts'
import type { Received, RecordRow } from './messages.ts'
import { keyOf, timesOf } from './received.ts'

/** The most bytes of a value that a row keeps. With these limits, 5,000 buffered rows stay below 32 MB for any record size. */
const VALUE_BYTES_MAX = 2_048
const LABEL_CHARACTERS_MAX = 100
const CELL_VALUES_MAX = 5
/** The most characters of a value in a row, which is more than a wide screen can show. */
const LINE_CHARACTERS_MAX = 200
const CONTEXT_CHARACTERS = 24
/** Matches strings that are empty or look like another JSON value, such as "42". They keep their quotes in a cell. */
const AMBIGUOUS = /^(?:|-?\d[\d.e+-]*|true|false|null|\{\}|\[\])$/i

/** As much of a record as a row can show. */
export interface Entry extends Pick<RecordRow, 'partition' | 'offset' | 'storedMs' | 'producerMs'> {
  readonly key: string | undefined
  readonly form: Received['form']
  readonly size: number
  /** The beginning of the value or, for a binary value, its content type. */
  readonly head: string
  /** For a value longer than `head`: the excerpt with the filter's match, and the fields of the chosen columns. */
  readonly beyond: { readonly line: Token[] | undefined; readonly members: Members } | undefined
}

export function entryOf(record: Received, terms: readonly Term[], chosen: readonly string[]): Entry {
  const { partition, offset, form, value } = record
  const key = keyOf(record)
  const isLong = form !== 'bytes' && value.length > VALUE_BYTES_MAX
  return {
    partition,
    offset,
    ...timesOf(record),
    key: key && shortened(key),
    form,
    size: value.length,
    head: form === 'bytes' ? shortened(record.contentType ?? 'binary') : textOf(value, VALUE_BYTES_MAX),
    beyond: isLong ? beyondHead(record, terms, chosen) : undefined,
  }
}

function beyondHead({ form, value }: Received, terms: readonly Term[], chosen: readonly string[]) {
  const text = terms.length + chosen.length > 0 ? textOf(value) : ''
  const all = byPath(chosen.length > 0 ? fieldsOf(text) : [])
  const members = chosen.flatMap((name) =>
    (all.get(name) ?? []).slice(0, CELL_VALUES_MAX + 1).map((field) => ({
      ...field,
      text:
        field.text.length > LINE_CHARACTERS_MAX
          ? JSON.stringify(shortened(unquoted(field.text)))
          : field.text,
    })),
  )
  // Copy the strings, because a substring would keep the whole value in memory.
  return structuredClone({
    line: terms.length > 0 ? excerpt(tokensOf(form, text), terms) : undefined,
    members: byPath(members),
  })
}

/** Truncates a long text. It builds a new string, because a substring would keep the whole original in memory. */
function shortened(text: string): string {
  if (text.length <= LABEL_CHARACTERS_MAX) return text
  return `${Array.from(text.slice(0, 2 * LABEL_CHARACTERS_MAX))
    .slice(0, LABEL_CHARACTERS_MAX)
    .join('')}…`
}

/** The JSON fields for a row's columns. Automatic columns replace the whole value, so they require it to be just one JSON object. */
export function membersOf({ form, head, beyond }: Entry, isChosen: boolean): Members | undefined {
  if (beyond !== undefined) return isChosen ? beyond.members : undefined
  const isWanted = isChosen ? form !== 'bytes' : /^\s*\{/.test(head) && (form === 'json' || isContainer(head))
  return isWanted ? byPath(fieldsOf(head)) : undefined
}

/** Without `cells`, the row shows the value in one line. */
export function rowOf(
  entry: Entry,
  cells: readonly (readonly Field[])[] | undefined,
  terms: readonly Term[],
): RecordRow {
  const { partition, offset, storedMs, producerMs, key } = entry
  return {
    partition,
    offset,
    storedMs,
    producerMs,
    key:
      key === undefined
        ? []
        : key === ''
          ? remark('empty')
          : marked(terms, { kind: 'plain', text: key }, true),
    cells: cells?.map((cell) => cellOf(cell, terms)) ?? [lineOf(entry, terms)],
    hasColumns: cells !== undefined,
  }
}

const remark = (text: string): Token[] => [{ kind: 'remark', text }]

function cellOf(fields: readonly Field[], terms: readonly Term[]): Token[] {
  if (fields.length === 0) return remark('–')
  const tokens = fields.slice(0, CELL_VALUES_MAX).flatMap((field, index): Token[] => {
    const bare = unquoted(field.text)
    const isBare = field.kind === 'string' && !AMBIGUOUS.test(bare) && !bare.startsWith('"')
    const kind = isBare || field.kind === 'number' ? 'plain' : field.kind
    const shown = marked(terms, { ...field, kind, text: shortened(isBare ? bare : field.text) })
    return index === 0 ? shown : [{ kind: 'remark', text: '·' }, ...shown]
  })
  return fields.length > CELL_VALUES_MAX ? [...tokens, ...remark('and more')] : tokens
}

function lineOf({ form, size, head, beyond }: Entry, terms: readonly Term[]): Token[] {
  if (form === undefined) return remark('tombstone')
  if (form === 'bytes') return [...remark(bytesText(size)), { kind: 'punctuation', text: head }]
  if (size === 0) return remark('empty')
  return beyond?.line ?? excerpt(tokensOf(form, head), terms)
}

function tokensOf(form: Received['form'], text: string): Iterable<JsonToken> {
  return form === 'json' || isContainer(text) ? inline(text) : [{ kind: 'plain', text }]
}

/** An excerpt of the value that fits one line. It begins shortly before the first match, if that would be out of sight. */
function excerpt(source: Iterable<JsonToken>, terms: readonly Term[]): Token[] {
  const tokens: Token[] = []
  let matchAt = terms.length === 0 ? 0 : undefined
  let length = 0
  for (const token of source) {
    for (const piece of marked(terms, token)) {
      if (piece.isMarked) matchAt ??= length
      tokens.push(piece)
      length += piece.text.length
    }
    if (length > (matchAt ?? Infinity) + LINE_CHARACTERS_MAX) break
  }
  const start = matchAt !== undefined && matchAt > 2 * CONTEXT_CHARACTERS ? matchAt - CONTEXT_CHARACTERS : 0
  const line: Token[] = start > 0 ? remark('…') : []
  let at = -start
  for (const token of tokens) {
    const text = token.text.slice(Math.max(0, -at), Math.max(0, LINE_CHARACTERS_MAX - at))
    // Drop half of a surrogate pair at a cut, which would otherwise be shown as an escape code.
    const whole = text === token.text ? text : text.replaceAll(/^\p{Cs}|\p{Cs}$/gu, '')
    if (whole !== '') line.push({ ...token, text: whole })
    at += token.text.length
  }
  return at > LINE_CHARACTERS_MAX ? [...line, ...remark('…')] : line
}
