import { listText } from '../../../src/base/display/words.ts'
import { DEFAULT_DETECTOR_TUNING } from '../../../src/consensus/detector/detector.ts'
import { compareBallots } from '../../../src/consensus/paxos/ballot.ts'
import type { Effect, PaxosEvent } from '../../../src/consensus/paxos/effects.ts'
import { ENTRY_KIND, type Entry } from '../../../src/consensus/paxos/state.ts'
import { traceOf } from '../../../src/consensus/trace/trace-of.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { InvariantError } from '../../../src/base/invariant.ts'
import type { DiagramEvent, Note } from '../../diagram/events.ts'
import type { Deed, Situation } from './actions.ts'
import { Broker, checksum, replicaOf, RULES, type Persist, type Process } from './broker.ts'
import { Producer, valueOf } from './producer.ts'

const LINK_MS = 4
/** The duration of a disk write at each broker. They differ a little, so that the replies to one message do not arrive together. */
const DISK_MS = [6, 6, 9, 7, 10, 8, 11]
const SLOW_DISK_MS = 36
/** Added to the simulated time, because lessons set up their cluster at negative times and the Paxos core expects a positive clock. */
const CLOCK_OFFSET_MS = 100_000

export interface ClusterOptions extends Pick<Situation, 'size' | 'quorum'> {
  readonly startMs: number
  /** By broker: the number from 0 to 1 that the core gets in place of a random one. */
  readonly luck?: readonly number[] | undefined
}

export function linkName(a: number, b: number): string {
  return a < b ? `${a}-${b}` : `${b}-${a}`
}

/** Hosts the real core and the real failure detector of each broker, with simulated time, links and disks. */
export class Cluster {
  readonly brokers: readonly Broker[]
  readonly producer = new Producer()
  readonly events: DiagramEvent[] = []
  readonly cuts = new Set<string>()
  /** How many of the next messages will be lost. */
  losses = 0
  nowMs: number
  readonly #options: ClusterOptions
  /** Messages on their way and writes in progress, in the order of their completion. */
  readonly #agenda: { readonly atMs: number; readonly run: () => void }[] = []
  #beatAtMs: number

  constructor(options: ClusterOptions) {
    this.#options = options
    this.nowMs = this.#beatAtMs = options.startMs
    const ids = Array.from({ length: options.size }, (_, index) => index + 1)
    this.brokers = ids.map((id) => new Broker(id, ids))
    for (const broker of this.brokers) this.#start(broker)
  }

  get isBusy(): boolean {
    return this.#agenda.length > 0
  }

  /** The time of the next simulated event, if the user does nothing. */
  get nextMs(): number {
    const deadlines = this.brokers.map((broker) => this.#deadlineOf(broker))
    return Math.max(this.nowMs, Math.min(this.#beatAtMs, this.#agenda[0]?.atMs ?? Infinity, ...deadlines))
  }

  /** Moves the clock to `atMs`, which must not be after `nextMs`, and does all that is due. */
  advance(atMs: number): void {
    this.nowMs = atMs
    while (this.#agenda[0]?.atMs === atMs) this.#agenda.shift()!.run()
    if (this.#beatAtMs === atMs) this.#beat()
    for (const broker of this.brokers)
      if (this.#deadlineOf(broker) <= atMs) this.#step(broker, { kind: 'tick' })
  }

  perform(deed: Deed): void {
    if (deed.kind === 'propose') return this.#propose(deed.value, deed.broker)
    if (deed.kind === 'lose') return void this.losses++
    if ('sides' in deed) {
      const links = deed.sides[0].flatMap((a) =>
        deed.sides[1].filter((b) => a !== b).map((b) => linkName(a, b)),
      )
      for (const link of links) this.cuts[deed.kind === 'cut' ? 'add' : 'delete'](link)
      return
    }
    const broker = this.brokers[deed.broker - 1]!
    if (deed.kind === 'slow' || deed.kind === 'fast') broker.isSlow = deed.kind === 'slow'
    else if (deed.kind === 'kill' && broker.process) this.#stop(broker)
    else if (deed.kind === 'start' && !broker.process) {
      this.events.push({ kind: 'up', atMs: this.nowMs, broker: broker.id })
      this.#start(broker)
    }
  }

  /** The leader with the highest ballot. It gets the records that are not sent to a particular broker. */
  get leader(): Broker | undefined {
    return this.brokers
      .filter(({ process }) => process?.paxos.role === 'leader')
      .sort((a, b) => compareBallots(b.process!.paxos.ballot, a.process!.paxos.ballot))[0]
  }

  get #clockMs(): number {
    return this.nowMs + CLOCK_OFFSET_MS
  }

  #deadlineOf({ process }: Broker): number {
    return Math.ceil(process?.paxos.deadlineMs ?? Infinity) - CLOCK_OFFSET_MS
  }

  #start(broker: Broker): void {
    broker.start(this.#options.quorum, this.#clockMs)
    // A simulated disk never loses a durable write, so every store may vote at once.
    const answers = new Set(this.brokers.map(({ id }) => replicaOf(id).store))
    this.#step(broker, { kind: 'storeStatus', storeStatus: { isFenced: false, answers } })
  }

  #stop(broker: Broker): void {
    broker.process = undefined
    this.producer.disconnect(broker.id)
    this.events.push({ kind: 'down', atMs: this.nowMs, broker: broker.id })
  }

  #propose(value: string, to = this.leader?.id): void {
    const broker = this.brokers.find(({ id, process }) => id === to && process)
    const token = this.producer.send(value, broker?.id, this.nowMs)
    const body = Uint8Array.of(value.charCodeAt(0))
    const proposal = { token, kind: ENTRY_KIND.DATA, recordCount: 1, body, crc: checksum(body, 0) }
    if (broker) this.#step(broker, { kind: 'propose', proposals: [proposal] })
  }

  /** Exchanges heartbeats between all brokers. They take no time, and are not traced because they would clutter the diagram. */
  #beat(): void {
    this.#beatAtMs += DEFAULT_DETECTOR_TUNING.heartbeatMs
    for (const from of this.brokers) {
      for (const to of this.brokers) {
        const pulse =
          from === to ? undefined : from.process?.detector.heartbeat(brokerId(to.id), this.#clockMs)
        if (pulse && !this.cuts.has(linkName(from.id, to.id)))
          to.process?.detector.onHeartbeat(brokerId(from.id), pulse, this.#clockMs)
      }
    }
    for (const broker of this.brokers) {
      const { process } = broker
      if (!process?.detector.tick(this.#clockMs)) continue
      const links = process.detector.view
      const heard = [...links.peers.values()].filter(({ alive }) => alive).length + 1
      const wasOutnumbered = process.isOutnumbered
      process.isOutnumbered = heard < RULES[this.#options.quorum].quorum(this.brokers.length)
      if (process.isOutnumbered && !wasOutnumbered && process.paxos.role !== 'leader')
        this.events.push(outnumberedNote(broker.id, this.nowMs))
      this.#step(broker, { kind: 'links', links })
    }
  }

  #step(broker: Broker, event: PaxosEvent): void {
    const { process } = broker
    if (process === undefined) return
    this.#trace(broker, event)
    let effects: readonly Effect[]
    try {
      effects = process.paxos.step(event, {
        nowMs: this.#clockMs,
        random: this.#options.luck?.[broker.id - 1] ?? 0.1,
      })
    } catch (error) {
      if (!(error instanceof InvariantError)) throw error
      broker.hasHalted = true
      return this.#stop(broker)
    }
    for (const effect of effects) this.#carryOut(broker, process, effect)
  }

  #carryOut(broker: Broker, process: Process, effect: Effect): void {
    if (effect.kind === 'send' || effect.kind === 'serve') {
      if (effect.after > process.durable) process.waiting.push(effect)
      else this.#send(broker, effect)
      return
    }
    const index = this.#trace(broker, effect)
    if (this.producer.observe(broker.id, effect, this.nowMs))
      Object.assign(this.events[index]!, { isAnswered: true })
    if (effect.kind === 'persist') this.#persist(broker, process, effect)
    else if (effect.kind === 'apply') broker.chosen = [...broker.chosen, ...effect.entries]
  }

  #persist(broker: Broker, process: Process, persist: Persist): void {
    const tookMs = broker.isSlow ? SLOW_DISK_MS : DISK_MS[broker.id - 1]!
    process.diskFreeAtMs = Math.max(process.diskFreeAtMs, this.nowMs + tookMs)
    this.#at(process.diskFreeAtMs, () => {
      if (broker.process !== process) return
      const erased = broker.write(persist).map(valueOf)
      if (erased.length > 0) this.events.push(erasureNote(broker.id, erased, this.nowMs))
      process.durable = persist.id
      for (const effect of process.waiting.splice(0)) this.#carryOut(broker, process, effect)
      this.#step(broker, { kind: 'persisted', id: persist.id })
    })
  }

  #send(from: Broker, effect: Process['waiting'][number]): void {
    if (effect.kind === 'serve') {
      const { to, fromSlot, commit } = effect
      const entries = from.chosen.slice(fromSlot - 1, commit)
      return this.#send(from, {
        kind: 'send',
        to,
        after: 0,
        message: { kind: 'syncChunk', fromSlot, entries, commit },
      })
    }
    const to = this.brokers[effect.to - 1]!
    const { process } = to
    const isOpen = (): boolean =>
      process !== undefined && to.process === process && !this.cuts.has(linkName(from.id, to.id))
    if (this.cuts.has(linkName(from.id, to.id)) && !this.#isFirstLoss(from, to)) return
    const isDropped = isOpen() && this.losses > 0
    if (isDropped) this.losses--
    const hasLeft = isOpen() && !isDropped
    const index = this.#trace(from, effect)
    this.#at(this.nowMs + LINK_MS, () => {
      if (!hasLeft || !isOpen()) return void Object.assign(this.events[index]!, { isLost: true })
      process?.detector.onHeard(brokerId(from.id), this.#clockMs)
      this.#step(to, { kind: 'message', from: brokerId(from.id), message: effect.message })
    })
  }

  /** Only the first message into a cut link is traced, and only if its sender has not noticed the cut. */
  #isFirstLoss(from: Broker, to: Broker): boolean {
    const last = this.events.findLast(
      (event) => event.kind === 'sent' && event.broker === from.id && event.peer === to.id,
    )
    const isLinked = from.process?.detector.view.peers.get(brokerId(to.id))?.links.has(brokerId(from.id))
    return isLinked === true && !(last?.kind === 'sent' && last.isLost === true)
  }

  #at(atMs: number, run: () => void): void {
    this.#agenda.splice(this.#agenda.findLastIndex((task) => task.atMs <= atMs) + 1, 0, { atMs, run })
  }

  /** Adds an input or effect of the Paxos core to the trace, and returns the index of the trace's last event. */
  #trace(broker: Broker, step: PaxosEvent | Effect): number {
    const event = traceOf(step, broker.id, this.nowMs)
    if (event !== undefined) this.events.push({ ...event, values: entriesIn(step).map(valueOf) })
    return this.events.length - 1
  }
}

function entriesIn(step: PaxosEvent | Effect): readonly Entry[] {
  if (step.kind === 'persist') return step.writes.flatMap((write) => ('entry' in write ? [write.entry] : []))
  const carrier = 'message' in step ? step.message : step
  if (carrier.kind === 'promise') return carrier.suffix
  return 'entries' in carrier && carrier.kind !== 'damaged' ? carrier.entries : []
}

function erasureNote(broker: number, values: readonly string[], atMs: number): Note {
  const sentence = `Broker ${broker} erases ${listText(values.map((value) => `“${value}”`))}, which the newer leader’s log does not have.`
  return {
    kind: 'note',
    atMs,
    broker,
    label: `${values.length > 2 ? 'records' : values.join(' ')} erased`,
    sentence,
  }
}

function outnumberedNote(broker: number, atMs: number): Note {
  const sentence = `Broker ${broker} hears too few brokers for a majority, so it does not run for leader. It waits.`
  return { kind: 'note', atMs, broker, label: 'no majority', sentence }
}
