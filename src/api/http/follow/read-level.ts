import type { IncomingMessage } from 'node:http'

import { SynodError } from '../../../base/errors.ts'
import type { Freshness } from '../../../services/log/port/log.ts'
import { choice, type Query } from '../server/request.ts'

const LEVELS = ['local', 'leader', 'linearizable'] as const
const POSITION = /^(\d{1,5})@(\d{1,16})$/

/** The consistency that a request requires in each partition. */
export type FreshnessOf = (partition: number) => Freshness | undefined

/**
 * Parses `consistency` and the header `Read-After: 0@17,1@3`, which lists records (partition@offset) that the read must
 * be able to see. Partitions that are not read are ignored. Errors: 'invalid-parameter'.
 */
export function freshnessOf(request: IncomingMessage, query: Query): FreshnessOf {
  const consistency = (choice(query, 'consistency', LEVELS) ?? 'local') as Freshness['consistency']
  const header = request.headers['read-after']
  if (header === undefined) return () => (consistency === 'local' ? undefined : { consistency })
  const after = new Map<number, number>()
  for (const position of (Array.isArray(header) ? header.join(',') : header).split(',')) {
    const match = POSITION.exec(position.trim())
    const [partition, offset] = [Number(match?.[1]), Number(match?.[2])]
    if (!Number.isSafeInteger(partition) || !Number.isSafeInteger(offset))
      throw new SynodError(
        'invalid-parameter',
        `Read-After contains the invalid position '${position.slice(0, 80)}'.`,
        { hint: 'List partition@offset from your receipts, for example 0@17,1@3.' },
      )
    after.set(partition, Math.max(offset, after.get(partition) ?? 0))
  }
  return (partition) => ({ consistency, afterOffset: after.get(partition) })
}
