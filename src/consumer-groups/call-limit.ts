import type { Clock, Timer } from '../time/clock.ts'
import { overloaded } from './coordinator/errors.ts'

const QUEUED_MAX = 20_000
const QUEUED_MS_MAX = 5_000

/** Limits the concurrent calls to one shard. Further calls wait here, in order, instead of in the transport. */
export class CallLimit {
  readonly #clock: Clock
  readonly #queued = new Map<() => void, Timer>()
  #free: number

  constructor(clock: Clock, callsMax: number) {
    this.#clock = clock
    this.#free = callsMax
  }

  /** Error: 'overloaded', if the call did not start. */
  async run<Reply>(call: () => Promise<Reply>): Promise<Reply> {
    if (this.#free > 0) this.#free--
    else await this.#turn()
    try {
      return await call()
    } finally {
      const [next] = this.#queued.keys()
      if (next === undefined) this.#free++
      else next()
    }
  }

  #turn(): Promise<void> {
    return new Promise((resolve, reject) => {
      const start = () => {
        this.#queued.get(start)!.cancel()
        this.#queued.delete(start)
        resolve()
      }
      const giveUp = () => {
        this.#queued.delete(start)
        reject(overloaded('Too many calls are waiting for the coordinator of this group.'))
      }
      if (this.#queued.size >= QUEUED_MAX) giveUp()
      else this.#queued.set(start, this.#clock.later(giveUp, QUEUED_MS_MAX))
    })
  }
}
