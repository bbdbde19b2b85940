import { z } from 'zod'
import { SynodError } from '../../../base/errors.ts'
import { hasKeyIndex, type TopicConfig } from '../../../base/topic-settings.ts'
import { ENTRY_KIND } from '../../../consensus/paxos/state.ts'
import type { Registry } from '../../../replication/hosting/registry.ts'
import type { CallTable } from '../../../replication/routing/call-table.ts'
import { jsonCodec, type Codec } from '../../../replication/routing/call.ts'
import { COPY_HISTORY, SEGMENT_HEAD_BYTES, segmentsOf, type CopyBounds, type Segment } from '../port/copy.ts'
import { diskFull, mapDamage } from '../record-calls.ts'
import { encodeStep } from '../records/compaction-steps.ts'
import { gzipped } from '../records/packing.ts'
import { encodeSegment, segmentBytes, segmentsBetween } from '../records/segments.ts'
import { Partition } from '../replica/partition.ts'

/** Asks the leader to trim the partition to `start` and to append segments of a backup. The sender has validated the segments. */
interface Restore {
  readonly start: number
  readonly segments: readonly Segment[]
}

interface MeasuredBounds extends CopyBounds {
  /** The bytes that the leader has read from its disk to compute these bounds. */
  readonly readBytes: number
}

const RESTORE: Codec<Restore> = {
  encode: ({ start, segments }) => [start, ...segments.map(({ bytes }) => bytes)],
  decode: (start, bytes) => ({ start: z.int().nonnegative().parse(start), segments: segmentsOf(bytes) }),
}

/** Defines the calls for backup and restore that the leader of a partition serves. */
export function defineCopyCalls(
  calls: CallTable,
  registry: Registry,
  disk: { readonly refusesWrites: boolean },
) {
  return {
    bounds: calls.define({
      name: 'copy-bounds',
      request: jsonCodec(z.string().regex(COPY_HISTORY).nullable()),
      effect: 'read-only',
      async run(earlier, { group }) {
        const partition = registry.leading(group, Partition)
        await partition.replica.readBarrier()
        return boundsOf(partition, earlier ?? undefined)
      },
    }),
    restore: calls.define({
      name: 'copy-restore',
      request: RESTORE,
      effect: 'idempotent',
      async run({ start, segments }, { group, timeoutMs }) {
        const partition = registry.leading(group, Partition)
        if (disk.refusesWrites) throw diskFull()
        if (start > partition.logStart) {
          await store(partition, [encodeSegment(0, start, [])], timeoutMs)
          await mapDamage(partition.trim(start, timeoutMs), `The offset ${start} cannot be found`)
        }
        await store(partition, segments, timeoutMs)
        return partition.logEnd
      },
    }),
  }
}

/** Returns the log's bounds, and checks that it extends the `earlier` log. Equal chain values at a slot prove equal records up to it. */
async function boundsOf(partition: Partition, earlier: string | undefined): Promise<MeasuredBounds> {
  const { logStart, highWatermark: end, logEnd, markedCount, archivedBlocks } = partition
  const { rewrite, copiedBelow } = partition.bounds
  const open = [...partition.openTransactions()]
  const { appliedSlot } = partition.replica
  let readBytes = 0
  const historyAt = async (slot: number) => {
    const entry = slot > 0 ? await partition.entryAt(slot) : undefined
    readBytes += entry?.body.length ?? 0
    // The row of an archived block remembers the entry that planned it, long after that is freed.
    const found = entry ?? archivedBlocks.plannedAt(slot)
    return found && historyOf(found)
  }
  // The last block may soon be replaced by a longer one.
  const settled = archivedBlocks.list.at(-2)
  const archived = settled && { history: historyOf(settled), below: settled.next }
  const history = await historyAt(appliedSlot)
  const compare = async (slot: number) => {
    if (slot > appliedSlot) return false
    const found = slot === appliedSlot ? history : await historyAt(slot)
    return found === undefined ? undefined : found === earlier
  }
  const hasHistory = earlier === undefined ? undefined : await compare(Number.parseInt(earlier))
  return {
    logStart,
    end,
    logEnd,
    rewrite,
    copiedBelow,
    markedCount,
    open,
    history,
    hasHistory,
    archived,
    readBytes,
  }
}

function historyOf({ slot, chain }: { readonly slot: number; readonly chain: number }): string {
  return `${slot}-${chain >>> 0}`
}

/**
 * Appends the part of a backup's segments that lies beyond the log's end. If proposals of an earlier request are still in flight, that end
 * may move first. The state machine then rejects the segments, and this tries again from the new end.
 */
async function store(partition: Partition, segments: readonly Segment[], timeoutMs: number): Promise<void> {
  const { replica } = partition
  // Confirm leadership before rejecting segments that start beyond the log's end. A deposed leader would report a stale end.
  if ((segments[0]?.from ?? 0) > partition.logEnd) await replica.readBarrier()
  for (let triedAt = -1; ;) {
    if (!partition.isRestoring)
      throw new SynodError(
        'topic-not-restoring',
        'The restore of the topic has ended, so it takes no copies.',
      )
    const end = partition.logEnd
    const missing = segmentsBetween(segments, end)
    if (missing.length === 0) return
    if (missing[0]!.from > end || end <= triedAt)
      throw new SynodError(
        'offset-mismatch',
        `The copy begins at offset ${missing[0]!.from}, but the partition ends at ${end}.`,
        {
          hint: `Send the copy from offset ${end} on. If its source begins later, give that offset as 'start'.`,
          facts: { highWatermark: end },
        },
      )
    triedAt = end
    const bodies = missing.map((segment) =>
      encodeStep({ kind: 'restore', segment: storedForm(segment, partition.config) }),
    )
    await Promise.all(
      bodies.map((body) => replica.propose({ kind: ENTRY_KIND.DATA, recordCount: 0, body, timeoutMs })),
    )
  }
}

/** A backup does not say which records were compressed. Stored uncompressed, they could exceed the disk, or the topic's retention. */
function storedForm(segment: Segment, config: TopicConfig): Buffer {
  if (config.retentionBytes === null && (config.compression === 'none' || hasKeyIndex(config)))
    return segment.bytes
  return segmentBytes(segment, gzipped(segment.bytes.subarray(SEGMENT_HEAD_BYTES)))
}
