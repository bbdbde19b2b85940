import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestCluster } from '../../support/cluster.ts'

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
