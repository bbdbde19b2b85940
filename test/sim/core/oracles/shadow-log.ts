import { NO_BALLOT, type Ballot } from '../../../../src/consensus/paxos/ballot.ts'
import type { Write } from '../../../../src/consensus/paxos/effects.ts'
import { FIRST_CHAIN } from '../../../../src/consensus/paxos/entry.ts'
import type { Entry, StateRecord } from '../../../../src/consensus/paxos/state.ts'
import type { Judge } from '../../harness/judge.ts'

export interface Chosen {
  readonly entry: Entry
  /** The ballot at which a majority had it on disk. */
  readonly ballot: Ballot
}

/** A model of a replica's log, built from either its submitted or its durable writes. */
export class ShadowLog {
  promised: Ballot = NO_BALLOT
  accepted: Ballot = NO_BALLOT
  /** Undefined until the first state record, which recovery may find even if its write was never confirmed. */
  configuration: number | undefined
  /** By slot; index 0 is unused. */
  entries: (Entry | undefined)[] = [undefined]
  /** The slots of the checkpoint at the log start and of all later checkpoints. */
  checkpoints: readonly number[] = [1]

  get lastSlot(): number {
    return this.entries.length - 1
  }

  chainAt(slot: number): number | undefined {
    return slot === 0 ? FIRST_CHAIN : this.entries[slot]?.chain
  }

  /** A state record truncates the log, and an entry drops all entries above it (docs/explanation/protocol.md#replica-state). */
  apply(writes: readonly Write[], judge: Judge, chosen: readonly (Chosen | undefined)[]): void {
    for (const write of writes) {
      if (write.kind === 'state') {
        this.promised = write.state.promised
        this.accepted = write.state.acceptedBallot
        this.configuration = write.state.configuration.number
        this.begin(write.state, judge, chosen)
        if (write.state.lastSlot < this.lastSlot) this.entries.length = write.state.lastSlot + 1
      } else if (write.kind === 'repair') {
        const { slot, chain } = write.entry
        judge.demand(
          this.entries[slot]?.chain === chain,
          'repair',
          () => `slot ${slot} is repaired by another value`,
        )
      } else if (write.kind === 'entry') {
        const { slot } = write.entry
        judge.demand(
          slot <= this.lastSlot + 1,
          'holes',
          () => `slot ${slot} is written above ${this.lastSlot}`,
        )
        this.entries.length = slot
        this.entries.push(write.entry)
      }
    }
  }

  /** The model keeps trimmed entries. A checkpoint counts as holding all chosen entries below it. */
  private begin(
    { logStart, checkpoints }: StateRecord,
    judge: Judge,
    chosen: readonly (Chosen | undefined)[],
  ): void {
    this.checkpoints = [logStart.slot, ...checkpoints.map(({ slot }) => slot)]
    const last = logStart.slot - 1
    const below = chosen[last]?.entry.chain ?? (last === 0 ? FIRST_CHAIN : undefined)
    judge.demand(
      below === logStart.chain,
      'chosen',
      () => `the checkpoint at ${logStart.slot} does not match the chosen log`,
    )
    if (this.chainAt(last) === logStart.chain) return
    this.entries = chosen.slice(0, logStart.slot).map((one) => one?.entry)
  }

  copy(): ShadowLog {
    const copy = new ShadowLog()
    copy.promised = this.promised
    copy.accepted = this.accepted
    copy.configuration = this.configuration
    copy.entries = this.entries.slice()
    copy.checkpoints = this.checkpoints
    return copy
  }
}
