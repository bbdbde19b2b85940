import type { Node } from '../../replication/node.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import type { ClusterStatus } from './cluster-status.ts'
import type { MetadataGroup } from '../metadata/machine/metadata-group.ts'
import type { MetadataApplied, MetadataEvent } from '../metadata/machine/outcomes.ts'
import type { BrokerChange, BrokerCause, ClusterChange } from './port/cluster-events.ts'
import type { TermStart } from '../../consensus/trace/leadership.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import { isInternalTopic } from '../../base/topic.ts'

export interface RecorderParts extends Node<Metadata> {
  readonly group: MetadataGroup
  readonly status: ClusterStatus
}

interface KnownBroker {
  readonly state: BrokerChange['state']
  readonly bootId: string
  /** How often this process of the broker has changed its state. */
  readonly changeCount: number
}

/** Turns what this broker observes into `ClusterChange` entries for the event feed. It only reacts to events, and has no timer. */
export class ChangeRecorder {
  /** The time at which this broker caught up with the metadata. Until then, it would mistake replayed changes for new ones. */
  caughtUpAtMs = Infinity
  readonly #parts: RecorderParts
  readonly #record: (key: string, change: ClusterChange) => void
  readonly #brokers = new Map<BrokerId, KnownBroker>()
  /** Brokers that died and have sent no heartbeat since. Only a heartbeat shows if one restarted, so its return is recorded only then. */
  readonly #unheard = new Set<BrokerId>()
  #runningOperations: readonly string[] = []
  #lagCount = 0

  constructor(parts: RecorderParts, record: (key: string, change: ClusterChange) => void) {
    this.#parts = parts
    this.#record = record
    parts.replicaEvents.on('elected', (group, leadership) => this.#elected(group, leadership))
    parts.replicaEvents.on('lag', (...event) => this.#lagChanged(...event))
    parts.heartbeats.events.on('change', () => this.#compareBrokers())
    parts.heartbeats.events.on('heartbeat', (from, isNewProcess) => {
      if (this.#unheard.delete(from) && !isNewProcess) this.#compareBrokers()
    })
    parts.group.events.on('applied', (applied) => this.#applied(applied))
    const started = { state: 'alive', bootId: parts.bootId, changeCount: 0 } as const
    this.#brokers.set(parts.self.broker, started)
    this.#recordBroker(parts.self.broker, started)
  }

  caughtUp(): void {
    this.#compareBrokers()
    this.#runningOperations = this.#parts.metadata.runningOperations().map(({ id }) => id)
    this.caughtUpAtMs = this.#parts.wallMs()
  }

  #elected(group: GroupId, leadership: TermStart): void {
    const key = `leader ${group} ${leadership.ballot}`
    const timeMs = leadership.sinceMs
    const name = this.#nameOf(group)
    if (name !== undefined) this.#record(key, { type: 'leader', timeMs, ...name, leadership })
    else if (group === this.#parts.group.replica.group)
      this.#record(key, { type: 'controller', timeMs, leadership })
  }

  #lagChanged(group: GroupId, broker: BrokerId, isLagging: boolean): void {
    const name = this.#nameOf(group)
    if (name === undefined) return
    const change = { type: 'replica', timeMs: this.#parts.wallMs(), ...name, broker, isLagging } as const
    this.#record(`replica ${this.#parts.bootId} ${++this.#lagCount}`, change)
  }

  #nameOf(group: GroupId) {
    const found = this.#parts.metadata.partition(group)
    if (found === undefined || isInternalTopic(found.topic.name)) return undefined
    return { topic: found.topic.name, partition: found.placement.partition }
  }

  #compareBrokers(): void {
    const { self, status, heartbeats, bootId: ownBootId } = this.#parts
    for (const { id, state } of status.brokers()) {
      const bootId = id === self.broker ? ownBootId : (heartbeats.view?.peers.get(id)?.bootId ?? '')
      const before = this.#brokers.get(id)
      if (before?.state === state && before.bootId === bootId) continue
      if (state === 'dead') this.#unheard.add(id)
      else if (this.#unheard.has(id)) continue
      const known = { state, bootId, changeCount: before?.bootId === bootId ? before.changeCount + 1 : 0 }
      this.#brokers.set(id, known)
      // Until its first heartbeat arrives, nothing is known about a broker.
      if (this.caughtUpAtMs < Infinity && bootId !== '') this.#recordBroker(id, known)
    }
  }

  #recordBroker(broker: BrokerId, { state, bootId, changeCount }: KnownBroker): void {
    const { heartbeats, clock, wallMs } = this.#parts
    let timeMs = wallMs()
    let cause: BrokerCause | undefined = state === 'alive' && changeCount === 0 ? 'started' : undefined
    if (state === 'dead') {
      const { heardAtMs, isRefused } = heartbeats.lastContact(broker)
      cause = isRefused ? 'process-ended' : 'silent'
      if (heardAtMs > -Infinity) timeMs -= Math.round(clock.nowMs() - heardAtMs)
    }
    const key = `broker ${broker} ${bootId} ${changeCount} ${state}`
    this.#record(key, { type: 'broker', timeMs, broker, state, cause })
  }

  #applied({ outcome, events }: MetadataApplied): void {
    if (this.caughtUpAtMs === Infinity) return
    for (const event of events) this.#metadataChanged(event)
    const { metadata } = this.#parts
    const before = this.#runningOperations
    this.#runningOperations = metadata.runningOperations().map(({ id }) => id)
    const named =
      outcome.kind === 'done' && outcome.result.operation !== undefined ? [outcome.result.operation] : []
    for (const id of new Set([...before, ...this.#runningOperations, ...named])) {
      const operation = metadata.operation(id)
      if (operation === undefined || (operation.state === 'running' && before.includes(id))) continue
      const timeMs = operation.endedAtMs ?? operation.startedAtMs
      this.#record(`operation ${id} ${operation.state}`, { type: 'operation', timeMs, operation })
    }
  }

  #metadataChanged(event: MetadataEvent): void {
    if (event.kind === 'broker-changed') return this.#compareBrokers()
    if (event.kind === 'broker-removed') {
      this.#brokers.delete(event.broker.id)
      return this.#recordBroker(event.broker.id, {
        state: 'removed',
        bootId: event.broker.store,
        changeCount: 0,
      })
    }
    if (!('topic' in event) || event.kind === 'placement-changed' || isInternalTopic(event.topic.name)) return
    const { id, name, revision, partitions, createdAtMs } = event.topic
    const isNew = event.kind === 'partitions-created' && event.placements[0]?.partition === 0
    const change = isNew ? 'created' : event.kind === 'topic-deleted' ? 'deleted' : 'altered'
    this.#record(`topic ${id} ${revision} ${change}`, {
      type: 'topic',
      timeMs: isNew ? createdAtMs : this.#parts.wallMs(),
      topic: name,
      change,
      partitionCount: partitions.length,
    })
  }
}

/** How many changes are kept. Those of partitions count separately, so 20,000 elections cannot evict the failure that caused them. */
const KEPT_MAX = 1_000

/** A change with a key that is equal at all brokers that have seen it. */
export interface KeyedChange {
  readonly key: string
  readonly change: ClusterChange
}

export interface LoggedChange extends KeyedChange {
  readonly sequence: number
  /** This broker saw the change itself. Only such changes are sent to peers, so none is forwarded in a loop. */
  readonly isOwn: boolean
}

/** Whether this is an election reported by a follower. Such reports are a fallback, as the leader loses its own when it restarts. */
export function isFromFollower(change: ClusterChange): boolean {
  return 'leadership' in change && change.leadership.seenBy !== change.leadership.leader
}

/** The latest changes that this broker has seen or fetched from its peers, each of them once. */
export class ChangeLog {
  readonly #ofPartitions = new Shelf()
  readonly #others = new Shelf()
  #sequence = 0

  /** The number of the latest change. */
  get sequence(): number {
    return this.#sequence
  }

  /** Returns false if the change is already known. */
  add({ key, change }: KeyedChange, isOwn: boolean): boolean {
    const shelf = 'partition' in change ? this.#ofPartitions : this.#others
    const known = shelf.byKey.get(key)
    const isBetter = known !== undefined && isFromFollower(known.change) && !isFromFollower(change)
    if (known === undefined ? !isOwn && change.timeMs <= shelf.droppedThroughMs : !isBetter) return false
    shelf.put({ key, change, sequence: ++this.#sequence, isOwn: isOwn || known?.isOwn === true })
    return true
  }

  /** The changes after this sequence number that are still kept, in order of time. */
  after(sequence: number): LoggedChange[] {
    if (sequence >= this.#sequence) return []
    return [...this.#others.byKey.values(), ...this.#ofPartitions.byKey.values()]
      .filter((logged) => logged.sequence > sequence)
      .sort((one, other) => one.change.timeMs - other.change.timeMs)
  }

  /** Whether `after` returns every change since this sequence number. */
  isComplete(sequence: number): boolean {
    const dropped = Math.max(this.#ofPartitions.droppedSequence, this.#others.droppedSequence)
    return sequence >= dropped && sequence <= this.#sequence
  }
}

class Shelf {
  /** The changes, in order of their sequence numbers. */
  readonly byKey = new Map<string, LoggedChange>()
  droppedSequence = 0
  /** The time of the newest evicted change. Peers' changes up to this time are ignored, as they may have been evicted here already. */
  droppedThroughMs = -Infinity

  put(logged: LoggedChange): void {
    this.byKey.delete(logged.key)
    this.byKey.set(logged.key, logged)
    if (this.byKey.size <= KEPT_MAX) return
    const oldest = this.byKey.values().next().value!
    this.byKey.delete(oldest.key)
    this.droppedSequence = oldest.sequence
    this.droppedThroughMs = Math.max(this.droppedThroughMs, oldest.change.timeMs)
  }
}
