import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestCluster } from '../../support/cluster.ts'
import { sleep } from '../../../src/base/time/clock.ts'
import type { StoreId } from '../../../src/base/ids.ts'

test("a broker stores and reads its peers' journal positions under the name that existing data folders use", async (t) => {
  const cluster = await TestCluster.start(t)
  const { storeId } = cluster.broker(2).store.identity
  const { notes } = cluster.disk(1)
  await cluster.stop(1)
  const stored = (await notes.read('seen')) as { storeId: string; bootId: string; walSeq: number }[]
  const sighting = stored.find((each) => each.storeId === storeId)!
  assert.deepEqual(Object.keys(sighting), ['storeId', 'bootId', 'walSeq'])

  await cluster.stop(2)
  await notes.write('seen', [{ ...sighting, walSeq: 1_000_000 }])
  await cluster.open(1)
  const behind = await cluster.open(2)
  await cluster.until(() => assert.ok(behind.node.voteEligibility.hasLostWrites))
})

test('a store counts as given up only once that is on disk', async (t) => {
  const cluster = await TestCluster.start(t)
  let isWritten = false
  const write = () => sleep(cluster.clock, 50).then(() => void (isWritten = true))
  t.mock.method(cluster.disk(1).notes, 'write', write, { times: 1 })
  const givingUp = cluster.broker(1).node.voteEligibility.giveUp(['0'.repeat(32) as StoreId])
  assert.ok(await cluster.finish(givingUp.then(() => isWritten)))
})
