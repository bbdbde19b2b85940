import assert from 'node:assert/strict'
import { test } from 'node:test'

import { eventually } from '../../../support/eventually.ts'
import { fields, openCluster, openGateway, problem } from '../support/open-gateway.ts'

test('moving a partition returns an operation and its location', async (t) => {
  const { api, ports } = await openCluster(t)
  await ports.topics.add('orders', 2)
  const path = '/v1/topics/orders/partitions/1/replicas'
  const put = (body: object, at = path) => api.put(at).send(body)
  const { body, headers } = await put({ brokers: ['3', '1'] })
    .expect(202)
    .expect(
      fields({
        kind: 'move-replicas',
        state: 'running',
        topic: 'orders',
        partition: 1,
        replicas: ['3', '1'],
      }),
    )
  assert.equal(headers['location'], `/v1/operations/${body.id}`)
  await eventually(() => api.get(`/v1/operations/${body.id}`).expect(fields({ state: 'done' })))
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
  const { api } = await openCluster(t, 4)
  const drain = await api
    .post('/v1/brokers/4/drain')
    .expect(202)
    .expect(fields({ kind: 'drain-broker', broker: '4' }))
  await eventually(() => api.get(`/v1/operations/${drain.body.id}`).expect(fields({ state: 'done' })))
  await api.delete('/v1/brokers/4/drain').expect(204)
  await eventually(() => api.get('/v1/brokers/4').expect(fields({ membership: 'active' })))
  await api.delete('/v1/brokers/4?force=true').expect(problem('invalid-parameter'))
  await api
    .delete('/v1/brokers/4')
    .expect(202)
    .expect(fields({ kind: 'remove-broker', broker: '4' }))
  await api.post('/v1/brokers/9/drain').expect(problem('not-found'))
  await api.delete('/v1/brokers/0').expect(problem('not-found'))
  await api.delete('/v1/brokers/3?force=yes').expect(problem('invalid-parameter'))
})

test('operations are listed and shown, and one that has ended cannot be cancelled', async (t) => {
  const { api, ports } = await openCluster(t)
  await ports.topics.add('t', 3)
  for (const partition of [0, 1, 2])
    await api
      .put(`/v1/topics/t/partitions/${partition}/replicas`)
      .send({ brokers: ['1', '2'] })
      .expect(202)
  await eventually(async () => {
    const { body } = await api.get('/v1/operations?limit=2')
    assert.equal(body.items.map(({ id }: { id: string }) => id).join(), 'op3,op2')
  })
  await api.get('/v1/operations/op9').expect(problem('not-found'))
  await api.get('/v1/operations/nine').expect(problem('invalid-parameter'))
  await eventually(() => api.get('/v1/operations/op1').expect(fields({ state: 'done' })))
  await api.post('/v1/operations/op1/cancel').expect(problem('operation-ended'))
})

test('a rebalance is shown, and then started', async (t) => {
  const { api } = await openCluster(t)
  await api.put('/v1/topics/orders').send({ partitions: 3, replicationFactor: 1 }).expect(201)
  for (const partition of [0, 1, 2]) {
    const { body } = await api
      .put(`/v1/topics/orders/partitions/${partition}/replicas`)
      .send({ brokers: ['1'] })
    await eventually(() => api.get(`/v1/operations/${body.id}`).expect(fields({ state: 'done' })))
  }
  const { moves } = (await api.get('/v1/cluster/rebalance').expect(200)).body
  assert.deepEqual(
    moves.map(({ from, to }: { from: string[]; to: string[] }) => `${from.join()} to ${to.join()}`).sort(),
    ['1 to 2', '1 to 3'],
  )
  assert.equal((await api.get('/v1/operations')).body.items.length, 3)
  await api
    .post('/v1/cluster/rebalance')
    .expect(202)
    .expect(fields({ kind: 'rebalance' }))
})

test('a recovery must name the lost brokers, unless it is a dry run', async (t) => {
  const { api } = await openGateway(t)
  const post = (body: object) => api.post('/v1/cluster/recovery').send(body)
  await post({ dryRun: true })
    .expect(200)
    .expect(fields({ lost: [], partitions: [] }))
  await post({ dryRun: false }).expect(problem('invalid-field'))
  await post({ lost: ['2', '3'] }).expect(problem('invalid-field'))
})
