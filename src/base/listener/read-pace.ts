import { FairQueue } from '../pools/fair-queue.ts'
import type { Holder } from '../pools/holder.ts'

/** The cost of small input to Node's HTTP parser, in microseconds. A header has one line, and a chunk has two. */
export const PARSER_WORK = { line: 1, pipelinedRequest: 16 } as const
/** Each iteration of the event loop pays off this much of a group's debt. */
export const WORK_PER_ITERATION = 1_024
/** A caller that adds to a larger debt has to wait. */
const CALLER_DEBT_MAX = 16_384
/** Above this debt, the whole group waits, because it can have any number of callers. */
const GROUP_DEBT_MAX = 4 * CALLER_DEBT_MAX
const DEBTORS_MAX = 10_000

/** The excess parser work of one group of callers. It shrinks with each event loop iteration; paused connections wait for zero. */
interface Debt {
  work: number
  readonly debtors: Set<string>
  readonly waiting: FairQueue<() => void>
}

/**
 * Spreads costly input over iterations of the event loop. Node parses all that has arrived at all connections before it runs a
 * timer, and one socket read can hold 10,000 chunks or 2,000 requests. A thousand such reads would block the broker for 20 s.
 */
export class ReadPace {
  readonly #debts = new Map<string, Debt>()

  charge({ group, caller }: Holder, work: number): void {
    const debt = this.#debts.get(group) ?? this.#open(group)
    debt.work += work
    if (debt.work <= CALLER_DEBT_MAX) return
    if (debt.debtors.size === DEBTORS_MAX) debt.debtors.clear()
    debt.debtors.add(caller)
  }

  /** If the caller has to wait, this queues `onTurn` and returns the function that removes it from the queue. */
  wait({ group, caller }: Holder, onTurn: () => void): (() => void) | undefined {
    const debt = this.#debts.get(group)
    if (debt === undefined || (debt.work <= GROUP_DEBT_MAX && !debt.debtors.has(caller))) return undefined
    debt.waiting.add(caller, onTurn)
    return () => debt.waiting.delete(onTurn)
  }

  #open(group: string): Debt {
    const debt: Debt = { work: 0, debtors: new Set(), waiting: new FairQueue() }
    // These iterations are short, so Node, which accepts one connection in each, keeps up with new clients.
    const payOff = (): void => {
      debt.work = Math.max(0, debt.work - WORK_PER_ITERATION)
      while (debt.work < WORK_PER_ITERATION && debt.waiting.size > 0) debt.waiting.shift()!()
      if (debt.work === 0) this.#debts.delete(group)
      else setImmediate(payOff)
    }
    setImmediate(payOff)
    this.#debts.set(group, debt)
    return debt
  }
}
