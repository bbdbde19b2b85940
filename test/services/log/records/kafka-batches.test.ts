import assert from 'node:assert/strict'
import fc from 'fast-check'
import { StoredState } from '../../../../src/replication/replica/row-machine.ts'
import { slot } from '../../../../src/base/ids.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../../src/base/topic-settings.ts'
import { ENTRY_KIND } from '../../../../src/consensus/paxos/state.ts'
import { encodeTrim } from '../../../../src/consensus/paxos/trim/trim-body.ts'
import { kafkaIdempotency, type RecordDraft } from '../../../../src/services/log/port/record.ts'
import type { Marker } from '../../../../src/services/log/port/transaction.ts'
import { committedBatch } from '../../../../src/services/log/records/committed-batch.ts'
import {
  ABORTED_COUNT,
  PartitionTransactions,
} from '../../../../src/services/log/records/partition-transactions.ts'
import {
  decideKafkaProducer,
  afterAppend,
  PRODUCERS_MAX,
} from '../../../../src/services/log/records/producers.ts'
import { isOversized, splitBatch } from '../../../../src/services/log/records/batch-parts.ts'
import {
  encodeBatch,
  encodeMarker,
  peekBatch,
  type BatchDraft,
} from '../../../../src/services/log/records/record-batch.ts'
import { RecordMachine } from '../../../../src/services/log/records/record-machine.ts'
import { TimestampIndex, TIMESTAMP_BLOCKS_MAX } from '../../../../src/services/log/records/timestamp-index.ts'
import { dataAt, entryAt, record } from '../../../replication/entries.ts'
import { RowStore } from '../../../replication/log-arbitrary.ts'
import { ModelPartition } from '../transaction-model.ts'
import { scaled, test } from '../../../support/runner/tiers.ts'

const MIB = 1024 * 1024

function bodyOf(records: readonly RecordDraft[], more: Partial<BatchDraft> = {}): Buffer {
  return encodeBatch({ records, appendedAtMs: 5, idempotency: undefined, expectedOffset: undefined, ...more })
}

/** A machine whose rows are stored after each entry. */
class Scene {
  machine = new RecordMachine(DEFAULT_TOPIC_CONFIG)
  readonly rows = new RowStore()

  apply(body: Buffer, isTrim = false) {
    const at = this.machine.appliedSlot + 1
    const result = this.machine.apply(isTrim ? entryAt(at, ENTRY_KIND.TRIM, body) : dataAt(at, body))
    this.rows.put(this.machine.takeRows())
    return result
  }

  produce(producerId: number, epoch: number, seq: number, more: Partial<BatchDraft> = {}, text = 'a') {
    return this.apply(
      bodyOf([record(text)], { idempotency: kafkaIdempotency(producerId, epoch, seq), ...more }),
    )
  }

  restart(): void {
    const { appliedSlot, nextOffset, lastAppendedAtMs } = this.machine
    const checkpoint = new RowStore()
    checkpoint.put([...this.machine.allRows()])
    assert.deepEqual(checkpoint.text, this.rows.text)
    this.machine = new RecordMachine(DEFAULT_TOPIC_CONFIG)
    this.machine.restore(this.rows.rows, { slot: slot(appliedSlot), nextOffset, lastAppendedAtMs })
  }
}

test('null and large headers and keys come back as they were, and a reader finds the form', () => {
  const headers = [
    ['none', null],
    ['', ''],
    ['n'.repeat(300), 'v'.repeat(100_000)],
    ['none', Buffer.of(255)],
  ] as const
  const values = [' {"a":1}', '[1', '12', '', Buffer.of(255), Buffer.from('["\xff"]', 'latin1')]
  const key = 'k'.repeat(70_000)
  const drafts = values.map((value) => ({
    ...record(''),
    form: 'unknown' as const,
    value: Buffer.from(value),
  }))
  const { records } = committedBatch(
    bodyOf([{ ...record('v'), headers }, { ...record('v'), key }, ...drafts]),
    0,
  )
  assert.deepEqual([records[0]!.headers, records[1]!.key], [headers, key])
  assert.deepEqual(
    records.slice(2).map(({ form }) => form),
    ['json', 'text', 'text', 'text', 'bytes', 'bytes'],
  )
})

test('a batch with many records or bytes splits into parts that keep its records, producer and transaction', () => {
  const transaction = { producerId: 7, serial: 3 }
  const idempotency = kafkaIdempotency(7, 0, 2 ** 31 - 1_500)
  const long = bodyOf(
    Array.from({ length: 2_001 }, (_, n) => record(String(n))),
    { idempotency, transaction },
  )
  const parts = splitBatch(long)
  assert.deepEqual(
    parts
      .map((part) => peekBatch(part))
      .map((header) => [header.recordCount, header.idempotency, header.transaction]),
    [
      [1_000, idempotency, transaction],
      [1_000, kafkaIdempotency(7, 0, 2 ** 31 - 500), transaction],
      [1, kafkaIdempotency(7, 0, 500), transaction],
    ],
  )
  assert.deepEqual(
    parts.flatMap((part, at) => committedBatch(part, at * 1_000).records),
    committedBatch(long, 0).records,
  )
  const large = bodyOf([4, 0.6, 0.6, 0.1].map((size) => record('x'.repeat(size * MIB))))
  assert.deepEqual(
    splitBatch(large).map((part) => peekBatch(part).recordCount),
    [1, 2, 1],
  )
  assert.deepEqual([long, large, parts[0]!].map(isOversized), [true, true, false])
})

test('a retry of a Kafka producer gets its first offset whatever its bytes, and an unremembered batch is out of order', () => {
  const scene = new Scene()
  assert.deepEqual(scene.produce(1, 0, 3), { kind: 'unknown-producer' })
  for (let seq = 0; seq < 6; seq++) assert.equal(scene.produce(1, 0, seq).kind, 'appended')
  scene.restart()
  assert.deepEqual(scene.produce(1, 0, 1, {}, 'rebuilt'), {
    kind: 'duplicate',
    baseOffset: 1,
    recordCount: 1,
    appendedAtMs: 5,
  })
  for (const seq of [0, 7])
    assert.deepEqual(scene.produce(1, 0, seq), { kind: 'out-of-order', expectedSeq: 6 })
  assert.deepEqual(scene.produce(1, 1, 5), { kind: 'out-of-order', expectedSeq: 0 })
  assert.equal(scene.produce(1, 1, 0).kind, 'appended')
  assert.deepEqual(scene.produce(1, 0, 6), { kind: 'fenced', currentEpoch: 1 })
})

test('the sequence numbers of a Kafka producer wrap to 0, also inside a batch', () => {
  for (const [recordCount, nextSeq] of [
    [2, 0],
    [5, 3],
  ] as const) {
    const claim = { epoch: 0, seq: 2 ** 31 - 2, recordCount, checksum: 0, isKafka: true }
    const state = afterAppend(undefined, claim, { slot: 1, baseOffset: 9, appendedAtMs: 5 })
    assert.equal(decideKafkaProducer(state, claim, false).kind, 'duplicate')
    assert.equal(decideKafkaProducer(state, { ...claim, seq: nextSeq }, false).kind, 'append')
  }
})

test('an evicted Kafka producer can go on, and one with an open transaction is not evicted @long', () => {
  const scene = new Scene()
  const transaction = { producerId: 1, serial: 1 }
  scene.produce(1, 0, 0, { transaction })
  for (let id = 2; id <= PRODUCERS_MAX + 1; id++) scene.produce(id, 0, 0)
  assert.equal(scene.machine.producer('kafka:2'), undefined)
  assert.equal(scene.produce(2, 0, 1).kind, 'appended')
  assert.equal(scene.produce(1, 0, 0, { transaction }).kind, 'duplicate')
  assert.deepEqual(scene.machine.kafkaProducers()[0], {
    producerId: 1,
    epoch: 0,
    lastSeq: 0,
    appendedAtMs: 5,
    openFrom: 0,
  })
})

test('under late and repeated writes and markers, trims and restarts, the machine agrees with a list of records @scaled', () => {
  const ref = { producerId: fc.integer({ min: 1, max: 3 }), serial: fc.integer({ min: -1, max: 1 }) }
  const step = fc.oneof(
    fc.record({
      count: fc.integer({ min: 1, max: 3 }),
      transaction: fc.option(fc.record(ref), { nil: undefined }),
    }),
    fc.record({ marker: fc.record({ ...ref, isCommit: fc.boolean(), takesOffset: fc.boolean() }) }),
    fc.constantFrom('restart' as const, 'trim' as const),
  )
  const run = fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
    const [scene, model] = [new Scene(), new ModelPartition()]
    for (const [index, each] of steps.entries()) {
      // Serials rise with time, so that a long run does not consist of ended transactions.
      const dated = <Ref extends { serial: number }>(one: Ref) => ({
        ...one,
        serial: one.serial + 2 + (index >> 3),
      })
      if (each === 'restart') scene.restart()
      else if (each === 'trim') {
        scene.apply(Buffer.from(encodeTrim({ upTo: 0, beforeOffset: model.logEnd })), true)
        model.logStart = model.stableOffset
      } else if ('marker' in each) {
        const marker: Marker = dated(each.marker)
        scene.apply(encodeMarker(marker))
        model.mark(marker)
      } else {
        const transaction = each.transaction && dated(each.transaction)
        const records = Array.from({ length: each.count }, () => ({
          ...record(''),
          key: '',
          timestampMs: -index,
        }))
        const result = scene.apply(bodyOf(records, { transaction }))
        assert.equal(
          result.kind === 'appended' ? result.baseOffset : result.kind,
          model.write(records, transaction) ?? 'transaction-ended',
        )
      }
      const { nextOffset, stableOffset, shownFrom, transactions } = scene.machine
      assert.deepEqual(
        [shownFrom, stableOffset, nextOffset],
        [model.logStart, model.stableOffset, model.logEnd],
      )
      for (const { offset, transaction, state } of model.shown(true)) {
        if (transaction !== undefined)
          assert.equal(transactions.isAborted(transaction.producerId, offset), state === 'aborted')
        assert.ok(state !== 'aborted' || offset < transactions.gapsBelow)
      }
      if (shownFrom === nextOffset) assert.equal(transactions.abortedCount, 0)
    }
  })
  fc.assert(run, { numRuns: scaled(200) })
})

test('with too many aborted transactions no new one begins, but an open one goes on @long', () => {
  const transactions = new PartitionTransactions(new StoredState())
  const open = { producerId: 2, serial: 1 }
  for (let serial = 1; serial <= ABORTED_COUNT.max; serial++)
    transactions.write({ producerId: 1, serial }, serial, serial + 1, 0)
  transactions.write(open, 1e6, 1e6 + 1, 0)
  assert.equal(transactions.refusal({ producerId: 3, serial: 1 }), undefined)
  transactions.mark({ producerId: 1, serial: ABORTED_COUNT.max, isCommit: false, takesOffset: false }, 0)
  assert.deepEqual(
    [transactions.refusal({ producerId: 3, serial: 1 }), transactions.refusal(open)],
    ['too-many-transactions', undefined],
  )
  transactions.forgetBelow(2)
  assert.equal(transactions.refusal({ producerId: 3, serial: 1 }), undefined)
})

test('the blocks stay few and even, and bound every timestamp', () => {
  const [stored, reloaded] = [new StoredState(), new StoredState()]
  const [timestampIndex, rows] = [new TimestampIndex(stored), new RowStore()]
  const timeOf = (offset: number) => ((offset * 7_919) % 10_007) - 5_000
  const count = 5 * TIMESTAMP_BLOCKS_MAX
  for (let from = 0; from < count; from++)
    timestampIndex.add(
      { from, end: from + 1, bytes: MIB, highestMs: timeOf(from), leadMs: timeOf(from) - 1 },
      0,
    )
  rows.put(stored.takeRows())
  const restored = new TimestampIndex(reloaded)
  reloaded.restore(rows.rows)
  const list = restored.upTo(count, 0)
  assert.equal(list.length, TIMESTAMP_BLOCKS_MAX)
  for (const [index, { from, end, bytes, highestMs, leadMs }] of list.entries()) {
    const times = Array.from({ length: end - from }, (_, at) => timeOf(from + at))
    assert.deepEqual(
      [from, highestMs, leadMs],
      [list[index - 1]?.end ?? 0, Math.max(...times), Math.max(...times) - 1],
    )
    assert.ok(bytes <= 10 * MIB)
  }
})
