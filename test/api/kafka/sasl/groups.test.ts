import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../../support/eventually.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { errorName, WireMember } from '../groups/wire-member.ts'
import { connectWith, newKey } from '../support/logins.ts'
import { ConnectionClosed } from '../support/wire-client.ts'
import { cluster } from './cluster.ts'

const clientWith = async (...grants: string[]) => connectWith(cluster, (await newKey(cluster, grants)).text)

test('a consumer needs join on its group, in percent-encoding, and read on each topic', async () => {
  const client = await clientWith('join:my%20app*', 'read:orders')
  const own = await new WireMember(client, 'my app/1').start()
  assert.deepEqual(
    [await own.commit(1), await own.commit(1, 'stock')],
    ['NONE', 'TOPIC_AUTHORIZATION_FAILED'],
  )
  assert.deepEqual([await own.offsets(), await own.offsets('stock')], [[1], ['TOPIC_AUTHORIZATION_FAILED']])

  const foreign = new WireMember(client, 'my%20app')
  const all = await client.call('OffsetFetch', { groupId: 'my%20app', topics: null }, 7)
  const answers = [errorName(await foreign.join()), await foreign.heartbeat(), await foreign.leave()]
  answers.push(await foreign.commit(1), errorName(all), String(await foreign.offsets('orders', [0], 1)))
  assert.deepEqual(new Set(answers), new Set(['GROUP_AUTHORIZATION_FAILED']))
})

test('a member that may not read a topic does not take it from the other workers', async () => {
  const ref = { topic: cluster.ports.topics.known('orders')!, name: 'squatted' }
  await cluster.ports.groups.create(ref, { mode: 'ordered', config: {}, starts: [] })
  await new WireMember(await clientWith('join:squatted'), 'squatted').start()
  assert.deepEqual((await cluster.ports.groups.describe(ref)).members, [])
})

test('tools see a group with the rights of HTTP, and need manage to delete it', async () => {
  const [consumer, stranger, observer, manager] = await Promise.all([
    clientWith('join:seen', 'read:orders'),
    clientWith('join:other', 'read:orders'),
    clientWith('observe'),
    clientWith('manage:orders'),
  ])
  await new WireMember(consumer, 'seen').commit(1)
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0 }] }]
  const refused = await consumer.call('OffsetDelete', { groupId: 'seen', topics })
  assert.equal(errorName(refused.topics[0]!.partitions[0]!), 'GROUP_AUTHORIZATION_FAILED')
  const results = []
  for (const client of [stranger, consumer, observer, manager])
    results.push([
      (await client.call('ListGroups', {})).groups.some(({ groupId }) => groupId === 'seen'),
      errorName((await client.call('DescribeGroups', { groups: ['seen'] })).groups[0]!),
      errorName((await client.call('DeleteGroups', { groupsNames: ['seen'] })).results[0]!),
    ])
  assert.deepEqual(results, [
    [false, 'GROUP_AUTHORIZATION_FAILED', 'GROUP_AUTHORIZATION_FAILED'],
    [true, 'NONE', 'GROUP_AUTHORIZATION_FAILED'],
    [true, 'NONE', 'GROUP_AUTHORIZATION_FAILED'],
    [true, 'NONE', 'NONE'],
  ])
})

test('the refusal to change a group names no topic that the caller may not see', async () => {
  await new WireMember(await clientWith('join:mixed', 'read:stock'), 'mixed').commit(1, 'stock')
  const client = await clientWith('join:mixed')
  const resources = [{ resourceType: 32, resourceName: 'mixed' }]
  for (const refused of [
    (await client.call('DeleteGroups', { groupsNames: ['mixed'] })).results[0]!,
    (await client.call('IncrementalAlterConfigs', { resources })).responses[0]!,
  ]) {
    assert.equal(errorName(refused), 'GROUP_AUTHORIZATION_FAILED')
    assert.doesNotMatch(refused.errorMessage!, /stock/)
  }
})

test('a waiting JoinGroup ends when its key loses the grant, or is revoked', async () => {
  const first = await new WireMember(await clientWith('join:waits'), 'waits').start()
  const [narrowed, revoked] = await Promise.all([
    newKey(cluster, ['join:waits']),
    newKey(cluster, ['join:waits']),
  ])
  const join = async ({ text }: { text: string }) =>
    new WireMember(await connectWith(cluster, text), 'waits').join()
  const joins = [join(narrowed), assert.rejects(join(revoked), ConnectionClosed)] as const
  await eventually(async () => {
    const { groups } = await first.client.call('DescribeGroups', { groups: ['waits'] })
    assert.equal(groups[0]!.members.length, 3)
  })
  await cluster.ports.access.alterApiKey(narrowed.id, { grants: ['read:orders'] }, undefined, BY_OPERATOR)
  await cluster.ports.access.revokeApiKey(revoked.id, undefined, BY_OPERATOR)
  assert.equal(errorName((await Promise.all(joins))[0]), 'GROUP_AUTHORIZATION_FAILED')
})
