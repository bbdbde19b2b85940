import { isUtf8 } from 'node:buffer'

import { SynodError } from '../../../base/errors.ts'
import { matchesFilter } from '../../../base/filter/match.ts'
import { parseFilter, type Term } from '../../../base/filter/parse.ts'
import { Searchable } from '../../../base/filter/searchable.ts'
import { invariant } from '../../../base/invariant.ts'
import type { StoredRecord, TextOrBytes } from './record.ts'
import type { Selection } from './selection-type.ts'

export const SELECTION_LIMITS = { keys: 100, keyPrefixes: 100, bytes: 16 * 1024 } as const
/**
 * A scan stops after `bytes` bytes or `ms` milliseconds, but the time limit applies only once it has covered `bytesInAnyTime`. Each record
 * counts as at least `recordBytesMin` bytes, because smaller ones are no faster to scan.
 */
export const SCAN_LIMITS = {
  bytes: 16 * 1024 * 1024,
  ms: 100,
  bytesInAnyTime: 256 * 1024,
  recordBytesMin: 32,
} as const

export type { Selection }

type SelectionCode = 'invalid-parameter' | 'invalid-field' | 'invalid-config'

const LONE_SURROGATE = /\p{Surrogate}/u

/**
 * Checks what a caller sent, and returns its canonical form: equal selections have equal JSON. Undefined if it selects all
 * records. Errors: `code`.
 */
export function parseSelection(
  given: Selection,
  code: SelectionCode = 'invalid-parameter',
): Selection | undefined {
  const { keys = [], keysBase64 = [], keyPrefixes = [], filter = '' } = given
  const reject = (detail: string, hint: string) => new SynodError(code, detail, { hint })
  const keyCount = keys.length + keysBase64.length
  if (keyCount > SELECTION_LIMITS.keys)
    throw reject(
      `The selection has ${keyCount} keys.`,
      `Name at most ${SELECTION_LIMITS.keys}, or use a prefix.`,
    )
  if (keyPrefixes.length > SELECTION_LIMITS.keyPrefixes)
    throw reject(
      `The selection has ${keyPrefixes.length} prefixes.`,
      `Name at most ${SELECTION_LIMITS.keyPrefixes}.`,
    )
  const texts = [...keys, ...keysBase64, ...keyPrefixes, filter]
  const byteCount = texts.reduce((sum, text) => sum + Buffer.byteLength(text), 0)
  if (byteCount > SELECTION_LIMITS.bytes)
    throw reject(
      `The selection has ${byteCount} bytes.`,
      `Its keys, prefixes and filter may have ${SELECTION_LIMITS.bytes} bytes together.`,
    )
  if (texts.some((text) => LONE_SURROGATE.test(text)))
    throw reject(
      'The selection is not valid Unicode.',
      'Remove the lone surrogate, or send the key as base64.',
    )
  if (keyPrefixes.includes(''))
    throw reject('A key prefix is empty.', 'To read all records, leave the prefix out.')
  const decoded = keysBase64.map((text) => {
    const key = Buffer.from(text, 'base64')
    // Validate by encoding again. The decoder would silently skip a space, which is how an unescaped '+' in a URL arrives.
    if (
      key.toString('base64url') ===
      text
        .replaceAll('+', '-')
        .replaceAll('/', '_')
        .replace(/={1,2}$/, '')
    )
      return key
    throw reject(`The key '${text.slice(0, 80)}' is not valid base64.`, 'In a URL, write + as %2B.')
  })
  const parsed = parseFilter(filter)
  if ('mistake' in parsed)
    throw reject(`The filter has a mistake at character ${parsed.position}.`, parsed.mistake)
  const selection = {
    ...selectionOfKeys([...keys, ...decoded]),
    ...(keyPrefixes.length > 0 && { keyPrefixes: sortedSet(keyPrefixes) }),
    ...(filter.trim() !== '' && { filter: filter.trim() }),
  }
  return Object.keys(selection).length === 0 ? undefined : selection
}

/** Selects these keys. There must be at least one. */
export function selectionOfKeys(keys: readonly TextOrBytes[]): Selection {
  const texts: string[] = []
  const binary: string[] = []
  for (const key of keys) {
    if (typeof key === 'string') texts.push(key)
    else if (isUtf8(key)) texts.push(Buffer.from(key).toString())
    else binary.push(Buffer.from(key).toString('base64'))
  }
  return {
    ...(texts.length > 0 && { keys: sortedSet(texts) }),
    ...(binary.length > 0 && { keysBase64: sortedSet(binary) }),
  }
}

/** The keys that a selection names, in both of its lists. */
export function selectedKeys({ keys = [], keysBase64 = [] }: Selection): Buffer[] {
  return [...keys.map((key) => Buffer.from(key)), ...keysBase64.map((key) => Buffer.from(key, 'base64'))]
}

function sortedSet(texts: readonly string[]): string[] {
  return [...new Set(texts)].sort()
}

/** A compiled selection, which tests records. It keeps keys and prefixes as latin1 strings, with one character per byte. */
class Matcher {
  /** The selection has exact keys and no prefixes, so the key index can find all its matches. */
  readonly isByKeys: boolean
  readonly hasFilter: boolean
  readonly #keys: ReadonlySet<string>
  readonly #prefixes: readonly string[]
  readonly #terms: readonly Term[]

  constructor(selection: Selection) {
    this.#keys = new Set(selectedKeys(selection).map((key) => key.toString('latin1')))
    this.#prefixes = (selection.keyPrefixes ?? []).map((prefix) => Buffer.from(prefix).toString('latin1'))
    this.isByKeys = this.#keys.size > 0 && this.#prefixes.length === 0
    const parsed = parseFilter(selection.filter ?? '')
    invariant('terms' in parsed, 'A selection is checked before it is used.')
    this.#terms = parsed.terms
    this.hasFilter = parsed.terms.length > 0
  }

  get termCount(): number {
    return this.#terms.length
  }

  matches(record: StoredRecord): boolean {
    const { key } = record
    return this.matchesKey(key === undefined ? undefined : Buffer.from(key)) && this.passesFilter(record)
  }

  /** Tests a key against the selection's keys and prefixes. This needs no decoded record. */
  matchesKey(key: Buffer | undefined): boolean {
    if (this.#keys.size === 0 && this.#prefixes.length === 0) return true
    if (key === undefined) return false
    const bytes = key.toString('latin1')
    return this.#keys.has(bytes) || this.#prefixes.some((prefix) => bytes.startsWith(prefix))
  }

  /** Tests the record against the selection's filter, and adds the number of evaluation steps to `work`. */
  passesFilter(record: StoredRecord, work = { steps: 0 }): boolean {
    if (!this.hasFilter) return true
    const searchable = new Searchable(record)
    const passes = matchesFilter(this.#terms, searchable)
    work.steps += searchable.steps.count
    return passes
  }
}

export type { Matcher }

const matchers = new WeakMap<Selection, Matcher>()

/**
 * Returns the matcher that tests records against a selection. It is cached, so a second call with the same
 * `selection` object does not parse the filter again. The caller must have validated the selection.
 */
export function matcherOf(selection: Selection): Matcher {
  let matcher = matchers.get(selection)
  if (matcher === undefined) matchers.set(selection, (matcher = new Matcher(selection)))
  return matcher
}
