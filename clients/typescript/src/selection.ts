import { base64Of } from './frames.ts'

/** A key as text, or as any bytes. */
export type RecordKey = string | Uint8Array

/** Which records a read returns. The broker leaves out the others, and cursors move past them. */
export interface Selection {
  /** One key, or up to 100. */
  readonly key?: RecordKey | readonly RecordKey[] | undefined
  /** One prefix, or up to 100. */
  readonly keyPrefix?: string | readonly string[] | undefined
  /** Terms that a record must all meet, such as `total>100 -status:paid`. */
  readonly filter?: string | undefined
}

interface SelectionFields {
  readonly key?: readonly string[] | undefined
  readonly keyBase64?: readonly string[] | undefined
  readonly keyPrefix?: readonly string[] | undefined
  readonly filter?: string | undefined
}

/** Validates a selection, and converts it to the query parameters of an HTTP read. */
export function selectionFields({ key, keyPrefix, filter }: Selection): SelectionFields {
  const keys = key === undefined ? [] : [key].flat()
  // Reject an empty list, because the broker would treat it as no selection and send every record.
  if (key !== undefined && keys.length === 0) throw new TypeError('The list of keys is empty.')
  const prefixes = keyPrefix === undefined ? undefined : [keyPrefix].flat()
  if (prefixes?.length === 0) throw new TypeError('The list of prefixes is empty.')
  const texts = keys.filter((each) => typeof each === 'string')
  const binary = keys.filter((each) => typeof each !== 'string').map(base64Of)
  return {
    key: texts.length > 0 ? texts : undefined,
    keyBase64: binary.length > 0 ? binary : undefined,
    keyPrefix: prefixes,
    filter,
  }
}

/** Converts a selection for a `subscribe` frame. An empty selection becomes undefined, which older brokers require. */
export function frameSelection(selection: Selection): object | undefined {
  const { key: keys, keyBase64: keysBase64, keyPrefix, filter } = selectionFields(selection)
  if ((keys ?? keysBase64 ?? keyPrefix ?? filter) === undefined) return undefined
  return { keys, keysBase64, keyPrefixes: keyPrefix, filter }
}
