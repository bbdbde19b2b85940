import { itemSources, memberSources } from '../../../src/base/codec/json-syntax.ts'
import type { StreamLink } from '../../api/stream-protocol.ts'
import type { Schemas } from '../../api/types.ts'
import type { Received, TailQuery } from './messages.ts'
import { bytesOfBase64 } from './received.ts'

export type Get = StreamLink<never>['get']

export interface Page extends Pick<Schemas['TopicPage'], 'cursor' | 'upToDate' | 'scanned'> {
  readonly records: readonly Received[]
}

const encoder = new TextEncoder()

/** The records of one page that match the query's key and filter. A session cannot read backwards, so this uses HTTP. */
export async function readPage(
  get: Get,
  { topic, partition, key, filter }: TailQuery,
  range: { readonly from: string; readonly order: 'oldest' | 'newest'; readonly limit: number },
): Promise<Page> {
  const query = new URLSearchParams({
    ...range,
    limit: String(range.limit),
    ...(key !== '' && { key }),
    ...(filter !== '' && { filter }),
  })
  const place = partition === undefined ? '' : `/partitions/${partition}`
  return pageOf<Schemas['TopicPage']>(await get(`/v1/topics/${topic}${place}/records?${query}`))
}

export function pageOf<Body extends { records: Schemas['StoredRecord'][] }>(
  text: string,
): Omit<Body, 'records'> & Pick<Page, 'records'> {
  const page = JSON.parse(text) as Body
  const sources = itemSources(memberSources(text).get('records')!)
  return { ...page, records: page.records.map((record, index) => received(record, sources[index]!)) }
}

/** Converts a record of an HTTP response. A JSON value is cut from the raw text in `source`, because parsing rounds long numbers. */
export function received(
  { value, text, base64, ...head }: Schemas['StoredRecord'],
  source: string,
): Received {
  if (text !== undefined) return { ...head, form: 'text', value: encoder.encode(text) }
  if (base64 !== undefined) return { ...head, form: 'bytes', value: bytesOfBase64(base64) }
  if (value === undefined) return { ...head, value: new Uint8Array() }
  return { ...head, form: 'json', value: encoder.encode(memberSources(source).get('value')) }
}
