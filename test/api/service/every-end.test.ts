import assert from 'node:assert/strict'

import { textRecord } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { BY_OPERATOR, CLUSTER_OWNER } from '../../support/operator.ts'
import { test } from '../../support/runner/tiers.ts'
import { gate } from '../http/support/test-ports.ts'
import { openScenes, type Scene } from './scene.ts'
import { READ_WAYS, type Wanted } from './ways.ts'

const { record: _, ...WAYS } = READ_WAYS

/** Reads to the end in every way at once. `expect` takes what each must have got: the offsets, and then the end or the problem's code. */
function readAll(scene: Scene, wanted: Partial<Wanted>) {
  const reads = Object.entries(WAYS).map(async ([name, way]) => {
    const { records, end, problem } = await way(scene, { from: 'earliest', count: Infinity, ...wanted })
    return [name, [...pluck(records, 'offset'), end ?? problem?.code]] as const
  })
  return {
    async expect(...expected: (number | string)[]) {
      for (const [name, got] of await Promise.all(reads)) assert.deepEqual(got, expected, name)
    },
  }
}

function put({ log, topic }: Scene, keys: string, partition = 0) {
  return log.put(
    topic,
    partition,
    keys.split('').map((key) => ({ key, value: 'x' })),
  )
}

function setClosed({ ports, topic }: Scene, closed: boolean) {
  return ports.topics.change(topic.name, { closed })
}

function allWait({ log }: Scene) {
  return eventually(() => assert.ok(log.waitingCount >= Object.keys(WAYS).length))
}

/** Appends one record in a transaction, and returns the function that ends it. */
async function openTransaction({ log, topic, ports: { transactions } }: Scene) {
  const request = {
    id: topic.name,
    owner: CLUSTER_OWNER,
    holder: { group: 'test', caller: '', isAdmin: true },
  }
  const times = { timeoutMs: 60_000, expiryMs: 600_000, previous: undefined }
  const producer = { ...request, ...(await transactions.init({ ...request, ...times })) }
  const transaction = await transactions.enlist(producer, [topic.partitions[0]!.group])
  const terms = { idempotency: undefined, expectedOffset: undefined, acks: 'majority' } as const
  await log.append({ topic, partition: 0, records: [textRecord('x')], transaction, ...terms })
  return (isCommit: boolean) => transactions.end(producer, { isCommit, serial: transaction.serial })
}

const CASES: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async 'until takes every form of from, also inside a batch'(scene) {
    await put(scene, 'abcd')
    for (const until of ['2', '0@2', '-2']) await readAll(scene, { until }).expect(0, 1, 'until')
    await readAll(scene, { from: '3', until: 'latest' }).expect(3, 'until')
    for (const until of ['1h', 'earliest']) await readAll(scene, { until }).expect('until')
    for (const until of ['soon', '2999-01-01T00:00:00Z'])
      await readAll(scene, { until }).expect('invalid-offset')
  },

  async 'a read waits for an end that does not exist yet, unless the topic is closed'(scene) {
    const [near, far] = [readAll(scene, { until: '2' }), readAll(scene, { until: '9' })]
    await allWait(scene)
    await put(scene, 'abc')
    await near.expect(0, 1, 'until')
    await setClosed(scene, true)
    await far.expect(0, 1, 2, 'closed')
  },

  async 'waiting readers end when the topic is closed, and later ones too'(scene) {
    await put(scene, 'ab')
    const waiting = readAll(scene, {})
    await allWait(scene)
    await setClosed(scene, true)
    await waiting.expect(0, 1, 'closed')
    await readAll(scene, { from: 'latest' }).expect('closed')
  },

  async 'a selection ends although the last records do not match'(scene) {
    await put(scene, 'abb')
    const selections = [{ keys: ['a'] }, { filter: 'key:a' }]
    for (const selection of selections)
      await readAll(scene, { selection, until: 'latest' }).expect(0, 'until')
    const waiting = selections.map((selection) => readAll(scene, { selection }))
    await allWait(scene)
    await put(scene, 'bb')
    await setClosed(scene, true)
    for (const each of waiting) await each.expect(0, 'closed')
  },

  async 'an append that is on its way when a reader gets the end is refused, until the topic is reopened'(
    scene,
  ) {
    const { held, release } = gate()
    scene.log.beforeAppend = () => held
    const terms = { idempotency: undefined, expectedOffset: undefined, acks: 'majority' } as const
    const late = scene.log.append({ topic: scene.topic, partition: 0, records: [textRecord('x')], ...terms })
    await setClosed(scene, true)
    await readAll(scene, {}).expect('closed')
    release()
    await assert.rejects(late, { code: 'topic-closed' })
    await setClosed(scene, false)
    await put(scene, 'a')
    await setClosed(scene, true)
    await readAll(scene, {}).expect(0, 'closed')
  },

  async 'the end of a closed topic waits for an open transaction, and until=latest does not'(scene) {
    for (const isCommit of [false, true]) {
      await setClosed(scene, false)
      const end = await openTransaction(scene)
      await setClosed(scene, true)
      await readAll(scene, { until: 'latest' }).expect('until')
      await eventually(() => assert.equal(scene.log.waitingCount, 0))
      const waiting = readAll(scene, {})
      await allWait(scene)
      await end(isCommit)
      await waiting.expect(...(isCommit ? [2] : []), 'closed')
    }
  },

  async 'a cursor as the end leaves out added partitions, and is refused by a recreated topic'(scene) {
    const { ports, topic, url, headers } = scene
    await put(scene, 'a')
    const response = await fetch(`${url}/v1/topics/${topic.name}/records?until=latest`, { headers })
    const { until } = (await response.json()) as { until: string }
    await put(
      {
        ...scene,
        topic: await ports.topics.alter(topic.name, { partitions: 2, config: {} }, undefined, BY_OPERATOR),
      },
      'b',
      1,
    )
    await readAll(scene, { until }).expect(0, 'until')
    await ports.topics.delete(topic.name, undefined, BY_OPERATOR)
    await ports.topics.add(topic.name, 2)
    await readAll(scene, { until }).expect('invalid-cursor')
  },

  async 'until=tombstone ends a read of one key, wherever it starts'(scene) {
    const wanted = { selection: { keys: ['a'] }, until: 'tombstone' }
    await put(scene, 'ab')
    const waiting = readAll(scene, wanted)
    await allWait(scene)
    const records = [
      { key: 'b' },
      { key: 'a', text: 'x' },
      { key: 'a' },
      { key: 'b' },
      { key: 'a', text: 'late' },
    ]
    const terms = { idempotency: undefined, expectedOffset: undefined, acks: 'majority' } as const
    await scene.log.append({
      topic: scene.topic,
      partition: 0,
      ...terms,
      records: records.map(({ key, text }) => ({
        ...textRecord(text ?? ''),
        key,
        ...(text === undefined && { form: 'tombstone' as const }),
      })),
    })
    await waiting.expect(0, 3, 'until')
    await readAll(scene, { ...wanted, from: '3' }).expect(3, 'until')
    for (const from of ['4', '5', '6']) await readAll(scene, { ...wanted, from }).expect('until')
    await setClosed(scene, true)
    await readAll(scene, { ...wanted, selection: { keys: ['c'] } }).expect('closed')
    for (const selection of [
      {},
      { keys: ['a', 'b'] },
      { keys: ['a'], keyPrefixes: ['b'] },
      { keys: ['a'], filter: 'x' },
    ])
      await readAll(scene, { ...wanted, selection }).expect('invalid-parameter')
  },

  async 'an EventSource keeps its end when it reconnects, and is stopped after it'(scene) {
    const get = (id = '') =>
      fetch(`${scene.url}/v1/topics/${scene.topic.name}/events?until=latest`, {
        headers: { ...scene.headers, 'Last-Event-ID': id },
      })
    const idsOf = async (id?: string) => (await (await get(id)).text()).match(/(?<=^id: ).*/gm)!
    await put(scene, 'ab')
    const ids = await idsOf()
    await put(scene, 'c')
    assert.deepEqual(await idsOf(ids[1]), ids.slice(1))
    // A trim after the last record has lost nothing for this reader.
    await scene.log.trim(scene.topic, 0, 3)
    assert.doesNotMatch(await (await get(ids[2])).text(), /reset/)
    assert.equal((await get(ids[3])).status, 204)
  },
}

test('every way to read reports its end @long', async (t) => {
  const newScene = await openScenes(t)
  for (const [name, run] of Object.entries(CASES))
    await t.test(name, async (t) => run(await newScene(t, 'read')))
})
