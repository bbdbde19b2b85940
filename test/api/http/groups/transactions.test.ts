import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { WebSocket } from 'ws'

import { createSynodClient } from 'synod-client'
import { SynodError } from '../../../../src/base/errors.ts'
import { GROUP_MODES } from '../../../../src/services/groups/port/settings.ts'
import { eventually } from '../../../support/eventually.ts'
import { pluck, upTo } from '../../../support/lists.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { fields, openGateway, problem } from '../support/open-gateway.ts'
import { failWith, gate, openPorts, WatchedLog } from '../support/test-ports.ts'

test('POST /v1/transactions', async (suite) => {
  const shared = await openPorts(suite)
  let count = 0

  /** A gateway of its own, the topics `a` and `b`, and the topic `input` with two records. */
  async function scene(t: TestContext, partitions = 1) {
    const log = new WatchedLog(shared)
    const transactions = { ...shared.transactions }
    const { api, url, logged } = await openGateway(t, {}, { ...shared, log, transactions })
    t.after(() => assert.deepEqual(logged, []))
    const [a, b, input] = [`a${++count}`, `b${count}`, `input${count}`]
    for (const name of [a, b]) await shared.topics.add(name, partitions)
    await log.put(await shared.topics.add(input), 0, [{ value: 'x' }, { value: 'y' }])
    const group = `/v1/topics/${input}/groups/g`
    return {
      ...{ api, url, log, transactions, a, b, input },
      run: (body: object, key?: string) =>
        api
          .post('/v1/transactions')
          .set(key === undefined ? {} : { 'Idempotency-Key': key })
          .send(body),
      both: (text: string) => [a, b].map((topic) => ({ topic, text })),
      /** Such as '0 hello'. */
      async read(topic: string): Promise<string[]> {
        const { body } = await api.get(`/v1/topics/${topic}/records`).expect(200)
        return body.records.map(({ offset, text }: { offset: number; text: string }) => `${offset} ${text}`)
      },
      async fetch(mode: string) {
        const { body } = await api.post(`${group}/fetch?mode=${mode}&wait=10s`).expect(200)
        return { topic: input, group: 'g', delivery: body.delivery as string }
      },
      lag: async (): Promise<number> => (await api.get(group)).body.lag,
    }
  }

  await suite.test(
    'stores records in several topics, with receipts in the order of the request',
    async (t) => {
      const { api, run, a, b } = await scene(t, 3)
      const records = upTo(12).map((index) => ({
        topic: index % 3 === 0 ? a : b,
        key: `k${index % 5}`,
        value: index,
      }))
      const { body } = await run({ records }).expect(201)
      assert.deepEqual(pluck(body.results as typeof records, 'topic'), pluck(records, 'topic'))
      for (const [index, { topic, partition, offset }] of body.results.entries())
        await api
          .get(`/v1/topics/${topic}/partitions/${partition}/records/${offset}`)
          .expect(200, String(index))
    },
  )

  await suite.test('a retry gets no receipt for a record that its topic has lost', async (t) => {
    const { api, run, both, read, a, b } = await scene(t)
    const send = () => run({ records: both('one') }, 'lost')
    const openTerm = (start: number) => shared.topics.openTerm(shared.topics.known(b)!, [start], BY_OPERATOR)
    await send().expect(201)
    await openTerm(1)
    await send().expect(200)
    await openTerm(0)
    await send().expect(problem('idempotency-key-reused'))
    await api.delete(`/v1/topics/${b}`).expect(204)
    await shared.topics.add(b)
    await send().expect(problem('idempotency-key-reused'))
    assert.deepEqual([await read(a), await read(b)], [['0 one'], []])
  })

  await suite.test('a commit leaves no gap', async (t) => {
    const { run, both, read, a } = await scene(t)
    for (const text of ['one', 'two']) await run({ records: both(text) }).expect(201)
    assert.deepEqual(await read(a), ['0 one', '1 two'])
  })

  await suite.test(
    'a retry with the same key gets the first receipts, also for its settled delivery',
    async (t) => {
      const { run, fetch, read, log, a } = await scene(t, 3)
      const records = upTo(1_000).map((index) => ({
        topic: a,
        text: 'x',
        partition: index % 2 === 0 ? 1 : undefined,
      }))
      const request = { records, settle: [{ ...(await fetch('queue')), rest: 'done' }] }
      const first = await run(request, 'retry').expect(201)
      log.beforeAppend = failWith('internal', 'A retry appends nothing.')
      const results = first.body.results.map((receipt: object) => ({ ...receipt, duplicate: true }))
      await run(request, 'retry').expect(200, { results }).expect('Idempotency-Replayed', 'true')
      await run({ records: records.slice(1) }, 'retry').expect(problem('idempotency-key-reused'))
      assert.ok((await read(a)).length > 0)
    },
  )

  await suite.test('a retry replaces an attempt that hangs', async (t) => {
    const { run, both, read, fetch, log, a, b } = await scene(t)
    const request = { records: both('once'), settle: [{ ...(await fetch('ordered')), rest: 'done' }] }
    const { held, release } = gate()
    log.beforeAppend = ({ topic }) => (topic.name === b && log.appends.length <= 2 ? held : undefined)
    const first = run(request, 'hang').then((response) => response)
    await eventually(async () =>
      assert.equal(await log.resolve(shared.topics.known(a)!, 0, { kind: 'end' }), 1),
    )
    await eventually(() => run(request, 'hang').expect(201))
    release()
    problem('transaction-ended', { retryable: true, sideEffects: 'none' })(await first)
    assert.deepEqual([await read(a), await read(b)], [['1 once'], ['0 once']])
  })

  for (const mode of GROUP_MODES)
    await suite.test(`${mode}: acknowledges its input once, and a lost delivery leaves no gap`, async (t) => {
      const { run, both, read, fetch, lag, a } = await scene(t)
      const delivery = await fetch(mode)
      const first = { records: both('first'), settle: [{ ...delivery, done: ['0@0'] }] }
      await run(first).expect(201)
      assert.equal(await lag(), 1)
      await run(first).expect(problem('delivery-lost', { sideEffects: 'none' }))
      await run({ records: both('rest'), settle: [{ ...delivery, rest: 'done' }] }).expect(201)
      assert.deepEqual([await lag(), await read(a)], [0, ['0 first', '1 rest']])
    })

  await suite.test('no reader or group gets a record that is undecided or aborted', async (t) => {
    const { api, url, run, both, read, fetch, lag, log, a, b } = await scene(t)
    const client = createSynodClient(url, { WebSocket })
    const readers = [
      client.subscribe(a, { from: 'earliest' }),
      client.stream(a, { until: '0@100' }),
      ...GROUP_MODES.map((mode) => client.consume(a, { group: mode, mode })),
    ]
    const firsts = readers.map(async (records) => {
      for await (const { offset, text } of records) return `${offset} ${text}`
      return undefined
    })
    const delivery = await fetch('queue')
    const { held, release } = gate()
    log.beforeAppend = ({ topic }) =>
      topic.name === b ? held.then(failWith('outcome-unknown', 'Late.')) : undefined
    const aborted = run({ records: both('aborted'), settle: [{ ...delivery, rest: 'done' }] }).then(
      (response) => response,
    )
    await eventually(async () =>
      assert.equal(await log.resolve(shared.topics.known(a)!, 0, { kind: 'end' }), 1),
    )
    await log.put(shared.topics.known(a)!, 0, [{ value: 'plain' }])
    assert.deepEqual(await read(a), [])
    const { waitingCount } = log
    const one = api.get(`/v1/topics/${a}/partitions/0/records/1`).then(({ status }) => status)
    await eventually(() => assert.ok(log.waitingCount > waitingCount))
    release()

    assert.equal(await one, 200)
    problem('no-quorum', { retryable: true, sideEffects: 'none' })(await aborted)
    assert.deepEqual(await Promise.all(firsts), ['1 plain', '1 plain', '1 plain', '1 plain'])
    assert.deepEqual([await read(a), await lag()], [['1 plain'], 2])
    await api.get(`/v1/topics/${a}/partitions/0/records/0`).expect(problem('record-removed'))
    await run({ settle: [{ ...delivery, rest: 'done' }] }).expect(201, { results: [] })
    assert.equal(await lag(), 0)
  })

  await suite.test(
    'a commit without a confirmation has an unknown outcome, and only a key makes its retry safe',
    async (t) => {
      const { run, both, read, transactions, a } = await scene(t)
      transactions.begin = async (request) => {
        const begun = await shared.transactions.begin(request)
        if ('receipts' in begun) return begun
        const commit = async (receipts: string) => {
          await begun.commit(receipts)
          throw new SynodError('no-leader', 'The reply was lost.', { isSafeToRetry: true })
        }
        return { ...begun, commit }
      }
      await run({ records: both('plain') }).expect(problem('outcome-unknown', { retryable: false }))
      await run({ records: both('keyed') }, 'unknown').expect(problem('outcome-unknown', { retryable: true }))
      await run({ records: both('keyed') }, 'unknown').expect(200)
      assert.deepEqual(await read(a), ['0 plain', '1 keyed'])
    },
  )

  await suite.test('rejects a faulty request before it appends anything', async (t) => {
    const { api, run, fetch, log, a, b, input } = await scene(t, 51)
    const delivery = await fetch('ordered')
    const member = { topic: input, group: 'g', fence: 1 }
    const good = { topic: a, text: 'x' }
    const wide = [a, b].flatMap((topic) => upTo(51).map((partition) => ({ topic, partition })))
    await api
      .patch(`/v1/topics/${b}`)
      .send({ config: { maxRecordBytes: 1_024 } })
      .expect(200)
    await shared.topics.add('plain', 1, { transactions: false })
    const cases = [
      ['transactions-disabled', { records: [good, { topic: 'plain' }] }],
      ['invalid-field', {}],
      ['unknown-field', { record: [good] }],
      ['invalid-field', { records: [{ text: 'x' }] }],
      ['invalid-field', { records: [{ ...good, key: 'k', expectedKeyOffset: -1 }] }],
      ['invalid-parameter', { records: [good, { topic: '_synod.groups' }] }],
      ['topic-not-found', { records: [good, { topic: 'nowhere' }] }],
      ['partition-not-found', { records: [good, { topic: b, partition: 51 }] }],
      ['batch-too-large', { records: wide }],
      ['batch-too-large', { records: upTo(101).map((index) => ({ topic: `missing${index}` })) }],
      ['batch-too-large', { records: upTo(1_001).map(() => good) }],
      ['invalid-field', { records: [good], settle: [delivery] }],
      ['unknown-field', { records: [good], settle: [{ ...delivery, failed: [] }] }],
      ['invalid-field', { records: [good], settle: [{ ...delivery, done: ['0@1'] }] }],
      [
        'invalid-field',
        { records: [good], settle: ['0@0', '0@1'].map((id) => ({ ...delivery, done: [id] })) },
      ],
      ['invalid-delivery', { records: [good], settle: [{ ...delivery, delivery: 'x', rest: 'done' }] }],
      ['invalid-field', { records: [good], settle: [{ ...member, done: ['0@0', '1@0'] }] }],
      ['offset-out-of-range', { records: [good], settle: [{ ...member, done: ['0@2'] }] }],
      ['delivery-lost', { records: [good], settle: [{ ...member, done: ['0@0'] }] }],
      ['group-not-found', { records: [good], settle: [{ ...member, group: 'h', done: ['0@0'] }] }],
    ] as const
    for (const [code, body] of cases) await run(body).expect(problem(code))
    const large = { topic: b, text: 'x'.repeat(2_000) }
    await run({ records: [good, large] }).expect(problem('record-too-large', { detail: /\/records\/1 / }))
    assert.deepEqual(log.appends, [])
  })

  // The first key closes the cluster, so this comes last.
  await suite.test(
    'needs a grant for each topic, key and group, and keeps the keys of callers apart',
    async (t) => {
      const { run, both, fetch, a, b, input } = await scene(t)
      const settle = [{ ...(await fetch('queue')), rest: 'done' }]
      const keyWith = async (...grants: string[]) => {
        const spec = { name: `key${++count}`, grants, limits: {}, expiresAtMs: undefined }
        const { text } = await shared.access.createApiKey(spec, BY_OPERATOR)
        return (body: object) => run(body, 'shared').set('Authorization', `Bearer ${text}`)
      }
      await keyWith('admin')
      const [reader, forA, forAda] = [
        await keyWith('read:*'),
        await keyWith(`produce:${a}`),
        await keyWith(`produce:${a}/ada`),
      ]
      await reader({ records: both('x') }).expect(problem('forbidden'))
      await forA({ records: both('x') }).expect(problem('forbidden', { scope: `produce:${b}` }))
      await forA({ records: [{ topic: 'nowhere' }] }).expect(problem('forbidden'))
      await forA({ settle }).expect(problem('forbidden', { scope: `read:${input} join:g` }))
      await forAda({ records: [{ topic: a, key: 'bob' }] }).expect(
        problem('forbidden', { scope: `produce:${a}/bob` }),
      )
      const own = { records: [{ topic: a, key: 'ada' }] }
      for (const [offset, send] of [forAda, forA].entries())
        assert.equal((await send(own).expect(201)).body.results[0].offset, offset)
      const worker = await keyWith(`read:${input}`, 'join:g')
      await worker({ settle }).expect(fields({ results: [] }))
    },
  )
})
