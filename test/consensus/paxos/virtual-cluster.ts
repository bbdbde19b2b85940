import { crc32 } from 'node:zlib'
import { compareBallots, NO_BALLOT } from '../../../src/consensus/paxos/ballot.ts'
import type { Effect, PaxosEvent } from '../../../src/consensus/paxos/effects.ts'
import type { LinkView, PeerView } from '../../../src/consensus/paxos/link-view.ts'
import type { Message } from '../../../src/consensus/paxos/messages.ts'
import { DEFAULT_TUNING, type PaxosOptions, type PaxosTuning } from '../../../src/consensus/paxos/options.ts'
import { Paxos } from '../../../src/consensus/paxos/paxos.ts'
import {
  ENTRY_KIND,
  initialState,
  type Configuration,
  type Entry,
  type RecoveredState,
  type StateRecord,
} from '../../../src/consensus/paxos/state.ts'
import { configurationOf as configurationOfEntry } from '../../../src/consensus/paxos/membership/stop-sign.ts'
import { brokerId, slot, storeId, type BrokerId, type ReplicaId, type Slot } from '../../../src/base/ids.ts'
import { ADMITTED } from '../../support/admitted.ts'

/** Small, so that a pull needs several chunks. */
const CHUNK_ENTRIES_MAX = 4

type Persist = Extract<Effect, { kind: 'persist' }>
type Send = Extract<Effect, { kind: 'send' }>

export interface Letter {
  readonly from: number
  readonly to: number
  readonly message: Message
}

export interface VirtualReplica {
  readonly id: number
  paxos: Paxos | undefined
  /** The durable state, which survives a crash. */
  state: StateRecord
  known: Slot
  entries: Map<number, Entry>
  /** Persists that are not durable yet, and messages that wait for one. */
  pending: Persist[]
  gated: Send[]
  durable: number
  boot: number
  /** Bodies applied since the start, as text. */
  applied: string[]
}

export function replicaOf(id: number): ReplicaId {
  return { broker: brokerId(id), store: storeId(id.toString(16).padStart(32, '0')) }
}

export function configurationOf(size: number): Configuration {
  const voters = Array.from({ length: size }, (_, place) => replicaOf(place + 1))
  return { number: 1, voters, learners: [], fromSlot: slot(0) }
}

/** The body as text. For a stop-sign, the next configuration. */
export function textOf(entry: Entry): string {
  const next = configurationOfEntry(entry)
  if (next === undefined) return new TextDecoder().decode(entry.body)
  return `stop-sign(${next.number}: ${next.voters.map((voter) => voter.broker).join(' ')})`
}

export interface VirtualClusterOptions {
  /** Voters of the first configuration. */
  readonly size: number
  /** Additional replicas that can become learners. */
  readonly spares?: number
  readonly tuning?: Partial<PaxosTuning>
  readonly random?: () => number
  readonly onEffect?: (replica: VirtualReplica, effect: Effect) => void
  /** A mutant of the core, to show that a test detects it. */
  readonly paxos?: (options: PaxosOptions, recovered: RecoveredState) => Paxos
}

/** Replicas, their disks and the network, all driven explicitly by the test. */
export class VirtualCluster {
  readonly replicas: VirtualReplica[]
  readonly #tuning: PaxosTuning
  readonly #random: () => number
  readonly #paxos: NonNullable<VirtualClusterOptions['paxos']>
  onEffect: (replica: VirtualReplica, effect: Effect) => void
  /** Messages that have left and not arrived, oldest first. */
  wire: Letter[] = []
  nowMs = 1000
  #tokens = 0

  constructor(options: VirtualClusterOptions) {
    this.#tuning = { ...DEFAULT_TUNING, ...options.tuning }
    this.#random = options.random ?? (() => 0)
    this.#paxos = options.paxos ?? ((...parts) => new Paxos(...parts))
    this.onEffect = options.onEffect ?? (() => {})
    const configuration = configurationOf(options.size)
    const ids = Array.from({ length: options.size + (options.spares ?? 0) }, (_, place) => place + 1)
    this.replicas = ids.map((id) => ({
      id,
      paxos: undefined,
      state: initialState(id <= options.size ? configuration : { ...configuration, number: 0 }),
      known: slot(0),
      entries: new Map<number, Entry>(),
      pending: [],
      gated: [],
      durable: 0,
      boot: 0,
      applied: [],
    }))
    for (const replica of this.replicas) this.start(replica.id)
  }

  /** Deletes a replica and makes another one in its place, as a learner. */
  remake(id: number, minConfiguration: number): void {
    const replica = this.replica(id)
    const voters = configurationOf(3)
    replica.state = initialState({ ...voters, number: 0 }, minConfiguration)
    replica.known = slot(0)
    replica.entries.clear()
    this.start(id)
  }

  /** Names the learners on every replica. */
  learn(...ids: readonly number[]): void {
    const replicas = ids.map(replicaOf)
    for (const { id } of this.replicas) this.step(id, { kind: 'learners', replicas })
  }

  reconfigure(id: number, ...voters: readonly number[]): readonly Effect[] {
    this.#tokens++
    return this.step(id, { kind: 'reconfigure', token: this.#tokens, voters: voters.map(replicaOf) })
  }

  replica(id: number): VirtualReplica {
    const replica = this.replicas[id - 1]
    if (replica === undefined) throw new Error(`There is no replica ${id}.`)
    return replica
  }

  paxos(id: number): Paxos {
    const { paxos } = this.replica(id)
    if (paxos === undefined) throw new Error(`ReplicaId ${id} is down.`)
    return paxos
  }

  /** Starts a replica from its disk, as after a power cut that took the whole index: nothing is applied. */
  start(id: number): void {
    const replica = this.replica(id)
    const tail: Entry[] = []
    for (let place = 1; place <= replica.state.lastSlot; place++) {
      const entry = replica.entries.get(place)
      if (entry === undefined) throw new Error(`The disk of replica ${id} has no slot ${place}.`)
      tail.push(entry)
    }
    replica.boot++
    replica.paxos = this.#paxos(
      { self: replicaOf(id), tuning: this.#tuning, checksum: crc32, bootNumber: replica.boot },
      { state: replica.state, commit: slot(0), chainAtCommit: 0, known: replica.known, tail },
    )
    Object.assign(replica, { pending: [], gated: [], durable: 0, applied: [] })
    const effects = replica.paxos.step(ADMITTED, { nowMs: this.nowMs, random: this.#random() })
    // Apply the chosen entries, but drop the other effects: the test decides what happens next.
    for (const effect of effects) if (effect.kind === 'apply') this.#carryOut(replica, effect)
  }

  /** Loses pending writes and unsent messages. */
  crash(id: number): void {
    this.replica(id).paxos = undefined
    this.wire = this.wire.filter((letter) => letter.to !== id)
  }

  step(id: number, event: PaxosEvent): readonly Effect[] {
    const replica = this.replica(id)
    if (replica.paxos === undefined) return []
    const effects = replica.paxos.step(event, { nowMs: this.nowMs, random: this.#random() })
    for (const effect of effects) this.#carryOut(replica, effect)
    return effects
  }

  #carryOut(replica: VirtualReplica, effect: Effect): void {
    this.onEffect(replica, effect)
    if (effect.kind === 'persist') replica.pending.push(effect)
    else if (effect.kind === 'send') {
      if (effect.after <= replica.durable)
        this.wire.push({ from: replica.id, to: effect.to, message: effect.message })
      else replica.gated.push(effect)
    } else if (effect.kind === 'apply') replica.applied.push(...effect.entries.map(textOf))
    else if (effect.kind === 'serve') this.#serve(replica, effect)
  }

  /** Like a real store, includes pending writes. */
  #serve(replica: VirtualReplica, { to, fromSlot, commit }: Extract<Effect, { kind: 'serve' }>): void {
    const written = new Map(replica.entries)
    for (const persist of replica.pending) {
      for (const write of persist.writes)
        if (write.kind === 'entry') written.set(write.entry.slot, write.entry)
    }
    const entries: Entry[] = []
    for (let place: number = fromSlot; place <= commit && entries.length < CHUNK_ENTRIES_MAX; place++) {
      const entry = written.get(place)
      if (entry === undefined) throw new Error(`Slot ${place} is chosen and not stored.`)
      entries.push(entry)
    }
    const message: Message = { kind: 'syncChunk', fromSlot, entries, commit }
    this.#carryOut(replica, { kind: 'send', to, message, after: 0 })
  }

  /** Makes all writes durable and releases the messages that waited for them. */
  makeDurable(id: number): boolean {
    const replica = this.replica(id)
    if (replica.paxos === undefined || replica.pending.length === 0) return false
    const persists = replica.pending
    replica.pending = []
    for (const { id: persistId, writes, known } of persists) {
      if (writes[0]?.kind !== 'rows') replica.known = known
      for (const write of writes) {
        if (write.kind === 'state') replica.state = write.state
        else if (write.kind === 'entry') {
          replica.entries.set(write.entry.slot, write.entry)
          replica.state = { ...replica.state, lastSlot: write.entry.slot }
        }
      }
      replica.durable = persistId
    }
    const released = replica.gated.filter((send) => send.after <= replica.durable)
    replica.gated = replica.gated.filter((send) => send.after > replica.durable)
    for (const send of released) this.wire.push({ from: id, to: send.to, message: send.message })
    this.step(id, { kind: 'persisted', id: replica.durable })
    return true
  }

  deliver(letter: Letter): void {
    this.wire.splice(this.wire.indexOf(letter), 1)
    this.step(letter.to, { kind: 'message', from: brokerId(letter.from), message: letter.message })
  }

  /** Syncs disks and delivers messages until nothing is pending. No time passes. */
  stabilize(): void {
    for (let round = 0; round < 1000; round++) {
      let hasMoved = false
      for (const { id } of this.replicas) if (this.makeDurable(id)) hasMoved = true
      for (const letter of this.wire.slice()) {
        this.deliver(letter)
        hasMoved = true
      }
      if (!hasMoved) return
    }
    throw new Error('The cluster does not stabilize.')
  }

  /** Lets time pass; each replica gets its ticks when it asked for them. */
  pass(ms: number): void {
    const end = this.nowMs + ms
    for (;;) {
      const deadline = Math.min(...this.replicas.map(({ paxos }) => paxos?.deadlineMs ?? Infinity))
      if (deadline > end) break
      this.nowMs = Math.max(this.nowMs, deadline)
      for (const { id, paxos } of this.replicas) {
        const at = paxos?.deadlineMs
        if (at === undefined || at > this.nowMs) continue
        this.step(id, { kind: 'tick' })
        if (paxos?.deadlineMs === at) throw new Error(`ReplicaId ${id} does not move its deadline.`)
      }
    }
    this.nowMs = end
  }

  /** Time passes, disks sync and messages arrive, in steps of a few milliseconds. */
  run(ms: number): void {
    for (let passed = 0; passed < ms; passed += 5) {
      this.pass(5)
      this.stabilize()
    }
  }

  propose(id: number, ...texts: readonly string[]): readonly Effect[] {
    const proposals = texts.map((text) => {
      const body = new TextEncoder().encode(text)
      this.#tokens++
      return { token: this.#tokens, kind: ENTRY_KIND.DATA, recordCount: 1, body, crc: crc32(body) }
    })
    return this.step(id, { kind: 'propose', proposals })
  }

  /** Gives every replica the view that its detector would have. `hears(a, b)`: b hears a. */
  link(hears: (from: number, to: number) => boolean = () => true, unaware: readonly number[] = []): void {
    const isUp = (id: number): boolean => this.replica(id).paxos !== undefined
    const ids = this.replicas.map(({ id }) => id)
    const isLinked = (a: number, b: number): boolean => isUp(a) && isUp(b) && hears(a, b) && hears(b, a)
    for (const self of ids) {
      if (!isUp(self) || unaware.includes(self)) continue
      const peers = new Map<BrokerId, PeerView>()
      for (const peer of ids) {
        if (peer === self) continue
        const alive = isUp(peer) && hears(peer, self)
        const links = new Set(
          ids.filter((other) => other === peer || (alive && isLinked(peer, other))).map(brokerId),
        )
        const bootId = `${peer}#${this.replica(peer).boot}`
        peers.set(brokerId(peer), { alive, bootId, stalled: false, draining: false, full: false, links })
      }
      const links: LinkView = { selfStalled: false, selfDraining: false, selfFull: false, peers }
      this.step(self, { kind: 'links', links })
    }
  }

  /** The leader with the highest ballot, if any. */
  get leader(): VirtualReplica | undefined {
    const leaders = this.replicas.filter(({ paxos }) => paxos?.role === 'leader')
    return leaders.sort((a, b) =>
      compareBallots(b.paxos?.ballot ?? NO_BALLOT, a.paxos?.ballot ?? NO_BALLOT),
    )[0]
  }
}
