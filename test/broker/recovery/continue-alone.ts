import assert from 'node:assert/strict'
import { recoverStore } from '../../../src/broker/recovery/unsafe-recovery.ts'
import type { Hello } from '../../../src/transport/transport.ts'
import type { TestCluster } from '../../support/cluster.ts'
import { openMemoryStore } from '../../../src/storage/memory-log-store.ts'
import { testConfig } from '../../support/test-broker.ts'

/** Kills all brokers, runs an unsafe recovery on one of them, and starts it again. */
export async function continueAlone(cluster: TestCluster, survivor: number): Promise<void> {
  await cluster.pass(100)
  for (const id of cluster.ids) await cluster.kill(id)
  const config = testConfig(survivor, cluster.ids)
  const store = await openMemoryStore(cluster.disk(survivor), {
    brokerId: config.brokerId,
    nowMs: () => cluster.clock.nowMs(),
    schedule: (run, delayMs) => void cluster.clock.later(run, delayMs),
    onFailure: assert.ifError,
    randomStoreId: () => assert.fail('The disk is empty.'),
  })
  await cluster.finish(
    recoverStore(store, config, {
      isConfirmed: true,
      by: 'test',
      wallMs: 1_700_000_000_000,
      // Unreachable addresses would be retried in real time.
      askHello: async () => ({ clusterId: 'another' }) as Hello,
    }),
  )
  await cluster.finish(store.close())
  await cluster.open(survivor)
  await cluster.allReady()
}
