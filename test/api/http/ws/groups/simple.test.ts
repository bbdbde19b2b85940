import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe } from 'node:test'
import { WebSocket } from 'ws'
import { pluck, upTo } from '../../../../support/lists.ts'
import { scenesOnOneBroker } from './shared-broker.ts'
import { test } from '../../../../support/runner/tiers.ts'

describe('a group on the simple WebSocket', { concurrency: 4 }, () => {
  const open = scenesOnOneBroker()

  for (const mode of ['ordered', 'queue'] as const) {
    test(`${mode}: a pong acknowledges the records before its ping, and at most 1,000 wait @long`, async (t) => {
      const scene = await open(t, { mode, records: 1_100 })
      const client = await scene.joinSimple('', { autoPong: false })
      await client.received(1_000)
      for (const unrequested of ['', 'hello', '99999']) client.socket.pong(unrequested)
      await client.confirm(30)
      await client.received(1_030)
      await scene.until(({ lag }) => lag, 1_070)
      client.socket.terminate()
      const next = await (await scene.joinSimple()).received(1_070)
      assert.deepEqual(new Set(pluck(next.records, 'offset')), new Set(upTo(1_100).slice(30)))
      await scene.until(({ lag }) => lag, 0)
    })

    test(`${mode}: from, batch, values and maxBytes work as without a group @long`, async (t) => {
      const receive = async (query: string, count: number) => {
        const scene = await open(t, { mode })
        await scene.produce(3, 0, 'x'.repeat(2_000))
        const client = await (await scene.joinSimple(query)).received(count)
        await scene.until(({ lag }) => lag, 0)
        return client
      }
      assert.deepEqual(pluck((await receive('&batch=2', 2)).records, 'length'), [2, 1])
      assert.deepEqual((await receive('&values=only&from=-1', 1)).messages, ['x'.repeat(2_000)])
      const { omitted, attempt } = (await receive('&maxBytes=1024', 3)).records[0]!
      assert.deepEqual([omitted, attempt], [true, 1])
    })

    for (const [path, code] of [
      ['/groups/g', 'group-not-found'],
      ['', 'topic-deleted'],
    ] as const)
      test(`${mode}: ${code} closes the socket with 4507, but ends only the subscription of a session @long`, async (t) => {
        const scene = await open(t, { mode })
        const [simple, session] = [await scene.joinSimple(), await scene.join()]
        await scene.call('DELETE', path)
        assert.equal(await simple.closed, 4507)
        assert.match(simple.messages[0]!, new RegExp(`"code":"${code}"`))
        const { sid, problem } = await session.next('error')
        assert.deepEqual([sid, problem.code], ['a', code])
        await session.settled()
      })
  }

  test('a partition is released as soon as its records have been received', async (t) => {
    const scene = await open(t, { partitions: 2, records: 5 })
    const first = await (await scene.joinSimple('', { autoPong: false })).received(10)
    const second = await scene.joinSimple('&member=second')
    await scene.untilLoads([0, 2])
    await first.confirm(10)
    await scene.untilLoads([1, 1])
    await Promise.all([scene.produce(1, 0), scene.produce(1, 1)])
    await first.received(11)
    assert.deepEqual(pluck((await second.received(1)).records, 'offset'), [5])
  })

  test('a full group rejects another member with too-many-members @long', async (t) => {
    const scene = await open(t)
    const subscribe = {
      type: 'subscribe',
      topic: scene.topic,
      group: { name: 'g' },
      credit: { records: 0, bytes: 0 },
    }
    for (const _ of upTo(20)) {
      const session = await scene.join()
      for (const id of upTo(49).map(String)) session.send({ ...subscribe, id, sid: id })
      await session.next('subscribed', () => session.of('subscribed').length === 50)
    }
    const client = await scene.joinSimple()
    assert.equal(await client.closed, 4507)
    assert.match(client.messages[0]!, /"code":"too-many-members"/)
  })

  test('invalid parameters fail the handshake @long', async (t) => {
    const scene = await open(t, { config: {} })
    for (const query of ['&partition=0', '&mode=qeue', '&member=a%20b', '%0Ax'])
      await assert.rejects(scene.joinSimple(query), /400/)
    await assert.rejects(scene.joinSimple('&mode=queue'), /409/)
    await assert.rejects(once(new WebSocket(scene.simpleUrl('').replace('group=', 'member=')), 'open'), /400/)
  })
})
