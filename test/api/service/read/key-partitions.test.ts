import assert from 'node:assert/strict'

import { SynodError } from '../../../../src/base/errors.ts'
import { hashPartition } from '../../../../src/services/log/port/partitioner.ts'
import { eventually } from '../../../support/eventually.ts'
import { pluck } from '../../../support/lists.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { test } from '../../../support/runner/tiers.ts'
import { openScenes, type Scene } from '../scene.ts'
import { READ_WAYS } from '../ways.ts'

const INDEXED = { partitions: 3, config: { keyIndex: true } }
/** A key of each partition. */
const [ANN, BOB, EVE] = [0, 1, 2].map((partition) =>
  'abcdefghijklmnop'.split('').find((key) => hashPartition('murmur2', key, 3) === partition),
) as [string, string, string]
const WAYS = ['topic page', 'NDJSON stream', 'events', 'simple WebSocket', 'session (JSON)'] as const

const put = ({ log, topic }: Scene, partition: number, key: string, value: string) =>
  log.put(topic, partition, [{ key, value }])
/** The partitions that were read since the last call. */
const partitionsRead = ({ log }: Scene) => new Set(pluck(log.reads.splice(0), 'partition'))
const textsOf = (records: readonly Record<string, unknown>[]) => (pluck(records, 'text') as string[]).sort()

async function pageOf({ url, topic, headers }: Scene, query: string) {
  const response = await fetch(`${url}/v1/topics/${topic.name}/records?${query}`, { headers })
  assert.equal(response.status, 200)
  const { records, cursor } = (await response.json()) as { records: { text: string }[]; cursor: string }
  return { texts: textsOf(records), from: `cursor:${cursor}` }
}

test('a reader of an indexed key follows its partition, and all once the index was off @long', async (suite) => {
  const open = await openScenes(suite)
  for (const way of WAYS)
    await suite.test(way, async (t) => {
      const scene = await open(t, 'read', INDEXED)
      const { log, ports, topic, service } = scene
      const grants = [`read:${topic.name}/${BOB}` as const]
      const user = await ports.access.createApiKey(
        { name: `user-${topic.name}`, grants, limits: {}, expiresAtMs: undefined },
        BY_OPERATOR,
      )
      await put(scene, 0, ANN, 'trimmed')
      await log.trim(topic, 0, 1)
      await put(scene, 1, BOB, 'before')
      const asUser = { ...scene, headers: { Authorization: `Bearer ${user.text}` } }
      const reading = READ_WAYS[way](asUser, { from: '-5', count: Infinity })
      await eventually(() => assert.equal(log.waitingCount, 1))
      await ports.topics.change(topic.name, { maxRecordBytes: 100_000 })
      assert.deepEqual(partitionsRead(scene), new Set([1]))
      assert.equal(service.pools.readers.used, 2)

      const grown = { ...scene, topic: await ports.topics.change(topic.name, { keyIndex: false }, 4) }
      await put(grown, 0, BOB, 'misplaced')
      await put(grown, 3, BOB, 'added')
      await ports.topics.change(topic.name, { keyIndex: true, closed: true })
      const { records, ...rest } = await reading
      assert.deepEqual([textsOf(records), rest], [['added', 'before', 'misplaced'], { end: 'closed' }])
    })
})

test('reads of indexed keys leave out partitions, but no record', async (suite) => {
  const open = await openScenes(suite)

  await suite.test('a cursor serves other selections, forwards and backwards', async (t) => {
    const scene = await open(t, 'read', INDEXED)
    await put(scene, 2, EVE, 'trimmed')
    await scene.log.trim(scene.topic, 2, 1)
    for (const [partition, key] of [ANN, BOB, EVE].entries())
      await put(scene, partition, key, `p${partition}`)
    const both = await pageOf(scene, `key=${ANN}&key=${BOB}`)
    assert.deepEqual([both.texts, partitionsRead(scene)], [['p0', 'p1'], new Set([0, 1])])
    await put(scene, 1, BOB, 'later')
    const { from } = await pageOf(scene, `key=${ANN}&from=${both.from}`)
    for (const way of WAYS) {
      const { records, ...rest } = await READ_WAYS[way](scene, { from, until: 'latest', count: Infinity })
      assert.deepEqual([textsOf(records), rest], [['later', 'p2'], { end: 'until' }], way)
    }
    assert.deepEqual((await pageOf(scene, `order=newest&from=${from}`)).texts, ['p0', 'p1', 'p2'])
    await scene.log.trim(scene.topic, 1, 2)
    const { records, lost } = await READ_WAYS.events(scene, { from })
    assert.deepEqual([textsOf(records), lost], [['p2'], 1])
  })

  await suite.test(
    'partitions with misplaced keys are read too, and all while those are unknown',
    async (t) => {
      const scene = await open(t, 'read', { partitions: 3 })
      await put(scene, 2, ANN, 'misplaced')
      await scene.ports.topics.change(scene.topic.name, { keyIndex: true })
      const read = async () => [(await pageOf(scene, `key=${ANN}`)).texts, partitionsRead(scene)]
      await eventually(async () => assert.deepEqual(await read(), [['misplaced'], new Set([0, 2])]))
      t.mock.method(scene.ports.latest, 'partitionsWithMisplacedKeys', async () => undefined)
      assert.deepEqual(await read(), [['misplaced'], new Set([0, 1, 2])])
    },
  )

  await suite.test('other keys neither wake a reader nor hold it up', async (t) => {
    const scene = await open(t, 'read', INDEXED)
    const { log } = scene
    log.beforeRead = ({ partition }) => {
      if (partition !== 0) throw new SynodError('no-leader', 'The partition has no leader.')
    }
    const reading = READ_WAYS.events(scene, { from: '-5', selection: { keys: [ANN] } })
    await eventually(() => assert.equal(log.waitingCount, 1))
    const results = t.mock.method(log, 'afterRead')
    const neighbour = 'ABCDEFGHIJKLMNOP'.split('').find((key) => hashPartition('murmur2', key, 3) === 0)!
    await put(scene, 0, neighbour, 'other')
    await put(scene, 0, ANN, 'own')
    assert.deepEqual(textsOf((await reading).records), ['own'])
    const { nextOffset, scanned } = results.mock.calls[0]!.result!
    assert.deepEqual([nextOffset, scanned?.records], [2, 1])
  })
})
