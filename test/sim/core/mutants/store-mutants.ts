import type { Write } from '../../../../src/consensus/paxos/effects.ts'
import { LogIndex } from '../../../../src/replication/storage/index/log-index.ts'
import {
  encodeBatchRow,
  readBatchRow,
  type BatchRow,
} from '../../../../src/replication/storage/index/rows.ts'
import {
  JournalWriter,
  type JournalItem,
} from '../../../../src/replication/storage/journal/journal-writer.ts'
import { JournaledStore } from '../../../../src/replication/storage/journaled-store.ts'
import type { WriteOperation } from '../../../../src/replication/storage/key-value.ts'
import {
  BASE_NUMBER,
  batchKey,
  FLOOR_KEY,
  INDEX_TAG,
  numberOf,
  tagRange,
} from '../../../../src/replication/storage/keys.ts'
import type { MemoryKeyValue } from '../../../support/memory/key-value.ts'
import type { Slot } from '../../../../src/base/ids.ts'
import { replaced } from '../../harness/mutant.ts'

/** Inserts placeholders for missing index batches, so that recovery sees no gap. */
export async function hideIndexGaps(index: MemoryKeyValue): Promise<void> {
  const pairs = await index.scan({
    ...tagRange(INDEX_TAG.BATCH, INDEX_TAG.BATCH + 1),
    countMax: Number.MAX_SAFE_INTEGER,
  })
  let before: BatchRow = { number: 0, fromLsn: 0, toLsn: 0 }
  for (const { key, value } of pairs) {
    const row = readBatchRow(key, value)
    if (row === undefined) continue
    const isBase = numberOf(key) === BASE_NUMBER
    for (let number = before.number + 1; !isBase && number < row.number; number++) {
      const filler = { number, fromLsn: before.toLsn, toLsn: row.fromLsn }
      await index.batch(
        [{ type: 'put', key: batchKey(number), value: encodeBatchRow(batchKey(number), filler) }],
        { sync: true },
      )
      before = filler
    }
    before = row
  }
}

/** Indexes a record when it is queued instead of when it is durable. */
export function indexBeforeJournal(): () => void {
  const { push } = JournalWriter.prototype
  JournalWriter.prototype.push = function (item: JournalItem): void {
    item.record()
    push.call(this, { ...item, record: () => {} })
  }
  return () => {
    JournalWriter.prototype.push = push
  }
}

/** Marks a state record as garbage as soon as it is indexed. */
export function collectNewestStates(): () => void {
  const { recordPersist } = LogIndex.prototype
  LogIndex.prototype.recordPersist = function (group, born, persist): void {
    recordPersist.call(this, group, born, persist)
    if (persist.state !== undefined && persist.run === undefined) this.pending.addGarbage(persist.lsn, 1)
  }
  return () => {
    LogIndex.prototype.recordPersist = recordPersist
  }
}

/** Drops the write of the journal's floor, but keeps the deletions. */
export function withoutFloor(operations: readonly WriteOperation[]): readonly WriteOperation[] {
  return operations.filter((operation) => Buffer.compare(operation.key, FLOOR_KEY) !== 0)
}

export function skipTruncation(writes: readonly Write[], lastSlotBefore: number): readonly Write[] {
  return writes.map((write) => {
    if (write.kind !== 'state' || write.state.lastSlot >= lastSlotBefore) return write
    return { kind: 'state', state: { ...write.state, lastSlot: lastSlotBefore as Slot } }
  })
}

export function forgetRows(): () => void {
  return replaced(JournaledStore.prototype, 'recoverRows', () => () => Promise.resolve([]))
}
