import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { WebSocket } from 'ws'
import { createSynodClient, type Receipt, type SynodRecord } from 'synod-client'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { busiestLeader } from '../api.ts'
import { assertConsecutive } from '../assert-stored.ts'
import { flights as realFlights } from '../browser/support/sample-data.ts'
import { backInSync } from '../rolling.ts'

const TOPIC = 'flights'
const PARTITIONS = 6
const BATCH_RECORDS = 200

test('Keeps 20,000 flights in order for readers on all brokers while the busiest leader is killed and comes back', async (t) => {
  const flights = realFlights().map((value) => ({ key: value.origin, value }))
  assert.equal(flights.length, 20_000)
  const cluster = await startDev(t)
  const urls = cluster.brokers().map(({ url }) => url)
  const client = createSynodClient(urls)
  await client.createTopic(TOPIC, { partitions: PARTITIONS })
  const readers = urls.map((url) => follow(t, [...new Set([url, ...urls])]))
  const killed = cluster.broker(await busiestLeader(urls[0]!, TOPIC))
  const receipts: Receipt[] = []
  for (let at = 0; at < flights.length; at += BATCH_RECORDS) {
    if (at === flights.length / 2) cluster.kill(killed.id)
    receipts.push(...(await client.produce(TOPIC, flights.slice(at, at + BATCH_RECORDS))))
  }

  assert.equal(receipts.length, flights.length)
  assertConsecutive(receipts, 'receipts')
  const placed = new Set(receipts.map(({ partition }, at) => `${flights[at]!.key} ${partition}`))
  assert.equal(placed.size, new Set(pluck(flights, 'key')).size, 'Each airport stays in one partition.')
  const expected = new Map(
    receipts.map(({ partition, offset }, at) => [`${partition}@${offset}`, JSON.stringify(flights[at])]),
  )
  for (const seen of readers) {
    await within(60_000, () => assert.equal(seen.length, flights.length))
    assertConsecutive(seen, 'reader')
    for (const { partition, offset, key, value } of seen)
      assert.equal(JSON.stringify({ key, value }), expected.get(`${partition}@${offset}`))
  }

  // The restarted broker serves identical bytes from its own disk.
  const { url } = await backInSync(cluster, killed, TOPIC)
  for (let at = 0; at < flights.length; at += 101) {
    const { partition, offset } = receipts[at]!
    const response = await fetch(`${url}/v1/topics/${TOPIC}/partitions/${partition}/records/${offset}`)
    assert.equal(response.headers.get('content-type'), 'application/json')
    assert.equal(await response.text(), JSON.stringify(flights[at]!.value))
  }
})

/** Collects the topic's records at the first broker, and fails over to the others. */
function follow(t: TestContext, urls: readonly string[]): readonly SynodRecord[] {
  const [records, stop] = [new Array<SynodRecord>(), new AbortController()]
  t.after(() => stop.abort())
  const subscription = createSynodClient(urls, { WebSocket }).subscribe(TOPIC, { signal: stop.signal })
  void (async () => {
    for await (const record of subscription) records.push(record)
  })()
  return records
}
