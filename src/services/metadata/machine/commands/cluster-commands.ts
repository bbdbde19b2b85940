import { z } from 'zod'
import { SynodError } from '../../../../base/errors.ts'
import { unsupportedLevel } from '../../../../base/feature-level.ts'
import { BROKERS_PER_CLUSTER_MAX, CLUSTER_NAME, type BrokerId } from '../../../../base/ids.ts'
import type { BrokerInfo, KafkaAddress, KafkaAddresses, Member } from '../../../../base/topic.ts'
import { doneWith, IGNORED, rejectWith, type CommandProblem, type MetadataApplied } from '../outcomes.ts'
import { onOtherStores } from '../store-replacement.ts'
import type { Tables } from '../tables/tables.ts'
import { defineCommand, FIELD } from './definition.ts'
import { inProgress, noBroker } from './operation-checks.ts'
import { unknownBroker } from './topic-checks.ts'

const featureLevel = z.int().min(1)

/** The first command. Once all initial brokers (`founders`) have registered, the feature level rises to their highest common one. */
const formCluster = defineCommand({
  kind: 'formCluster',
  fields: {
    clusterId: z.string().min(1).max(64),
    level: featureLevel.optional(),
    founders: FIELD.replicas.optional(),
  },
  apply({ clusterId, level = 1, founders = [] }, tables) {
    if (tables.cluster.clusterId !== '') return IGNORED
    tables.cluster = { ...tables.cluster, clusterId, level, awaitedFounders: founders }
    return doneWith({}, [{ kind: 'cluster-formed', clusterId }])
  },
})

const renameCluster = defineCommand({
  kind: 'renameCluster',
  effect: 'idempotent',
  needs: 'admin',
  fields: { name: z.string().regex(CLUSTER_NAME) },
  apply({ name }, tables) {
    tables.cluster = { ...tables.cluster, name }
    return doneWith({})
  },
})

const raiseLevel = defineCommand({
  kind: 'raiseLevel',
  effect: 'idempotent',
  needs: 'operate',
  requestKind: 'finishUpgrade',
  fields: { level: featureLevel },
  prepare(_request: object, { metadata, voters }) {
    const unregistered = voters.find((voter) => metadata.broker(voter) === undefined)
    if (unregistered !== undefined)
      throw new SynodError('upgrade-unfinished', `Broker ${unregistered} has not registered its version yet.`)
    const brokers = metadata.brokers()
    const common = commonLevel(brokers)
    if (common > metadata.level) return { level: common }
    // Propose the highest level of any broker. If some are not upgraded yet, `apply` rejects it with an error that names them.
    return { level: Math.max(...brokers.map((broker) => broker.levels.max)) }
  },
  // Checks on apply that all brokers support the level, because a downgraded broker may register after the command was proposed.
  apply({ level }, tables) {
    if (level <= tables.cluster.level) return IGNORED
    const older = tables.members.allPresent().filter((member) => member.levels.max < level)
    if (older.length > 0)
      return rejectWith({
        code: 'upgrade-unfinished',
        detail: `Feature level ${level} is not supported by broker ${older.map(({ id }) => id).join(', ')}.`,
        hint: 'Upgrade or remove these brokers, then retry.',
      })
    tables.cluster = { ...tables.cluster, level }
    return doneWith({})
  },
})

/** Sent at every start of a broker. */
const registerBroker = defineCommand({
  kind: 'registerBroker',
  effect: 'idempotent',
  fields: {
    broker: z.strictObject({
      id: FIELD.broker,
      store: FIELD.store.in,
      publicUrl: z.string().max(2_048),
      internalHost: z.string().min(1).max(255),
      internalPort: z.int().min(1).max(65_535),
      failureDomain: z.string().max(255),
      version: z.string().max(64),
      levels: z.strictObject({ min: featureLevel, max: featureLevel }),
    }),
  },
  apply({ broker }, tables) {
    const problem = registrationProblem(broker, tables)
    if (problem !== undefined) return rejectWith(problem)
    const known = tables.members.present(broker.id)
    const kept = {
      membership: known?.membership ?? 'active',
      ...kafkaFields(known?.kafka, known?.kafkaSecond),
    }
    const member = { ...broker, ...kept, ...pendingStoreOf(known, tables) }
    if (known !== undefined && sameBroker(known, member)) return doneWith({})
    const applied = putMember(member, tables)
    countFounder(broker.id, tables)
    return applied
  },
})

const kafkaAddress = z
  .strictObject({ host: z.string().min(1).max(255), port: z.int().min(1).max(65_535) })
  .optional()

/** Omits the addresses that a broker lacks, so that the member equals one restored from its row. */
function kafkaFields(kafka: KafkaAddress | undefined, kafkaSecond: KafkaAddress | undefined): KafkaAddresses {
  return { ...(kafka && { kafka }), ...(kafkaSecond && { kafkaSecond }) }
}

/** Publishes a broker's Kafka addresses, which it knows only once those ports are open. An omitted address means that it has no such port. */
const advertiseKafka = defineCommand({
  kind: 'advertiseKafka',
  effect: 'idempotent',
  fields: {
    broker: FIELD.broker,
    address: kafkaAddress,
    second: kafkaAddress,
  },
  apply({ broker, address, second }, tables) {
    const known = tables.members.present(broker)
    if (known === undefined) return rejectWith(unknownBroker(broker))
    const { kafka: _first, kafkaSecond: _second, ...member } = known
    return putMember({ ...member, ...kafkaFields(address, second) }, tables)
  },
})

/**
 * Requests that `store` take over the votes of the broker's lost store. An operation then moves them group by group.
 * The newest store wins.
 */
const replaceStore = defineCommand({
  kind: 'replaceStore',
  effect: 'idempotent',
  fields: { broker: FIELD.broker, store: FIELD.store.in },
  apply({ broker, store }, tables) {
    const known = tables.members.present(broker)
    if (known === undefined) return rejectWith(unknownBroker(broker))
    if (known.store === store || known.pendingStore === store) return doneWith({})
    return putMember({ ...known, pendingStore: store }, tables)
  },
})

/** Lets a drained broker receive replicas again. */
const activateBroker = defineCommand({
  kind: 'activateBroker',
  effect: 'idempotent',
  needs: 'operate',
  fields: { broker: FIELD.broker },
  apply({ broker }, tables) {
    const member = tables.members.present(broker)
    if (member === undefined) return rejectWith(noBroker(broker))
    const running = tables.operations.runningOn(broker)
    if (running !== undefined) return rejectWith(inProgress(`Broker ${broker}`, running.id))
    if (member.membership === 'active') return doneWith({})
    return putMember({ ...member, membership: 'active' }, tables)
  },
})

export const CLUSTER_COMMANDS = [
  formCluster,
  renameCluster,
  raiseLevel,
  registerBroker,
  advertiseKafka,
  replaceStore,
  activateBroker,
]

/** The highest feature level that all these brokers support. */
export function commonLevel(brokers: readonly BrokerInfo[]): number {
  return Math.min(...brokers.map((broker) => broker.levels.max))
}

/**
 * A member may change its addresses but not its store, because a new store does not remember the old one's promises.
 * A removed broker may return only with a new store. The `facts` tell the broker which case applies.
 */
function registrationProblem(broker: BrokerInfo, { members, cluster }: Tables): CommandProblem | undefined {
  const before = members.get(broker.id)
  if (before?.membership === 'removed' && before.store === broker.store)
    return {
      code: 'internal',
      detail: `Broker ${broker.id} was removed from the cluster, so its store cannot rejoin.`,
      hint: 'Start it with an empty data folder to join again as a new broker.',
      facts: { removed: true },
    }
  const supported = broker.levels
  if (cluster.level < supported.min || cluster.level > supported.max) {
    const detail = unsupportedLevel(cluster.level, supported).message
    return { code: 'internal', detail, facts: { incompatible: true } }
  }
  if (before !== undefined && before.membership !== 'removed' && before.store !== broker.store)
    return {
      code: 'internal',
      detail: `Broker ${broker.id} is registered with store ${before.store}, but now runs on a different data folder.`,
      hint: 'Start it with its old data folder, or have its store replaced.',
      facts: { registeredStore: before.store },
    }
  if (before !== undefined || members.size < BROKERS_PER_CLUSTER_MAX) return undefined
  return { code: 'overloaded', detail: `A cluster has at most ${BROKERS_PER_CLUSTER_MAX} brokers.` }
}

/** Compares the fields that a registration may change. The store is not one of them. */
export function sameBroker(a: BrokerInfo, b: BrokerInfo): boolean {
  return (
    a.publicUrl === b.publicUrl &&
    a.internalHost === b.internalHost &&
    a.internalPort === b.internalPort &&
    a.failureDomain === b.failureDomain &&
    a.levels.min === b.levels.min &&
    a.levels.max === b.levels.max &&
    a.version === b.version &&
    a.pendingStore === b.pendingStore
  )
}

/** Notes that an initial broker has registered. After the last one, raises the feature level at once to the highest that all support. */
function countFounder(broker: BrokerId, tables: Tables): void {
  const { cluster, members } = tables
  if (!cluster.awaitedFounders.includes(broker)) return
  const awaitedFounders = cluster.awaitedFounders.filter((id) => id !== broker)
  const level = awaitedFounders.length === 0 ? commonLevel(members.allPresent()) : cluster.level
  tables.cluster = { ...cluster, awaitedFounders, level }
}

/**
 * Handles a broker that restarts on its original store while a new store was replacing it. The replacement is dropped. If the new store
 * already votes in some partition, the original becomes the pending store instead, so that it gets those votes back.
 */
function pendingStoreOf(known: Member | undefined, { topics }: Tables): Pick<Member, 'pendingStore'> {
  if (known?.pendingStore === undefined) return {}
  const isElsewhere = onOtherStores(topics.all(), known, known.store).next().done !== true
  return isElsewhere ? { pendingStore: known.store } : {}
}

function putMember(broker: Member, { members }: Tables): MetadataApplied {
  members.put(broker)
  return doneWith({}, [{ kind: 'broker-changed', broker }])
}
