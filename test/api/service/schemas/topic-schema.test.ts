import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { createSynodClient } from 'synod-client'
import { WebSocket } from 'ws'
import { commandsAt } from '../../../cli/run-command.ts'
import { eventually } from '../../../support/eventually.ts'
import { pluck, upTo } from '../../../support/lists.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { test } from '../../../support/runner/tiers.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { startKafkaCluster } from '../../kafka/support/kafka-cluster.ts'
import { GZIPPED, produceRequest, recordBatch } from '../../kafka/support/record-batches.ts'
import { expectCommitted, WireProducer } from '../../kafka/support/wire-producer.ts'

const schema = { type: 'object', properties: { total: { type: 'number' } }, required: ['total'] }
const [GOOD, BAD] = [{ total: 1 }, { total: 'x' }]
const INVALID_RECORD = 87

test('a topic with a schema @long', async (t) => {
  const cluster = await startKafkaCluster(t)
  const { url, ports } = cluster
  const client = createSynodClient(url, { WebSocket, onWarning: () => {} })
  const run = commandsAt(url)
  const send = async (method: string, path: string, body: unknown, type = 'application/json') => {
    const text = typeof body === 'string' ? body : JSON.stringify(body)
    const response = await fetch(`${url}/v1/${path}`, {
      method,
      body: text,
      headers: { 'content-type': type },
    })
    return {
      ...((await response.json()) as { code: string; detail: string; errors: unknown }),
      status: response.status,
    }
  }
  const setSchema = (topic: string, schema: unknown) =>
    send('PATCH', `topics/${topic}`, { config: { schema } }, 'application/merge-patch+json')
  const stored = async (topic: string) =>
    pluck((await client.readPage(topic, { limit: 1_000 })).records, 'value')
  const refused = (call: Promise<unknown>, message: RegExp) =>
    assert.rejects(call, { code: 'schema-mismatch', message })

  await t.test('refuses a repeated member, whose other value some readers would get', async () => {
    await cluster.topic('twice', 1, { schema })
    for (const value of ['{"total":"x","total":1}', '{"total":1,"a":[{"b":{"c":1},"\\u0062":null}]}'])
      assert.match(
        (await send('POST', 'topics/twice/records', value)).detail,
        /two members with the same name/,
      )
    const tricky = String.raw`{"total":1,"a\":":"\\","__proto__":[{"total":":"},null]}`
    assert.equal((await send('POST', 'topics/twice/records', tricky)).status, 201)
  })

  await t.test('refuses whole batches, lines, transactions, values and schedules', async () => {
    await cluster.topic('all', 2, { schema, keyIndex: true })
    await cluster.topic('free')
    const records = [GOOD, BAD, {}].map((value, index) => ({ value, partition: index % 2 }))
    const problem = await send('POST', 'topics/all/batches', { records })
    assert.equal(
      problem.detail,
      "The record /records/1 does not match the schema of topic 'all': /total must be number.",
    )
    assert.deepEqual(problem.errors, [
      { index: 1, pointer: '/total', code: 'type', detail: 'must be number' },
      { index: 2, pointer: '/total', code: 'required', detail: 'is missing' },
    ])
    const lines = `${'{"total":1}\n'.repeat(1_500)}{}\n`
    assert.match(
      (await send('POST', 'topics/all/lines', lines, 'application/x-ndjson')).detail,
      /^Line 1501 does/,
    )
    await refused(
      client.transact([
        { topic: 'free', value: BAD },
        { topic: 'all', value: BAD },
      ]),
      /\/records\/1 /,
    )
    await refused(client.values('all').put('k', { value: BAD }), /\/total/)
    await refused(client.produceLater('all', { value: BAD }, { delayMs: 1 }), /\/total/)
    await refused(client.produce('all', [{ text: '{"total":1}' }]), /the value is text, not JSON/)
    assert.deepEqual([await stored('all'), await stored('free')], [[], []])
    assert.equal(
      (await send('POST', 'topics/all/lines', '{"total":1}\n', 'application/x-ndjson')).status,
      201,
    )
    await client.values('all').delete('k')
  })

  await t.test('refuses only the call that is wrong, of those that share a request', async () => {
    await cluster.topic('shared', 1, { schema })
    const calls = [GOOD, GOOD, BAD, GOOD].map((value) => client.produce('shared', [{ value }]))
    const outcomes = pluck(await Promise.allSettled(calls), 'status')
    assert.deepEqual(outcomes, ['fulfilled', 'fulfilled', 'rejected', 'fulfilled'])
  })

  await t.test('keeps the order of a session, although a large produce takes several turns', async (t) => {
    await cluster.topic('order', 1, { schema })
    const socket = new WebSocket(`${url}/v1/ws`, 'synod.v1.json')
    t.after(() => socket.terminate())
    await new Promise((resolve) => socket.once('open', resolve))
    for (const [total, count] of [3, 1, 3, 1].entries()) {
      const records = upTo(count).map(() => ({ value: { total, note: 'x'.repeat(count > 1 ? 270_000 : 0) } }))
      socket.send(JSON.stringify({ type: 'produce', id: String(total), topic: 'order', records }))
    }
    await eventually(async () => {
      const totals = []
      for await (const { value } of client.stream<typeof GOOD>('order')) totals.push(value.total)
      assert.deepEqual(totals, [0, 0, 0, 1, 2, 2, 2, 3])
    })
  })

  await t.test('refuses plain, compressed and transactional batches of Kafka', async () => {
    const topic = await cluster.topic('kafka', 1, { schema })
    const wire = await cluster.connect()
    const produce = async (...batch: Parameters<typeof recordBatch>) =>
      (await wire.call('Produce', produceRequest(topic, recordBatch(...batch)))).responses[0]!
        .partitionResponses[0]!
    const large = JSON.stringify({ total: 1, note: 'x'.repeat(2 ** 20) })
    for (const options of [{}, GZIPPED]) {
      const { errorCode, recordErrors } = await produce(
        ['{"total":1}', '{}', { key: 'gone' }, 'text'],
        options,
      )
      assert.equal(errorCode, INVALID_RECORD)
      assert.deepEqual(recordErrors, [
        {
          batchIndex: 1,
          batchIndexErrorMessage: "The record does not match the topic's schema: /total is missing.",
        },
        {
          batchIndex: 3,
          batchIndexErrorMessage: "The record does not match the topic's schema: the value is not JSON.",
        },
      ])
    }
    assert.match((await produce([large], GZIPPED)).errorMessage!, /has more than 1048576 bytes/)
    const producer = await WireProducer.start(wire, 'typed', 2)
    assert.equal(await producer.send(topic, '{}'), INVALID_RECORD)
    assert.equal(await producer.send(topic, '{"total":2}'), 0)
    assert.equal(await producer.end(true), 0)
    await expectCommitted(wire, topic, ['{"total":2}'])
  })

  await t.test('leaves alone what it accepted before: a retry, and a schedule', async () => {
    await cluster.topic('before')
    const produce = () => client.produce('before', [{ value: BAD }], { idempotencyKey: 'first' })
    await produce()
    const { schedule: name } = await client.produceLater('before', { value: BAD }, { delayMs: 3_600_000 })
    assert.equal((await setSchema('before', schema)).status, 200)
    assert.equal((await produce())[0]!.duplicate, true)
    await client.schedules('before').run(name)
    await eventually(async () => assert.deepEqual(await stored('before'), [BAD, BAD]))
    await setSchema('before', null)
    await client.produce('before', [{ value: BAD }])
  })

  await t.test('takes no dead letters, and refuses a redrive that does not match', async () => {
    for (const name of ['jobs', 'dead']) await cluster.topic(name)
    await assert.rejects(run('group create jobs g --set deadLetterTopic=all'), /which has a schema/)
    await run('group create jobs g --mode queue --set deadLetterTopic=dead')
    await client.produce('jobs', [{ value: BAD }])
    await setSchema('dead', schema)
    for await (const record of client.consume('jobs', { group: 'g' })) {
      record.fail({ park: true })
      break
    }
    assert.match(await run('group show jobs g'), /dead has a schema/)
    assert.deepEqual(await stored('dead'), [])
    await setSchema('dead', null)
    await eventually(async () => assert.deepEqual(await stored('dead'), [BAD]))
    await setSchema('jobs', schema)
    await assert.rejects(run('group redrive jobs g'), /Dead letter 0@0 is refused.*\/total must be number/)
  })

  await t.test(
    'gets it from a file, shows it, and keeps it and older records through a backup',
    async (t) => {
      const folder = tempDir(t)
      writeFileSync(`${folder}/order.json`, JSON.stringify(schema, null, 2))
      await run('topic create saved')
      await client.produce('saved', [{ value: BAD }])
      assert.equal(await run(`topic set saved schema=@${folder}/order.json`), 'Changed saved: schema={…}')
      assert.ok((await run('topic show saved')).endsWith(JSON.stringify(schema, null, 2)))
      await run(`topic export saved -o ${folder}/records`)
      await run(`backup create ${folder}/backup --topics saved`)
      await run('topic delete saved --yes')
      await run(`backup restore ${folder}/backup --topics saved`)
      assert.deepEqual(ports.topics.known('saved')!.config.schema, schema)
      assert.deepEqual(await stored('saved'), [BAD])
      await assert.rejects(run(`topic import saved ${folder}/records`), /\/total must be number/)
      const reordered = Object.fromEntries(Object.entries(schema).reverse())
      assert.equal((await send('PUT', 'topics/saved', { config: { schema: reordered } })).status, 200)
    },
  )

  await t.test('gets it from `synod apply`, which then finds nothing to change', async (t) => {
    const file = `${tempDir(t)}/synod.yaml`
    writeFileSync(file, JSON.stringify({ topics: { applied: { config: { schema } } } }))
    await run(`apply -f ${file}`)
    assert.deepEqual(ports.topics.known('applied')!.config.schema, schema)
    assert.doesNotMatch(await run(`apply -f ${file} --dry-run`), /applied/)
  })

  await t.test('refuses a bad schema before it is replicated, and survives a stored one', async () => {
    for (const bad of [{ type: 'text' }, { $ref: '#/none' }, { description: 'x'.repeat(33_000) }]) {
      assert.equal((await send('PUT', 'topics/bad', { config: { schema: bad } })).code, 'invalid-config')
      assert.equal((await setSchema('free', bad)).code, 'invalid-config')
    }
    assert.equal(
      (await send('PUT', 'topics/bad', '{"config":{"schema":{"minimum":1e999}}}')).code,
      'invalid-config',
    )
    assert.deepEqual(
      [ports.topics.known('bad'), ports.topics.known('free')!.config.schema],
      [undefined, null],
    )
    await cluster.topic('broken', 1, { schema: { $ref: '#/none' } })
    await refused(client.produce('broken', [{ value: 1 }]), /cannot be checked/)
  })

  await t.test('is compiled once by a PUT that changes the topic', async (t) => {
    await cluster.topic('changed')
    const { mock } = t.mock.method(Ajv2020.prototype, 'compile')
    assert.equal((await send('PUT', 'topics/changed', { config: { schema } })).status, 200)
    assert.equal(mock.callCount(), 1)
  })

  await t.test('serves others while it checks a costly batch', async () => {
    await cluster.topic('costly', 1, { schema: { not: { pattern: '^(a+)+$' } } })
    const records = upTo(1_000).map(() => ({ value: 'a'.repeat(90).padEnd(1_000, '!') }))
    let isDone = false
    const costly = send('POST', 'topics/costly/batches', { records }).finally(() => (isDone = true))
    let servedCount = 0
    for (; !isDone; servedCount++)
      assert.equal((await send('POST', 'topics/shared/records', BAD)).status, 422)
    assert.equal((await costly).status, 201)
    assert.ok(servedCount > 5, `${servedCount} requests were served meanwhile.`)
  })

  await t.test('bounds the schemas of all topics together', async () => {
    const config = { schema: { examples: upTo(16_000).fill(0) } }
    const create = (name: string) =>
      ports.topics.create(name, { partitions: 1, replicationFactor: 1, config }, BY_OPERATOR)
    for (const index of upTo(30)) await create(`large-${index}`)
    await assert.rejects(create('last'), /The schemas of all topics would take more than/)
    await setSchema('large-0', null)
    await create('last')
  })
})
