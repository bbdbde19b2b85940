import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import {
  JournalWriter,
  type JournalItem,
} from '../../../../src/replication/storage/journal/journal-writer.ts'
import type { WriteOperation } from '../../../../src/replication/storage/key-value.ts'
import { recordKey } from '../../../../src/replication/storage/keys.ts'
import { MemoryKeyValue } from '../../../support/memory/key-value.ts'
import { memoryDisk } from '../../../support/memory/log-store.ts'
import { DEFAULT_STORE_TUNING, type StoreTuning } from '../../../../src/replication/storage/options.ts'
import { crashingFiles } from '../crashing-disk.ts'
import { applied, GROUP, locationAt, OTHER, persist, SampleLog, startStore } from '../samples.ts'

async function start(tuning: Partial<StoreTuning> = {}) {
  const files = crashingFiles(memoryDisk())
  const { host, store } = await startStore(files, tuning)
  const log = new SampleLog()
  await persist(store, GROUP, [log.promise(1)])
  return { files, host, store, log }
}

test('latches the first failed write, reports it once and confirms nothing after it', async () => {
  const { files, host, store, log } = await start()
  const error = new Error('EIO')
  files.journal.failWith = error
  const confirmed: string[] = []
  store.append({ group: GROUP, writes: log.write(1, ['a']), onDurable: () => confirmed.push('a') })
  await turn()
  files.journal.failWith = undefined
  store.append({ group: GROUP, writes: log.write(2, ['b']), onDurable: () => confirmed.push('b') })
  await assert.rejects(store.deleteGroup(OTHER), /EIO/)
  await assert.rejects(store.adoptCluster('c'), /EIO/)
  await turn()
  assert.deepEqual(confirmed, [])
  assert.deepEqual(host.failures, [error])
  assert.equal(store.durableLsn, 1)
  await store.close()
})

test('rejects a deletion that was waiting when the journal failed', async () => {
  const { files, store } = await start()
  files.journal.failWith = new Error('EIO')
  await assert.rejects(store.deleteGroup(OTHER), /EIO/)
})

test('stops at a failed write of the index too', async () => {
  const { files, host, store, log } = await start()
  await persist(store, GROUP, log.write(1, ['a']))
  files.index.failWith = new Error('index EIO')
  host.elapse()
  await turn()
  assert.deepEqual(
    host.failures.map((error) => error.message),
    ['index EIO'],
  )
  let isConfirmed = false
  store.append({ group: GROUP, writes: log.write(2, ['b']), onDurable: () => (isConfirmed = true) })
  await turn()
  assert.equal(isConfirmed, false)
})

test('never splits a persist and keeps a batch within its limit', async () => {
  const { files, store, log } = await start({ batchBytesMax: 300 })
  const before = files.journal.written.length
  const writes = Array.from({ length: 6 }, (_, index) =>
    persist(store, GROUP, log.write(1 + index, ['x'.repeat(40)])),
  )
  const large = persist(store, GROUP, log.write(7, ['y'.repeat(1_000), 'z'.repeat(1_000)]))
  await Promise.all([...writes, large])
  const sizes = files.journal.written.slice(before).map(({ operations }) => operations.map(valueBytes))
  assert.deepEqual(
    sizes.map((batch) => batch.length),
    [2, 2, 2, 1],
  )
  assert.ok((sizes.at(-1)?.[0] ?? 0) > 2_000)
})

test('fails when more waits for the disk than its limit', async () => {
  const { files, host, store, log } = await start({ pendingBytesMax: 2_000 })
  files.journal.batch = () => new Promise(() => {})
  store.append({ group: GROUP, writes: log.write(1, ['x'.repeat(1_500)]), onDurable: () => {} })
  await turn()
  store.append({ group: GROUP, writes: log.write(2, ['x'.repeat(1_500)]), onDurable: () => {} })
  assert.match(host.failures[0]?.message ?? '', /^The disk cannot keep up/)
})

test('holds the journal back while too much of the index waits in memory', async () => {
  const { files, store, log } = await start({ indexPendingBytesMax: 1_000, indexBatchBytes: 500 })
  let finish: () => void = () => {}
  const held = new Promise<void>((resolve) => (finish = resolve))
  const real = files.index.batch.bind(files.index)
  files.index.batch = async (operations, options) => {
    await held
    await real(operations, options)
  }
  let durableCount = 0
  for (let slot = 1; slot <= 40; slot++) {
    store.append({ group: GROUP, writes: log.write(slot, ['a']), onDurable: () => durableCount++ })
    await turn()
  }
  assert.ok(durableCount < 30, `${durableCount} of 40 went through`)
  finish()
  for (let round = 0; round < 40; round++) await turn()
  assert.equal(durableCount, 40)
})

test('lets applied state wait for the journal writes before it', async () => {
  const { store, log } = await start()
  const durable = persist(store, GROUP, log.write(1, ['a']))
  store.indexApplied(applied(1))
  assert.equal(await locationAt(store, GROUP, 0), undefined)
  await durable
  assert.equal((await locationAt(store, GROUP, 0))?.slot, 1)
})

test('a replay can wait until the index has its offsets, or the journal has failed', async () => {
  const { files, store, log } = await start()
  void persist(store, GROUP, log.write(1, ['a']))
  store.indexApplied(applied(1))
  assert.equal(store.indexedOffset(GROUP), 0)
  await store.indexRelieved()
  assert.equal(store.indexedOffset(GROUP), applied(1).nextOffset)
  files.journal.failWith = new Error('EIO')
  store.append({ group: GROUP, writes: log.write(2, ['b']), onDurable() {} })
  await store.indexRelieved()
})

test('syncs every batch, keeps a change of old keys apart, and reports how long the appends took', async () => {
  const infos: unknown[] = []
  const batches: string[] = []
  let nowMs = 0
  const journal = new MemoryKeyValue()
  const real = journal.batch.bind(journal)
  journal.batch = async (operations, options) => {
    nowMs += 7
    batches.push(`${operations.map(({ type }) => type).join()}, sync ${options.sync}`)
    await real(operations, options)
  }
  const writer = new JournalWriter(journal, {
    nowMs: () => nowMs,
    tuning: { ...DEFAULT_STORE_TUNING, batchBytesMax: 100, pendingBytesMax: 100 },
    mayWrite: () => true,
    onSync: (info) => infos.push(info),
    onIdle: () => {},
    fail: assert.fail,
  })
  const put: WriteOperation = { type: 'put', key: recordKey(1), value: Buffer.from('v') }
  const item: JournalItem = {
    operations: [put],
    bytes: 10,
    isIsolated: false,
    lsn: 1,
    record: () => {},
    onDurable: () => {},
    onFailed: assert.fail,
  }
  writer.push(item)
  writer.push({ ...item, lsn: 2 })
  void writer.amend([{ type: 'del', key: recordKey(1) }])
  writer.push({ ...item, lsn: 3 })
  await writer.drained()
  assert.deepEqual(batches, ['put,put, sync true', 'del, sync true', 'put, sync true'])
  assert.deepEqual(infos, [
    { durationMs: 7, writeCount: 2, bytes: 20 },
    { durationMs: 7, writeCount: 1, bytes: 10 },
  ])
})

function valueBytes(operation: WriteOperation): number {
  return operation.type === 'put' ? operation.value.length : 0
}
