import assert from 'node:assert/strict'
import { within } from '../../../support/eventually.ts'
import { openPorts, gate } from '../support/test-ports.ts'
import { openGateway } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

const RUNNING_MAX = 16

for (const [path, queue] of [
  ['/v1/rates', 'statistics'],
  ['/v1/topics?stats=true', 'statistics'],
  ['/v1/brokers/1/stop-check', 'stop-checks'],
] as const)
  test(`a flood of requests for ${path} waits in a queue @long`, async (t) => {
    const { held, release } = gate()
    let startedCount = 0
    const fail = async (): Promise<never> => {
      startedCount++
      await held
      throw new Error('The test has ended.')
    }
    const ports = await openPorts(t)
    ports.cluster.checkStop = fail
    const statistics = { ...ports.statistics, rates: fail, topics: fail }
    const { gateway, url } = await openGateway(t, {}, { ...ports, statistics })
    const flood = Array.from({ length: 40 }, async () => (await fetch(url + path)).text())
    const places = gateway.pools.find(({ name }) => name === queue)!
    await within(30_000, () => assert.deepEqual([startedCount, places.used], [RUNNING_MAX, 40 - RUNNING_MAX]))
    release()
    await Promise.all(flood)
    assert.deepEqual([startedCount, places.used], [40, 0])
  })
