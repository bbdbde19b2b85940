import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { KeySpec } from '../../../src/services/access/keys.ts'
import { keyOwner } from '../../../src/services/access/owner.ts'
import { encodeScheduled } from '../../../src/services/schedules/port/scheduled-record.ts'
import { TestCluster, textRecord } from '../../support/cluster.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { test } from '../../support/runner/tiers.ts'

async function scene(t: TestContext) {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  const { access, schedules } = cluster.ports(1)
  const holder = { group: 'test', caller: '', isAdmin: false }
  return {
    cluster,
    async key(spec: Partial<KeySpec> = {}) {
      const creating = access.createApiKey(
        { name: 'a', grants: ['produce:*'], limits: {}, ...spec },
        BY_OPERATOR,
      )
      const { id } = (await cluster.finish(creating)).value
      const owner = keyOwner(id)
      return {
        alter: (grants: string[]) =>
          cluster.finish(access.alterApiKey(id, { grants }, undefined, BY_OPERATOR)),
        put(name: string, { key = name, bytes = 0 } = {}) {
          const draft = {
            ...textRecord(name.padEnd(bytes)),
            form: 'text',
            key,
            partition: undefined,
          } as const
          const request = {
            name,
            owner,
            delayMs: 5_000,
            record: encodeScheduled(draft),
            requestId: '',
            fingerprint: '',
          }
          return cluster.finish(schedules.put(topic, request, { ...holder, group: owner.group }))
        },
      }
    },
    list: () => cluster.finish(schedules.list(topic, { from: [0, 0], limit: 100 }, holder)),
    async valuesAfter(ms: number) {
      await cluster.pass(ms)
      const values = await cluster.finish(cluster.read(1, topic, { freshness: { consistency: 'leader' } }))
      return values.map((value) => value.trimEnd())
    },
  }
}

test('firings keep to the limit of their owner, in order, and delay no other owner @long', async (t) => {
  const { key, list, valuesAfter } = await scene(t)
  const [limited, other] = [await key({ limits: { produceBytesPerSecond: 100 } }), await key()]
  for (const name of 'abcd') await limited.put(name, { bytes: 1_000 })
  await other.put('other')
  assert.deepEqual(await valuesAfter(7_000), ['a', 'other'])
  const { total, items, problem } = await list()
  assert.deepEqual([total, items.map(({ name }) => name)], [3, ['b', 'c', 'd']])
  assert.match(problem!, /^rate-limited: .*100 produced bytes/)
  assert.deepEqual(await valuesAfter(7_000), ['a', 'other', 'b'])
  assert.deepEqual(await valuesAfter(25_000), ['a', 'other', 'b', 'c', 'd'])
  assert.equal((await list()).problem, undefined)
})

test('a schedule stops while its owner may not produce its key, and is reported and kept @long', async (t) => {
  const { cluster, key, list, valuesAfter } = await scene(t)
  const owner = await key()
  await owner.put('first', { key: 'ada' })
  await owner.put('second', { key: 'bob' })
  await owner.alter(['produce:*/bob'])
  assert.deepEqual(await valuesAfter(20_000), ['second'])
  const { items, problem } = await list()
  for (const text of [problem, items[0]!.problem])
    assert.match(text!, /may no longer produce a record with its key\.$/)
  const conditions = cluster.brokers.flatMap(({ node }) => node.conditions.current())
  assert.deepEqual(
    conditions.map(({ name }) => name),
    ['schedules-waiting'],
  )
  await owner.alter(['produce:*'])
  assert.deepEqual(await valuesAfter(3_000), ['second', 'first'])
})
