import assert from 'node:assert/strict'
import { describe } from 'node:test'
import { eventually } from '../../../../support/eventually.ts'
import { pluck } from '../../../../support/lists.ts'
import { call, json } from '../../../../system/api.ts'
import type { GroupScene } from './group-scene.ts'
import { scenesOnOneBroker } from './shared-broker.ts'
import { test } from '../../../../support/runner/tiers.ts'

/** One record for each letter, which is also its key. */
const produce = (scene: GroupScene, letters: string) =>
  scene.call('POST', '/batches', { records: letters.split('').map((key) => ({ key, text: key })) })

/** The stored position. Unlike a status call, this does not make the coordinator look ahead. */
const untilStored = (scene: GroupScene, nextOffset: number) =>
  eventually(async () =>
    assert.deepEqual((await scene.call('PUT', '/groups/g', {}))['positions'], [{ partition: 0, nextOffset }]),
  )

describe('a group whose offsets jump', { concurrency: 4 }, () => {
  const open = scenesOnOneBroker()

  test('a member’s acks pass the records that its selection leaves out, which need no credit @long', async (t) => {
    const scene = await open(t)
    await produce(scene, 'xxaxxxaxx')
    await scene.call('PUT', '/groups/g', { selection: { keys: ['a'] }, config: { leaseMs: 5_000 } })
    const client = await scene.join({ credit: 2 })
    assert.deepEqual(pluck(await client.received(2), 'offset'), [2, 6])
    await scene.until(({ members, lag }) => [pluck(members, 'running'), lag], [[2], 2])
    await client.ack({ positions: [{ partition: 0, nextOffset: 3 }] })
    assert.deepEqual((await scene.call('PUT', '/groups/g', {}))['positions'], [
      { partition: 0, nextOffset: 6 },
    ])
    await client.ack({ positions: [{ partition: 0, nextOffset: 7 }] })
    await untilStored(scene, 9)
  })

  test('a crash counts against the record behind a gap @long', async (t) => {
    const scene = await open(t)
    await produce(scene, 'axxa')
    await scene.call('PUT', '/groups/g', { selection: { keys: ['a'] } })
    const first = await scene.join({ member: 'm' })
    await first.received(2)
    await first.ack({ positions: [{ partition: 0, nextOffset: 1 }] })
    await scene.crash(first)
    const [again] = await (await scene.join({ member: 'm' })).received(1)
    assert.deepEqual([again!.offset, again!.attempt], [3, 2])
  })

  for (const mode of ['queue', 'ordered'] as const)
    test(`${mode}: a worker gets the survivors of a compacted topic, and ends without lag @long`, async (t) => {
      const scene = await open(t, { mode })
      await scene.call('PATCH', '', { config: { cleanup: 'compact', compactWithinMs: 1_000 } })
      await produce(scene, 'aabbbcab')
      const stored = async () => (await scene.call('GET', '/records?from=earliest'))['records'] as unknown[]
      await eventually(async () => assert.equal((await stored()).length, 3))
      const client = await scene.joinSimple()
      assert.deepEqual(pluck((await client.received(3)).records, 'offset'), [5, 6, 7])
      await scene.until(({ lag, lost, open: count }) => [lag, lost, count], [0, 0, 0])
    })

  test('a subscription creates its group with a selection, which later workers share @long', async (t) => {
    const scene = await open(t, { mode: 'queue' })
    await produce(scene, 'xaxa')
    const first = await scene.joinSimple('&key=a')
    assert.deepEqual(pluck((await first.received(2)).records, 'offset'), [1, 3])
    await assert.rejects(scene.joinSimple('&key=b'), /409/)
    await scene.until(({ lag }) => lag, 0)
    first.socket.close()
    await scene.until(({ fetches }) => fetches, 0)
    const second = await scene.join({ credit: 1 })
    await produce(scene, 'xxa')
    assert.deepEqual(pluck(await second.received(1), 'offset'), [6])
  })

  test('the selection is shown, and cannot change @long', async (t) => {
    const scene = await open(t)
    const put = (selection: object) =>
      call(scene.url, `/v1/topics/${scene.topic}/groups/g`, json('PUT', { selection }))
    assert.equal((await put({ keyPrefixes: [''] })).body['code'], 'invalid-field')
    assert.equal((await put({ keys: ['b', 'a'] })).status, 201)
    assert.equal((await put({ keys: ['a', 'b'] })).status, 200)
    assert.deepEqual((await scene.call('GET', '/groups/g'))['selection'], { keys: ['a', 'b'] })
    const { code, detail } = (await put({ keys: ['a'] })).body
    assert.equal(code, 'group-config-differs')
    assert.match(String(detail), /selection: \{"keys":\["a","b"\]\}, not \{"keys":\["a"\]\}/)
  })
})
