import assert from 'node:assert/strict'
import { test } from 'node:test'

import { pluck } from '../../../support/lists.ts'
import { fields, openGateway, problem } from '../support/open-gateway.ts'

test('moving a partition returns an operation and its location', async (t) => {
  const { api, ports } = await openGateway(t)
  ports.topics.add('orders', 2)
  const path = '/v1/topics/orders/partitions/1/replicas'
  const put = (body: object, at = path) => api.put(at).send(body)
  await put({ brokers: ['3', '1'] })
    .expect('Location', '/v1/operations/op1')
    .expect(202, {
      id: 'op1',
      kind: 'move-replicas',
      state: 'running',
      topic: 'orders',
      partition: 1,
      replicas: ['3', '1'],
      stepsDone: 0,
      stepsTotal: 2,
      startedAt: '1970-01-01T00:00:01.000Z',
    })
  await put({ brokers: [] }).expect(problem('invalid-field'))
  await put({ brokers: ['1'], replicas: [] }).expect(
    problem('unknown-field', { hint: 'Valid names: brokers.' }),
  )
  await put({ brokers: ['1'], borkers: [] }).expect(
    problem('unknown-field', { hint: "Did you mean 'brokers'?" }),
  )
  await put({ brokers: ['70000'] }).expect(problem('not-enough-brokers'))
  await put({ brokers: ['1'] }, path.replace('/1/', '/9/')).expect(problem('partition-not-found'))
})

test('a broker is drained, returned to service and removed', async (t) => {
  const { api, ports } = await openGateway(t)
  await api.post('/v1/brokers/2/drain').expect(202)
  await api.delete('/v1/brokers/2/drain').expect(204)
  assert.deepEqual(ports.operations.activated, [2])
  await api.delete('/v1/brokers/2').expect(202)
  await api.delete('/v1/brokers/3?force=true').expect(202)
  assert.deepEqual(pluck(ports.operations.all, 'subject'), [
    { kind: 'drain-broker', broker: 2 },
    { kind: 'remove-broker', broker: 2, isForced: false },
    { kind: 'remove-broker', broker: 3, isForced: true },
  ])
  await api.post('/v1/brokers/9/drain').expect(problem('not-found'))
  await api.delete('/v1/brokers/0').expect(problem('not-found'))
  await api.delete('/v1/brokers/3?force=yes').expect(problem('invalid-parameter'))
})

test('operations are listed, shown and cancelled', async (t) => {
  const { api } = await openGateway(t)
  for (const broker of [1, 2, 3]) await api.post(`/v1/brokers/${broker}/drain`)
  const { body } = await api.get('/v1/operations?limit=2')
  assert.equal(body.items.map(({ id }: { id: string }) => id).join(), 'op3,op2')
  await api.get('/v1/operations/op1').expect(fields({ state: 'running' }))
  await api.get('/v1/operations/op9').expect(problem('not-found'))
  await api.get('/v1/operations/nine').expect(problem('invalid-parameter'))
  await api.post('/v1/operations/op1/cancel').expect(fields({ problem: 'It was cancelled.' }))
  await api.post('/v1/operations/op1/cancel').expect(problem('operation-ended'))
})

test('a rebalance is shown, and then started', async (t) => {
  const { api, ports } = await openGateway(t)
  const move = { topic: 'orders', partition: 0, from: ['1', '2', '3'], to: ['3', '2', '1'] }
  await api.get('/v1/cluster/rebalance').expect(200, { moves: [move] })
  assert.deepEqual(ports.operations.all, [])
  await api
    .post('/v1/cluster/rebalance')
    .expect(202)
    .expect(fields({ id: 'op1', kind: 'rebalance' }))
})

test('a recovery must name the lost brokers, unless it is a dry run', async (t) => {
  const { api } = await openGateway(t)
  const post = (body: object) => api.post('/v1/cluster/recovery').send(body)
  const copy = { voters: ['1', '2', '3'], broker: '1', copy: 'kept', nextOffset: 7, undecidedCount: 0 }
  const partitions = [{ topic: 'orders', partition: 0, ...copy }]
  await post({ dryRun: true }).expect(200, { lost: [], partitions, healthyCount: 2 })
  await post({ dryRun: false }).expect(problem('invalid-field'))
  await post({ lost: ['2', '3'] }).expect(problem('invalid-field'))
  await post({ dryRun: false, lost: ['2', '3'] }).expect(fields({ lost: ['2', '3'], operation: 'op1' }))
})
