import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findWorkingCluster } from '../../../src/broker/open-store.ts'
import { brokerId } from '../../../src/base/ids.ts'

function find(clusterId: string, hasController: boolean): Promise<boolean> {
  const askHello = async () => ({
    brokerId: brokerId(2),
    storeId: '',
    empty: false,
    clusterId,
    hasController,
  })
  return findWorkingCluster(
    { seeds: [{ host: 'two', port: 1 }], clusterId: 'ours', askHello, warn: () => {} },
    0,
  )
}

test('only a seed of the same cluster that reaches a controller can rebuild a store', async () => {
  assert.equal(await find('ours', true), true)
  assert.equal(await find('ours', false), false)
  assert.equal(await find('other', true), false)
})
