// The archive's files and its state, as callers may see and change them.
import { SynodError } from '../../base/errors.ts'
import type { Topic } from '../../base/topic.ts'
import {
  DOWNLOAD_BYTES_MIN,
  noArchiveTarget,
  type ArchiveFile,
  type RebuildMode,
  type RebuiltFiles,
  type RepairedFile,
} from '../../services/log/port/archive.ts'
import type { ClusterArchive } from '../../services/metadata/port/archive.ts'
import type { Caller } from './caller.ts'
import { findPartition } from './topics.ts'

/** A page ends after this many partitions, even if they have no files, because it asks their leaders one after the other. */
const PARTITIONS_PER_PAGE = 64

/** What a verification or a repair pays before it begins. Its real cost is known only at its end, too late for concurrent calls. */
const ADVANCE_BYTES = 1024 * 1024

/** A place in the list of a topic's files. */
interface FilePosition {
  readonly partition: number
  readonly from: number
}

interface TopicFileQuery {
  /** Lists only this partition. */
  readonly partition: number | undefined
  /** The `next` of the previous page. */
  readonly start: FilePosition | undefined
  readonly limit: number
  readonly verifies: boolean
}

interface Located {
  readonly partition: number
  readonly name: string
  readonly address: string
}

interface TopicFiles {
  readonly location: string | undefined
  readonly files: (ArchiveFile & Located & { readonly logStart: number })[]
  readonly unknown: Located[]
  readonly next: FilePosition | undefined
}

/** A page of a topic's files, by partition and offset. Errors include 'forbidden', 'rate-limited' and 'invalid-cursor'. */
export async function listFiles(caller: Caller, topic: Topic, query: TopicFileQuery): Promise<TopicFiles> {
  const { ports, meter } = caller
  const { limit, verifies } = query
  if (verifies) {
    caller.authorize({ rule: 'manage', topic: topic.name })
    payAdvance(caller)
  }
  const last = findPartition(topic, query.partition ?? topic.partitions.length - 1)
  let next: FilePosition | undefined = query.start ?? { partition: query.partition ?? 0, from: 0 }
  if (next.partition > last || next.partition < (query.partition ?? 0))
    throw new SynodError('invalid-cursor', 'The page token belongs to another list.')
  const location = ports.archive.locationOf(topic)
  const found: Omit<TopicFiles, 'next'> = { location, files: [], unknown: [] }
  let askedCount = 0
  try {
    while (next !== undefined && found.files.length < limit && askedCount++ < PARTITIONS_PER_PAGE) {
      const { partition, from }: FilePosition = next
      const ref = { topic, partition, holder: meter.holder }
      const page = await ports.archive.files(ref, { from, limit: limit - found.files.length, verifies })
      // The previous page has listed a part of this file's records in another file.
      if (from > 0 && (page.files[0]?.from ?? from) < from)
        throw new SynodError('invalid-cursor', 'The files have changed since the previous page.', {
          hint: 'List them again from the start.',
        })
      for (const file of page.files) {
        found.files.push({ ...file, ...locate(location, partition, file.name), logStart: page.logStart })
        if (verifies) meter.pay('readBytesPerSecond', Math.max(DOWNLOAD_BYTES_MIN, file.bytes))
      }
      for (const name of page.unknown ?? []) found.unknown.push(locate(location, partition, name))
      if (page.next !== undefined) return { ...found, next: { partition, from: page.next } }
      next = partition < last ? { partition: partition + 1, from: 0 } : undefined
      // Verifying one partition can take all the time that a request has.
      if (verifies) break
    }
    return { ...found, next }
  } finally {
    meter.payPartitions(askedCount)
  }
}

function payAdvance({ meter }: Caller): void {
  meter.check('readBytesPerSecond')
  meter.pay('readBytesPerSecond', ADVANCE_BYTES)
}

function locate(location: string | undefined, partition: number, name: string): Located {
  if (location === undefined) throw noArchiveTarget()
  return { partition, name, address: `${location}/partition=${partition}/${name}` }
}

/** See `ArchiveFiles.repair`. */
export function repairFile(
  caller: Caller,
  topic: Topic,
  partition: number,
  name: string,
): Promise<RepairedFile> {
  payAdvance(caller)
  return caller.ports.archive.repair({ topic, partition, holder: caller.meter.holder }, name)
}

/** See `ArchiveFiles.rebuild`. */
export function rebuildFiles(
  { ports, meter }: Caller,
  topic: Topic,
  partition: number,
  mode: RebuildMode,
): Promise<RebuiltFiles> {
  return ports.archive.rebuild({ topic, partition, holder: meter.holder }, mode)
}

/** See `ArchiveAdmin.markAgain`. */
export function markArchive({ ports, author }: Caller): Promise<void> {
  return ports.archive.markAgain(author)
}

/** It asks every broker, and so waits in the queue for statistics. */
export function describeArchive({ service, meter, ports }: Caller): Promise<ClusterArchive> {
  return service.queues.statistics.run(meter.holder, () => ports.archive.describe())
}

export async function changeDeletionPause({ ports, author }: Caller, arePaused: boolean): Promise<void> {
  await ports.archive.setDeletionsPaused(arePaused, author)
  // Each leader of a partition deletes files, so a pause holds only once the brokers know it.
  await ports.topics.propagate()
}
