import type { LevelRange } from '../../../../base/feature-level.ts'
import { BROKERS_PER_CLUSTER_MAX, type BrokerId } from '../../../../base/ids.ts'
import type { BrokerInfo, Member } from '../../../../base/topic.ts'
import type { CommandOf } from '../commands.ts'
import { sameBroker, unknownBroker } from '../metadata-checks.ts'
import { OUTDATED, refused, withoutEvents, type MetadataApplied } from '../outcomes.ts'
import { onOtherStores } from '../store-replacement.ts'
import type { Tables } from '../tables/tables.ts'

export function levelsOf(broker: BrokerInfo): LevelRange {
  return broker.levels ?? { min: 1, max: 1 }
}

/** The highest feature level that all these brokers support. */
export function commonLevel(brokers: readonly BrokerInfo[]): number {
  return Math.min(...brokers.map((broker) => levelsOf(broker).max))
}

export function formCluster(command: CommandOf<'formCluster'>, tables: Tables): MetadataApplied {
  if (tables.cluster.clusterId !== '')
    return withoutEvents({ kind: 'already-formed', clusterId: tables.cluster.clusterId })
  const { clusterId, level = 1, founders = [] } = command
  tables.cluster = { ...tables.cluster, clusterId, level, awaitedFounders: founders }
  return { outcome: { kind: 'formed', clusterId }, events: [{ kind: 'cluster-formed', clusterId }] }
}

export function renameCluster({ name }: CommandOf<'renameCluster'>, tables: Tables): MetadataApplied {
  tables.cluster = { ...tables.cluster, name }
  return withoutEvents({ kind: 'carried-out' })
}

/** Support is checked on apply, because a downgraded broker may register between the proposal and its slot. */
export function raiseLevel({ level }: CommandOf<'raiseLevel'>, tables: Tables): MetadataApplied {
  if (level <= tables.cluster.level) return OUTDATED
  const older = tables.members.allPresent().filter((member) => levelsOf(member).max < level)
  if (older.length > 0) {
    const detail = `Feature level ${level} is not supported by broker ${older.map(({ id }) => id).join(', ')}.`
    return refused({
      code: 'upgrade-unfinished',
      detail,
      hint: 'Upgrade or remove these brokers, then retry.',
    })
  }
  tables.cluster = { ...tables.cluster, level }
  return withoutEvents({ kind: 'carried-out' })
}

/**
 * A member may change its addresses but not its store, because a new store does not remember the old one's promises.
 * A removed broker may return only with a new store.
 */
export function registerBroker({ broker }: CommandOf<'registerBroker'>, tables: Tables): MetadataApplied {
  const { members } = tables
  const before = members.get(broker.id)
  if (before?.membership === 'removed' && before.store === broker.store)
    return withoutEvents({ kind: 'removed', registered: before })
  const { level } = tables.cluster
  const supported = levelsOf(broker)
  if (level < supported.min || level > supported.max)
    return withoutEvents({ kind: 'level-unsupported', level, supported })
  const known = members.present(broker.id)
  if (known !== undefined && known.store !== broker.store)
    return withoutEvents({ kind: 'store-differs', registered: known })
  if (before === undefined && members.size >= BROKERS_PER_CLUSTER_MAX) {
    const detail = `A cluster has at most ${BROKERS_PER_CLUSTER_MAX} brokers.`
    return refused({ code: 'overloaded', detail })
  }
  const member = { ...broker, membership: known?.membership ?? 'active', ...pendingStoreOf(known, tables) }
  if (known !== undefined && sameBroker(known, member))
    return withoutEvents({ kind: 'registered', broker: known })
  const applied = putMember(member, tables)
  countFounder(broker.id, tables)
  return applied
}

/** A new cluster has no version to roll back to, so it takes the highest common level as soon as that is known. */
function countFounder(broker: BrokerId, tables: Tables): void {
  const { cluster, members } = tables
  if (!cluster.awaitedFounders.includes(broker)) return
  const awaitedFounders = cluster.awaitedFounders.filter((id) => id !== broker)
  const level = awaitedFounders.length === 0 ? commonLevel(members.allPresent()) : cluster.level
  tables.cluster = { ...cluster, awaitedFounders, level }
}

/**
 * A broker that returns with its registered store withdraws a pending replacement. If the other store already votes in
 * some partition, the replacement is reversed instead.
 */
function pendingStoreOf(known: Member | undefined, { topics }: Tables): Pick<Member, 'pendingStore'> {
  if (known?.pendingStore === undefined) return {}
  const isElsewhere = onOtherStores(topics.all(), known, known.store).next().done !== true
  return isElsewhere ? { pendingStore: known.store } : {}
}

/** Only records the request; an operation then moves the votes group by group. The newest store wins. */
export function replaceStore({ broker, store }: CommandOf<'replaceStore'>, tables: Tables): MetadataApplied {
  const known = tables.members.present(broker)
  if (known === undefined) return refused(unknownBroker(broker))
  if (known.store === store || known.pendingStore === store)
    return withoutEvents({ kind: 'registered', broker: known })
  return putMember({ ...known, pendingStore: store }, tables)
}

function putMember(broker: Member, { members }: Tables): MetadataApplied {
  members.put(broker)
  return { outcome: { kind: 'registered', broker }, events: [{ kind: 'broker-changed', broker }] }
}
