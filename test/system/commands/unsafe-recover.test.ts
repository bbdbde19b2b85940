import assert from 'node:assert/strict'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { runSynod } from '../../cli/run-synod.ts'
import { startDev, type DevCluster } from '../../support/dev-cluster.ts'
import { eventually, within } from '../../support/eventually.ts'
import { call, json, produce, topicOf } from '../api.ts'
import { readAll } from '../read-all.ts'

const PARTITIONS = 3
const VALUES = 60

/** The command as an operator types it, with the settings that the broker is started with. */
function recover(folder: string, id: string, ...args: readonly string[]) {
  const file = JSON.parse(readFileSync(join(folder, 'cluster.json'), 'utf8')) as {
    readonly clusterSecret: string
  }
  const settings = ['--broker-id', id, '--data-folder', join(folder, `broker-${id}`)]
  return runSynod(['unsafe-recover', ...settings, ...args], { SYNOD_CLUSTER_SECRET: file.clusterSecret })
}

async function valuesAt(url: string): Promise<readonly string[]> {
  const stored = await readAll(url, 'orders', PARTITIONS)
  return stored.map(({ value }) => value)
}

async function ended(url: string, id: string): Promise<void> {
  await within(60_000, async () =>
    assert.equal((await call(url, `/v1/operations/${id}`)).body['state'], 'done'),
  )
}

/** Operations of before are on record; then each partition gets three replicas by a move. */
async function growBack(cluster: DevCluster): Promise<void> {
  const { url } = cluster.broker('1')
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const moved = await within(30_000, async () => {
      const path = `/v1/topics/orders/partitions/${partition}/replicas`
      const answer = await call(url, path, json('PUT', { brokers: ['1', '2', '3'] }))
      assert.equal(answer.status, 202, JSON.stringify(answer.body))
      return String(answer.body['id'])
    })
    await ended(url, moved)
  }
  await within(60_000, async () => {
    const { body } = await call(url, '/v1/operations')
    const kinds = (body['items'] as Record<string, unknown>[]).map(
      ({ kind, state }) => `${String(kind)} ${String(state)}`,
    )
    assert.equal(kinds.filter((kind) => kind === 'replace-store done').length, 2, kinds.join())
    const { partitions } = await topicOf(url, 'orders')
    for (const { inSync } of partitions) assert.equal(inSync?.length, PARTITIONS)
  })
}

test('one of three brokers recovers alone after the other disks are lost, and the cluster grows back', async (t) => {
  const first = await startDev(t)
  const { folder } = first
  const one = first.broker('1').url
  await call(one, '/v1/topics/orders', json('PUT', { partitions: PARTITIONS }))
  const values = Array.from({ length: VALUES }, (_, index) => `value-${index}`)
  for (const value of values) assert.equal((await produce(one, 'orders', value)).status, 201)
  await eventually(async () => assert.deepEqual([...(await valuesAt(one))].sort(), [...values].sort()))

  const inUse = await recover(folder, '1', '--yes-lose-data')
  assert.equal(inUse.code, 73, inUse.err)
  // It is started again a while after each time.
  const alive = await within(60_000, async () => {
    first.signal('1', 'SIGKILL')
    const refused = await recover(folder, '1', '--yes-lose-data')
    assert.doesNotMatch(refused.err, /in use/)
    return refused
  })
  assert.equal(alive.code, 1, alive.err)
  assert.match(alive.err, /is a majority of 1, 2, 3: nothing is lost/)
  await first.killAll()
  for (const id of ['2', '3']) rmSync(join(folder, `broker-${id}`), { recursive: true })

  const looked = await recover(folder, '1')
  assert.equal(looked.code, 1)
  assert.match(looked.out, /orders\/2 +\d \d \d +1 +20 +20 +20/)
  assert.match(looked.err, /Nothing was changed/)
  const done = await recover(folder, '1', '--yes-lose-data')
  assert.equal(done.code, 0, done.err)
  const again = await recover(folder, '1', '--yes-lose-data')
  assert.match(again.err, /is a majority of 1: nothing is lost/)

  const cluster = await startDev(t, { folder })
  const { url } = cluster.broker('1')
  assert.deepEqual([...(await valuesAt(url))].sort(), [...values].sort())
  const operations = (await call(url, '/v1/operations')).body['items'] as Record<string, unknown>[]
  const record = operations.find(({ kind }) => kind === 'unsafe-recover')
  assert.equal(record?.['state'], 'done')
  assert.match(String(record?.['problem']), /made broker 1 go on alone with 4 groups of the brokers 1, 2, 3/)
  await eventually(async () => assert.equal((await produce(url, 'orders', 'after')).status, 201))

  await growBack(cluster)
  cluster.signal('1', 'SIGSTOP')
  const two = cluster.broker('2').url
  await within(30_000, async () => assert.equal((await produce(two, 'orders', 'without one')).status, 201))
  cluster.signal('1', 'SIGCONT')
  const all = [...values, 'after']
  for (const { url: each } of cluster.brokers())
    await eventually(async () => {
      const found = await valuesAt(each)
      assert.deepEqual([...new Set(found)].filter((value) => value !== 'without one').sort(), all.toSorted())
      assert.ok(found.includes('without one'))
    })
})
