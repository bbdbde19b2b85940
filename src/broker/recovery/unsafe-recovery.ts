import { randomUUID } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { loadGroup } from '../../partition/hosting/stored-group.ts'
import { CONTROLLER_GROUP, type BrokerId, type GroupId, type Replica as ReplicaId } from '../../types/ids.ts'
import type { Topic } from '../../types/topic.ts'
import type { BrokerConfig } from '../../config.ts'
import type { Metadata } from '../../controller/metadata/metadata.ts'
import { SynodError } from '../../errors.ts'
import { majority } from '../../types/majority.ts'
import { parseIdentity } from '../../storage/identity.ts'
import { LevelLogStore } from '../../storage/leveldb/level-log-store.ts'
import type { LogStore, RecoveredGroup } from '../../storage/log-store.ts'
import type { Hello, PeerAddress } from '../../transport/transport.ts'
import { heldMetadata } from './held-metadata.ts'
import { reachableVoters } from '../membership/reachable-voters.ts'
import { createLogger } from '../../observability/logger.ts'
import { bootstrapCalls } from '../network.ts'
import { BrokerSecrets } from '../secrets/broker-secrets.ts'
import { shardRecoveries } from './shard-recovery.ts'
import { lastHeld, writeRecovery, type RecoveryNote } from './write-recovery.ts'

/** The local state of a group that has lost its majority. */
export interface LostGroup {
  readonly group: GroupId
  /** 'the metadata', or `topic/partition`. */
  readonly name: string
  readonly configuration: number
  readonly voters: readonly BrokerId[]
  /** The last slot known to be chosen. Entries up to `lastSlot` are kept, and later ones are lost. */
  readonly chosen: number
  readonly lastSlot: number
  readonly nextOffset: number
}

/** The plan or the result of an unsafe recovery. */
export interface UnsafeRecovery {
  readonly broker: BrokerId
  readonly store: string
  readonly clusterId: string
  readonly groups: readonly LostGroup[]
  /** Partitions without a voting replica in this folder. They are not changed. */
  readonly elsewhere: readonly string[]
  readonly isDone: boolean
}

export interface UnsafeRecoveryOptions {
  /** False for a dry run. */
  readonly isConfirmed: boolean
  /** The operator's name, which is recorded in the metadata. */
  readonly by: string
  readonly wallMs: number
  /** Requests the identity of the broker at an address. Rejects with `PeerUnreachable` if there is no response. */
  readonly askHello?: (address: PeerAddress) => Promise<Hello>
}

/**
 * Makes a stopped broker the only voter of its groups after their majority is permanently lost
 * (docs/protocol.md#unsafe-recovery). All its entries count as chosen; entries that only other brokers had are lost. An
 * operation in the metadata and a stop-sign in each log record the recovery.
 * Errors: DataFolderError, DamagedStoreError; 'would-lose-quorum' if other voters are alive; 'internal' if the store
 * cannot be trusted or belongs to no cluster.
 */
export async function recoverUnsafely(
  config: BrokerConfig,
  options: UnsafeRecoveryOptions,
): Promise<UnsafeRecovery> {
  const { brokerId, dataFolder } = config
  await checkFolder(dataFolder)
  const failures: Error[] = []
  const store = await LevelLogStore.open(dataFolder, {
    brokerId,
    onFailure: (error) => failures.push(error),
    onIdle: () => {},
  })
  try {
    const recovery = await recoverStore(store, config, options)
    if (failures[0] !== undefined) throw failures[0]
    return recovery
  } finally {
    await store.close()
  }
}

/** Like `recoverUnsafely`, for a store that is already open. */
export async function recoverStore(
  store: LogStore,
  config: BrokerConfig,
  options: UnsafeRecoveryOptions,
): Promise<UnsafeRecovery> {
  const { clusterId, storeId } = store.identity
  const self = { broker: config.brokerId, store: storeId }
  const found = await store.recover()
  const own = found.find(({ group }) => group === CONTROLLER_GROUP)
  if (own === undefined || clusterId === '')
    throw refusal('The folder belongs to no cluster: there is nothing to recover.')
  if (store.hasLostWrites || (await store.notes.read('fenced')) !== undefined)
    throw refusal('The disk has lost writes that it had confirmed: this folder cannot be trusted.')
  // All stored entries count as chosen from now on.
  const metadata = heldMetadata(await loadGroup(store, own))
  const {
    askHello = bootstrapCalls(config, new BrokerSecrets(config, createLogger({ level: config.logLevel })))
      .askHello,
  } = options
  const reachable = await reachableVoters(addressesOf(metadata, config), clusterId, askHello)
  const lost = found.filter((each) => isVoter(each, self) && !hasMajority(each, [self, ...reachable]))
  if (!lost.includes(own)) {
    if (hasMajority(own, [self, ...reachable])) throw notNeeded(own, reachable)
    lost.unshift(own)
  }
  checkOthers(lost, reachable)
  checkDamage(lost)
  const names = namesOf(metadata.topics())
  const voting = new Set(found.filter((each) => isVoter(each, self)).map(({ group }) => group))
  const recovery: UnsafeRecovery = {
    broker: self.broker,
    store: storeId,
    clusterId,
    groups: lost.map((each) => describe(each, names)),
    elsewhere: [...names].filter(([group]) => !voting.has(group)).map(([, name]) => name),
    isDone: options.isConfirmed,
  }
  if (!options.isConfirmed) return recovery
  const note: RecoveryNote = {
    requestId: randomUUID(),
    atMs: options.wallMs,
    text: noteOf(recovery, options.by),
  }
  await store.begin()
  await writeRecovery(store, self, lost, note, await shardRecoveries(store, metadata, lost, options.wallMs))
  return recovery
}

/** Opening a folder without a store would format it. */
async function checkFolder(folder: string): Promise<void> {
  const text = await readFile(join(folder, 'store.json'), 'utf8').catch(() => '')
  if (parseIdentity(text) === undefined) throw refusal(`There is no store in ${folder}.`)
}

/** Uses both the metadata and the seeds, because brokers may have moved. */
function addressesOf(metadata: Metadata, { brokerId, seeds }: BrokerConfig): readonly PeerAddress[] {
  const members = metadata.brokers().filter(({ id }) => id !== brokerId)
  const known = members.map(({ internalHost, internalPort }) => ({ host: internalHost, port: internalPort }))
  return [...known, ...seeds.filter(({ id }) => id !== brokerId)]
}

function isVoter({ state }: RecoveredGroup, self: ReplicaId): boolean {
  const { number, voters } = state.configuration
  return number > state.minConfiguration && among(voters, self)
}

function among(voters: readonly ReplicaId[], one: ReplicaId): boolean {
  return voters.some(({ broker, store }) => broker === one.broker && store === one.store)
}

function hasMajority({ state }: RecoveredGroup, reachable: readonly ReplicaId[]): boolean {
  const { voters } = state.configuration
  return reachable.filter((one) => among(voters, one)).length >= majority(voters.length)
}

function notNeeded({ state }: RecoveredGroup, reachable: readonly ReplicaId[]): SynodError {
  const alive = reachable.map(({ broker }) => broker).join(', ')
  const voters = state.configuration.voters.map(({ broker }) => broker).join(', ')
  const others = alive === '' ? 'This broker alone is' : `With brokers ${alive} this broker is`
  return new SynodError('would-lose-quorum', `${others} a majority of ${voters}: nothing is lost.`, {
    hint: 'Start this broker as usual.',
  })
}

/** A live voter could continue with a diverging log. */
function checkOthers(lost: readonly RecoveredGroup[], reachable: readonly ReplicaId[]): void {
  const other = reachable.find((one) => lost.some(({ state }) => among(state.configuration.voters, one)))
  if (other === undefined) return
  throw new SynodError('would-lose-quorum', `Broker ${other.broker} is alive and is also a voter.`, {
    hint: 'Choose the broker with the most data. Stop the others, and start them with empty data folders once this one is ready.',
  })
}

function checkDamage(lost: readonly RecoveredGroup[]): void {
  const damaged = lost.find((each) => each.damaged.length > 0)
  if (damaged !== undefined)
    throw refusal(`Group ${damaged.group} has damaged entries, which only another replica could repair.`)
}

function namesOf(topics: Iterable<Topic>): ReadonlyMap<GroupId, string> {
  const names = new Map<GroupId, string>()
  for (const { name, partitions } of topics)
    for (const { group, partition } of partitions) names.set(group, `${name}/${partition}`)
  return names
}

function describe(found: RecoveredGroup, names: ReadonlyMap<GroupId, string>): LostGroup {
  const { group, state, applied } = found
  const { number, voters, fromSlot } = state.configuration
  return {
    group,
    name: group === CONTROLLER_GROUP ? 'the metadata' : (names.get(group) ?? `group ${group}`),
    configuration: number,
    voters: voters.map(({ broker }) => broker),
    chosen: Math.max(applied.slot, fromSlot),
    lastSlot: lastHeld(found),
    nextOffset: applied.nextOffset,
  }
}

function noteOf({ broker, groups, elsewhere }: UnsafeRecovery, by: string): string {
  const voters = [...new Set(groups.flatMap((each) => each.voters))].sort((a, b) => a - b).join(', ')
  const left = elsewhere.length === 0 ? '' : ` ${elsewhere.length} partitions were not on it.`
  return `${by} made broker ${broker} go on alone with ${groups.length} groups of the brokers ${voters}. Data that only the other brokers had is lost.${left}`
}

function refusal(sentence: string): SynodError {
  return new SynodError('internal', sentence)
}
