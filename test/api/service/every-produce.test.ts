import assert from 'node:assert/strict'

import { hashPartition } from '../../../src/services/log/port/partitioner.ts'
import { eventually } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { failWith, gate } from '../http/support/test-ports.ts'
import { PRODUCE_WAYS, type ProduceWay, type Sent } from './ways.ts'
import { openScenes, type Scene } from './scene.ts'
import { test } from '../../support/runner/tiers.ts'

type Produce = (record: Sent['record'], options?: Omit<Sent, 'record'>) => ReturnType<ProduceWay>

const X = { text: 'x' }
const producer = (epoch: number, seq: number) => ({ producer: { id: 'till-3', epoch, seq } })

/** Each case gets a new topic of 6 partitions that takes records of up to 100 bytes, and a key that may produce to it. */
const CASES: Readonly<Record<string, (produce: Produce, scene: Scene) => Promise<void>>> = {
  async 'a record keeps its value, key, headers, content type and time'(produce, { log, topic }) {
    const timestamp = '2026-01-31T12:00:00.500Z'
    const about = { key: '€ 1', headers: { trace: 'abc' }, contentType: 'image/png', timestamp, partition: 1 }
    assert.deepEqual(await produce({ ...about, base64: '/wAK' }), {
      receipt: { topic: topic.name, partition: 1, offset: 0, timestamp, duplicate: false },
    })
    assert.deepEqual(log.appends[0]!.records, [
      {
        form: 'bytes',
        value: Buffer.from([255, 0, 10]),
        key: '€ 1',
        headers: [['trace', 'abc']],
        contentType: 'image/png',
        timestampMs: Date.parse(timestamp),
      },
    ])
  },

  async 'a value with a JSON type is stored byte for byte as JSON, and must be valid'(produce, { log }) {
    const text = '{ "big": 12345678901234567890, "b":1.10, "b":2 }'
    await produce({ text, contentType: 'application/json' })
    assert.equal((await produce({ text: '{"a": ', contentType: 'application/json' })).problem?.status, 400)
    const stored = log.appends.flatMap(({ records }) => records)
    assert.deepEqual(
      stored.map(({ form, value }) => [form, String(value)]),
      [['json', text]],
    )
  },

  async 'the partition is explicit, else by key, else by producer, else in rotation'(produce, { log }) {
    await produce({ ...X, partition: 4, key: 'a' })
    await produce({ ...X, key: 'é' })
    await produce(X, producer(0, 0))
    for (let turn = 0; turn < 6; turn++) await produce(X)
    const partitions = pluck(log.appends, 'partition')
    assert.deepEqual(partitions.slice(0, 3), [
      4,
      hashPartition('murmur2', 'é', 6),
      hashPartition('murmur2', 'till-3', 6),
    ])
    assert.equal(new Set(partitions.slice(3)).size, 6)
  },

  async 'acks reaches the log'(produce, { log }) {
    await produce(X, { acks: 'all' })
    await produce(X)
    assert.equal((await produce(X, { acks: 'none' })).problem?.status, 400)
    assert.deepEqual(pluck(log.appends, 'acks'), ['all', 'majority'])
  },

  async 'a producer learns of duplicates, gaps and newer epochs'(produce) {
    const { receipt } = await produce(X, producer(5, 0))
    assert.deepEqual(await produce(X, producer(5, 0)), { receipt: { ...receipt, duplicate: true } })
    const { problem } = await produce(X, producer(5, 3))
    assert.deepEqual([problem?.code, problem?.['expectedSeq']], ['sequence-gap', 1])
    assert.equal((await produce(X, producer(4, 0))).problem?.code, 'producer-fenced')
  },

  async 'the topic limits the size of a record, key and headers counted'(produce, { log }) {
    const text = 'x'.repeat(100)
    for (const more of [{ key: 'k' }, { headers: { a: '' } }])
      assert.equal((await produce({ text, ...more })).problem?.code, 'record-too-large')
    assert.equal((await produce({ ...X, key: 'k'.repeat(4_097) })).problem?.status, 400)
    assert.equal(log.appends.length, 0)
    assert.equal((await produce({ text })).receipt?.offset, 0)
  },

  async 'a missing topic or partition is rejected, with a hint'(produce, { topic, log, url }) {
    assert.equal((await produce({ ...X, partition: 6 })).problem?.code, 'partition-not-found')
    const name = `${topic.name}x`
    const { problem } = await produce(X, { topic: name })
    assert.equal(problem?.code, 'topic-not-found')
    assert.ok(problem.hint.includes(`Did you mean '${topic.name}'?`), problem.hint)
    assert.ok(problem.hint.includes(`-X PUT ${url}/v1/topics/${name}`), problem.hint)
    assert.equal(log.appends.length, 0)
  },

  async 'a schema refuses a value that does not match, and names its field'(produce, { ports, topic, log }) {
    await ports.topics.change(topic.name, { schema: { properties: { total: { type: 'number' } } } })
    const json = (text: string) => produce({ text, contentType: 'application/json' })
    const { problem } = await json('{"total":"1"}')
    assert.deepEqual([problem?.code, problem?.status], ['schema-mismatch', 422])
    assert.match(problem!.detail, /: \/total must be number\.$/)
    assert.equal((await produce(X)).problem?.code, 'schema-mismatch')
    assert.equal(log.appends.length, 0)
    assert.equal((await json('{"total":1}')).receipt?.offset, 0)
  },

  async 'a closed topic takes nothing'(produce, { ports, topic }) {
    await ports.topics.change(topic.name, { closed: true })
    assert.equal((await produce(X)).problem?.code, 'topic-closed')
  },

  async 'an unknown outcome is retryable only for a producer'(produce, { log }) {
    log.beforeAppend = failWith('outcome-unknown', 'Timed out.')
    const problems = [(await produce(X)).problem, (await produce(X, producer(0, 0))).problem]
    assert.deepEqual(
      problems.map((problem) => [problem?.code, problem?.sideEffects, problem?.retryable]),
      [
        ['outcome-unknown', 'possible', false],
        ['outcome-unknown', 'possible', true],
      ],
    )
  },

  async 'a log that never responds ends in an unknown outcome'(produce, { log }) {
    log.beforeAppend = () => new Promise(() => {})
    assert.equal((await produce(X)).problem?.code, 'outcome-unknown')
  },

  async 'an internal error is logged, and reveals no details'(produce, { log, logged }) {
    log.beforeAppend = () => Promise.reject(new TypeError('secret of the inside'))
    const { problem } = await produce(X)
    assert.equal(problem?.code, 'internal')
    assert.doesNotMatch(JSON.stringify(problem), /secret/)
    assert.deepEqual(pluck(logged.splice(0), 'requestId'), [problem.requestId])
  },

  async 'a caller without the right does not learn whether the topic exists'(produce, { ports, t }) {
    t.mock.method(ports.topics, 'known', () => undefined)
    const find = t.mock.method(ports.topics, 'find')
    assert.equal((await produce(X, { topic: 'foreign' })).problem?.code, 'forbidden')
    assert.equal(find.mock.callCount(), 0)
  },

  async 'a key that is revoked while its topic is looked up stores nothing'(produce, scene) {
    const { ports, topic, log, t, service } = scene
    const { held, release } = gate()
    t.mock.method(ports.topics, 'known', () => undefined)
    const find = t.mock.method(ports.topics, 'find', () => held.then(() => topic))
    const pending = produce(X)
    await eventually(() => assert.equal(find.mock.callCount(), 1))
    await scene.revoke()
    release()
    assert.equal((await pending).problem?.code, 'unauthenticated')
    await eventually(() => assert.equal(service.pools.bodies.used, 0))
    assert.equal(log.appends.length, 0)
  },
}

for (const [wayName, way] of Object.entries(PRODUCE_WAYS))
  test(`produce by ${wayName}${['batch', 'session (JSON)'].includes(wayName) ? '' : ' @long'}`, async (t) => {
    // The service waits one second longer than this, and an ingest does not retry.
    const impatient = { produceTimeoutMs: -900 }
    const newScene = await openScenes(t)
    for (const [name, run] of Object.entries(CASES))
      await t.test(name, async (t) => {
        const options = /unknown outcome/.test(name) ? impatient : {}
        const scene = await newScene(t, 'produce', {
          partitions: 6,
          config: { maxRecordBytes: 100 },
          options,
        })
        await run((record, more) => way(scene, { record, ...more }), scene)
      })
  })
