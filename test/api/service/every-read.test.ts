import { CLUSTER_OWNER } from '../../support/operator.ts'
import assert from 'node:assert/strict'

import { encodeCursor } from '../../../src/api/service/read/cursor.ts'
import { topicId } from '../../../src/base/ids.ts'
import type { Selection } from '../../../src/services/log/port/selection.ts'
import { textRecord } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { gate } from '../http/support/test-ports.ts'
import { openScenes, type Scene } from './scene.ts'
import { READ_WAYS, type ReadWay, type Wanted } from './ways.ts'
import { test } from '../../support/runner/tiers.ts'

interface Case {
  /** The ways that cannot express this case. */
  readonly except?: readonly (keyof typeof READ_WAYS)[]
  run(read: (wanted: Wanted) => ReturnType<ReadWay>, scene: Scene): Promise<void>
}

/** Stores records in batches of one, so that a trim can end at any of them. */
async function put({ log, topic }: Scene, count: number): Promise<void> {
  for (let index = 0; index < count; index++) await log.put(topic, 0, [{ value: 'x' }])
}

/** Two batches. The values have `n`, which is the offset. */
async function putKeyed({ log, topic }: Scene): Promise<void> {
  const keys = ['ada', 'bob', undefined, 'ada', Buffer.of(255), 'adam', 'bob', 'ada', 'eve']
  const records = keys.map((key, n) => ({ key, value: JSON.stringify({ n }) }))
  for (const part of [records.slice(0, 5), records.slice(5)]) await log.put(topic, 0, part)
}

function cursorAt(id: Scene['topic']['id'], offset: number): string {
  const positions = new Map([[0, offset]])
  return `cursor:${encodeCursor({ term: id, isWholeTopic: true, positions, firstPartition: 0 })}`
}

/** Each case gets a new topic of one partition, and a key that may read it. */
const CASES: Readonly<Record<string, Case>> = {
  'a record comes back with its value, key, headers, content type and time': {
    async run(read, { log, topic }) {
      const timestamp = '2026-01-31T12:00:00.500Z'
      const about = { key: '€ 1', contentType: 'image/png' }
      const value = Buffer.from([255, 0, 10])
      const timestampMs = Date.parse(timestamp)
      await log.put(topic, 0, [{ ...about, form: 'bytes', value, headers: [['trace', 'abc']], timestampMs }])
      assert.deepEqual((await read({ from: '0' })).records, [
        {
          topic: topic.name,
          partition: 0,
          offset: 0,
          timestamp,
          ...about,
          base64: '/wAK',
          headers: { trace: 'abc' },
        },
      ])
    },
  },

  'null headers, a found form, a long batch and the largest record come back': {
    except: ['record'],
    async run(read, { log, topic }) {
      const stack = 's'.repeat(100_000)
      const headers = [
        ['none', null],
        ['a b\r\n', stack],
        ['both', null],
        ['both', 'x'],
      ] as const
      const fillers = Array.from({ length: 1_500 }, () => ({ value: '' }))
      const text = 'x'.repeat(10 * 1024 * 1024)
      await log.put(topic, 0, [...fillers, { form: 'unknown', value: '{"a":1}', headers }, { value: text }])
      const [first] = (await read({ from: '1500' })).records
      assert.deepEqual(
        [first!['value'], first!['headers']],
        [{ a: 1 }, { none: null, 'a b\r\n': stack, both: 'x' }],
      )
      const [large] = (await read({ from: '1501' })).records
      assert.ok(large!['text'] === text || large!['size'] === text.length)
    },
  },

  'a transaction shows only after its commit, and its marker is a gap': {
    except: ['record'],
    async run(read, { log, topic, ports: { transactions } }) {
      const holder = { group: 'test', caller: '', isAdmin: true }
      const request = { id: topic.name, owner: CLUSTER_OWNER, holder }
      const producer = {
        ...request,
        ...(await transactions.init({
          ...request,
          timeoutMs: 60_000,
          expiryMs: 600_000,
          previous: undefined,
        })),
      }
      for (const isCommit of [false, true]) {
        const transaction = await transactions.enlist(producer, [topic.partitions[0]!.group])
        const terms = { idempotency: undefined, expectedOffset: undefined, acks: 'majority' } as const
        await log.append({ topic, partition: 0, records: [textRecord('x')], transaction, ...terms })
        const reading = isCommit ? read({ from: '2' }) : undefined
        await transactions.end(producer, { isCommit, serial: transaction.serial })
        if (reading) assert.deepEqual(pluck((await reading).records, 'offset'), [2])
      }
      for (const from of ['earliest', '-1'])
        assert.deepEqual(pluck((await read({ from })).records, 'offset'), [2])
    },
  },

  'a read can begin inside a batch, and continues in order without a gap': {
    async run(read, { log, topic }) {
      for (const _ of [1, 2]) await log.put(topic, 0, [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
      assert.deepEqual(pluck((await read({ from: '1', count: 5 })).records, 'offset'), [1, 2, 3, 4, 5])
    },
  },

  'every form of from is resolved': {
    except: ['record'],
    async run(read, scene) {
      await put(scene, 2)
      const beforeMs = Date.now()
      await eventually(() => assert.ok(Date.now() > beforeMs + 1))
      const time = new Date(beforeMs + 1).toISOString()
      await put(scene, 3)
      const forms = { earliest: 0, '0@1': 1, [`${time}`]: 2, '-2': 3, [cursorAt(scene.topic.id, 4)]: 4 }
      for (const [from, offset] of Object.entries(forms))
        assert.equal((await read({ from })).records[0]?.offset, offset, from)
      for (const from of ['seven', '1@2']) {
        const { problem } = await read({ from })
        assert.equal(problem?.code, 'invalid-offset')
        assert.match(problem.hint, /earliest/)
      }
      assert.equal((await read({ from: 'cursor:abc' })).problem?.code, 'invalid-cursor')
    },
  },

  'a trimmed or future offset is an error that says where the log is': {
    async run(read, scene) {
      await put(scene, 5)
      await scene.log.trim(scene.topic, 0, 3)
      const [trimmed, future] = [(await read({ from: '2' })).problem, (await read({ from: '6' })).problem]
      assert.deepEqual([trimmed?.code, trimmed?.status, trimmed?.['logStart']], ['offset-trimmed', 410, 3])
      assert.deepEqual(
        [future?.code, future?.status, future?.['highWatermark']],
        ['offset-out-of-range', 416, 5],
      )
    },
  },

  'a trimmed cursor never skips records in silence': {
    except: ['record'],
    async run(read, scene) {
      await put(scene, 5)
      await scene.log.trim(scene.topic, 0, 3)
      const { problem, lost, records } = await read({ from: cursorAt(scene.topic.id, 1) })
      if (problem === undefined) assert.deepEqual([lost, records[0]?.offset], [2, 3])
      else assert.equal(problem.code, 'offset-trimmed')
    },
  },

  'the cursor of another topic is rejected': {
    // An EventSource cannot choose another cursor, so it gets a reset.
    except: ['record', 'events'],
    async run(read) {
      assert.equal((await read({ from: cursorAt(topicId('other'), 0) })).problem?.code, 'topic-deleted')
    },
  },

  'a missing topic is rejected, with a hint': {
    async run(read, { topic }) {
      const { problem } = await read({ from: '0', topic: `${topic.name}x` })
      assert.equal(problem?.code, 'topic-not-found')
      assert.ok(problem.hint.includes(`Did you mean '${topic.name}'?`), problem.hint)
    },
  },

  'a named partition is the only one that is read, and must exist': {
    except: ['topic page'],
    async run(read, { ports, log, topic }) {
      const grown = await ports.topics.change(topic.name, {}, 2)
      for (const partition of [0, 1, 0, 1]) await log.put(grown, partition, [{ value: 'x' }])
      assert.deepEqual(
        pluck((await read({ from: '0', partition: 1, count: 2 })).records, 'partition'),
        [1, 1],
      )
      assert.equal((await read({ from: '0', partition: 2 })).problem?.code, 'partition-not-found')
    },
  },

  'a reader at the end gets the next record': {
    except: ['record'],
    async run(read, scene) {
      await put(scene, 1)
      const pending = read({ from: 'latest' })
      await eventually(() => assert.equal(scene.log.waitingCount, 1))
      await put(scene, 1)
      assert.deepEqual(pluck((await pending).records, 'offset'), [1])
    },
  },

  'a reader of the whole topic gets a record of a partition that is added while it waits': {
    except: ['record', 'partition page'],
    async run(read, { ports, log, topic }) {
      const pending = read({ from: 'latest' })
      await eventually(() => assert.equal(log.waitingCount, 1))
      await log.put(await ports.topics.change(topic.name, {}, 2), 1, [{ value: 'x' }])
      assert.deepEqual(pluck((await pending).records, 'partition'), [1])
    },
  },

  'a client that leaves releases all that it held': {
    except: ['record'],
    async run(read, { log, ports, service }) {
      const leaving = new AbortController()
      const pending = read({ from: 'latest', signal: leaving.signal })
      await eventually(() => assert.equal(log.waitingCount, 1))
      leaving.abort()
      await assert.rejects(pending)
      const held = () => [log.waitingCount, ports.topics.watchers.size, service.pools.readers.used]
      await eventually(() => assert.deepEqual(held(), [0, 0, 0]))
    },
  },

  'a selection returns the records that match, and no others': {
    except: ['record'],
    async run(read, scene) {
      await putKeyed(scene)
      const expected: [Selection, number[]][] = [
        [{ keys: ['ada'] }, [0, 3, 7]],
        [{ keys: ['eve', 'bob'], keysBase64: ['/w=='] }, [1, 4, 6, 8]],
        [{ keyPrefixes: ['ad'], keys: ['eve'] }, [0, 3, 5, 7, 8]],
        [{ filter: 'n>1 -key:bob' }, [2, 3, 4, 5, 7, 8]],
        [{ keys: ['ada'], filter: 'n>0' }, [3, 7]],
      ]
      for (const [selection, offsets] of expected) {
        const { records } = await read({ from: 'earliest', selection, count: offsets.length })
        assert.deepEqual(pluck(records, 'offset'), offsets, JSON.stringify(selection))
      }
    },
  },

  'with a selection, the last N records are the last N that match': {
    except: ['record'],
    async run(read, scene) {
      await putKeyed(scene)
      const last = async (from: string, count: number) =>
        pluck((await read({ from, selection: { keys: ['ada'] }, count })).records, 'offset')
      assert.deepEqual(
        [await last('-2', 2), await last('-50', 3)],
        [
          [3, 7],
          [0, 3, 7],
        ],
      )
    },
  },

  'a reader with a selection waits for a record that matches': {
    except: ['record'],
    async run(read, { log, topic }) {
      for (const selection of [{ keys: ['ada'] }, { keyPrefixes: ['a'] }]) {
        const pending = read({ from: 'latest', selection })
        await eventually(() => assert.equal(log.waitingCount, 1))
        await log.put(topic, 0, [{ key: 'bob', value: 'x' }])
        const offset = await log.put(
          topic,
          0,
          ['eve', 'ada'].map((key) => ({ key, value: 'x' })),
        )
        assert.deepEqual(pluck((await pending).records, 'offset'), [offset + 1])
        await eventually(() => assert.equal(log.waitingCount, 0))
      }
    },
  },

  'a bad selection is rejected with a hint': {
    except: ['record'],
    async run(read) {
      const bad: [Selection, RegExp][] = [
        [{ filter: 'a OR b' }, /There is no OR/],
        [{ keysBase64: ['a b'] }, /%2B/],
        [{ keyPrefixes: [''] }, /leave the prefix out/],
        [{ keys: Array.from({ length: 100 }, (_, n) => `${n}`), keysBase64: ['/w'] }, /at most 100/],
      ]
      for (const [selection, hint] of bad) {
        const { problem } = await read({ from: '0', selection })
        assert.equal(problem?.code, 'invalid-parameter')
        assert.match(problem.hint, hint)
      }
    },
  },

  'a caller without the right does not learn whether the topic exists': {
    async run(read, { ports, t }) {
      const find = t.mock.method(ports.topics, 'find')
      assert.equal((await read({ from: '0', topic: 'foreign' })).problem?.code, 'forbidden')
      assert.equal(find.mock.callCount(), 0)
    },
  },

  'a key that is revoked while the log is read gets no record': {
    async run(read, scene) {
      await put(scene, 1)
      const { held, release } = gate()
      scene.log.beforeRead = () => held
      const pending = read({ from: '0' })
      await eventually(() => assert.equal(scene.log.reads.length, 1))
      await scene.revoke()
      release()
      const { problem, records } = await pending
      assert.deepEqual([problem?.code, records], ['unauthenticated', []])
    },
  },

  'a key that is revoked while it waits gets the error at once': {
    except: ['record'],
    async run(read, scene) {
      const pending = read({ from: 'latest' })
      await eventually(() => assert.equal(scene.log.waitingCount, 1))
      await scene.revoke()
      assert.equal((await pending).problem?.code, 'unauthenticated')
    },
  },
}

for (const [wayName, way] of Object.entries(READ_WAYS))
  test(`read by ${wayName}${['topic page', 'session (JSON)'].includes(wayName) ? '' : ' @long'}`, async (t) => {
    const newScene = await openScenes(t)
    for (const [name, each] of Object.entries(CASES))
      if (each.except?.includes(wayName as keyof typeof READ_WAYS) !== true)
        await t.test(name, async (t) => {
          const scene = await newScene(t, 'read')
          await each.run((wanted) => way(scene, wanted), scene)
        })
  })

test('every way reads across the gaps that compaction leaves @long', async (t) => {
  const config = { cleanup: 'compact', compactAfterMs: 0, compactWithinMs: 1_000 } as const
  const scene = await (await openScenes(t))(t, 'read', { config })
  const { log, ports, topic, url, headers } = scene
  await log.put(
    topic,
    0,
    ['a', 'b', 'a', 'c', 'c', 'a', 'd'].map((key) => ({ key, value: 'x' })),
  )
  const { record, ...ways } = READ_WAYS
  await eventually(
    async () => assert.equal((await record(scene, { from: '0' })).problem?.code, 'record-removed'),
    { timeoutMs: 30_000 },
  )
  for (const [name, way] of Object.entries(ways)) {
    const offsets = async (wanted: Wanted) => pluck((await way(scene, wanted)).records, 'offset')
    assert.deepEqual(await offsets({ from: 'earliest', count: 4 }), [1, 4, 5, 6], name)
    assert.deepEqual(await offsets({ from: '2', count: 3 }), [4, 5, 6], name)
    assert.deepEqual(await offsets({ from: '-2', count: 2, selection: { keys: ['a', 'b'] } }), [1, 5], name)
  }
  assert.deepEqual(pluck((await record(scene, { from: '4', count: 3 })).records, 'offset'), [4, 5, 6])

  const page = () => fetch(`${url}/v1/topics/${topic.name}/partitions/0/records?from=0&until=3`, { headers })
  assert.equal((await page()).headers.get('etag'), null)
  await ports.topics.change(topic.name, { cleanup: 'delete' })
  // The same range had three records before.
  assert.match((await page()).headers.get('etag')!, /-0-3-1"$/)
})

test('the response of one record carries any header name, and omits what is too large for its head', async (t) => {
  const { log, topic, url, headers } = await (await openScenes(t))(t, 'read')
  await log.put(topic, 0, [
    {
      value: 'x',
      headers: [
        ['none', null],
        ['a: b\r\n', 'c'],
      ],
    },
    { value: 'x', key: 'k'.repeat(5_000), headers: [['stack', 's'.repeat(20_000)]] },
  ])
  const headOf = async (offset: number) =>
    (await fetch(`${url}/v1/topics/${topic.name}/partitions/0/records/${offset}`, { headers })).headers
  assert.equal((await headOf(0)).get('record-headers-base64'), 'none, a%3A%20b%0D%0A=Yw==')
  assert.equal((await headOf(1)).get('record-omitted'), 'key, headers')
})
