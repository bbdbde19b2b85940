import assert from 'node:assert/strict'
import { describe, test, type TestContext } from 'node:test'
import { callerOf, contextOf } from '../../api/http/support/context.ts'
import { auditError } from '../../../src/api/service/audit.ts'
import { ANONYMOUS, type Principal } from '../../../src/services/access/principal.ts'
import { sleep } from '../../../src/base/time/clock.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { SUPPORTED_LEVELS } from '../../../src/base/feature-level.ts'
import { TestCluster, type ClusterOptions } from '../../support/cluster.ts'
import { copyOf } from '../../support/test-broker.ts'

const ADMIN = { name: 'ops', grants: ['admin'], limits: {} }
const TOPIC = { partitions: 1, replicationFactor: undefined, config: {} }

async function start(t: TestContext, options?: ClusterOptions) {
  const cluster = await TestCluster.start(t, options)
  const controller = await cluster.until(() => {
    const found = cluster.brokers.find(({ control }) => control.group.isController)
    assert.ok(
      found !== undefined &&
        cluster.brokers.every(({ node }) => node.metadata.level === SUPPORTED_LEVELS.max),
    )
    return Number(found.id)
  })
  const { access } = cluster.services(controller)
  const identify = async (broker: number, key?: string): Promise<Principal> => {
    const authorization = key === undefined ? undefined : `Bearer ${key}`
    return cluster
      .services(broker)
      .access.identify({ authorization, address: '127.0.0.1', isRelayed: false, isPrivate: true })
  }
  return {
    cluster,
    controller,
    follower: cluster.others(controller)[0]!,
    identify,
    createApiKey: () => cluster.finish(access.createApiKey(ADMIN, BY_OPERATOR)),
    revoke: async (id: string) =>
      (await cluster.finish(access.revokeApiKey(id, undefined, BY_OPERATOR))).brokersBehind,
    /** Stops all brokers, and starts only this one. */
    async restartAlone(broker: number) {
      for (const id of cluster.ids) await cluster.kill(id)
      const { composition } = await cluster.open(broker)
      await cluster.until(() => assert.ok(composition.control))
    },
  }
}

describe('a cluster without keys', () => {
  test('is closed if a member has an address beyond loopback, and says how to create the first key', async (t) => {
    const { identify } = await start(t)
    const { grants, whyClosed } = await identify(1)
    assert.deepEqual(grants, [])
    assert.match(whyClosed ?? '', /synod api-key create ops --grant admin/)
  })

  test('is open with insecure, until its first key and after its last', async (t) => {
    const { cluster, identify, createApiKey, revoke } = await start(t, { config: { insecure: true } })
    assert.equal((await identify(2)).isOpen, true)
    const { value } = await createApiKey()
    assert.deepEqual((await identify(2)).grants, [])
    // A broker that has not learned of the key would send this.
    const create = () => cluster.services(2).directory.create('orders', TOPIC, { principal: ANONYMOUS })
    await cluster.refused(create(), 'unauthenticated')
    await revoke(value.id)
    assert.equal((await cluster.finish(create())).created, true)
  })

  test('stays closed to other machines after a restart, until the broker has caught up', async (t) => {
    const { cluster, identify, restartAlone } = await start(t, {
      config: { insecure: true, publicUrl: 'http://a' },
    })
    await cluster.pass(5_000)
    await restartAlone(1)
    await cluster.refused(identify(1), 'no-leader')
  })
})

describe('a revocation', () => {
  test('names a broker that is cut off, which then cannot change anything with the key', async (t) => {
    const { cluster, controller, follower, identify, createApiKey, revoke } = await start(t)
    const { value, text } = await createApiKey()
    await createApiKey()
    cluster.isolate(follower)
    assert.deepEqual(await revoke(value.id), [follower])
    const by = { principal: (await identify(follower, text)).id, keyId: value.id }
    await cluster.refused(cluster.services(controller).access.createApiKey(ADMIN, by), 'forbidden')
    await cluster.refused(cluster.services(controller).directory.create('orders', TOPIC, by), 'forbidden')
  })

  test('names a broker that has not synced it, because a crash would bring the key back', async (t) => {
    const { cluster, follower, createApiKey, revoke } = await start(t)
    const { value } = await createApiKey()
    cluster.disk(follower).journal.pause()
    assert.deepEqual(await revoke(value.id), [follower])
    assert.equal(cluster.services(follower).access.key(value.id), undefined, 'It has applied the revocation.')
    cluster.disk(follower).journal.resume()
  })

  test('holds at a broker that restarts alone before it has recorded the revocation as chosen', async (t) => {
    const { cluster, follower, identify, createApiKey, revoke, restartAlone } = await start(t)
    const { value, text } = await createApiKey()
    await cluster.pass(5_000)
    cluster.disk(follower).index.pause()
    assert.deepEqual(await revoke(value.id), [])
    await restartAlone(follower)
    await cluster.refused(identify(follower, text), 'no-leader')
  })

  test('holds at a broker whose store has lost it, and that reaches no controller', async (t) => {
    const { cluster, controller, follower, identify, createApiKey, revoke } = await start(t)
    const { value, text } = await createApiKey()
    await cluster.pass(2_000)
    const old = copyOf(cluster.disk(follower))
    await revoke(value.id)
    await cluster.pass(500)
    for (const id of [controller, follower]) await cluster.kill(id)
    cluster.putBack(follower, old)
    const { node } = await cluster.open(follower)
    await cluster.until(() => assert.ok(node.voteEligibility.hasLostWrites))
    await cluster.refused(identify(follower, text), 'no-leader')
  })

  test('does not wait for a removed broker, which therefore accepts no key', async (t) => {
    const { cluster, identify, createApiKey, revoke } = await start(t)
    const { value, text } = await createApiKey()
    const leaving = await cluster.open(4)
    await cluster.allReady()
    await cluster.finish(cluster.services(1).operations.remove(leaving.id, false))
    await cluster.until(() => assert.equal(leaving.node.metadata.broker(leaving.id)?.membership, 'removed'))
    cluster.isolate(4)
    assert.deepEqual(await revoke(value.id), [])
    await cluster.refused(identify(4, text), 'no-leader')
  })

  test('reaches a broker through a checkpoint', async (t) => {
    const options = { config: { overrides: { checkpointEntries: 2 } } }
    const { cluster, controller, follower, identify, createApiKey, revoke } = await start(t, options)
    const revoked = await createApiKey()
    const away = cluster.broker(follower).node.metadata.appliedSlot
    await cluster.kill(follower)
    await revoke(revoked.value.id)
    let kept = await createApiKey()
    while (cluster.broker(controller).control.group.replica.paxos.logStart.slot < away + 5)
      kept = await createApiKey()
    await cluster.open(follower)
    await cluster.allReady()
    await cluster.refused(identify(follower, revoked.text), 'unauthenticated')
    assert.equal((await identify(follower, kept.text)).id, `api-key:${kept.value.id}`)
  })
})

test('a broker that restarts without a majority still accepts the keys that it knows', async (t) => {
  const { cluster, follower, identify, createApiKey, restartAlone } = await start(t)
  const { value, text } = await createApiKey()
  await cluster.pass(5_000)
  await restartAlone(follower)
  assert.equal((await cluster.finish(identify(follower, text))).id, `api-key:${value.id}`)
})

test('a broker that restarts without a majority does not call a new key revoked', async (t) => {
  const { cluster, follower, identify, createApiKey, restartAlone } = await start(t)
  await createApiKey()
  await cluster.pass(5_000)
  cluster.isolate(follower)
  const { text } = await createApiKey()
  await restartAlone(follower)
  const error = await cluster.refused(identify(follower, text), 'no-leader')
  await cluster.refused(identify(follower, text.slice(0, -1)), 'unauthenticated')

  const ports = cluster.ports(follower)
  const recordRefusal = t.mock.method(ports.audit, 'recordRefusal', () => {})
  auditError(callerOf(contextOf(ports)), error)
  assert.equal(recordRefusal.mock.callCount(), 1)
})

test('a broker confirms a revocation only after it has ended the key’s open connections', async (t) => {
  const { cluster, follower, createApiKey, revoke } = await start(t)
  const { value } = await createApiKey()
  let hasEnded = false
  cluster.services(follower).access.onChange(async () => {
    await sleep(cluster.clock, 500)
    hasEnded = true
  })
  assert.deepEqual(await revoke(value.id), [])
  assert.ok(hasEnded)
})
