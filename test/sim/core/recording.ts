import { writeFileSync } from 'node:fs'
import type { BrokerId, GroupId, ReplicaId, StoreId } from '../../../src/base/ids.ts'
import type { Ballot } from '../../../src/consensus/paxos/ballot.ts'
import type { Effect, PaxosEvent, Write } from '../../../src/consensus/paxos/effects.ts'
import { configurationOf } from '../../../src/consensus/paxos/membership/stop-sign.ts'
import type { Message } from '../../../src/consensus/paxos/messages.ts'
import type { Paxos } from '../../../src/consensus/paxos/paxos.ts'
import type { Entry, RecoveredState, StateRecord } from '../../../src/consensus/paxos/state.ts'
import { replaced } from '../harness/mutant.ts'
import type { CoreContext } from './context.ts'

/** A step of spec/Synod.tla and its arguments. `Explains` in spec/Trace.tla says what each one must satisfy. */
interface Step {
  readonly step: string
  readonly [argument: string]: unknown
}

export interface RecordedEvent extends Step {
  readonly atMs: number
  readonly group: number
  readonly broker: number
}

/** The first line of a recorded file. Each further line is an event. */
export interface RecordedHeader {
  /** Brokers 1 to `voterCount` are the first voters. */
  readonly voterCount: number
  readonly brokerCount: number
}

type Persist = Extract<Effect, { kind: 'persist' }>

/** One process of one replica. */
interface Observed {
  readonly group: GroupId
  readonly broker: BrokerId
  readonly paxos: Paxos
  /** The recorded persists that are not durable yet. */
  readonly pending: Set<readonly Write[]>
  /** The index of a read's first event, by its token. It serves as the read's id. */
  readonly reads: Map<number, number>
  readonly hasLostWrites: boolean
}

/**
 * Records a run in the terms of the specification (spec/README.md#traces): what each replica was given, and what it
 * wrote, committed and sent. It judges nothing, and leaves out the steps that do none of these things.
 */
export class Recording {
  readonly events: RecordedEvent[] = []
  readonly #context: CoreContext
  readonly #replicas = new Map<string, Observed>()
  readonly #stores: StoreId[] = []
  readonly #entries = new Map<number, ReturnType<typeof entryOf>>()
  /** A message that may leave once may leave again, so only its first copy is recorded. */
  readonly #sent = new Set<string>()

  constructor(context: CoreContext) {
    this.#context = context
  }

  get header(): RecordedHeader {
    return { voterCount: this.#context.swarm.brokerCount, brokerCount: this.#context.brokers.size }
  }

  save(path: string): void {
    writeFileSync(path, [this.header, ...this.events].map((line) => `${JSON.stringify(line)}\n`).join(''))
  }

  /** Records the start of a replica, and from then on the steps of its core. */
  started(group: GroupId, self: ReplicaId, recovered: RecoveredState, paxos: Paxos): void {
    const { broker } = self
    const key = `${group} ${broker}`
    const hasLostWrites = this.#context.oracles.hasLostWrites(broker)
    const isAfterLoss = hasLostWrites && this.#replicas.get(key)?.hasLostWrites !== true
    const replica: Observed = { group, broker, paxos, pending: new Set(), reads: new Map(), hasLostWrites }
    this.#replicas.set(key, replica)
    const { state, commit: appliedSlot, known = appliedSlot } = recovered
    const damaged = (recovered.damaged ?? []).filter(({ slot }) => slot > appliedSlot)
    const tail = [...recovered.tail, ...damaged].toSorted((a, b) => a.slot - b.slot)
    this.#add(replica, {
      step: 'Start',
      store: this.#storeOf(self),
      state: stateOf(state),
      lastSlot: paxos.lastSlot,
      chain: chainOf(tail.at(-1)?.chain ?? recovered.chainAtCommit),
      appliedSlot,
      known,
      damaged: damaged.map(({ slot }) => slot),
      commit: paxos.commit,
      // After a loss the specification cannot know what the disk holds.
      ...(isAfterLoss && {
        fromSlot: state.configuration.fromSlot,
        tail: tail.map(({ chain }) => this.#entries.get(chain)),
      }),
    })
    replaced(paxos, 'step', (step) => (event, moment) => {
      const before = viewOf(paxos)
      try {
        const effects = step.call(paxos, event, moment)
        this.#stepped(replica, before, event, effects)
        return effects
      } catch (error) {
        // No step of the specification explains this, so the trace of a run that ends here is rejected.
        this.#add(replica, { step: 'Throws', error: String(error) })
        throw error
      }
    })
  }

  madeDurable(group: GroupId, broker: BrokerId, writes: readonly Write[]): void {
    const replica = this.#replicas.get(`${group} ${broker}`)
    if (replica?.pending.delete(writes) === true) this.#add(replica, { step: 'Persisted' })
  }

  /** Records the messages that must wait for the disk. All others are checked when they arrive. */
  sent(group: GroupId, broker: BrokerId, sent: Message): void {
    const replica = this.#replicas.get(`${group} ${broker}`)!
    const message = waitingMessageOf(sent)
    if (message === undefined || (sent.kind === 'syncRequest' && replica.pending.size === 0)) return
    const key = JSON.stringify([group, broker, message])
    if (!this.#sent.has(key)) this.#add(replica, { step: 'Send', message })
    this.#sent.add(key)
  }

  #add({ group, broker }: Observed, step: Step): void {
    this.events.push({ atMs: Math.round(this.#context.queue.nowMs), group, broker, ...step })
  }

  /** A step of the core may be several steps of the specification. The last one carries the outcome of them all. */
  #stepped(replica: Observed, before: View, event: PaxosEvent, effects: readonly Effect[]): void {
    const { paxos, pending } = replica
    // The rows of a checkpoint take effect only with the state record that follows them.
    const persists = effects
      .filter((effect) => effect.kind === 'persist')
      .filter(({ writes }) => writes[0]?.kind !== 'rows')
    for (const { writes } of persists) pending.add(writes)
    const steps = this.#stepsOf(paxos, before, event, effects, persists)
    // Without a name for a change, this is the step that the specification will fail to explain.
    const hasChanged = persists.length > 0 || paxos.commit !== before.commit
    const last = steps.pop() ?? (hasChanged ? { step: event.kind } : undefined)
    for (const step of steps) this.#add(replica, step)
    if (last !== undefined) {
      const writes = writesOf(persists, before.lastSlot)
      this.#add(replica, { ...last, writes, pendingCount: pending.size, commit: paxos.commit })
    }
    this.#recordReads(replica, event, effects)
  }

  #stepsOf(
    paxos: Paxos,
    before: View,
    event: PaxosEvent,
    effects: readonly Effect[],
    persists: readonly Persist[],
  ): Step[] {
    const message = event.kind === 'message' ? event.message : undefined
    const delivery = message && deliveryOf(message, before, paxos, effects)
    const isCampaign = paxos.role === 'candidate' && ballotOf(paxos.promised) !== before.promised
    const isElected = paxos.role === 'leader' && before.role !== 'leader'
    const steps: Step[] = []
    for (const { writes } of isCampaign ? persists.slice(0, -1) : persists) {
      const [first] = writes
      if (first?.kind === 'repair')
        steps.push({ step: 'Repair', slot: first.entry.slot, chain: chainOf(first.entry.chain) })
      else if (delivery !== undefined || isElected) continue
      else if (first?.kind === 'entry') steps.push({ step: 'Propose', entries: this.#proposed(writes) })
      else if (first?.kind === 'state' && first.state.configuration.number === before.configuration)
        steps.push({ step: 'Trim', logStart: first.state.logStart.slot })
    }
    if (delivery !== undefined) {
      // An Accept that repairs entries first commits those that the damage held back.
      if (steps.length > 0 && delivery.step !== 'SyncChunk') steps.push({ step: 'CommitKnown' })
      steps.push(delivery)
    } else if (isElected) steps.push({ step: 'Lead' })
    else if (paxos.commit > before.commit)
      steps.push(before.role === 'leader' ? { step: 'Commit', slot: paxos.commit } : { step: 'CommitKnown' })
    if (isCampaign) steps.push({ step: 'Campaign', ballot: ballotOf(paxos.promised) })
    return steps
  }

  #proposed(writes: readonly Write[]): unknown[] {
    return writes
      .filter((write) => write.kind === 'entry')
      .map(({ entry }) => {
        const voters = configurationOf(entry)?.voters.map((voter) => this.#storeOf(voter))
        this.#entries.set(entry.chain, entryOf(entry, voters))
        return this.#entries.get(entry.chain)
      })
  }

  #recordReads(replica: Observed, event: PaxosEvent, effects: readonly Effect[]): void {
    if (event.kind === 'readIndex' && !effects.some(({ kind }) => kind === 'readRefused')) {
      replica.reads.set(event.token, this.events.length)
      this.#add(replica, { step: 'BeginRead', id: this.events.length })
    }
    for (const effect of effects) {
      if (effect.kind === 'readReady')
        this.#add(replica, { step: 'ServeRead', id: replica.reads.get(effect.token), slot: effect.slot })
      if (effect.kind === 'send' && effect.message.kind === 'readAck')
        this.#add(replica, { step: 'ConfirmReads', ballot: ballotOf(effect.message.ballot) })
    }
  }

  /** A broker's first store has the broker's number. A later store has a higher one with the same last digit. */
  #storeOf({ broker, store }: ReplicaId): number {
    if (store === this.#context.brokers.get(broker)?.self.store) return broker
    if (!this.#stores.includes(store)) this.#stores.push(store)
    return 10 * (this.#stores.indexOf(store) + 1) + broker
  }
}

type View = ReturnType<typeof viewOf>

function viewOf(paxos: Paxos) {
  const { role, isVoter, status, commit, lastSlot } = paxos
  let tailStart: number = commit
  while (paxos.chainAt((tailStart - 1) as typeof commit) !== undefined) tailStart--
  const [promised, configuration] = [ballotOf(paxos.promised), paxos.configuration.number]
  return { role, isVoter, status, commit, lastSlot, tailStart, promised, configuration }
}

/** The step for a message, or undefined if the message had no effect that the specification knows. */
function deliveryOf(
  message: Message,
  before: View,
  paxos: Paxos,
  effects: readonly Effect[],
): Step | undefined {
  const step = message.kind.charAt(0).toUpperCase() + message.kind.slice(1)
  const hasChanged = paxos.commit !== before.commit || effects.some(({ kind }) => kind === 'persist')
  const sends = (kind: string) =>
    effects.some((effect) => effect.kind === 'send' && effect.message.kind === kind)
  // An abstaining voter notes the leader's commit index without any effect.
  const isHeard = hasChanged || sends('accepted') || (before.isVoter && before.status === 'abstaining')
  switch (message.kind) {
    case 'prepare':
      return hasChanged || sends('promise') ? { step, ballot: ballotOf(message.ballot) } : undefined
    case 'learn':
      return isHeard ? { step, ballot: ballotOf(message.ballot), leaderCommit: message.commit } : undefined
    case 'accept':
    case 'acceptSync': {
      const [base, chainAtBase] =
        message.kind === 'accept' ? [message.previous, 0] : [message.base, message.chainAtBase]
      const log = { base, end: base + message.entries.length, tailStart: before.tailStart }
      const chain = chainOf(message.entries.at(-1)?.chain ?? chainAtBase)
      const fields = { ballot: ballotOf(message.ballot), ...log, chain, leaderCommit: message.commit }
      return isHeard ? { step, ...fields } : undefined
    }
    case 'syncChunk': {
      const last = message.entries.at(-1)
      return hasChanged && last !== undefined
        ? { step, end: last.slot, chain: chainOf(last.chain) }
        : undefined
    }
    case 'syncReset': {
      const { slot, chain, configuration } = message.checkpoint
      const fields = { end: slot - 1, chain: chainOf(chain), configuration: configuration.number }
      return effects.some(({ kind }) => kind === 'reset') ? { step, ...fields } : undefined
    }
    default:
      return undefined
  }
}

function waitingMessageOf(message: Message): object | undefined {
  switch (message.kind) {
    case 'prepare':
      return { kind: 'Prepare', ballot: ballotOf(message.ballot) }
    case 'promise': {
      const { ballot, accepted, lastSlot, nonVoting } = message
      if (nonVoting) return undefined
      return { kind: 'Promise', ballot: ballotOf(ballot), acceptedBallot: ballotOf(accepted), lastSlot }
    }
    case 'accepted':
      return { kind: 'Accepted', ballot: ballotOf(message.ballot), lastSlot: message.lastSlot }
    case 'syncRequest':
      return { kind: 'SyncRequest', commit: message.fromSlot - 1 }
    default:
      return undefined
  }
}

/** For each persist: where the log ends afterwards, and its state record and last chain value if it has them. */
function writesOf(persists: readonly Persist[], lastSlotBefore: number): object[] {
  let lastSlot = lastSlotBefore
  return persists.map(({ writes, known }) => {
    const state = writes.find((write) => write.kind === 'state')?.state
    const entry = writes.findLast((write) => write.kind === 'entry')?.entry
    lastSlot = entry?.slot ?? state?.lastSlot ?? lastSlot
    const last = entry ?? (state?.logStart.slot === lastSlot + 1 ? state.logStart : undefined)
    return {
      ...(state && { state: stateOf(state) }),
      lastSlot,
      ...(last && { chain: chainOf(last.chain) }),
      known,
    }
  })
}

function stateOf({ promised, acceptedBallot, configuration, minConfiguration, logStart }: StateRecord) {
  return {
    promised: ballotOf(promised),
    acceptedBallot: ballotOf(acceptedBallot),
    configuration: configuration.number,
    minConfiguration,
    logStart: logStart.slot,
  }
}

function entryOf({ origin, chain }: Entry, voters: readonly number[] = []) {
  return { origin: ballotOf(origin), chain: chainOf(chain), voters }
}

/** `Ballot` in spec/Rules.tla. */
function ballotOf({ config, round, broker }: Ballot): number {
  if (round > 999) throw new RangeError(`Round ${round} does not fit in a ballot of the specification.`)
  return 10_000 * config + 10 * round + broker
}

/** TLC's numbers have 31 bits. */
function chainOf(chain: number): number {
  return chain >>> 1
}
