import type { Effect } from '../../consensus/paxos/effects.ts'
import type { Message } from '../../consensus/paxos/messages.ts'
import { Waiters, type Timeout } from '../../base/time/waiters.ts'
import type { Recorder } from '../../consensus/trace/recorder.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import { HeldLearns } from './held-learns.ts'
import { REFUSALS } from './proposals.ts'
import type { Readership } from './readership.ts'
import type { ReplicaHost, ReplicaOptions } from './replica-host.ts'
import { serveFromStore } from './serve.ts'

/** The most JSON messages from operators (`Replica.exchange`) that can wait for a replica's response at once. */
export const TAPS_MAX = 16

type Send = Extract<Effect, { kind: 'send' }>
type Outgoing = Extract<Effect, { kind: 'send' | 'serve' | 'serveReset' | 'serveRepair' }>

/** Sends the messages of one replica, each only after the write that it depends on is durable. */
export class ReplicaOutbox {
  /** Exists only at a leader that has had a follower without readers. */
  learns: HeldLearns | undefined
  readonly #readership: Readership
  readonly #host: ReplicaHost
  readonly #group: GroupId
  readonly #isUrgent: boolean
  readonly #trace: Recorder | undefined
  /** Messages that wait for a write to become durable. At most one per write and follower, within the core's in-flight limits. */
  readonly #held: Outgoing[] = []
  readonly #taps = new Set<(to: BrokerId, message: Message) => void>()
  #flushes: Waiters<number> | undefined
  #durableId = 0

  constructor(
    { host, group, isUrgent = false }: Pick<ReplicaOptions<never>, 'host' | 'group' | 'isUrgent'>,
    trace: Recorder | undefined,
    readership: Readership,
  ) {
    this.#readership = readership
    this.#trace = trace
    this.#isUrgent = isUrgent
    this.#host = host
    this.#group = group
  }

  add(effect: Outgoing): void {
    if (effect.kind !== 'serveRepair' && effect.after > this.#durableId) this.#held.push(effect)
    else if (effect.kind === 'send') this.#send(effect)
    else
      void serveFromStore(this.#host, this.#group, effect, (message) =>
        this.#transmit({ kind: 'send', to: effect.to, message, after: 0 }),
      )
  }

  holdLearns(): void {
    this.learns = new HeldLearns(this.#host.loop.clock, (to, message) =>
      this.#transmit({ kind: 'send', to, message, after: 0 }),
    )
  }

  /** Sends all held Learn messages, and assumes that every follower has readers until it says otherwise. */
  releaseLearns(): void {
    this.learns?.sendDue(Infinity)
    this.learns = undefined
  }

  durable(id: number): void {
    invariant(id === this.#durableId + 1, 'Persists of a group become durable in the order of their ids.', id)
    this.#durableId = id
    // Check every held message, because they are not sorted by the write that they wait for.
    for (const effect of this.#held.splice(0)) this.add(effect)
    this.#flushes?.wakeThrough(id)
  }

  /** Resolves when the persist `id` is durable. */
  async whenDurable(id: number, timeout: Timeout): Promise<void> {
    if (id > this.#durableId) await (this.#flushes ??= new Waiters()).wait(id, timeout)
  }

  /** Calls `trigger`, then resolves with the next message to `peer`, or with none after `waitMs`. */
  tap(peer: BrokerId, waitMs: number, trigger: () => void): Promise<readonly Message[]> {
    return new Promise((resolve, reject) => {
      if (this.#taps.size >= TAPS_MAX) return reject(REFUSALS.full())
      const tap = (to: BrokerId, message?: Message) => {
        if (to !== peer) return
        timer.cancel()
        this.#taps.delete(tap)
        resolve(message === undefined ? [] : [message])
      }
      const timer = this.#host.loop.clock.later(() => tap(peer), waitMs)
      this.#taps.add(tap)
      trigger()
    })
  }

  #send(send: Send): void {
    const { message } = send
    if (message.kind !== 'syncRequest' || this.#isUrgent) return this.#sendNow(send)
    this.#host.pace.ask(this.#group, message, () => this.#sendNow(send))
  }

  #sendNow(send: Send): void {
    for (const tap of this.#taps) tap(send.to, send.message)
    if (this.learns?.holds(send.to, send.message) !== true) this.#transmit(send)
  }

  #transmit(send: Send): void {
    this.#trace?.sent(send)
    const { to, message } = send
    const mayMark = message.kind === 'accepted' && !this.#isUrgent
    this.#host.send(to, this.#group, mayMark ? this.#readership.marked(to, message) : message)
  }
}
