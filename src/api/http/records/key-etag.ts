// The ETag of a key's value is "TERM-OFFSET". The key decides the partition, so it names one record for all time.
import { termAt, type History } from '../../../base/terms.ts'
import type { KeyCondition } from '../../../services/log/port/log.ts'

export function keyEtag(topic: History, partition: number, offset: number): string {
  return `"${termAt(topic, partition, offset)}-${offset}"`
}

/** The condition that a key still has the value with this ETag. Undefined unless `etag` is one strong ETag, or `*`. */
export function keyConditionOf(etag: string): Omit<KeyCondition, 'key'> | undefined {
  if (etag === '*') return { expected: 'any' }
  if (!/^"[\w-]{1,64}"$/.test(etag)) return undefined
  // No topic has the term '', so an ETag of another form matches no record.
  const [, term = '', offset = 0] = /^"(.+)-(\d{1,15})"$/.exec(etag) ?? []
  return { expected: Number(offset), term }
}
