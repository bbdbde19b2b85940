import assert from 'node:assert/strict'
import { loadGroup } from '../../../src/replication/hosting/stored-group.ts'
import { RecordMachine } from '../../../src/services/log/records/record-machine.ts'
import { MemoryKeyValue } from '../../support/memory/key-value.ts'
import { memoryDisk, openMemoryStore } from '../../support/memory/log-store.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../src/base/topic-settings.ts'
import { GROUP, persist, SampleLog, TestHost } from '../storage/samples.ts'
import { PausableKeyValue } from '../../support/memory/pausable-key-value.ts'
import { slot } from '../../../src/base/ids.ts'
import { key } from '../entries.ts'
import { withTopic } from '../with-topic.ts'
import { test } from '../../support/runner/tiers.ts'

/** Recovery keeps no unapplied entries in memory. */
const TUNING = { unappliedBytesMax: 0 }

test('brokers that have lost their indexes apply their logs from the disk, and know all they knew @long', async (t) => {
  const { cluster, topic } = await withTopic(t, { tuning: TUNING })
  const values = Array.from({ length: 20 }, (_, at) => `value ${at}`)
  for (const [at, value] of values.entries())
    await cluster.finish(cluster.append(1, topic, value, { idempotency: key(`key ${at}`) }))
  await cluster.finish(cluster.services(1).log.trim(topic, 0, 5))
  await cluster.finish(cluster.append(1, topic, 'last'))
  for (const id of cluster.ids) {
    await cluster.kill(id)
    cluster.putBack(id, { ...cluster.disk(id), index: new PausableKeyValue() })
  }
  for (const id of cluster.ids) await cluster.open(id)
  await cluster.allReady()
  const { group } = topic.partitions[0]!
  for (const id of cluster.ids) {
    const partition = cluster.broker(id).partition(group)!
    await cluster.until(() => assert.deepEqual([partition.logStart, partition.highWatermark], [5, 21]))
    assert.deepEqual(await cluster.finish(cluster.read(id, topic, { fromOffset: 5 })), [
      ...values.slice(5),
      'last',
    ])
    const again = cluster.append(id, topic, 'value 7', { idempotency: key('key 7') })
    const { baseOffset, duplicate } = await cluster.finish(again)
    assert.deepEqual([baseOffset, duplicate], [7, true])
  }
})

test('of small records, too, few are in memory at once @long', async (t) => {
  const disk = memoryDisk()
  const before = await openMemoryStore(disk, new TestHost().options())
  await before.recover()
  const log = new SampleLog()
  await persist(before, GROUP, [log.promise(1)])
  const count = 20_000
  for (let at = 1; at < count; at++)
    before.append({ group: GROUP, writes: log.write(at, ['x']), known: slot(at), onDurable: () => {} })
  await persist(before, GROUP, log.write(count, ['x']), count)
  const read = t.mock.method(disk.journal, 'getMany')
  const store = await openMemoryStore(
    { ...disk, index: new MemoryKeyValue() },
    new TestHost().options({ unappliedBytesMax: 0 }),
  )
  const [found] = await store.recover()
  const start = { machine: () => new RecordMachine(DEFAULT_TOPIC_CONFIG), isStopped: () => false }
  const { applied, recovered } = await loadGroup(store, found!, start)
  assert.deepEqual([applied.slot, recovered.tail.length], [count - 1, 1])
  const most = Math.max(...read.mock.calls.map(({ arguments: [keys] }) => keys.length))
  assert.ok(most <= 8_192, `${most} at once`)
  await store.close()
})

test('a broker that is stopped while it applies its log leaves its closed store alone', async () => {
  const disk = memoryDisk()
  const before = await openMemoryStore(disk, new TestHost().options())
  await before.recover()
  const log = new SampleLog()
  await persist(before, GROUP, [log.promise(1), ...log.write(1, ['a', 'b', 'c'])], 3)
  await before.close()
  const again = { ...disk, index: new MemoryKeyValue() }
  const store = await openMemoryStore(again, new TestHost().options({ unappliedBytesMax: 0 }))
  const [found] = await store.recover()
  let isStopped = false
  const applying = loadGroup(store, found!, {
    machine: () => new RecordMachine(DEFAULT_TOPIC_CONFIG),
    isStopped: () => isStopped,
  })
  isStopped = true
  void store.close()
  assert.equal((await applying).applied.slot, 0)
})
