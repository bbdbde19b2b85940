import { EventEmitter } from 'node:events'
import { crc32 } from 'node:zlib'
import { rejectInternalTopic } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import type { Traffic } from '../../base/observability/traffic.ts'
import { INTERNAL_RECORD_TOPICS, type Topic } from '../../base/topic.ts'
import { partitionName, type Placements } from '../../replication/hosting/group-kind.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import { CopyLog } from './copies/copy-log.ts'
import { INDEXED_OFFSETS } from './keys/indexed-offsets.ts'
import { Indexer } from './keys/indexer.ts'
import { KeyLog } from './keys/key-log.ts'
import type { LatestValues } from './port/keys.ts'
import { OwnWritesLog } from './own-writes.ts'
import { PartitionLog } from './partition-log.ts'
import { recordsKind } from './replica/partition.ts'
import type { Log, ReadRequest, ReadResult } from './port/log.ts'
import { archiveFiles } from './archive-calls.ts'
import { describeArchiveMetrics } from './archive-metrics.ts'
import { failedReadsInCluster } from './archive/failed-reads.ts'
import { ArchiveTarget, type ArchiveMetadata, type ArchiveOptions } from './archive/target.ts'
import { AppendCompressor } from './append-compressor.ts'
import { BatchSource } from './batches/batch-source.ts'
import type { ScanParts } from './scan/scan.ts'
import { Scanner } from './scan/scanner.ts'
import { SelectedReads } from './scan/selected-reads.ts'

interface Given {
  readonly config: {
    readonly produceTimeoutMs: number
    readonly memory: Readonly<Record<'batchCacheBytes' | 'archiveBytesMax' | 'archiveCacheBytes', number>>
    readonly archive: { readonly graceMs: number; readonly requestsPerSecond: number }
    readonly overrides?: { readonly archiveUploadMs?: number }
  }
  readonly archive: Pick<ArchiveOptions, 'store' | 'codec'>
  readonly mayBeCopy: ArchiveOptions['mayBeCopy']
  readonly paceReads?: ScanParts['pace']
  readonly fullDisk: { readonly refusesWrites: boolean }
  readonly requireWritable: () => void
}

/** Appends and reads the records of all partitions. */
export function logService(node: Node<ArchiveMetadata>, given: Given) {
  const { config, paceReads, fullDisk, requireWritable } = given
  const { hosting, store, clock, time, traffic, reservations, tasks } = node
  const tools = { nowMs: () => clock.nowMs(), pace: paceReads }
  const batches = new BatchSource({ store, bytesMax: config.memory.batchCacheBytes, ...tools })
  const scanner = new Scanner(tools, INDEXED_OFFSETS)
  const compressor = new AppendCompressor(paceReads)
  const indexer = new Indexer(node, { diskReads: batches.loads, pace: paceReads }, fullDisk)
  const target = archiveTargetOf(node, given)
  const logEvents = new EventEmitter<{ removed: [log: GroupId] }>()
  const records = recordsKind({
    onRemoval: (group) => logEvents.emit('removed', group),
    batches,
    target,
    time,
    configureKeys: indexer.configure.bind(indexer),
    reservations,
    tasks,
    ...lookupsIn(node.metadata),
  })
  hosting.setDefaultKind(records)
  for (const name of INTERNAL_RECORD_TOPICS) hosting.addKind({ ...records, name })

  return () => {
    const log = new PartitionLog(node, batches, fullDisk, config.produceTimeoutMs, { scanner, compressor })
    const ownWrites = new OwnWritesLog(log)
    const selected = new SelectedReads({ ...tools, timers: clock, log: ownWrites }, crc32(node.bootId))
    const keys = new KeyLog(node, log, fullDisk)
    const copies = new CopyLog(node, {
      log,
      ownWrites,
      disk: fullDisk,
      pace: paceReads,
      timeoutMs: config.produceTimeoutMs,
      requireWritable,
    })
    const port = logPort({ log, ownWrites, keys, selected }, traffic, requireWritable)
    const trim = async (topic: Topic, partition: number, beforeOffset: number) => {
      rejectInternalTopic(topic.name)
      return ownWrites.trim(topic, partition, beforeOffset)
    }
    const files = archiveFiles(node, log, target)
    const archiveQueues =
      target.name === undefined ? [] : [target.reads, scanner.archiveQueue, target.transfers, target.upkeep]
    return {
      ports: { log: port, copies, archive: files, latest: latestValues(keys, ownWrites, traffic) },
      ready() {
        target.isReady = true
        void indexer.removeOrphans()
      },
      provides: {
        log,
        logEvents,
        archive: { target, files },
        failedReadsOf: failedReadsInCluster(node.router.calls, clock, target.failedReads),
        trim,
        forgetOffsets: forgetting(ownWrites, selected, batches),
      },
      stop() {
        for (const each of [selected, indexer, target.access]) each.stop()
      },
      pools: () => [batches.loads, batches.openings, scanner.queue, ...archiveQueues].map(({ pool }) => pool),
      describeMetrics: (metrics) => describeArchiveMetrics(metrics, node, target),
    } satisfies RunningService
  }
}

/** Sends each append and read to the layer that its options need. */
function logPort(
  {
    log,
    ownWrites,
    keys,
    selected,
  }: { log: PartitionLog; ownWrites: OwnWritesLog; keys: KeyLog; selected: SelectedReads },
  traffic: Traffic,
  requireWritable: () => void,
): Log {
  return {
    // Deliberately not async, which would cost every append another promise and three microtasks.
    append(request) {
      try {
        requireWritable()
        rejectInternalTopic(request.topic.name)
      } catch (error) {
        return Promise.reject(error as Error)
      }
      return ownWrites.append(request, request.conditions === undefined ? log : keys)
    },
    read: async (request) =>
      counted(traffic, request, await (request.selection === undefined ? ownWrites : selected).read(request)),
    resolve: ownWrites.resolve.bind(ownWrites),
    finalEnd: log.finalEnd.bind(log),
    producers: log.producers.bind(log),
    leaderOf: log.leaderOf.bind(log),
    readableReplicas: log.readableReplicas.bind(log),
  }
}

function archiveTargetOf(node: Node<ArchiveMetadata>, { config, archive, mayBeCopy }: Given): ArchiveTarget {
  const { archiveBytesMax, archiveCacheBytes } = config.memory
  return new ArchiveTarget(node, {
    ...archive,
    mayBeCopy,
    archiveBytesMax,
    archiveCacheBytes,
    nowMs: () => node.clock.nowMs(),
    graceMs: config.archive.graceMs,
    requestsPerSecond: config.archive.requestsPerSecond,
    uploadMs: config.overrides?.archiveUploadMs,
  })
}

function lookupsIn(metadata: Placements) {
  return {
    topicOf: (group: GroupId) => metadata.partition(group)?.topic,
    nameOf: (group: GroupId) => partitionName(metadata, group),
  }
}

/** Returns a function that clears a partition from all these caches. In a new term, cached offsets may refer to lost records. */
function forgetting(...memories: readonly { forget(group: GroupId): void }[]) {
  return (group: GroupId) => {
    for (const memory of memories) memory.forget(group)
  }
}

/** Adds traffic statistics to key reads, and read-your-writes to `get`. For `scan`, the caller's end offset already ensures that. */
function latestValues(keys: KeyLog, ownWrites: OwnWritesLog, traffic: Traffic): LatestValues {
  return {
    async get(request) {
      const { topic, partition } = request
      const batch = await keys.get({
        ...request,
        freshness: ownWrites.freshnessOf(topic, partition, request.freshness),
      })
      if (batch !== undefined) traffic.read(topic.name, 1, batch.byteLength)
      return batch
    },
    async scan(request) {
      const part = await keys.scan(request)
      if (part.batch !== undefined)
        traffic.read(request.topic.name, part.batch.recordCount, part.batch.byteLength)
      return part
    },
    partitionsWithMisplacedKeys: (topic) => keys.partitionsWithMisplacedKeys(topic),
  }
}

/** Adds a read to the traffic statistics. It counts only the requested records, since batches may extend beyond them. */
function counted(traffic: Traffic, request: ReadRequest, read: ReadResult) {
  const { topic, recordsMax } = request
  const fromOffset = Math.min(request.fromOffset, read.nextOffset)
  let [records, bytes] = [0, 0]
  for (const batch of read.batches) {
    const { recordCount, byteLength } = batch
    const wanted = Math.min(recordsMax - records, recordCount - batch.indexAt(fromOffset))
    records += wanted
    bytes += (byteLength * wanted) / recordCount
  }
  if (records > 0) traffic.read(topic.name, records, Math.round(bytes))
  return read
}
