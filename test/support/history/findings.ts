/** The ways in which a history can violate the guarantees, with Jepsen's names where those exist. */
export const ANOMALIES = {
  'inconsistent-offsets': 'two values were seen, or acknowledged, at one offset',
  G1a: 'a record was read although it was reported as not stored',
  'never-written': 'a value was read that was never sent',
  'lost-write': 'an acknowledged record is missing, and a reader is past its offset',
  duplicate: 'a value is stored twice',
  'ack-offset-mismatch': 'an acknowledged record is not at the offset of its receipt',
  'offset-gap': 'an offset was never read although higher ones were',
  unseen: 'an acknowledged record was missed by a reader that reached the end, or was not read at all yet',
  'poll-skip': 'a frame or page starts after the expected offset',
  'nonmonotonic-poll': 'a frame or page starts before the expected offset',
  'int-poll-skip': 'a record is skipped within a frame or page',
  'int-nonmonotonic-poll': 'offsets go backwards within a frame or page',
  'int-send-skip': 'the records of a batch are not contiguous and in order in their partition',
  'torn-batch': 'only some records of a batch for one partition, or of a transaction, are stored',
  'order-inversion': 'a later record of a producer is before an earlier one of the same partition',
  'real-time-inversion':
    'a record is before another one of its partition that was acknowledged before it was sent',
} as const

export type AnomalyName = keyof typeof ANOMALIES

const EXAMPLES_MAX = 10

export interface Finding {
  readonly count: number
  /** The first ones, a sentence each. */
  readonly examples: readonly string[]
}

/** Counts anomalies by name and keeps the first examples of each. */
export class Findings<Name extends string = AnomalyName> {
  readonly #found = new Map<Name, { count: number; examples: string[] }>()

  add(name: Name, example: string): void {
    let finding = this.#found.get(name)
    if (finding === undefined) this.#found.set(name, (finding = { count: 0, examples: [] }))
    finding.count++
    if (finding.examples.length < EXAMPLES_MAX) finding.examples.push(example)
  }

  /** Empty if the history violates no guarantee. */
  get byName(): ReadonlyMap<Name, Finding> {
    return this.#found
  }
}
