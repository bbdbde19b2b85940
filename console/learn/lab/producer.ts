import type { Effect } from '../../../src/consensus/paxos/effects.ts'
import type { Entry } from '../../../src/consensus/paxos/state.ts'

/**
 * - `refused`: no leader took the record.
 * - `replaced`: another record was chosen in its slot.
 * - `unknown`: the broker died, or put another record into the slot, before the slot was decided.
 */
export type Answer = 'waiting' | 'stored' | 'refused' | 'replaced' | 'unknown'

/** One record that the producer sent, and the answer that it has so far. */
export interface Request {
  readonly value: string
  readonly broker: number | undefined
  readonly sentAtMs: number
  readonly answer: Answer
  readonly slot?: number
  readonly tookMs?: number
}

export function valueOf(entry: Entry): string {
  return String.fromCharCode(...entry.body)
}

/** Answers each record by the rules of src/replication/replica/proposals.ts. It never retries, and never times out. */
export class Producer {
  /** Replaced on each change, so snapshots can share it. A request's index is the token that identifies its proposal in the core. */
  requests: readonly Request[] = []

  send(value: string, broker: number | undefined, nowMs: number): number {
    this.requests = [
      ...this.requests,
      { value, broker, sentAtMs: nowMs, answer: broker ? 'waiting' : 'refused' },
    ]
    return this.requests.length - 1
  }

  /** Updates the waiting requests from an effect of the Paxos core. Returns whether a record was thereby confirmed as stored. */
  observe(broker: number, effect: Effect, nowMs: number): boolean {
    const before = this.requests
    this.#update(broker, (request, token) => {
      if (effect.kind === 'refused' && effect.token === token) return { answer: 'refused' }
      if (effect.kind === 'appended' && effect.token === token) return { slot: effect.slot }
      if (effect.kind === 'appended' && effect.slot === request.slot) return { answer: 'unknown' }
      const entry = effect.kind === 'apply' && effect.entries.find(({ slot }) => slot === request.slot)
      if (!entry) return {}
      return {
        answer: valueOf(entry) === request.value ? 'stored' : 'replaced',
        tookMs: nowMs - request.sentAtMs,
      }
    })
    return this.requests.some((request, token) => request.answer === 'stored' && request !== before[token])
  }

  disconnect(broker: number): void {
    this.#update(broker, () => ({ answer: 'unknown' }))
  }

  #update(broker: number, change: (request: Request, token: number) => Partial<Request>): void {
    this.requests = this.requests.map((request, token) =>
      request.broker === broker && request.answer === 'waiting'
        ? { ...request, ...change(request, token) }
        : request,
    )
  }
}
