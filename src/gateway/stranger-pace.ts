import { ANONYMOUS, type Principal } from '../access/principal.ts'
import { FairScheduler } from './follow/fair-scheduler.ts'

/** About a millisecond of work. */
const RESPONSES_PER_ITERATION = 4

/**
 * Spreads the responses to callers without valid credentials over event loop iterations. Limits cannot stop these
 * callers. A thousand of them would otherwise make each iteration so long that other clients' writes time out.
 */
export class StrangerPace {
  readonly #scheduler = new FairScheduler(RESPONSES_PER_ITERATION)
  readonly #waitingMax: number

  /** Beyond `waitingMax`, responses leave at once, because pipelined requests could otherwise fill the memory. */
  constructor(waitingMax: number) {
    this.#waitingMax = waitingMax
  }

  /** Call before responding. If it returns a promise, wait for it first. */
  enter({ id, grants }: Principal): Promise<void> | undefined {
    const isStranger = id === ANONYMOUS && grants.length === 0
    return isStranger && this.#scheduler.waitingCount < this.#waitingMax
      ? this.#scheduler.enter(1)
      : undefined
  }
}
