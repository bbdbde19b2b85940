import type { Judge } from '../harness/judge.ts'

export interface Place {
  readonly partition: number
  readonly offset: number
}

/** One transaction, as its client knows it. */
export interface Attempt {
  readonly name: string
  /** The input that it copies, or its idempotency key. At most one attempt for it may take effect. */
  readonly work: number | string
  readonly size: number
  /** Where its acknowledged records are. */
  readonly receipts: Place[]
  /** It has asked, or is about to ask, for a commit. */
  isWanted: boolean
  outcome: 'committed' | 'aborted' | 'unknown'
}

export interface Seen extends Place {
  /** The name of the attempt, a slash, and the index of the record in it. */
  readonly value: string
}

/** Compares what readers get with the responses to the writers. */
export class TransactionOracle {
  readonly #judge: Judge
  readonly #attempts = new Map<string, Attempt>()

  constructor(judge: Judge) {
    this.#judge = judge
  }

  begin(work: Attempt['work'], size: number): Attempt {
    const name = `t${this.#attempts.size}`
    const attempt: Attempt = { name, work, size, receipts: [], isWanted: false, outcome: 'unknown' }
    this.#attempts.set(name, attempt)
    return attempt
  }

  count(outcome: Attempt['outcome']): number {
    return [...this.#attempts.values()].filter((attempt) => attempt.outcome === outcome).length
  }

  /** An earlier attempt's receipts came back for the same key. */
  confirm(name: string, work: Attempt['work']): void {
    const attempt = this.#attempts.get(name)
    this.demand(attempt?.work === work && attempt.isWanted, `the key ${work} got the receipts of ${name}`)
    attempt!.outcome = 'committed'
  }

  saw({ value }: Seen): void {
    this.demand(this.#attemptOf(value).isWanted, `a reader got ${value}, which is undecided or aborted`)
  }

  /** `visible` is the whole topic, and `position` that of the group. */
  finish(visible: readonly Seen[], position: number): void {
    const done = new Map<Attempt['work'], string>()
    for (const attempt of this.#attempts.values()) {
      const { name, work, size, receipts, outcome } = attempt
      const own = visible.filter(({ value }) => this.#attemptOf(value) === attempt)
      if (own.length === 0 && outcome !== 'committed') continue
      this.demand(outcome !== 'aborted', `${name} was aborted, but is visible`)
      this.demand(own.length === size, `${own.length} of ${size} records of ${name} are visible`)
      for (const { value, partition, offset } of own) {
        const receipt = receipts[Number(value.split('/')[1])]
        const isTrue = receipt?.partition === partition && receipt.offset === offset
        this.demand(isTrue, `${value} is at ${partition}@${offset}, not at its receipt`)
      }
      this.demand(!done.has(work), `${done.get(work)} and ${name} have both done the work ${work}`)
      done.set(work, name)
    }
    const inputs = [...done.keys()].filter((work) => typeof work === 'number')
    const isExact = inputs.length === position && inputs.every((input) => input < position)
    this.demand(isExact, `the group is at ${position}, but the copied inputs are ${inputs.join(' ')}`)
  }

  demand(holds: boolean, text: string): void {
    this.#judge.demand(holds, 'transaction', () => text)
  }

  #attemptOf(value: string): Attempt {
    return this.#attempts.get(value.split('/')[0]!)!
  }
}
