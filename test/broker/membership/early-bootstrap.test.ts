import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { test } from 'node:test'
import { Membership } from '../../../src/broker/membership/membership.ts'
import type { BrokerConfig } from '../../../src/broker/config/config.ts'
import { MemoryIdentityFile, MemoryNotes, openMemoryStore } from '../../support/memory/log-store.ts'
import { brokerId, storeId } from '../../../src/base/ids.ts'
import { InvariantError } from '../../../src/base/invariant.ts'
import { PausableKeyValue } from '../../support/memory/pausable-key-value.ts'
import { turns } from '../../support/virtual-clock.ts'

test('a broker rejects a bootstrap request before its store is recovered, and accepts it afterwards', async () => {
  const store = await openMemoryStore(
    {
      journal: new PausableKeyValue(),
      index: new PausableKeyValue(),
      identity: new MemoryIdentityFile(),
      notes: new MemoryNotes(),
    },
    {
      brokerId: brokerId(2),
      randomStoreId: () => storeId(randomUUID().replaceAll('-', '')),
      nowMs: () => 0,
      schedule: () => {},
      onFailure: (error) => assert.fail(error),
    },
  )
  const seeds = [1, 2].map((id) => ({ id: brokerId(id), host: 'memory', port: id }))
  const config: Pick<BrokerConfig, 'brokerId' | 'seeds'> = { brokerId: brokerId(2), seeds }
  const membership = new Membership({
    config: config as BrokerConfig,
    store,
    askHello: () => Promise.reject(new Error('Connection refused.')),
    sendBootstrap: () => Promise.reject(new Error('Connection refused.')),
    controllers: () => undefined,
    newClusterId: randomUUID,
    warn: () => {},
    isStopped: () => false,
    pause: () => turns(1),
  })
  const voters = [
    { broker: brokerId(1), store: storeId('1'.repeat(32)) },
    { broker: brokerId(2), store: store.identity.storeId },
  ]
  const bootstrap = { clusterId: 'cluster', voters }
  await assert.rejects(membership.accept(bootstrap), (error: unknown) => {
    assert.ok(!(error instanceof InvariantError), 'It would end the process.')
    return true
  })
  const joining = membership.join(await store.recover())
  await membership.accept(bootstrap)
  const start = await joining
  assert.deepEqual(start?.recovered.state.configuration.voters, voters)
  assert.equal(store.identity.clusterId, 'cluster')
})
