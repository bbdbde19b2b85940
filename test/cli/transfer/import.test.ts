import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { upTo } from '../../support/lists.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { NO_QUORUM, type Fault } from '../faulty-proxy.ts'
import { startTopicBroker } from '../topic-scene.ts'

const LINES = [
  '{"topic":"a","partition":0,"offset":5,"value":1.0}',
  '{"partition":1,"text":"b"}',
  '',
  '{"partition":0,"text":"c","contentType":"text/plain"}',
  '{"partition":0,"key":"d"}',
]

test('synod topic import', async (t) => {
  const openTopic = await startTopicBroker(t)
  const scene = async (inner: typeof t, partitionCount = 1) => {
    const topic = await openTopic(inner, upTo(partitionCount).fill(0))
    const file = join(tempDir(inner), 'orders.ndjson')
    /** Returns the numbers of stored and of skipped records. */
    const load = async (lines: readonly string[], ...flags: string[]) => {
      writeFileSync(file, lines.join('\n'))
      const [result = ''] = (
        await topic.run(`topic import ${topic.name} --json --id one`, file, ...flags)
      ).split('\n')
      const { storedCount, knownCount } = JSON.parse(result)
      return [storedCount, knownCount]
    }
    const posts = () => topic.proxy.requests.filter(({ method }) => method === 'POST')
    return { ...topic, load, posts }
  }

  await t.test('keeps partition order, batches typed records too, and skips duplicates', async (t) => {
    const { load, stored, posts } = await scene(t, 2)
    assert.deepEqual(await load(LINES), [4, 0])
    assert.equal(posts().length, 2)
    assert.deepEqual(await load(LINES), [0, 4])
    assert.deepEqual(await stored(), ['0@0 1.0', '0@1 c', '0@2 d (tombstone)', '1@0 b'])
  })

  await t.test('stores only the new records of a longer input, although its batches differ', async (t) => {
    const { load, stored } = await scene(t)
    const lines = upTo(7_000).map((index) => `{"text":"${index}"}`)
    assert.deepEqual(await load(lines.slice(0, 500)), [500, 0])
    assert.deepEqual(await load(lines), [6_500, 500])
    assert.deepEqual(await load(lines), [0, 7_000])
    assert.deepEqual(
      await stored(),
      upTo(7_000)
        .map((index) => `0@${index} ${index}`)
        .sort(),
    )
  })

  await t.test(
    'keeps a request within its limits, and sends a text that is too long for a batch alone',
    async (t) => {
      const { name, load, posts, direct } = await scene(t)
      const common = { partition: 0, timestamp: '2026-01-31T12:00:00.000Z' }
      const long = {
        ...common,
        key: 'k',
        text: '\0'.repeat(900_000),
        contentType: 'text/ü',
        headers: { a: 'é' },
      }
      const large = { ...common, text: 'x'.repeat(400_000) }
      const records = [large, large, large, long, { ...common, text: 'last' }]
      const lines = records.map((record) => JSON.stringify(record))
      assert.deepEqual([await load(lines), posts().length, await load(lines)], [[5, 0], 4, [0, 5]])
      assert.deepEqual(
        (await direct(`topic export ${name}`)).split('\n').map((line) => JSON.parse(line)),
        records.map((record, offset) => ({ topic: name, offset, ...record })),
      )
    },
  )

  await t.test('stores nothing from an invalid file, and everything with --repartition', async (t) => {
    const { load, posts } = await scene(t, 2)
    const lines = upTo(3_000).map((index) => `{"key":"k${index}","partition":${Math.floor(index / 1_000)}}`)
    await assert.rejects(load(lines), { hint: /--repartition/ })
    assert.deepEqual(posts(), [])
    assert.deepEqual(await load(lines, '--repartition'), [3_000, 0])
  })

  await t.test('does not treat records as duplicates if their placement changed', async (t) => {
    const { name, cluster, load } = await scene(t, 2)
    const named = upTo(20).map((index) => `{"key":"k${index}","partition":0}`)
    const placedByKey = named.map((line) => line.replace(',"partition":0', ''))
    assert.deepEqual(await load(named), [20, 0])
    assert.deepEqual(await load(named, '--repartition'), [20, 0])
    assert.deepEqual(await load(placedByKey), [20, 0])
    await cluster.api.PATCH('/v1/topics/{topic}', {
      params: { path: { topic: name } },
      body: { partitions: 3 },
    })
    assert.deepEqual(await load(placedByKey), [20, 0])
    assert.deepEqual(await load(named), [0, 20])
  })

  await t.test('keeps the order of lines with and without a partition', async (t) => {
    const { load, stored } = await scene(t)
    const lines = ['{"text":"a","partition":0}', '{"text":"b"}', '{"text":"c"}', '{"text":"d","partition":0}']
    assert.deepEqual(
      [await load(lines), await load(lines)],
      [
        [4, 0],
        [0, 4],
      ],
    )
    assert.deepEqual(await stored(), ['0@0 a', '0@1 b', '0@2 c', '0@3 d'])
  })

  await t.test('retries transient errors and reports the line numbers of rejected records', async (t) => {
    const { name, load, proxy, stored, direct } = await scene(t)
    const faults: Fault[] = [NO_QUORUM, NO_QUORUM, 'lost-response']
    proxy.fault = ({ method }) => (method === 'POST' ? faults.shift() : undefined)
    await assert.rejects(load(['{"text":"a"}'], '--retry-for', '0'), {
      hint: /run the same import again\.$/,
    })
    await load(['{"text":"a"}'])
    assert.deepEqual(await stored(), ['0@0 a'])
    await direct(`topic set ${name} closed=true`)
    await assert.rejects(load(['', '{"text":"a"}', '{"text":"b"}']), {
      message: /closed.* \(lines between 2 and 3\)$/,
    })
  })
})
