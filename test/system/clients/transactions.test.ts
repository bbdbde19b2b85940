import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { createSynodClient, type GroupBatch } from 'synod-client'
import { GROUP_MODES } from '../../../src/services/groups/port/settings.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { upTo } from '../../support/lists.ts'
import { call, createTopic, json } from '../api.ts'

const RECORDS = 300
const PATIENCE_MS = 90_000

test('workers copy a topic to two others exactly once, although they fail and each broker is killed', async (t) => {
  const cluster = await startDev(t)
  const urls = cluster.brokers().map(({ url }) => url)
  const client = createSynodClient(urls, { WebSocket, onWarning: () => undefined })
  const outputsOf = (mode: string) => [`${mode}-a`, `${mode}-b`]
  for (const topic of ['input', ...GROUP_MODES.flatMap(outputsOf)])
    await createTopic(urls[0]!, topic, { partitions: 3 })
  await client.produce(
    'input',
    upTo(RECORDS).map((value) => ({ value, partition: value % 3 })),
  )

  const stop = new AbortController()
  t.after(() => stop.abort())
  let [calls, committed] = [0, 0]
  const workers: Promise<void>[] = []
  for (const mode of GROUP_MODES) {
    const config = { leaseMs: 5_000, retryMs: 0, maxAttempts: null }
    await call(urls[0]!, `/v1/topics/input/groups/${mode}`, json('PUT', { mode, config }))
    const copy = async (done: GroupBatch) => {
      const records = outputsOf(mode).flatMap((topic) =>
        done.map(({ value }) => ({ topic, key: String(value), value })),
      )
      // Some workers give up on a transaction that is under way, and that may still commit.
      const timeoutMs = ++calls % 5 === 0 ? 1 + (calls % 40) : undefined
      await client.transact(records, { done, timeoutMs })
      committed += done.length
    }
    const options = {
      group: mode,
      limit: 3,
      waitMs: 10,
      concurrency: 2,
      signal: stop.signal,
      onError: () => undefined,
    }
    workers.push(client.workBatch('input', options, copy), client.workBatch('input', options, copy))
  }

  // This reaches the workers' broker, and the leaders of all partitions and shards.
  for (const [step, { id }] of cluster.brokers().entries()) {
    await within(PATIENCE_MS, () =>
      assert.ok(committed > 60 + 120 * step, `${committed} records are copied.`),
    )
    cluster.kill(id)
  }
  for (const group of GROUP_MODES)
    await within(PATIENCE_MS, async () => {
      const { lag } = (await client.get(`/v1/topics/input/groups/${group}`)) as { lag: number }
      assert.equal(lag, 0)
    })
  stop.abort()
  await Promise.all(workers)

  // The last commit may still wait for an aborted transaction before it.
  for (const topic of GROUP_MODES.flatMap(outputsOf))
    await within(PATIENCE_MS, async () => {
      const page = await client.get(`/v1/topics/${topic}/records?limit=1000&consistency=linearizable`)
      const values = (page as { records: { value: number }[] }).records.map(({ value }) => value)
      assert.deepEqual(
        values.sort((a, b) => a - b),
        upTo(RECORDS),
        topic,
      )
    })
})
