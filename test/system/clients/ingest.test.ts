import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { busiestLeader, createTopic } from '../api.ts'
import { assertAcknowledged } from '../assert-stored.ts'
import { Ingester } from '../ingester.ts'
import { readAll, type StoredValue } from '../read-all.ts'

const PARTITIONS = 3

test('Every receipt of an ingest is of a record stored once, though the leader is killed in the middle', async (t) => {
  const cluster = await startDev(t)
  const all = cluster.brokers()
  await createTopic(all[0]!.url, 'orders', { partitions: PARTITIONS })
  const urls = () => cluster.brokers().map(({ url }) => url)
  // One begins at each broker, so one is connected to the leader that dies.
  const numbered = all.map(
    (_, first) => new Ingester(urls, first, { topic: 'orders', name: `numbered-${first}`, isNumbered: true }),
  )
  const plain = all.map(
    (_, first) => new Ingester(urls, first, { topic: 'orders', name: `plain-${first}`, isNumbered: false }),
  )
  const ingesters = [...numbered, ...plain]
  t.after(() => ingesters.forEach((ingester) => ingester.stop()))
  const beyond = (count: number, whom: readonly Ingester[]) =>
    within(60_000, () => {
      for (const { receiptCount } of whom) assert.ok(receiptCount > count, `${receiptCount} of ${count}`)
    })
  await beyond(500, ingesters)
  const before = numbered.map(({ receiptCount }) => receiptCount)
  cluster.kill(await busiestLeader(all[0]!.url, 'orders'))
  await beyond(Math.max(...before) + 2_000, numbered)
  for (const ingester of ingesters) ingester.stop()
  const endings = await Promise.all(numbered.map(({ done }) => done))
  for (const ending of endings) assert.equal(ending?.end, true)
  await Promise.all(plain.map(({ done }) => done))
  assert.ok(
    numbered.some(({ breakCount }) => breakCount > 0),
    'One was connected to the broker that died.',
  )
  // A broker that has just restarted may still lag.
  await within(30_000, async () =>
    assertStoredOnce(await readAll(urls()[0]!, 'orders', PARTITIONS), numbered, ingesters),
  )
})

function assertStoredOnce(
  stored: readonly StoredValue[],
  numbered: readonly Ingester[],
  ingesters: readonly Ingester[],
): void {
  assertAcknowledged(stored, pluck(ingesters, 'acknowledged').flat(), 'topic')
  numbered.forEach(({ receiptCount }, index) => {
    const own = stored.filter(({ value }) => value.startsWith(`numbered-${index}-`)).map(({ value }) => value)
    const expected = Array.from({ length: receiptCount }, (_, count) => `numbered-${index}-${count}`)
    assert.deepEqual(own, expected, 'All that has a receipt is there, in the order of the lines.')
  })
}
