// The ETag of a key's value is "TERM-OFFSET", from its latest record. It needs no partition number, because the key determines that.
import { termAt, type History } from '../../../base/terms.ts'
import type { KeyCondition } from '../../../services/log/port/log.ts'

export function keyEtag(topic: History, partition: number, offset: number): string {
  return `"${termAt(topic, partition, offset)}-${offset}"`
}

/** The condition that a key still has the value with this ETag. Undefined unless `etag` is one strong ETag, or `*`. */
export function keyConditionOf(etag: string): Omit<KeyCondition, 'key'> | undefined {
  if (etag === '*') return { expected: 'any' }
  if (!/^"[\w-]{1,64}"$/.test(etag)) return undefined
  // A malformed ETag gets the empty term, which no topic has, so it matches no record.
  const [, term = '', offset = 0] = /^"(.+)-(\d{1,15})"$/.exec(etag) ?? []
  return { expected: Number(offset), term }
}
