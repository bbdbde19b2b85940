import { z } from 'zod'
import type { Holder } from '../../../base/pools/holder.ts'
import type { Clock } from '../../../base/time/clock.ts'
import { survivingEnd } from '../../../base/terms.ts'
import type { Placements } from '../../../replication/hosting/group-kind.ts'
import type { Registry } from '../../../replication/hosting/registry.ts'
import type { CallTable } from '../../../replication/routing/call-table.ts'
import { jsonCodec, type Codec } from '../../../replication/routing/call.ts'
import type { TableBounds, TablePart } from '../port/keys.ts'
import type { Freshness, KeyCondition } from '../port/log.ts'
import type { CommittedBatch } from '../port/record.ts'
import { diskFull, freshEnough, mapDamage } from '../record-calls.ts'
import { batchBody, committedBatch, sparseBatch } from '../records/committed-batch.ts'
import { checkBatch, peekBatch } from '../records/record-batch.ts'
import { Partition } from '../replica/partition.ts'
import { proposalsDecided } from '../replica/pending-appends.ts'
import { appendIf, type ConditionalAppend } from './conditional-append.ts'
import { indexBehind, KeyIndex } from './key-index.ts'
import { findInLatest, hasStrays, tablePart, untilKeyIsShown } from './lookups.ts'

/** How long a read waits for an open transaction. Most transactions end within milliseconds. */
const TRANSACTION_WAIT_MS = 2_000

export interface KeyReadCall {
  readonly freshness: Freshness | undefined
  /** A follower may serve the call too. */
  readonly isAnyReplica: boolean
  readonly holder: Holder | undefined
}

const APPEND_OPTIONS = z.tuple([
  z.enum(['majority', 'all']),
  z.number(),
  z.array(z.tuple([z.base64(), z.union([z.int(), z.literal('any')]), z.string().nullable()])),
])
const APPEND_IF: Codec<ConditionalAppend> = {
  encode: ({ acks, timeoutMs, conditions, batch }) => [
    [
      acks,
      timeoutMs,
      conditions.map(({ key, expected, term }) => [
        Buffer.from(key).toString('base64'),
        expected,
        term ?? null,
      ]),
    ],
    batch,
  ],
  decode(options, batch) {
    const [acks, timeoutMs, pairs] = APPEND_OPTIONS.parse(options)
    const conditions = pairs.map(([key, expected, term]) => ({
      key: Buffer.from(key, 'base64'),
      expected,
      term: term ?? undefined,
    }))
    checkBatch(batch)
    return { batch, acks, timeoutMs, conditions }
  },
}

/** A reply with at most one batch, which travels in its stored form. */
function batchReply<Reply extends { readonly batch: CommittedBatch | undefined }>(): Codec<Reply> {
  return {
    encode: ({ batch, ...rest }) =>
      batch === undefined ? [[rest]] : [[rest, batch.baseOffset], batchBody(batch)],
    decode(head, bytes) {
      const [rest, baseOffset] = head as [Reply, number?]
      return { ...rest, batch: baseOffset === undefined ? undefined : committedBatch(bytes, baseOffset) }
    },
  }
}

/** The calls that a replica with a key index serves. */
export function defineKeyCalls(
  calls: CallTable,
  {
    registry,
    clock,
    metadata,
  }: { readonly registry: Registry; readonly clock: Clock; readonly metadata: Placements },
  disk: { readonly refusesWrites: boolean },
) {
  const what = 'The records of a key cannot be read'
  return {
    appendIf: calls.define({
      name: 'append-if',
      request: APPEND_IF,
      effect: ({ batch }) => (peekBatch(batch).idempotency === undefined ? 'not-idempotent' : 'idempotent'),
      isOrdered: true,
      run(request, { group, timeoutMs }) {
        const index = indexOf(registry.leading(group, Partition))
        if (disk.refusesWrites) throw diskFull()
        const own = { batch: Buffer.from(request.batch), timeoutMs: Math.min(request.timeoutMs, timeoutMs) }
        const conditions = request.conditions.map((each) => inPresentTerm(each, metadata.partition(group)))
        return mapDamage(appendIf(index, { ...request, ...own, conditions }, clock), what)
      },
    }),
    latest: calls.define({
      name: 'key-latest',
      request: jsonCodec<KeyReadCall & { readonly keyBase64: string }>(),
      reply: batchReply<{ readonly batch: CommittedBatch | undefined }>(),
      effect: 'read-only',
      async run(request, { group }) {
        const index = indexOf(await freshEnough(registry, group, 0, request))
        const key = Buffer.from(request.keyBase64, 'base64')
        if (request.freshness?.consistency === 'linearizable')
          await mapDamage(untilKeyIsShown(index, key, TRANSACTION_WAIT_MS, request.holder), what)
        const record = await mapDamage(
          findInLatest(index, [key], (latest) => latest, request.holder),
          what,
        )
        return { batch: record && sparseBatch([record]) }
      },
    }),
    table: calls.define({
      name: 'key-table',
      request: jsonCodec<KeyReadCall & TableBounds>(),
      reply: batchReply<TablePart>(),
      effect: 'read-only',
      async run(request, { group }) {
        const index = indexOf(await freshEnough(registry, group, request.untilOffset, request))
        return mapDamage(tablePart(index, request, request.holder), what)
      },
    }),
    hasStrays: calls.define<KeyReadCall, boolean>({
      name: 'key-strays',
      effect: 'read-only',
      async run(request, { group, timeoutMs }) {
        const index = indexOf(await freshEnough(registry, group, 0, request))
        // A misplaced record that the leader accepted just before it got the index may still be on its way.
        await proposalsDecided(index.partition.replica, clock, timeoutMs)
        return mapDamage(hasStrays(index), what)
      },
    }),
  }
}

/**
 * If a condition expects a record that a recovery has lost, or one of another topic, replaces its offset with an impossible one so that it
 * fails. It does not throw, because the caller still needs the key's current offset, or the receipt if this is a retry. This runs at the
 * leader, because a recovery may happen while the request waits.
 */
function inPresentTerm(condition: KeyCondition, placed: ReturnType<Placements['partition']>): KeyCondition {
  const { key, expected, term } = condition
  if (term === undefined || expected === 'any') return condition
  const end = placed && survivingEnd(placed.topic, term, placed.placement.partition)
  return expected < (end ?? 0) ? condition : { key, expected: Number.MAX_SAFE_INTEGER }
}

function indexOf({ keys }: Partition): KeyIndex {
  if (keys instanceof KeyIndex && !keys.isStopped) return keys
  throw indexBehind('The replica does not know yet that its topic has a key index.')
}
