import type { StateRecord } from '../../../consensus/paxos/state.ts'
import type { GroupId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import {
  changeGroup,
  newestCheckpoint,
  newGroupLog,
  IndexLayer,
  STATE_VALUE_BYTES,
  type GroupLog,
} from './group-log.ts'
import { operationBytes, type KeyValue, type WriteOperation } from '../key-value.ts'
import { BASE_NUMBER, batchKey, INDEX_TAG, tagRange } from '../keys.ts'
import type { AppliedState } from '../log-store.ts'
import { resolveLayer, type FrozenLog } from './index-resolve.ts'
import { DISTRUSTED, encodeBatchRow, runBytes, type IndexedPersist, type DeletedRow } from './rows.ts'

/** The batch number and LSN up to which the index is known to be complete. */
export interface Trust {
  readonly number: number
  readonly lsn: number
}

interface WrittenBatch extends Trust {
  /** Total bytes written to the index, including this batch. */
  readonly bytesWritten: number
}

/**
 * The index as of the newest durable record: the database plus up to two buffers of changes, one pending and one being written. It receives
 * only durable records, so it is never ahead of the journal. Batches carry consecutive numbers and their LSN range, so recovery can detect
 * batches lost in a power failure (rules J1 and J2 in ../DESIGN.md).
 */
export class LogIndex {
  readonly base: KeyValue
  readonly groups = new Map<GroupId, GroupLog>()
  pending = new IndexLayer()
  flushing: IndexLayer | undefined
  /** Highest LSN that the index has received. */
  recordedLsn = 0
  /** Batches up to this one are in LevelDB's synced tables and survive a power failure. */
  settled: Trust = { number: 0, lsn: 0 }
  /** Groups whose checkpoints changed since the last sweep. They may have rows to free below the log start. */
  readonly trimmed = new Set<GroupId>()
  /** Garbage recorded since the collector's last pass. */
  newGarbage = { count: 0, bytes: 0 }
  readonly #settleBytes: number
  #base: Trust = { number: 0, lsn: 0 }
  #number = 0
  #flushedLsn = 0
  #bytesWritten = 0
  #window: WrittenBatch[] = []
  #isDistrusted = false

  /** A batch counts as durable once `settleBytes` have been written after it, because LevelDB has then synced it to a table. */
  constructor(base: KeyValue, options: { readonly settleBytes: number }) {
    this.base = base
    this.#settleBytes = options.settleBytes
  }

  /** Approximate size of the changes that are buffered in memory or being written. */
  get pendingBytes(): number {
    return this.pending.bytes + (this.flushing?.bytes ?? 0)
  }

  recordPersist(group: GroupId, firstLsn: number, persist: IndexedPersist): void {
    this.#advanceTo(persist.lsn)
    let log = this.groups.get(group)
    if (log === undefined) {
      log = newGroupLog(group, firstLsn)
      this.groups.set(group, log)
    }
    const before = log.state
    changeGroup(log, this.pending.of(log), persist)
    const { state } = persist
    const isMarked =
      state !== undefined &&
      (state.logStart.slot !== (before?.logStart.slot ?? 1) || newestOf(state) !== newestOf(before))
    if (isMarked) this.trimmed.add(group)
  }

  recordDeletion(group: GroupId, deleted: DeletedRow): void {
    const { lsn, firstLsn } = deleted
    this.#advanceTo(lsn)
    const log = this.groups.get(group) ?? newGroupLog(group, firstLsn)
    this.pending.of(log).deleted = deleted
    if (log.stateLsn !== 0) this.pending.addGarbage(log.stateLsn, STATE_VALUE_BYTES)
    for (const run of log.repaired?.values() ?? []) this.pending.addGarbage(run.lsn, runBytes(run))
    this.groups.delete(group)
  }

  /** Buffers a state machine's changes and its new applied position. Does nothing if the group has been deleted. */
  recordApplied(update: AppliedState): void {
    const log = this.groups.get(update.group)
    if (log === undefined) return
    invariant(update.slot >= log.applied.slot, 'The applied slot must not decrease.', update.slot)
    invariant(update.slot <= log.lastSlot, 'An applied slot must be in the journal.', update.slot)
    const { slot, nextOffset, lastAppendedAtMs, logBytes } = update
    const changes = this.pending.of(log)
    if (update.isReset === true) changes.resetMachine()
    changes.addLocations(update.locations)
    for (const row of update.rows) changes.putMachineRow(row.key, row.value)
    changes.applied = { slot, nextOffset, lastAppendedAtMs, logBytes }
    log.applied = changes.applied
  }

  /** Writes the buffered changes as one unsynced batch. Calls must not overlap. Returns how many of the rows may need freeing later. */
  async flush(): Promise<number> {
    const toLsn = this.recordedLsn
    const number = this.#number + 1
    const operations = await this.#resolve(number)
    this.#addTrust(operations, number, toLsn)
    await this.base.batch(operations, { sync: false })
    this.flushing = undefined
    this.#written({ number, lsn: toLsn }, operations)
    return operations.filter(isSweptLater).length
  }

  /**
   * Writes an intermediate batch of a long replay. It does not advance the LSN up to which the index counts as complete, so a crash
   * restarts the replay. It is synced, because the final batch of the recovery declares all earlier ones complete.
   */
  async flushUntrusted(): Promise<void> {
    const operations = await this.#resolve(this.#number + 1)
    await this.base.batch(operations, { sync: true })
    this.flushing = undefined
  }

  /** The LSN up to which the written batches cover the journal. */
  get flushedLsn(): number {
    return this.#flushedLsn
  }

  /** Makes all written batches durable now, so that the garbage collector may delete superseded journal records up to their LSN. */
  async settle(): Promise<void> {
    const written = { number: this.#number, lsn: this.#flushedLsn }
    const bytesWritten = this.#bytesWritten
    await this.base.compact(tagRange(INDEX_TAG.GARBAGE, INDEX_TAG.GARBAGE + 1))
    this.#window = this.#window.filter((batch) => batch.bytesWritten > bytesWritten)
    if (written.number > this.settled.number) this.settled = written
  }

  /** Marks the index as damaged. The next startup rebuilds it, regardless of later writes. */
  async distrust(): Promise<void> {
    this.#isDistrusted = true
    await this.base.batch([this.#basePut()], { sync: true })
  }

  /** Resets all state, so that recovery can restart with an empty database. */
  startOver(): void {
    this.groups.clear()
    this.trimmed.clear()
    this.pending = new IndexLayer()
    this.flushing = undefined
    this.newGarbage = { count: 0, bytes: 0 }
    this.#number = 0
    this.#bytesWritten = 0
    this.#window = []
    this.resume({ number: 0, trusted: { number: 0, lsn: 0 } })
  }

  /** Continues from the recovered position. No batch in the database may have a higher number than `number`. */
  resume(found: { readonly number: number; readonly trusted: Trust }): void {
    this.#number = found.number
    this.#base = found.trusted
    this.#flushedLsn = found.trusted.lsn
    this.recordedLsn = found.trusted.lsn
    this.settled = found.trusted
  }

  /** Skips a record of a deleted group and marks it as garbage. */
  recordDead(lsn: number, valueBytes: number): void {
    this.#advanceTo(lsn)
    this.pending.addGarbage(lsn, valueBytes)
  }

  /** Skips the journal record that a broker writes at startup. It changes no group, and is never garbage-collected. */
  recordStart(lsn: number): void {
    this.#advanceTo(lsn)
  }

  /** Ends recovery: deletes the rows that track earlier index batches (`batchKeys`), and declares the index complete. */
  async flushRecovered(batchKeys: readonly Uint8Array[]): Promise<void> {
    this.#base = { number: this.#number + 1, lsn: this.recordedLsn }
    this.pending.addOperations(batchKeys.map((key) => ({ type: 'del', key })))
    await this.flush()
  }

  #advanceTo(lsn: number): void {
    invariant(lsn > this.recordedLsn, 'The index must receive records in LSN order.')
    this.recordedLsn = lsn
  }

  #addTrust(operations: WriteOperation[], number: number, toLsn: number): void {
    if (this.#base.number < number) {
      const own = batchKey(number)
      operations.push({
        type: 'put',
        key: own,
        value: encodeBatchRow(own, { number, fromLsn: this.#flushedLsn, toLsn }),
      })
      if (this.settled.number <= this.#base.number) return
      for (const operation of batchRowDeletes(this.#base.number + 1, this.settled.number))
        operations.push(operation)
      this.#base = this.settled
    }
    operations.push(this.#basePut())
  }

  #basePut(): WriteOperation {
    const key = batchKey(BASE_NUMBER)
    const { number, lsn } = this.#base
    const row = { number, fromLsn: this.#isDistrusted ? DISTRUSTED : 0, toLsn: lsn }
    return { type: 'put', key, value: encodeBatchRow(key, row) }
  }

  #written(batch: Trust, operations: readonly WriteOperation[]): void {
    this.#number = batch.number
    this.#flushedLsn = batch.lsn
    this.#bytesWritten += operationBytes(operations)
    this.#window.push({ ...batch, bytesWritten: this.#bytesWritten })
    for (let oldest = this.#window[0]; oldest !== undefined; oldest = this.#window[0]) {
      if (this.#bytesWritten - oldest.bytesWritten < this.#settleBytes) break
      this.settled = { number: oldest.number, lsn: oldest.lsn }
      this.#window.shift()
    }
  }

  async #resolve(number: number): Promise<WriteOperation[]> {
    invariant(this.flushing === undefined, 'One index batch is written at a time.')
    const layer = this.pending
    const logs = this.#freeze(layer)
    this.pending = new IndexLayer()
    this.flushing = layer
    const operations = await resolveLayer(this.base, layer, logs, number)
    this.newGarbage.count += layer.garbage.size
    for (const bytes of layer.garbage.values()) this.newGarbage.bytes += bytes
    return operations
  }

  #freeze(layer: IndexLayer): ReadonlyMap<GroupId, FrozenLog> {
    const frozen = new Map<GroupId, FrozenLog>()
    for (const group of layer.groups.keys()) {
      const log = this.groups.get(group)
      if (log !== undefined) frozen.set(group, { ...log })
    }
    return frozen
  }
}

/**
 * Whether a written row lets the `Sweeper` free more rows in its next step. Rows that mark garbage do not: the sweeper writes those itself,
 * so each step would make the next one larger.
 */
function isSweptLater({ type, key }: WriteOperation): boolean {
  return type === 'put' && key[0] !== INDEX_TAG.GARBAGE
}

function newestOf(state: StateRecord | undefined): number {
  return state === undefined ? 1 : newestCheckpoint(state)
}

function batchRowDeletes(from: number, to: number): WriteOperation[] {
  const deletes: WriteOperation[] = []
  for (let number = from; number <= to; number++) deletes.push({ type: 'del', key: batchKey(number) })
  return deletes
}
