import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { createSynodClient } from 'synod-client'
import { GROUP_MODES } from '../../../src/services/groups/port/settings.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { call, json } from '../api.ts'
import { assertStored } from '../assert-stored.ts'
import { acknowledgedBeyond, acknowledgedMore, startProducers } from '../producers.ts'
import { readAll } from '../read-all.ts'
import { restartGently } from '../rolling.ts'

const PARTITIONS = 6

test('A rolling restart loses no record, fails no request permanently, and stops no worker of a group', async (t) => {
  const cluster = await startDev(t)
  const { url } = cluster.broker('1')
  await call(url, '/v1/topics/orders', json('PUT', { partitions: PARTITIONS }))
  const stop = new AbortController()
  t.after(() => stop.abort())
  const worked = { ordered: new Array<string>(), queue: new Array<string>() }
  const workers = GROUP_MODES.flatMap((mode) =>
    cluster
      .brokers()
      .map((broker) =>
        createSynodClient(broker.url, { WebSocket }).work(
          'orders',
          { group: mode, mode, concurrency: 2, signal: stop.signal },
          ({ partition, offset }) => worked[mode].push(`${partition}@${offset}`),
        ),
      ),
  )
  const status = async (mode: string) => (await call(url, `/v1/topics/orders/groups/${mode}`)).body
  const balancedMembers = () =>
    within(30_000, async () => {
      const members = (await status('ordered'))['members'] as { member: string; partitions: number[] }[]
      assert.deepEqual(
        members.map(({ partitions }) => partitions.length),
        [2, 2, 2],
      )
      return members.map(({ member, partitions }) => `${member}: ${partitions.join()}`)
    })
  const before = await balancedMembers()

  const producers = startProducers(t, cluster, ['key', 'key', 'sequence'])
  await acknowledgedBeyond(producers, 50)
  for (const { id } of cluster.brokers()) await restartGently(cluster, id, 'orders')
  await acknowledgedMore(producers, 50)
  await Promise.all(producers.map((producer) => producer.stop()))
  await assertStored(cluster, 'orders', PARTITIONS, producers)

  const stored = (await readAll(url, 'orders', PARTITIONS)).map(
    ({ partition, offset }) => `${partition}@${offset}`,
  )
  for (const mode of GROUP_MODES) {
    await within(60_000, async () => assert.equal((await status(mode))['lag'], 0))
    assert.deepEqual(new Set(worked[mode]), new Set(stored))
    t.diagnostic(`${mode}: ${stored.length} records, ${worked[mode].length - stored.length} processed twice`)
  }
  assert.deepEqual(await balancedMembers(), before, 'The members have kept their partitions.')
  stop.abort()
  await Promise.all(workers)
})
