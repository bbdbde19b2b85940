import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { StoreError, type ByteRange, type ObjectStore } from '../../../../src/base/object-store/store.ts'
import { sleep, type Clock } from '../../../../src/base/time/clock.ts'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import type { MemoryShares } from '../../../../src/broker/config/memory.ts'
import { readRowGroup } from '../../../../src/services/log/blocks/block.ts'
import { PARQUET } from '../../../../src/services/log/blocks/parquet.ts'
import { keyOfRecord } from '../../../../src/services/log/records/record-codec.ts'
import { recordsOfSegment } from '../../../../src/services/log/records/segments.ts'
import { partitionOn } from '../../../replication/with-topic.ts'
import { readAll, TestCluster } from '../../../support/cluster.ts'
import { MemoryObjectStore } from '../../../support/memory/object-store.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { write } from '../keyed-records.ts'

export const MIB = 1024 * 1024
/** Records leave the disks after about two seconds. */
const QUICK = { archive: true, localRetentionMs: 2_000, archiveWithinMs: 1_000 } as const
const UPLOAD_MS = 4_000

/** A bucket whose faults a test switches on. */
export class Bucket extends MemoryObjectStore {
  state: 'up' | 'down' | 'read-only' = 'up'
  /** How long each download takes. */
  delayMs = 0
  /** If set, an upload fails at once, and creates its file this much later. */
  lateMs: number | undefined
  getCount = 0
  clock!: Clock

  override async put(name: string, bytes: Uint8Array): Promise<void> {
    if (this.state !== 'up') throw new StoreError('refused', `The bucket is ${this.state}.`)
    if (this.lateMs === undefined || !name.endsWith('.parquet')) return super.put(name, bytes)
    this.clock.later(() => void super.put(name, bytes), this.lateMs)
    throw new StoreError('temporary', 'The connection broke.')
  }

  override async get(name: string, range?: ByteRange): Promise<Buffer | undefined> {
    if (this.state === 'down') throw new StoreError('temporary', 'The bucket is down.')
    if (name.endsWith('.parquet')) this.getCount++
    if (this.delayMs > 0) await sleep(this.clock, this.delayMs)
    return super.get(name, range)
  }

  get blocks(): string[] {
    return [...this.files.keys()].filter((name) => name.endsWith('.parquet')).sort()
  }

  /** The records of all files as `offset:key`, as a query engine would find them. */
  async keys(): Promise<string> {
    const found: string[] = []
    for (const file of this.blocks.map((name) => this.files.get(name)!.bytes)) {
      const footer = file.subarray(-8 - file.readUInt32LE(file.length - 8))
      for (const group of await PARQUET.decodeFooter(footer)) {
        const segments = await readRowGroup(
          PARQUET,
          file.subarray(group.position, group.position + group.bytes),
          group,
        )
        found.push(
          ...segments
            .flatMap(recordsOfSegment)
            .map(({ offset, bytes }) => `${offset}:${keyOfRecord(bytes)?.toString() ?? ''}`),
        )
      }
    }
    return found.join(' ')
  }
}

function mounted(current: () => ObjectStore): ObjectStore {
  return {
    target: current().target,
    put: (...given) => current().put(...given),
    get: (...given) => current().get(...given),
    list: (folder) => current().list(folder),
    remove: (name) => current().remove(name),
    keepsVersions: () => current().keepsVersions(),
  }
}

/** Three brokers that share a bucket, and a topic with an archive. */
export async function archiveScene(t: TestContext, config: Partial<TopicConfig> = {}, memory?: MemoryShares) {
  const bucket = new Bucket()
  /** What a broker finds at its target instead of the bucket. */
  const mounts = new Map<number, Bucket>()
  const overrides = { archiveUploadMs: UPLOAD_MS }
  const cluster = await TestCluster.start(t, {
    archive: (id) => mounted(() => mounts.get(id) ?? bucket),
    config: { overrides, ...(memory && { memory }) },
  })
  bucket.clock = cluster.clock
  const topic = await cluster.topic('orders', { ...QUICK, ...config })
  const leader = () => partitionOn(cluster, cluster.leaderOf(topic), topic)
  /** Reads through a broker's port to the end, and returns `offset:key`. */
  const read = async (id: number, from = 0): Promise<string> => {
    const found: string[] = []
    for (let fromOffset = from, end = Infinity; fromOffset < end;) {
      const page = await cluster.ports(id).log.read({ ...readAll(topic), fromOffset })
      for (const { offset, key } of page.batches.flatMap(({ records }) => records))
        if (offset >= fromOffset) found.push(`${offset}:${String(key ?? '')}`)
      ;[fromOffset, end] = [page.nextOffset, page.highWatermark]
    }
    return found.join(' ')
  }
  return {
    cluster,
    bucket,
    mounts,
    topic,
    leader,
    read,
    ref: { topic, partition: 0 },
    keysAt: (id: number, from?: number) => cluster.finish(read(id, from)),
    produce: (...texts: string[]) => write(cluster, topic, ...texts),
    follower: () => cluster.others(cluster.leaderOf(topic))[0]!,
    alter: (change: Partial<TopicConfig>) =>
      cluster
        .ports(1)
        .topics.alter(topic.name, { partitions: undefined, config: change }, undefined, BY_OPERATOR),
    /** Waits until no running broker has any record on its disk, and the bucket has only the listed files. */
    released: () =>
      cluster.until(
        () => {
          for (const { id } of cluster.brokers) {
            const { replica, archivedBlocks } = partitionOn(cluster, id, topic)
            assert.deepEqual(
              [replica.paxos.logStart.offset, archivedBlocks.garbageCount],
              [leader().logEnd, 0],
            )
          }
        },
        { withinMs: 30_000 },
      ),
    /** Creates the topic `jobs`, and waits until each partition has these values only in the archive. */
    async archivedTopic(partitionCount: number, values: readonly string[]) {
      const jobs = await cluster.topic('jobs', QUICK, partitionCount)
      for (const { partition } of jobs.partitions)
        await cluster.finish(cluster.append(1, jobs, values, { partition }))
      const isReleased = () => {
        for (const { id } of cluster.brokers)
          for (const { group } of jobs.partitions)
            assert.equal(cluster.broker(id).partition(group)!.replica.paxos.logStart.offset, values.length)
      }
      await cluster.until(isReleased, { withinMs: 30_000 })
      return jobs
    },
    /** Starts an erasure, and returns a function that gives its state. */
    async erase(...keys: string[]) {
      const { id } = await cluster.finish(cluster.ports(1).operations.erase(topic.name, keys, BY_OPERATOR))
      return () => cluster.brokers[0]!.node.metadata.operation(id)!
    },
  }
}
