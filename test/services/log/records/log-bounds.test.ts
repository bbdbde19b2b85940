import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ENTRY_KIND, type Checkpoint } from '../../../../src/consensus/paxos/state.ts'
import { encodeTrim } from '../../../../src/consensus/paxos/trim/trim-body.ts'
import { encodeStep, type CompactionStep } from '../../../../src/services/log/records/compaction-steps.ts'
import { LogBounds } from '../../../../src/services/log/records/log-bounds.ts'
import { RecordMachine } from '../../../../src/services/log/records/record-machine.ts'
import { batch, dataAt, entryAt } from '../../../replication/entries.ts'

/** A log with two batches of two records, in slots 1 and 2. */
function open() {
  const machine = new RecordMachine({ dedupWindowMs: 30, dedupWindowCount: 3 })
  for (const at of [1, 2]) machine.apply(dataAt(at, batch({ values: ['a', 'b'] })))
  const stored = { slot: 1, offset: 0 }
  const step = (fields: CompactionStep) =>
    machine.apply(entryAt(machine.appliedSlot + 1, ENTRY_KIND.DATA, encodeStep(fields)))
  const round = (compactedBelow: number) => {
    step({ kind: 'begin', rules: 0, dropsBelow: 0 })
    const progress = { compactedBelow, tombstonesBelow: 0, tombstonesSinceMs: 0, dropped: [] }
    step({ kind: 'activate', round: machine.appliedSlot, batchCount: 0, ...progress })
  }
  const bounds = new LogBounds(machine, { replica: { paxos: { logStart: stored as Checkpoint } } })
  return { machine, stored, step, round, bounds }
}

test('a trim hides records at once, and the replica holds them until its log begins behind them', () => {
  const { machine, stored, step, bounds } = open()
  machine.apply(entryAt(3, ENTRY_KIND.TRIM, encodeTrim({ upTo: 0, beforeOffset: 2 })))
  step({ kind: 'hide', beforeOffset: 3 })
  assert.deepEqual([bounds.keptFrom, bounds.logStart, bounds.unfreedCount], [2, 3, 2])
  Object.assign(stored, { slot: 2, offset: 2 })
  assert.deepEqual([bounds.unfreedCount, bounds.hasCutBatch], [0, true])
})

test('freeing the entries that a round has replaced trims nothing', () => {
  const { stored, round, bounds } = open()
  round(3)
  assert.deepEqual([bounds.uncompactedFrom, bounds.appendedFrom, bounds.holdsReplaced], [3, 4, true])
  Object.assign(stored, { slot: 4, offset: 4 })
  assert.deepEqual([bounds.logStart, bounds.holdsReplaced], [0, false])
})

test('bounds that are out of order count as a failure of the machine', () => {
  const { machine, round, bounds } = open()
  round(5)
  bounds.assertOrder()
  // No entry can cause this.
  Object.assign(machine.rounds.state, { compactedBelow: 5 })
  assert.throws(() => bounds.assertOrder(), { name: 'MachineFailure', message: /out of order: 5, 4, 4/ })
})
