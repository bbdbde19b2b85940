import { crc32 } from 'node:zlib'
import { ClusterTime } from '../../../../src/consensus/detector/cluster-time.ts'
import { Detector } from '../../../../src/consensus/detector/detector.ts'
import type { SeenStore } from '../../../../src/consensus/detector/heartbeat.ts'
import { hasShrunk, withStart } from '../../../../src/consensus/detector/starts.ts'
import { StorageLossDetector } from '../../../../src/consensus/detector/storage-loss-detector.ts'
import { SynodError } from '../../../../src/base/errors.ts'
import { NO_STAGES } from '../../../../src/base/observability/stages.ts'
import { ConsistencyChecks } from '../../../../src/replication/hosting/consistency-checks.ts'
import { Heartbeats } from '../../../../src/replication/hosting/heartbeats.ts'
import { Registry } from '../../../../src/replication/hosting/registry.ts'
import { RecordMachine } from '../../../../src/services/log/records/record-machine.ts'
import { CatchUpPace } from '../../../../src/replication/replica/catch-up-pace.ts'
import { Loop } from '../../../../src/replication/replica/loop.ts'
import type { ReplicaHost } from '../../../../src/replication/replica/replica-host.ts'
import { Snapshots } from '../../../../src/replication/replica/snapshots.ts'
import { FIRST_CHAIN } from '../../../../src/consensus/paxos/entry.ts'
import type { Message } from '../../../../src/consensus/paxos/messages.ts'
import { initialState, type RecoveredState } from '../../../../src/consensus/paxos/state.ts'
import type { JournaledStore } from '../../../../src/replication/storage/journaled-store.ts'
import type { Clock } from '../../../../src/base/time/clock.ts'
import { NO_SLOT, type BrokerId, type GroupId } from '../../../../src/base/ids.ts'
import { describeMessage, digestMessage } from '../../harness/describe.ts'
import { Violation } from '../../harness/judge.ts'
import type { Machine } from '../../harness/machine.ts'
import { TRACED } from '../../harness/trace.ts'
import type { CoreContext } from '../context.ts'
import { DEDUP_WINDOW, observedReplica, type RecordReplica } from './observed-replica.ts'
import { observeStore, type PendingWrites } from './observed-store.ts'

/** The part of a broker that outlives its processes. */
interface Owner {
  readonly id: BrokerId
  readonly machine: Machine
  seenStores: readonly SeenStore[]
  wallMs(): number
}

/** One process of a broker, from start to crash: production replicas, loop, heartbeats and consistency checks. */
export class BrokerProcess {
  readonly replicas = new Map<GroupId, RecordReplica>()
  readonly registry = new Registry()
  readonly store: JournaledStore
  readonly clock: Clock
  readonly loop: Loop
  readonly pending: PendingWrites
  readonly heartbeats: Heartbeats
  readonly lossDetector: StorageLossDetector
  readonly #context: CoreContext
  readonly #owner: Owner
  readonly #id: BrokerId
  readonly #bootId: string
  readonly #checks: ConsistencyChecks
  readonly #host: ReplicaHost
  /** Groups whose replica is being deleted from the store. */
  readonly #retiring = new Set<GroupId>()

  constructor(context: CoreContext, owner: Owner, store: JournaledStore, clock: Clock) {
    const { swarm } = context
    this.#context = context
    this.#owner = owner
    this.#id = owner.id
    this.#bootId = `${owner.id}.${owner.machine.incarnation}`
    this.store = store
    this.clock = clock
    this.loop = new Loop(clock, () => !swarm.isCoalescing || !store.isSyncing)
    this.pending = observeStore(context, owner.id, store)
    this.lossDetector = new StorageLossDetector({ storeId: store.identity.storeId, bootId: this.#bootId })
    this.heartbeats = this.#newHeartbeats()
    this.heartbeats.events.on('fenced', () => context.oracles.fenced(owner.id))
    this.#checks = this.#newChecks()
    this.#host = {
      loop: this.loop,
      store,
      pace: new CatchUpPace(store, this.loop),
      snapshots: new Snapshots(store, this.loop, swarm.partBytesMax),
      checksum: crc32,
      bootNumber: owner.machine.incarnation,
      suspectMs: 1_000,
      queued: { bytes: 0, bytesMax: Infinity },
      stages: NO_STAGES,
      send: (to, group, message) => this.#sendMessage(to, group, message),
      links: () => this.heartbeats.view,
      applied: (position) => this.#checks.applied(position),
      fatal: (error) => context.failed(error),
    }
  }

  get pendingCount(): number {
    return [...this.pending.values()].flat().length
  }

  /** Recovers the replicas and creates the missing ones. `interrupted` holds the persists pending at the last crash. */
  async recover(interrupted: PendingWrites): Promise<void> {
    const { groups, oracles, membership } = this.#context
    const { store } = this
    const recovered = await store.recover()
    for (const group of groups) {
      const found = recovered.find((candidate) => candidate.group === group)
      if (found === undefined) {
        if (store.retiredAt(group) > 0) oracles.dropped(this.#id, group)
        if (!membership.isHolder(group, this.#id)) continue
        oracles.foundNothing(this.#id, group)
        this.#create(group)
        continue
      }
      oracles.recovered(this.#id, found, interrupted.get(group) ?? [])
      const { applied, chainAtApplied } = found
      const machine = new RecordMachine(DEDUP_WINDOW)
      machine.restore(await store.recoverRows(group), applied)
      this.#add(
        group,
        { ...found, commit: applied.slot, chainAtCommit: chainAtApplied },
        machine,
        applied.logBytes,
      )
    }
  }

  /** Records this start durably before any peer hears of it, and then starts to take part. */
  async start(): Promise<void> {
    const { mutant, brokers, groups, swarm } = this.#context
    const { store, heartbeats } = this
    await store.begin()
    const before = mutant.forgetsStarts === true ? undefined : await store.notes.read('starts')
    const noted = withStart(before, store.identity.storeId, {
      bootId: this.#bootId,
      recovered: store.recoveredLsn,
    })
    await store.notes.write('starts', noted)
    this.lossDetector.began(noted.starts, this.#owner.seenStores)
    if (store.hasLostWrites || hasShrunk(noted.starts)) heartbeats.exclude()
    // The placement may have changed during recovery.
    for (const group of groups) this.applyPlacement(group)
    heartbeats.setPeers([...brokers.keys()].filter((id) => id !== this.#id))
    heartbeats.start()
    if (swarm.digestEveryMs < Infinity) this.#checks.start()
  }

  /** Creates or deletes the group's replica and updates its learners, as the control plane currently wants. */
  applyPlacement(group: GroupId): void {
    const { membership } = this.#context
    if (this.#retiring.has(group)) return
    const replica = this.replicas.get(group)
    if (membership.isHolder(group, this.#id))
      (replica ?? this.#create(group)).setLearners(membership.learners(group))
    else if (replica !== undefined) this.#retire(replica).catch(this.#host.fatal)
  }

  #create(group: GroupId): RecordReplica {
    const { configuration, oracles } = this.#context
    const retiredAt = this.store.retiredAt(group)
    const isFounder = retiredAt === 0 && configuration.voters.some(({ broker }) => broker === this.#id)
    // Any other replica starts as a learner and pulls from the current voters.
    const { voters } = oracles.of(group).protocol.newest
    const state = initialState(
      isFounder ? configuration : { number: 0, voters, learners: [], fromSlot: NO_SLOT },
      retiredAt,
    )
    this.store.append({ group, writes: [{ kind: 'state', state }], onDurable: () => {} })
    const recovered = { state, commit: NO_SLOT, chainAtCommit: FIRST_CHAIN, tail: [] }
    return this.#add(group, recovered, new RecordMachine(DEDUP_WINDOW), 0)
  }

  #add(group: GroupId, recovered: RecoveredState, machine: RecordMachine, logBytes: number): RecordReplica {
    const self = { broker: this.#id, store: this.store.identity.storeId }
    const options = { group, self, recovered, machine, logBytes, host: this.#host }
    const replica = observedReplica(this.#context, options, () => this.#owner.wallMs())
    this.replicas.set(group, replica)
    this.registry.addReplica(replica)
    return replica
  }

  /** A later replica on this store may vote only in newer configurations (docs/explanation/protocol-leaders.md#reconfiguration). */
  async #retire(replica: RecordReplica): Promise<void> {
    const { group, paxos } = replica
    replica.stop(new SynodError('no-leader', 'The replica was deleted.'))
    this.replicas.delete(group)
    this.registry.remove(group)
    this.#retiring.add(group)
    await this.store.retireGroup(group, Math.max(1, paxos.configuration.number))
    this.#context.oracles.dropped(this.#id, group)
    this.#retiring.delete(group)
    this.applyPlacement(group)
  }

  #send(to: BrokerId, deliver: (peer: BrokerProcess) => void): void {
    const { network, brokers } = this.#context
    network.send(this.#id, to, () => brokers.get(to)?.run(deliver))
  }

  #sendMessage(to: BrokerId, group: GroupId, original: Message): void {
    const { mutant, oracles, recording, trace, isHealed } = this.#context
    const from = this.#id
    const sender = this.replicas.get(group)
    const message = (sender && mutant.altersMessage?.(original, sender)) ?? original
    recording?.sent(group, from, message)
    oracles.sent(from, group, message)
    if (!isHealed && mutant.losesMessage?.(message) === true) return
    // Sender and receiver share these objects, so neither may change them.
    Object.freeze(message)
    if ('entries' in message) Object.freeze(message.entries)
    this.#send(to, (peer) => {
      trace.note(
        TRACED.DELIVER,
        to,
        digestMessage(message),
        () => `${from} > ${to}  g${group} ${describeMessage(message)}`,
      )
      peer.heartbeats.heard(from)
      peer.registry.receive(from, group, message)
    })
  }

  #newHeartbeats(): Heartbeats {
    const { swarm, mutant } = this.#context
    const { clock, store, registry, lossDetector } = this
    const self = this.#id
    const extraLsns = () => (mutant.isLsnEarly === true ? this.pendingCount : 0)
    return new Heartbeats({
      self,
      detector: new Detector({ self, bootId: this.#bootId, tuning: swarm }),
      lossDetector,
      time: new ClusterTime({ nowMs: () => clock.nowMs(), wallMs: () => this.#owner.wallMs() }),
      registry,
      clock,
      heartbeatMs: swarm.heartbeatMs,
      store: {
        usage: () => store.usage(),
        get durableLsn() {
          return store.durableLsn + extraLsns()
        },
      },
      send: (to, heartbeat) =>
        this.#send(to, (peer) => {
          peer.heartbeats.received(self, heartbeat)
          // A real broker saves this periodically. Saving it at once lets data-loss.ts know what each peer remembers.
          peer.#owner.seenStores = peer.lossDetector.takeNews() ?? peer.#owner.seenStores
        }),
    })
  }

  /** Any difference between replicas fails the run, no matter which broker would have to stop. */
  #newChecks(): ConsistencyChecks {
    const { swarm, oracles, trace } = this.#context
    const self = this.#id
    return new ConsistencyChecks({
      self,
      clock: this.clock,
      store: this.store,
      exchangeMs: swarm.digestEveryMs,
      replicas: () => this.replicas.values(),
      replica: (group) => this.replicas.get(group),
      isAlive: (broker) => this.heartbeats.isAlive(broker),
      send: (to, digest) => {
        for (const position of digest.positions) oracles.reported(self, position)
        this.#send(to, (peer) => {
          trace.note(
            TRACED.DELIVER,
            to,
            digest.positions.length,
            () => `${self} > ${to}  ${JSON.stringify(digest)}`,
          )
          peer.#checks.received(self, digest)
        })
      },
      error: (message) => this.#context.failed(new Violation('deterministic-apply', message)),
      diverged: (_group, error) => this.#host.fatal(error),
    })
  }
}
