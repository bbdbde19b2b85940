// Seals a partition of a closed topic, and unseals it after the topic has been reopened (../DESIGN.md#the-end-of-a-closed-topic).
import { overloaded, SynodError } from '../../../base/errors.ts'
import { isClosedToWriters, type Topic } from '../../../base/topic.ts'
import { ENTRY_KIND } from '../../../consensus/paxos/state.ts'
import type { Replica } from '../../../replication/replica/replica.ts'
import { encodeStep } from '../records/compaction-steps.ts'
import type { AppliedBatch, RecordMachine } from '../records/record-machine.ts'

/** The leader's side of sealing. */
export class Sealing {
  readonly #machine: RecordMachine
  readonly #replica: Replica<AppliedBatch>
  /** The topic according to this broker's metadata, which may be stale. */
  readonly #topic: Topic | undefined

  constructor(machine: RecordMachine, replica: Replica<AppliedBatch>, topic: Topic | undefined) {
    this.#machine = machine
    this.#replica = replica
    this.#topic = topic
  }

  /** See `Log.finalEnd`. The topic is closed at `revision`. */
  async finalEnd(revision: number, timeoutMs: number): Promise<number> {
    const isSealed = () => (this.#machine.sealedAt ?? 0) >= revision
    if (!isSealed() && !this.#isOpenAfter(revision)) await this.#propose('seal', revision, timeoutMs)
    if (isSealed() && !this.#isOpenAfter(revision)) return this.#machine.nextOffset
    throw new SynodError('replica-behind', 'The topic has been opened again.', { retryAfterMs: 100 })
  }

  /** Call it before proposing a batch. The step is queued ahead of the batch, so appends keep their order. */
  unsealIfReopened(timeoutMs: number): void {
    if (!this.#isOpenAfter(this.#machine.sealedAt ?? Infinity)) return
    // If the step is lost, the batch is refused, and `checkRefusal` reports that.
    this.#propose('unseal', this.#topic!.revision, timeoutMs).catch(() => {})
  }

  /** Call it when the seal has refused a batch. Throws a retryable error if the topic is open: the batch was queued before the seal was applied. */
  checkRefusal(): void {
    if (this.#isOpenAfter(this.#machine.sealedAt ?? 0))
      throw overloaded('The topic is being opened again; nothing was stored.')
  }

  #isOpenAfter(revision: number): boolean {
    return this.#topic !== undefined && this.#topic.revision > revision && !isClosedToWriters(this.#topic)
  }

  #propose(kind: 'seal' | 'unseal', revision: number, timeoutMs: number): Promise<unknown> {
    const body = encodeStep({ kind, revision })
    return this.#replica.propose({ kind: ENTRY_KIND.DATA, recordCount: 0, body, timeoutMs })
  }
}
