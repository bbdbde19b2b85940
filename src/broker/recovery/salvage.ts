import { join, resolve } from 'node:path'
import { crc32 } from 'node:zlib'
import { removeDurably, renameDurably } from '../../base/files.ts'
import { CONTROLLER_GROUP, NO_SLOT, slot, type GroupId } from '../../base/ids.ts'
import { INTERNAL_RECORD_TOPICS, isInternalTopic, type Topic } from '../../base/topic.ts'
import { compareBallots, type Ballot } from '../../consensus/paxos/ballot.ts'
import type { Write } from '../../consensus/paxos/effects.ts'
import { chainEntry, FIRST_CHAIN } from '../../consensus/paxos/entry.ts'
import { ENTRY_KIND, initialState, type Entry, type StateRecord } from '../../consensus/paxos/state.ts'
import { exists, readText } from '../../replication/storage/folder.ts'
import { parseIdentity } from '../../replication/storage/identity.ts'
import { encodeRows } from '../../replication/storage/index/checkpoint-rows.ts'
import { openLevelStore } from '../../replication/storage/leveldb/level-log-store.ts'
import type { LogStore, StoreIdentity } from '../../replication/storage/log-store.ts'
import type { GroupRemains, MachineImage } from '../../replication/storage/salvage/group-remains.ts'
import { withStoreRemains, type StoreRemains } from '../../replication/storage/salvage/store-remains.ts'
import { DamagedStoreError, DataFolderError } from '../../replication/storage/storage-errors.ts'
import { SalvagedPartition } from '../../services/log/copies/salvaged-partition.ts'
import { Metadata } from '../../services/metadata/machine/metadata.ts'
import { markAsCopy } from './copied-folder.ts'
import { peerAddresses } from './peer-probe.ts'

/** What one partition has lost. */
export interface SalvageLoss {
  readonly topic: string
  readonly partition: number
  /** The ranges of offsets that are gaps now. `next` is the offset after a range. */
  readonly gaps: readonly { readonly from: number; readonly next: number }[]
  /** From this offset on, all records are lost, and new ones get their offsets. */
  readonly lostFrom?: number | undefined
  /** How many of the latest entries are lost, in a partition that holds no records. */
  readonly lostEntryCount?: number
}

export interface SalvageReport {
  readonly brokerId: number
  readonly losses: readonly SalvageLoss[]
  readonly intactPartitionCount: number
  /** How many of the latest changes of topics, API keys and brokers are lost. */
  readonly lostMetadataEntryCount: number
  /** Without the index, the list of losses may omit any number of the last writes. With it, those of a fraction of a second. */
  readonly hasIndex: boolean
  /** The cluster had other brokers, so the new folder starts only after an unsafe recovery. */
  readonly needsRecovery: boolean
}

/** A log to write. Entries that have no chain value yet, or no longer continue the log, get a new one. */
interface NewLog {
  readonly start: MachineImage
  readonly entries: AsyncIterable<Pick<Entry, 'kind' | 'recordCount' | 'body'> & { readonly origin?: Ballot }>
}

const QUEUED_BYTES_MAX = 4 * 1024 * 1024

/**
 * Builds the new data folder `target` from all that is intact in `source`, whose data stays unchanged
 * (docs/guides/damage.md#salvaging-a-data-folder). `target` appears only when it is complete. Throws DataFolderError if it exists or
 * `source` is in use, and DamagedStoreError if nothing of the metadata is left.
 */
export async function salvageFolder(source: string, target: string): Promise<SalvageReport> {
  const identity = parseIdentity((await readText(join(source, 'store.json'))) ?? '')
  if (identity === undefined || identity.clusterId === '')
    throw new DataFolderError(
      `${source} has no store.json of a cluster. Name the data folder of one broker, or a store that it has set aside.`,
    )
  const unfinished = `${resolve(target)}.unfinished`
  for (const path of [target, unfinished])
    if (await exists(path))
      throw new DataFolderError(`${path} already exists. Move it away, or name another folder.`)
  try {
    const report = await withStoreRemains(source, join(unfinished, 'scratch'), (remains) =>
      writeStore(unfinished, identity, remains),
    )
    await renameDurably(unfinished, target)
    return report
  } finally {
    await removeDurably(unfinished, { recursive: true })
  }
}

async function writeStore(
  folder: string,
  identity: StoreIdentity,
  remains: StoreRemains,
): Promise<SalvageReport> {
  let onFailure: (error: Error) => void = () => {}
  const failed = new Promise<never>((_resolve, reject) => (onFailure = reject))
  const store = await openLevelStore(folder, {
    ...identity,
    randomStoreId: () => identity.storeId,
    onFailure,
  })
  try {
    await store.recover()
    await store.adoptCluster(identity.clusterId)
    await markAsCopy(store)
    return await Promise.race([writeGroups(store, remains), failed])
  } finally {
    await store.close()
  }
}

async function writeGroups(store: LogStore, { groups, hasIndex }: StoreRemains): Promise<SalvageReport> {
  const { brokerId } = store.identity
  const own = groups.get(CONTROLLER_GROUP)
  const metadata = await loadMetadata(own)
  const lostMetadataEntryCount = await writeMachineLog(store, own!)
  const losses: SalvageLoss[] = []
  let intactPartitionCount = 0
  for (const topic of metadata.topics())
    for (const { group, partition, replicas, learners } of topic.partitions) {
      if (![...replicas, ...learners].includes(brokerId)) continue
      const loss = await writePartition(store, topic, group, groups.get(group))
      if (loss === undefined) intactPartitionCount++
      else losses.push({ topic: topic.name, partition, ...loss })
    }
  const peers = peerAddresses(metadata, { brokerId, seeds: [] })
  if (peers.length > 0) await store.notes.write('salvaged', peers)
  return {
    brokerId,
    losses,
    intactPartitionCount,
    lostMetadataEntryCount,
    hasIndex,
    needsRecovery: peers.length > 0,
  }
}

async function loadMetadata(remains: GroupRemains | undefined): Promise<Metadata> {
  const metadata = new Metadata()
  if (remains !== undefined) {
    const { rows, applied } = await remains.latestImage()
    metadata.restore(rows, applied)
    for await (const entry of remains.entriesAfter(applied.slot)) metadata.apply(entry)
  }
  if (metadata.clusterId === '')
    throw new DamagedStoreError(
      "The cluster's metadata is lost from both the journal and the index of this folder. Salvage another broker's folder, or restore a backup.",
    )
  return metadata
}

/** Returns undefined if the partition has lost nothing. */
async function writePartition(
  store: LogStore,
  { name, config }: Topic,
  group: GroupId,
  remains: GroupRemains | undefined,
): Promise<Omit<SalvageLoss, 'topic' | 'partition'> | undefined> {
  if (remains === undefined) {
    await append(store, group, { kind: 'state', state: soleVoterState(store) })
    return { gaps: [], lostFrom: 0 }
  }
  const holdsRecords = !isInternalTopic(name) || INTERNAL_RECORD_TOPICS.some((each) => each === name)
  if (!holdsRecords || (await remains.isComplete())) {
    const lostEntryCount = await writeMachineLog(store, remains)
    return lostEntryCount === 0 ? undefined : { gaps: [], lostEntryCount }
  }
  const partition = await SalvagedPartition.load(remains, config)
  async function* entries() {
    for await (const body of partition.bodies()) yield { kind: ENTRY_KIND.DATA, recordCount: 0, body }
  }
  await writeLog(store, remains, { start: partition.start, entries: entries() })
  const { lost: gaps, lostFrom } = partition
  return gaps.length === 0 && lostFrom === undefined ? undefined : { gaps, lostFrom }
}

/** Copies a complete log. Of any other, it keeps the latest state and the entries that continue it. Returns the number of lost entries. */
async function writeMachineLog(store: LogStore, remains: GroupRemains): Promise<number> {
  const start = (await remains.isComplete()) ? (await remains.checkpoint())! : await remains.latestImage()
  return (
    remains.lastSlot -
    (await writeLog(store, remains, { start, entries: remains.entriesAfter(start.applied.slot) }))
  )
}

/** Returns the last slot. */
async function writeLog(store: LogStore, remains: GroupRemains, { start, entries }: NewLog): Promise<number> {
  const { group } = remains
  let state = await writeStart(store, remains, start)
  let { chain } = state.logStart
  let { lastSlot } = state
  for await (const { kind, recordCount, body, origin = state.acceptedBallot } of entries) {
    lastSlot = slot(lastSlot + 1)
    const entry = chainEntry(
      chain,
      { slot: lastSlot, origin, kind, recordCount, crc: crc32(body) },
      body,
      crc32,
    )
    chain = entry.chain
    // The state record that raised the ballots may be among the lost writes.
    if (compareBallots(origin, state.acceptedBallot) > 0)
      state = { ...state, promised: origin, acceptedBallot: origin }
    const written = append(store, group, { kind: 'entry', entry })
    if (store.usage().pendingBytes > QUEUED_BYTES_MAX) await written
  }
  const known = start.applied.slot === remains.lastSlot ? lastSlot : slot(Math.min(remains.known, lastSlot))
  await append(store, group, { kind: 'state', state: { ...state, lastSlot } }, known)
  return lastSlot
}

/** Writes a replica whose empty log begins with the image as its checkpoint. */
async function writeStart(
  store: LogStore,
  { group, state: found }: GroupRemains,
  { rows, applied }: MachineImage,
): Promise<StateRecord> {
  const { nextOffset: offset, lastAppendedAtMs, logBytes } = applied
  const old = found ?? soleVoterState(store)
  const first = slot(applied.slot + 1)
  await append(store, group, { kind: 'state', state: initialState(old.configuration, old.minConfiguration) })
  let partCount = 0
  for (const bytes of encodeRows(rows))
    await append(store, group, { kind: 'rows', slot: first, part: partCount++, bytes })
  const { chain, configuration } = first === old.logStart.slot ? old.logStart : { ...old, chain: FIRST_CHAIN }
  const logStart = { slot: first, chain, configuration, partCount, offset, lastAppendedAtMs, logBytes }
  const state = { ...old, logStart, checkpoints: [], lastSlot: applied.slot }
  await append(store, group, { kind: 'state', state })
  return state
}

function soleVoterState({ identity }: LogStore): StateRecord {
  const voters = [{ broker: identity.brokerId, store: identity.storeId }]
  return initialState({ number: 1, voters, learners: [], fromSlot: NO_SLOT })
}

function append(store: LogStore, group: GroupId, write: Write, known = NO_SLOT): Promise<void> {
  return new Promise((onDurable) => store.append({ group, writes: [write], known, onDurable }))
}
