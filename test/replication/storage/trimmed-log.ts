import { slot } from '../../../src/base/ids.ts'
import type { Write } from '../../../src/consensus/paxos/effects.ts'
import type { Checkpoint } from '../../../src/consensus/paxos/state.ts'
import { encodeRows } from '../../../src/replication/storage/index/checkpoint-rows.ts'
import type { JournaledStore } from '../../../src/replication/storage/journaled-store.ts'
import { GROUP, persist, SampleLog } from './samples.ts'

/** A log of one record a slot, trimmed as a core would have it. */
export class TrimmedLog extends SampleLog {
  /** The checkpoint of `last`, whose table is one row that names it. */
  checkpoint(last: number): { readonly checkpoint: Checkpoint; readonly parts: readonly Uint8Array[] } {
    const parts = [...encodeRows([{ key: Buffer.from('last'), value: Buffer.from(String(last)) }])]
    const { configuration } = this.state
    const machine = { offset: last, lastAppendedAtMs: 1_000 * last, logBytes: 0 }
    const chain = this.chainAt(last)
    return { checkpoint: { slot: slot(last + 1), chain, configuration, partCount: 1, ...machine }, parts }
  }

  /** The persists that mark at `last`, or that begin the log there. */
  mark(last: number, becomes: 'checkpoint' | 'start' = 'checkpoint'): readonly (readonly Write[])[] {
    const { checkpoint, parts } = this.checkpoint(last)
    this.state =
      becomes === 'start'
        ? {
            ...this.state,
            logStart: checkpoint,
            checkpoints: [],
            lastSlot: slot(Math.max(last, this.lastSlot)),
          }
        : {
            ...this.state,
            checkpoints: [...this.state.checkpoints, checkpoint],
            lastSlot: slot(this.lastSlot),
          }
    return [
      ...parts.map((bytes, part): Write[] => [{ kind: 'rows', slot: checkpoint.slot, part, bytes }]),
      [{ kind: 'state', state: this.state }],
    ]
  }

  /** The state record by which the log begins at a checkpoint that it has. */
  begin(last: number): Write {
    const checkpoints = this.state.checkpoints.filter((one) => one.slot > last + 1)
    const logStart = this.state.checkpoints.find((one) => one.slot === last + 1) ?? this.state.logStart
    this.state = { ...this.state, logStart, checkpoints, lastSlot: slot(this.lastSlot) }
    return { kind: 'state', state: this.state }
  }
}

export async function persistAll(
  store: JournaledStore,
  persists: readonly (readonly Write[])[],
): Promise<void> {
  for (const writes of persists) await persist(store, GROUP, writes)
}
