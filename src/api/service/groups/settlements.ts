import type { Settled, Settlement } from '../../../services/groups/port/groups.ts'

interface Waiting {
  settlement: Settlement
  readonly result: Promise<Settled>
}

/** Batches acks: those that arrive for a delivery while an earlier request is in flight are merged into one request. */
export class Settlements {
  readonly #send: (settlement: Settlement) => Promise<Settled>
  readonly #waiting = new Map<string, Waiting>()
  /** The latest request of each delivery. These promises never reject. */
  readonly #latest = new Map<string, Promise<void>>()

  constructor(send: (settlement: Settlement) => Promise<Settled>) {
    this.#send = send
  }

  /** Queues an ack, merged with any unsent ack for the same delivery. Resolves with the result of the merged request. */
  add(settlement: Settlement): Promise<Settled> {
    const { delivery } = settlement
    const known = this.#waiting.get(delivery)
    if (known !== undefined) {
      known.settlement = combine(known.settlement, settlement)
      return known.result
    }
    const waiting: Waiting = {
      settlement,
      result: this.#enqueue(delivery, () => {
        this.#waiting.delete(delivery)
        return waiting.settlement
      }),
    }
    this.#waiting.set(delivery, waiting)
    return waiting.result
  }

  /** Sends an ack unmerged, after earlier ones for its delivery. For acks that release records, cover a whole delivery, or may be huge. */
  addAlone(settlement: Settlement): Promise<Settled> {
    const earlier = this.#latest.get(settlement.delivery)
    return Promise.resolve(earlier).then(() => this.#send(settlement))
  }

  #enqueue(delivery: string, take: () => Settlement): Promise<Settled> {
    const result = Promise.resolve(this.#latest.get(delivery)).then(() => this.#send(take()))
    const forget = (): void => {
      if (this.#latest.get(delivery) === finished) this.#latest.delete(delivery)
    }
    const finished = result.then(forget, forget)
    this.#latest.set(delivery, finished)
    return result
  }
}

function combine(first: Settlement, second: Settlement): Settlement {
  return {
    delivery: first.delivery,
    done: (first.done ?? []).concat(second.done ?? []),
    failed: (first.failed ?? []).concat(second.failed ?? []),
    extend: first.extend === true || second.extend === true,
  }
}
