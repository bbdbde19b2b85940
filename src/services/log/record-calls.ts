import { z } from 'zod'
import { SynodError } from '../../base/errors.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { GroupId } from '../../base/ids.ts'
import {
  isScan,
  readableEnd,
  type Freshness,
  type ReadBounds,
  type ReadResult,
  type Scanned,
  type LogPosition,
} from './port/log.ts'
import type { SlotRef } from './port/record.ts'
import { notLeader, outOfRange, replicaDamaged } from '../../replication/errors.ts'
import type { Registry } from '../../replication/hosting/registry.ts'
import { peekBatch } from './records/record-batch.ts'
import { batchBody, committedBatch } from './records/committed-batch.ts'
import { isDamagedHere } from '../../replication/replica/serve.ts'
import type { CallTable } from '../../replication/routing/call-table.ts'
import { jsonCodec, type Codec } from '../../replication/routing/call.ts'
import type { Erased, Erasure } from './compaction/round.ts'
import type { DroppedRange } from './records/compaction-steps.ts'
import { Partition } from './replica/partition.ts'
import type { ScanRequest } from './scan/scan.ts'
import type { Scanner } from './scan/scanner.ts'

interface Append {
  readonly batch: Uint8Array
  readonly acks: 'majority' | 'all'
  readonly timeoutMs: number
  readonly isIdempotent: boolean
  /**
   * Whether the batch's buffer is still in use by the transport, or by an earlier attempt at this append. If so, the leader must copy it,
   * because it writes the append time into the buffer and keeps it.
   */
  isShared: boolean
}

interface Consistency {
  readonly freshness: Freshness | undefined
  /** A follower may serve the call too. */
  readonly isAnyReplica: boolean
  readonly isUncommitted?: boolean | undefined
}

const APPEND_OPTIONS = z.tuple([z.enum(['majority', 'all']), z.number()])
const APPEND: Codec<Append> = {
  encode: ({ acks, timeoutMs, batch }) => [[acks, timeoutMs], batch],
  decode(options, batch) {
    const [acks, timeoutMs] = APPEND_OPTIONS.parse(options)
    const isIdempotent = peekBatch(batch).idempotency !== undefined
    return { batch, acks, timeoutMs, isIdempotent, isShared: true }
  },
}

type ReadHead = [
  logStart: number,
  highWatermark: number,
  batches: [baseOffset: number, size: number, slotRef: SlotRef][],
  isPartial: boolean,
  nextOffset: number,
  scanned: Scanned | null,
  logEnd: number | null,
  downloadedBytes: number | null,
]

const READ_RESULT: Codec<ReadResult> = {
  encode({
    batches,
    nextOffset,
    logStart,
    highWatermark,
    isPartial = false,
    scanned,
    logEnd,
    downloadedBytes,
  }) {
    const bodies = batches.map(batchBody)
    const sizes = batches.map(({ baseOffset, slot, ballot }, index) => [
      baseOffset,
      bodies[index]!.length,
      { slot, ballot },
    ])
    return [
      [logStart, highWatermark, sizes, isPartial, nextOffset, scanned, logEnd, downloadedBytes],
      ...bodies,
    ]
  },
  decode(head, bytes) {
    const [logStart, highWatermark, sizes, isPartial, nextOffset, scanned, logEnd, downloadedBytes] =
      head as ReadHead
    let end = 0
    const batches = sizes.map(([baseOffset, size, slotRef]) =>
      committedBatch(bytes.subarray(end, (end += size)), baseOffset, slotRef),
    )
    return {
      batches,
      nextOffset,
      logStart,
      highWatermark,
      isPartial,
      ...(scanned && { scanned }),
      ...(typeof logEnd === 'number' && { logEnd }),
      ...(typeof downloadedBytes === 'number' && { downloadedBytes }),
    }
  },
}

/** The calls that a replica of a partition serves. `PartitionLog` is their client. */
export function defineRecordCalls(
  calls: CallTable,
  registry: Registry,
  disk: { readonly refusesWrites: boolean },
  scanner: Scanner,
) {
  return {
    append: calls.define({
      name: 'append',
      request: APPEND,
      effect: ({ isIdempotent }) => (isIdempotent ? 'idempotent' : 'not-idempotent'),
      isOrdered: true,
      run(request, { group, timeoutMs }) {
        const partition = registry.leading(group, Partition)
        if (disk.refusesWrites) throw diskFull()
        const batch = request.isShared ? Buffer.from(request.batch) : request.batch
        request.isShared = true
        const options = { acks: request.acks, timeoutMs: Math.min(request.timeoutMs, timeoutMs) }
        return partition.append(batch, options)
      },
    }),
    findReceipt: defineFindReceipt(calls, registry),
    ...defineReadCalls(calls, registry, scanner),
    finalEnd: calls.define({
      name: 'final-end',
      request: jsonCodec(z.int().positive()),
      effect: 'idempotent',
      run: async (revision, { group, timeoutMs }) =>
        registry.leading(group, Partition).sealing.finalEnd(revision, timeoutMs),
    }),
    archivedTime: defineArchivedTime(calls, registry),
    producers: calls.define({
      name: 'producers',
      request: jsonCodec(z.null()),
      effect: 'read-only',
      run: async (_, { group }) =>
        (
          await freshEnough(registry, group, 0, { freshness: undefined, isAnyReplica: false })
        ).kafkaProducers(),
    }),
    ...defineRemovalCalls(calls, registry),
  }
}

function defineReadCalls(calls: CallTable, registry: Registry, scanner: Scanner) {
  return {
    read: calls.define({
      name: 'read',
      request: jsonCodec<Omit<ReadBounds & ScanRequest, 'signal'> & Consistency>(),
      reply: READ_RESULT,
      effect: 'read-only',
      async run(request, { group, abort }): Promise<ReadResult> {
        const partition = await freshEnough(registry, group, request.fromOffset, request)
        const read = (holder: Holder | undefined) => {
          const bounds = { ...request, signal: abort?.signal, holder }
          const reading = isScan(request) ? scanner.scan(partition, bounds) : partition.read(bounds)
          return mapDamage(reading, `The records at offset ${request.fromOffset} cannot be read`)
        }
        if (!partition.config.archive) return read(request.holder)
        const [result, downloadedBytes] = await countingDownloads(request.holder, read)
        return { ...result, downloadedBytes }
      },
    }),
    resolve: calls.define({
      name: 'resolve',
      request: jsonCodec<
        { readonly position: LogPosition; readonly holder?: Holder | undefined } & Consistency
      >(),
      effect: 'read-only',
      async run(request, { group }) {
        const partition = await freshEnough(registry, group, 0, request)
        return countingDownloads(request.holder, (holder) =>
          mapDamage(offsetOf(partition, request.position, holder, scanner), 'The offset cannot be found'),
        )
      },
    }),
  }
}

/** Adds the bytes that came from the archive to a result, because only the broker that has asked knows the caller's limits. */
async function countingDownloads<Result>(
  holder: Holder | undefined,
  work: (holder: Holder | undefined) => Promise<Result>,
): Promise<readonly [Result, downloadedBytes: number]> {
  let downloadedBytes = 0
  const result = await work(holder && { ...holder, payForDownload: (bytes) => (downloadedBytes += bytes) })
  return [result, downloadedBytes]
}

/** The calls that remove records from a log, or report which were removed. */
function defineRemovalCalls(calls: CallTable, registry: Registry) {
  return {
    dropped: calls.define<null, readonly DroppedRange[]>({
      name: 'dropped',
      effect: 'read-only',
      async run(_, { group }) {
        const partition = registry.leading(group, Partition)
        await partition.replica.readBarrier()
        // Add the trimmed range, which `bounds.dropped` omits. The consumer group that asks may not know of the trim yet.
        return [{ from: 0, below: partition.logStart }, ...partition.bounds.dropped]
      },
    }),
    erase: calls.define<Erasure, Erased | null>({
      name: 'erase',
      effect: 'idempotent',
      run: async (erasure, { group }) => registry.leading(group, Partition).erase(erasure) ?? null,
    }),
    trim: defineTrim(calls, registry),
  }
}

function defineFindReceipt(calls: CallTable, registry: Registry) {
  return calls.define({
    name: 'find-receipt',
    request: APPEND,
    effect: 'read-only',
    run: async ({ batch, acks }, { group, timeoutMs }) =>
      (await registry.leading(group, Partition).findReceipt(batch, { acks, timeoutMs })) ?? null,
  })
}

function defineArchivedTime(calls: CallTable, registry: Registry) {
  return calls.define({
    name: 'archived-time',
    request: jsonCodec(z.int().nonnegative()),
    effect: 'read-only',
    run: (offset, { group }) => archivedTimeOf(registry.leading(group, Partition), offset),
  })
}

function defineTrim(calls: CallTable, registry: Registry) {
  return calls.define({
    name: 'trim',
    request: jsonCodec(z.int().nonnegative()),
    effect: 'idempotent',
    async run(beforeOffset, { group, timeoutMs }) {
      const partition = registry.leading(group, Partition)
      // Catch up before rejecting an offset as too high: a new leader may not have applied its whole log yet.
      if (beforeOffset > partition.highWatermark) await partition.replica.readBarrier()
      return mapDamage(
        partition.trim(beforeOffset, timeoutMs),
        `The batch at offset ${beforeOffset} cannot be found`,
      )
    },
  })
}

/** An estimate of the append time of a record that is only in the archive, from the list of its files. Null for any other record. */
export async function archivedTimeOf(partition: Partition, offset: number): Promise<number | null> {
  return offset < partition.localStart ? (await partition.locations(offset, 1))[0]!.appendedAtMs : null
}

/** The lowest high watermark with which a replica may serve a read. */
export function neededEnd(fromOffset: number, freshness: Freshness | undefined): number {
  return Math.max(fromOffset, (freshness?.afterOffset ?? -1) + 1)
}

/**
 * Resolves when the local replica may serve the read (docs/explanation/protocol-leaders.md#reads). A deposed leader knows only an old end of the log,
 * so a quorum must confirm the leader before it reports 'offset-out-of-range', or that a transaction is still open.
 */
export async function freshEnough(
  registry: Registry,
  group: GroupId,
  fromOffset: number,
  { freshness, isAnyReplica, isUncommitted }: Consistency,
): Promise<Partition> {
  const partition =
    (isAnyReplica ? registry.get(group, Partition) : undefined) ?? registry.leading(group, Partition)
  const needed = neededEnd(fromOffset, freshness)
  // A read barrier is needed if the replica seems to be behind: a new leader may not have applied its whole log yet.
  const isUnsure = needed > readableEnd(partition, isUncommitted) || (!isAnyReplica && !partition.isCurrent)
  if (freshness?.consistency === 'linearizable' || isUnsure) await partition.replica.readBarrier()
  if (needed > partition.logEnd) throw outOfRange(needed, partition.highWatermark)
  return partition
}

/** Whether resolving the position needs the end of the log, which a lagging replica may not know. */
export function dependsOnEnd({ kind }: LogPosition): boolean {
  return kind !== 'earliest' && kind !== 'offset'
}

async function offsetOf(
  partition: Partition,
  position: LogPosition,
  holder: Holder | undefined,
  scanner: Scanner,
): Promise<number> {
  if (dependsOnEnd(position) && !partition.isCurrent) throw notLeader(partition.replica.paxos.leader)
  switch (position.kind) {
    case 'earliest':
      return partition.logStart
    case 'latest':
      return partition.highWatermark
    case 'end':
      return partition.logEnd
    case 'timestamp':
      return scanner.findTimestamp(partition, position, holder)
    case 'offset':
      return position.offset
    case 'last':
      return scanner.findLast(partition, position.count, holder)
    case 'time':
      return Math.min(await partition.offsetAt(position.timeMs, holder), partition.highWatermark)
  }
}

/** Maps disk errors to 'replica-damaged', so that callers see no storage details. */
export function mapDamage<Result>(read: Promise<Result>, what: string): Promise<Result> {
  return read.catch((error: unknown) => {
    throw isDamagedHere(error) ? replicaDamaged(what, error) : error
  })
}

export function diskFull(): SynodError {
  return new SynodError(
    'disk-full',
    "The leader's disk is nearly full and no other replica can lead; nothing was stored.",
    {
      hint: 'Free some space on one of the brokers, or lower the retention of a topic. Reads still work.',
      retryAfterMs: 10_000,
    },
  )
}
