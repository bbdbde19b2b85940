import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe, test } from 'node:test'
import { PATIENCE_MS } from '../../api/http/ws/groups/group-clients.ts'
import { GroupScene } from '../../api/http/ws/groups/group-scene.ts'
import { scenesOnOneBroker } from '../../api/http/ws/groups/shared-broker.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { pluck, upTo } from '../../support/lists.ts'
import { call } from '../api.ts'

describe('group subscriptions over time', { concurrency: true }, () => {
  const open = scenesOnOneBroker({ config: { leaseMs: 5_000, retryMs: 0 } })

  test('a member that only replies to pings outlives its lease, and a silent one loses it', async (t) => {
    const scene = await open(t, { records: 1 })
    const silent = await scene.join({ autoPong: false })
    await silent.received(1)
    const idle = await scene.join()
    await idle.received(1)
    assert.equal((await silent.next('revoked')).reason, 'lease')
    await idle.next('heartbeat', () => idle.of('heartbeat').length > 9)
    assert.deepEqual([idle.of('revoked'), idle.of('error')], [[], []])
  })

  test('a member that ignores revoking loses the partition', async (t) => {
    const scene = await open(t, { partitions: 2, records: 1 })
    const stubborn = await scene.join()
    await stubborn.received(2)
    await (await scene.join()).received(1)
    assert.deepEqual((await stubborn.next('revoked')).partitions, stubborn.of('revoking')[0]?.partitions)
  })

  test('another instance of a member ends the earlier ones with member-fenced', async (t) => {
    const scene = await open(t, { records: 1 })
    const session = await scene.join({ member: 'twin' })
    await session.received(1)
    const simple = await (await scene.joinSimple('&member=twin')).received(1)
    await scene.join({ member: 'twin' })
    assert.equal((await session.next('revoked')).reason, 'fenced')
    assert.equal((await session.next('error')).problem.code, 'member-fenced')
    assert.equal(await simple.closed, 4506)
  })

  test('an extended record stays, and a silent worker with credit uses up only one attempt', async (t) => {
    const scene = await open(t, { mode: 'queue', records: 2 })
    const busy = await scene.join({ credit: 1 })
    await busy.received(1)
    busy.socket.on('ping', () => busy.send({ type: 'ack', sid: 'a', extend: true }))
    const silent = await scene.join({ autoPong: false })
    await silent.received(1)
    const [record] = await (await scene.join()).received(1)
    assert.deepEqual([record?.id, record?.attempt, silent.records.length], ['0@1', 2, 1])
    assert.deepEqual((await busy.ack({ done: ['0@0'] })).lost, [])
  })

  for (const mode of ['ordered', 'queue'] as const) {
    test(`${mode}: a slow reader with automatic acks gets nothing twice`, async (t) => {
      const scene = await open(t, { mode, records: 80 })
      const slow = await (await scene.joinSimple('', { autoPong: false })).received(80)
      for (const step of upTo(8)) {
        await once(slow.socket, 'ping')
        await slow.confirm(10 * (step + 1))
      }
      await scene.until(({ lag }) => lag, 0)
      assert.equal(slow.messages.length, 80)
    })
  }

  test('a killed coordinator and a broker that shuts down repeat no work', async (t) => {
    const cluster = await startDev(t)
    const { url } = cluster.broker('1')
    const create = (mode: 'ordered' | 'queue', at: string) =>
      GroupScene.create(at, { mode, records: 2, config: {} }, t)
    const ordered = await create('ordered', url)
    const { coordinator } = await ordered.status()
    let queue = await create('queue', url)
    while ((await queue.status()).coordinator !== coordinator) queue = await create('queue', url)
    const others = cluster.brokers().filter(({ id }) => id !== coordinator)
    const [leaving, staying] = [others[0]!, others[1]!]
    ordered.url = queue.url = staying.url
    const [member, worker] = [await ordered.join(leaving), await queue.join(leaving)]
    await Promise.all([member.received(2), worker.received(2)])
    const standby = await ordered.join()

    cluster.kill(coordinator)
    const acks = [
      member.ack({ positions: [{ partition: 0, nextOffset: 2 }] }),
      worker.ack({ done: ['0@0', '0@1'] }),
    ]
    assert.deepEqual(pluck(await Promise.all(acks), 'lost'), [[], []])
    await within(PATIENCE_MS, async () => {
      assert.equal((await call(cluster.broker(coordinator).url, '/readyz')).status, 200)
    })
    await Promise.all([ordered.produce(2), queue.produce(2)])
    for (const client of [member, worker])
      assert.deepEqual(pluck(await client.received(4), 'offset'), upTo(4))

    const automatic = await create('queue', staying.url)
    const simple = await (await automatic.joinSimple('', { autoPong: false }, leaving.url)).received(2)
    const late = await create('queue', staying.url)
    const paused = await (await late.joinSimple('', {}, leaving.url)).received(2)
    await late.until(({ lag }) => lag, 0)
    paused.socket.pause()
    await late.produce(2)
    await late.until(({ open }) => open, 2)
    member.socket.on('message', () => {
      if (member.frames.at(-1)?.type !== 'goaway') return
      member.send({ type: 'ack', sid: 'a', positions: [{ partition: 0, nextOffset: 3 }] })
      member.socket.close(1000)
      // These pongs arrive after the broker has sent its close frame.
      paused.socket.resume()
    })
    cluster.signal(leaving.id, 'SIGTERM')
    await worker.next('goaway')
    await queue.produce(1)
    await late.until(({ lag }) => lag, 0)
    assert.deepEqual([await worker.closed, await simple.closed], [1001, 1012])
    assert.deepEqual(
      [member.of('revoked'), member.of('error'), worker.of('error'), worker.records.length],
      [[], [], [], 4],
    )

    await ordered.untilPositions([3])
    const rejoined = await ordered.join({ member: (await member.next('subscribed')).member })
    const reconnected = await queue.join()
    const { delivery } = worker.records[2]!
    assert.deepEqual((await reconnected.ack({ delivery, done: ['0@2'], extend: true })).lost, [])
    const records = [...(await rejoined.received(1)), ...(await reconnected.received(1))]
    assert.deepEqual(
      records.map(({ id, attempt }) => `${id} ${attempt}`),
      ['0@3 1', '0@4 1'],
    )
    assert.deepEqual(pluck((await (await automatic.joinSimple()).received(2)).records, 'attempt'), [1, 1])
    assert.deepEqual(standby.of('assigned'), [])
  })
})
