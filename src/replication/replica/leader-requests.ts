import { SynodError } from '../../base/errors.ts'
import type {
  Effect,
  PaxosEvent,
  ReconfigureRefusal,
  TransferRefusal,
} from '../../consensus/paxos/effects.ts'
import type { Timers } from '../../base/time/clock.ts'
import { Waiters, type Timeout } from '../../base/time/waiters.ts'
import type { BrokerId, ReplicaId, Slot } from '../../base/ids.ts'
import { REFUSALS } from './proposals.ts'

/** Limits of pending requests per group. Further requests fail with 'overloaded' and never reach the core. */
export const READS_MAX = 4_096
export const TRANSFERS_MAX = 64
export const RECONFIGURATIONS_MAX = 16

type Response = Exclude<Extract<Effect, { token: number }>, { kind: 'appended' | 'refused' }>

/** Passes read barriers, leader transfers and reconfigurations to the core, and matches its responses by token. */
export class LeaderRequests {
  readonly #reads = pending<Slot>(READS_MAX)
  readonly #transfers = pending<TransferRefusal | undefined>(TRANSFERS_MAX)
  readonly #reconfigurations = pending<{ readonly number: number }>(RECONFIGURATIONS_MAX)
  readonly #clock: Timers
  readonly #push: (event: PaxosEvent) => void
  #token = 0
  #isStopped = false

  constructor(clock: Timers, push: (event: PaxosEvent) => void) {
    this.#clock = clock
    this.#push = push
  }

  readBarrier(): Promise<Slot> {
    return this.#send(this.#reads, { kind: 'readIndex', token: ++this.#token })
  }

  async transfer(to: BrokerId): Promise<void> {
    const refusal = await this.#send(this.#transfers, { kind: 'transfer', token: ++this.#token, to })
    if (refusal !== undefined) throw transferError(refusal, to)
  }

  reconfigure(voters: readonly ReplicaId[], timeoutMs: number, after?: number) {
    const event = { kind: 'reconfigure', token: ++this.#token, voters, after } as const
    return this.#send(this.#reconfigurations, event, { clock: this.#clock, ms: timeoutMs, error: undecided })
  }

  settle(response: Response): void {
    const { token } = response
    switch (response.kind) {
      case 'readReady':
        return this.#reads.wake(token, response.slot)
      case 'readRefused':
        return this.#reads.reject(token, REFUSALS['not-leader']())
      case 'transferStarted':
        return this.#transfers.wake(token, undefined)
      case 'transferRefused':
        return this.#transfers.wake(token, response.reason)
      case 'reconfigured':
        return this.#reconfigurations.wake(token, { number: response.number })
      case 'reconfigureRefused':
        return this.#reconfigurations.reject(token, reconfigureError(response.reason))
    }
  }

  stop(error: SynodError): void {
    this.#isStopped = true
    for (const waiters of [this.#transfers, this.#reconfigurations, this.#reads]) waiters.rejectAll(error)
  }

  #send<Value>(
    waiters: Waiters<number, Value>,
    event: Extract<PaxosEvent, { token: number }>,
    timeout?: Timeout,
  ): Promise<Value> {
    if (this.#isStopped) return Promise.reject(REFUSALS.stopping())
    if (!waiters.isFull) this.#push(event)
    return waiters.wait(event.token, timeout)
  }
}

function pending<Value>(max: number): Waiters<number, Value> {
  return new Waiters({ total: { max, error: REFUSALS.full } })
}

function undecided(): SynodError {
  return new SynodError('outcome-unknown', 'The change of replicas is not decided yet.', {
    hint: 'Check the current replicas, or repeat the request: it succeeds if the change is already in effect.',
  })
}

function busy(detail: string): SynodError {
  return new SynodError('overloaded', detail, {
    hint: 'Check its leader and replicas in a second.',
    retryAfterMs: 1_000,
  })
}

function transferError(reason: TransferRefusal, to: BrokerId): SynodError {
  switch (reason) {
    case 'not-leader':
      return REFUSALS['not-leader']()
    case 'under-way':
      return busy('A leader transfer of the partition is already in progress.')
    case 'target-not-ready':
      return new SynodError(
        'not-enough-in-sync',
        `Broker ${to} cannot lead now: it is out of sync, unreachable, or shutting down.`,
        { hint: 'Wait until it is in sync, or choose another replica.', retryAfterMs: 1_000 },
      )
  }
}

function reconfigureError(reason: ReconfigureRefusal): SynodError {
  const notInSync = (detail: string) => new SynodError('not-enough-in-sync', detail, { retryAfterMs: 1_000 })
  switch (reason) {
    case 'not-leader':
      return REFUSALS['not-leader']()
    case 'outdated':
      return new SynodError('etag-mismatch', 'The replicas of the partition have changed in the meantime.')
    case 'under-way':
      return busy('The replicas or the leader of the partition are already being changed.')
    case 'learner-behind':
      return notInSync('A new replica has not caught up yet.')
    case 'not-enough-in-sync':
      return notInSync('The current or the new replicas would have no in-sync majority.')
    case 'invalid':
      return new SynodError('malformed-request', 'A partition has 1 to 7 replicas, on different brokers.')
  }
}
