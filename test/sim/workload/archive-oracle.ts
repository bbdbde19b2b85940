import { fileNameOf } from '../../../src/services/log/archive/target.ts'
import { readRowGroup } from '../../../src/services/log/blocks/block.ts'
import { PARQUET } from '../../../src/services/log/blocks/parquet.ts'
import { archiveFolderOf } from '../../../src/services/log/port/archive.ts'
import type { ArchivedBlock } from '../../../src/services/log/records/archived-blocks.ts'
import { recordsOfSegment } from '../../../src/services/log/records/segments.ts'
import { Partition } from '../../../src/services/log/replica/partition.ts'
import type { Model } from '../../workload/model.ts'
import type { BrokerProcess } from '../brokers/broker/broker.ts'
import type { BrokersContext } from '../brokers/context.ts'
import { Violation } from '../harness/judge.ts'
import { POLL_EVERY_MS } from '../harness/runner.ts'
import type { SimulatedStore } from './archive-store.ts'

/** The state of a partition at the highest slot that any replica was seen to have applied. */
interface Newest {
  readonly topicId: string
  readonly slot: number
  readonly list: readonly ArchivedBlock[]
  /** Whether all of its records are only in the archive, and no file waits to be uploaded or deleted. */
  readonly isAtRest: boolean
}

/** Compares the bucket with the replicas' lists of files, and with the model (test/workload/README.md#the-archive). */
export class ArchiveOracle {
  /** The files that a clone has uploaded. The original's erasures do not reach them. */
  readonly cloneFiles = new Set<string>()
  /** A clone's brokers, and what the original listed when the clone's first claim appeared. */
  #clone:
    | { readonly brokers: BrokersContext['brokers']; readonly lists: ReadonlyMap<string, Newest> }
    | undefined
  readonly #context: BrokersContext
  readonly #store: SimulatedStore
  readonly #model: () => Model | undefined
  /** By the partition's folder. */
  readonly #newest = new Map<string, Newest>()
  readonly #deletedIds = new Set<string>()
  /** The ids of the records in each file that has been decoded. */
  readonly #contents = new Map<string, Promise<string[]>>()

  constructor(context: BrokersContext, store: SimulatedStore, model: () => Model | undefined) {
    this.#context = context
    this.#store = store
    this.#model = model
    // A broker deletes a file only after it has applied the reason, so the oracle knows that reason by then.
    store.onRequest = () => this.#check()
    const poll = () => {
      this.#check()
      this.#checkErased().catch((error: unknown) => context.failed(error))
      context.queue.after(POLL_EVERY_MS, poll)
    }
    poll()
  }

  /** Undefined once the present topics have released all records. Their folders must then hold exactly the listed files. */
  whyNotAtRest(): string | undefined {
    this.#check()
    if (this.#store.pendingCount > 0) return 'an upload is under way'
    for (const [folder, { list, isAtRest }] of this.#present) {
      if (!isAtRest) return `${folder} has records on its disks, or files to delete`
      const listed = new Set(list.map((block) => `${folder}/${fileNameOf(block)}`))
      const extra = this.#files.find((name) => name.startsWith(`${folder}/`) && !listed.has(name))
      this.#demand(extra === undefined, () => `the file ${extra} is in no list`)
    }
    return undefined
  }

  /** Call it after all topics are deleted. Undefined once the metadata has forgotten them. No file may then remain. */
  whyNotEmpty(): string | undefined {
    if (this.#store.pendingCount > 0) return 'an upload is under way'
    for (const { id, process } of this.#context.brokers.values())
      if (process?.composition.node.metadata.archive.isInUse !== false)
        return `broker ${id} remembers the archive of a deleted topic`
    const [left] = this.#files
    this.#demand(left === undefined, () => `the file ${left} outlives its topic`)
    return undefined
  }

  /** Call it when a clone has shown itself. From then on, the original must spare each file of the clone that it had not given up before. */
  protectClone(brokers: BrokersContext['brokers']): void {
    this.#check()
    this.#clone ??= { brokers, lists: new Map(this.#present) }
  }

  get #files(): string[] {
    return [...this.#store.bucket.files.keys()].filter((name) => name.endsWith('.parquet'))
  }

  get #present(): [string, Newest][] {
    return [...this.#newest].filter(([, { topicId }]) => !this.#deletedIds.has(topicId))
  }

  #check(): void {
    const nodes = [...this.#context.brokers.values()].flatMap(
      ({ process }) => process?.composition.node ?? [],
    )
    for (const { metadata } of nodes)
      for (const { id } of metadata.archive.deleted.values()) this.#deletedIds.add(id)
    for (const { metadata, registry } of nodes)
      for (const topic of [...metadata.topics()].filter(
        ({ id, config }) => config.archive && !this.#deletedIds.has(id),
      ))
        for (const { group, partition } of topic.partitions) {
          const replica = registry.get(group, Partition)
          if (replica === undefined) continue
          this.#observe(`${metadata.clusterId}/${archiveFolderOf(topic, partition)}`, topic.id, replica)
          // Only a trim or retention may move the start of the log.
          this.#model()?.passed({ topic: topic.name, partition, from: 0, next: replica.logStart })
        }
    for (const [folder, { list }] of this.#present)
      for (const block of list) {
        const name = `${folder}/${fileNameOf(block)}`
        const bytes = this.#store.bucket.files.get(name)?.bytes.length
        this.#demand(bytes === block.bytes, () => `the listed file ${name} does not exist`)
      }
    for (const { process } of this.#clone?.brokers.values() ?? [])
      if (process !== undefined) this.#checkClone(process)
  }

  #checkClone({ composition }: BrokerProcess): void {
    const { metadata, registry } = composition.node
    for (const topic of metadata.topics())
      for (const { group, partition } of topic.partitions) {
        const folder = `${metadata.clusterId}/${archiveFolderOf(topic, partition)}`
        const shared = this.#clone!.lists.get(folder)?.list.map(fileNameOf)
        if (shared === undefined) continue
        for (const file of registry.get(group, Partition)?.archivedBlocks.list.map(fileNameOf) ?? []) {
          const name = `${folder}/${file}`
          if (shared.includes(file) || this.cloneFiles.has(name))
            this.#demand(this.#store.bucket.files.has(name), () => `the clone has lost its file ${name}`)
        }
      }
  }

  #observe(folder: string, topicId: string, partition: Partition): void {
    const { logStart, localStart, highWatermark, logEnd, replica, archivedBlocks } = partition
    const { list, fileCount } = archivedBlocks
    let end = Math.min(logStart, list[0]?.from ?? logStart)
    for (const { from, next } of list) {
      this.#demand(from === end, () => `${folder} has a block from ${from}, where one from ${end} belongs`)
      end = next
    }
    end = Math.max(end, logStart)
    this.#demand(localStart <= end, () => `${folder} has released ${localStart}, but archived only ${end}`)
    this.#demand(
      end <= highWatermark,
      () => `${folder} has archived ${end}, but only ${highWatermark} is stable`,
    )
    const slot = replica.appliedSlot
    if (slot <= (this.#newest.get(folder)?.slot ?? -1)) return
    // No release passes the empty offsets at the end of a round, until more records follow.
    const isReleased = end === logEnd && Math.max(localStart, partition.bounds.copiedBelow) === logEnd
    const isAtRest = isReleased && fileCount === list.length
    this.#newest.set(folder, { topicId, slot, list: [...list], isAtRest })
  }

  async #checkErased(): Promise<void> {
    const erased = [...(this.#model()?.entries.values() ?? [])].filter(
      ({ erasedAtMs }) => erasedAtMs !== undefined,
    )
    if (erased.length === 0) return
    for (const name of this.#files.filter((each) => !this.cloneFiles.has(each))) {
      if (!this.#contents.has(name))
        this.#contents.set(name, idsIn(this.#store.bucket.files.get(name)!.bytes))
      const ids = await this.#contents.get(name)!
      const found = erased.find(({ id }) => ids.includes(id))
      if (found !== undefined)
        throw new Violation('erasure', `the file ${name} has ${found.id} after its erasure`)
    }
  }

  #demand(holds: boolean, detail: () => string): void {
    if (!holds) this.#context.failed(new Violation('archive', detail()))
  }
}

/** Decodes a file without its row in the list, as a query engine would. A record has its id in its value or in a header. */
async function idsIn(file: Buffer): Promise<string[]> {
  const ids: string[] = []
  for (const group of await PARQUET.decodeFooter(file.subarray(-8 - file.readUInt32LE(file.length - 8)))) {
    const segments = await readRowGroup(
      PARQUET,
      file.subarray(group.position, group.position + group.bytes),
      group,
    )
    for (const { bytes } of segments.flatMap(recordsOfSegment))
      ids.push(/r\d+(?="?]?$| )/.exec(bytes.toString('latin1'))?.[0] ?? '')
  }
  return ids
}
