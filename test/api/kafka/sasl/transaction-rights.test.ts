import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { connectWith, newKey } from '../support/logins.ts'
import { WireProducer } from '../support/wire-producer.ts'
import { cluster } from './cluster.ts'

const { GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED } = KAFKA_ERROR
const ID_DENIED = KAFKA_ERROR.TRANSACTIONAL_ID_AUTHORIZATION_FAILED

const connect = async (...grants: string[]) => connectWith(cluster, (await newKey(cluster, grants)).text)

test('a transactional id belongs to its first producer, and enlists only what its caller may write', async () => {
  const [own, foreign] = [await cluster.topic('invoices'), await cluster.topic('salaries')]
  const owner = await WireProducer.start(await connect('join:billing-*', 'produce:invoices'), 'billing-1', 2)
  const skipped = KAFKA_ERROR.OPERATION_NOT_ATTEMPTED
  assert.deepEqual(await owner.add(['invoices', 0], ['salaries', 0]), [skipped, TOPIC_AUTHORIZATION_FAILED])
  assert.equal(await owner.send(foreign, 'a'), TOPIC_AUTHORIZATION_FAILED)
  const added = await owner.client.call('AddOffsetsToTxn', { ...owner.fields, groupId: 'payroll' })
  assert.equal(added.errorCode, GROUP_AUTHORIZATION_FAILED)
  assert.equal(await owner.commitOffset('billing-1', foreign, 1), TOPIC_AUTHORIZATION_FAILED)
  assert.equal(await owner.send(own, 'a'), 0)

  for (const grants of [['join:other', 'produce:*'], ['join:*', 'produce:*'], ['join:*']]) {
    const thief = new WireProducer(await connect(...grants, 'read:*'), owner.fields, 2)
    const init = await thief.client.call('InitProducerId', {
      transactionalId: 'billing-1',
      transactionTimeoutMs: 1,
    })
    const stolen = [
      init.errorCode,
      await thief.commitOffset('other', own, 1),
      await thief.end(true),
      await thief.end(false),
    ]
    if (grants.includes('produce:*'))
      stolen.push(...(await thief.add(['invoices', 0])), await thief.send(own, 'b'))
    assert.deepEqual(new Set(stolen), new Set([ID_DENIED]), grants.join())
  }
  const sharer = await connect('transact:billing-*', 'produce:invoices')
  assert.equal(await new WireProducer(sharer, owner.fields, 2).end(true), ID_DENIED)

  const seenBy = async (...grants: string[]) => {
    const client = await connect(...grants)
    const described = await client.call('DescribeTransactions', { transactionalIds: ['billing-1'] })
    const { errorCode, topics } = described.transactionStates[0]!
    const { transactionStates } = await client.call('ListTransactions', {})
    return [
      errorCode,
      topics.length,
      transactionStates.filter((each) => each.transactionalId === 'billing-1').length,
    ]
  }
  assert.deepEqual(await seenBy('join:other'), [ID_DENIED, 0, 0])
  assert.deepEqual(await seenBy('join:*', 'produce:*'), [ID_DENIED, 0, 0])
  assert.deepEqual(await seenBy('transact:billing-1'), [0, 0, 1])
  assert.deepEqual(await seenBy('observe'), [0, 1, 1])
  assert.equal(await owner.end(true), 0)

  await WireProducer.start(sharer, 'billing-1', 2)
  assert.equal(await owner.end(false), KAFKA_ERROR.PRODUCER_FENCED)
})
