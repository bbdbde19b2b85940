import assert from 'node:assert/strict'
import { describe } from 'node:test'
import { pluck, upTo } from '../../../../support/lists.ts'
import { scenesOnOneBroker } from './shared-broker.ts'
import { test } from '../../../../support/runner/tiers.ts'

describe('a queue in a session', { concurrency: 4 }, () => {
  const open = scenesOnOneBroker({ mode: 'queue' })

  for (const protocol of ['synod.v1.json', 'synod.v1.bin'])
    test(`${protocol}: credit bounds what is leased, and an ack gives none back @long`, async (t) => {
      const scene = await open(t, { partitions: 2, records: 3 })
      const first = await scene.join({ protocol, credit: 2 })
      await first.ack({ done: pluck(await first.received(2), 'id') })
      const second = await scene.join({ protocol })
      const all = [...(await second.received(4)), ...first.records]
      assert.deepEqual(pluck(all, 'id').sort(), ['0@0', '0@1', '0@2', '1@0', '1@1', '1@2'])
      assert.ok(all.every(({ text, attempt }) => text === 'job' && attempt === 1))
    })

  test('one record may exceed the byte credit, and those that did not fit lose no attempt @long', async (t) => {
    const scene = await open(t, { records: 3 })
    const client = await scene.join({ bytes: 1 })
    await client.received(1)
    client.grant(0, 2)
    await client.ack({ extend: true })
    assert.equal(client.records.length, 1)
    client.grant(0, 100)
    assert.deepEqual(pluck(await client.received(3), 'attempt'), [1, 1, 1])
  })

  test('a failure counts as an attempt, a release does not, and a former delivery settles nothing', async (t) => {
    const scene = await open(t, { records: 3 })
    const client = await scene.join()
    const { delivery } = (await client.received(3))[0]!
    await client.ack({ done: ['0@0'], failed: [{ record: '0@1', delayMs: 0 }], released: ['0@2'] })
    const again = (await client.received(5)).slice(3).map(({ id, attempt }) => `${id} ${attempt}`)
    assert.deepEqual(again.sort(), ['0@1 2', '0@2 1'])
    assert.deepEqual((await client.ack({ delivery, done: ['0@1'] })).lost, ['0@1'])
    assert.deepEqual((await client.ack({ done: ['0@1', '0@2'] })).lost, [])
    assert.equal((await scene.status()).lag, 0)
  })

  test('acks of records that were never sent change nothing, and do not spoil valid ones', async (t) => {
    const scene = await open(t, { records: 3 })
    const client = await scene.join({ credit: 1 })
    const { delivery } = (await client.received(1))[0]!
    const responses = await Promise.all([
      client.ack({ delivery, done: ['0@2'] }).then(({ lost }) => lost),
      client.rejected({ type: 'ack', delivery: 'invented', done: ['0@0'] }),
      client.rejected({ type: 'ack', positions: [{ partition: 0, nextOffset: 3 }] }),
      client.ack({ done: ['0@0', '0@1', '9@99'] }).then(({ lost }) => lost),
    ])
    assert.deepEqual(responses, [['0@2'], 'invalid-delivery', 'invalid-field', ['0@1', '9@99']])
    assert.equal((await scene.status()).lag, 2)
  })

  test('leaving redelivers at once, and counts the attempt unless the rest is released @long', async (t) => {
    const scene = await open(t, { records: 2, config: { retryMs: 0 } })
    const first = await scene.join()
    await first.received(2)
    await first.unsubscribe({ rest: 'released' })
    const second = await scene.join()
    assert.deepEqual(pluck(await second.received(2), 'attempt'), [1, 1])
    second.send({ type: 'ack', sid: 'a', done: ['0@0'] })
    second.socket.close()
    const [record] = await (await scene.join()).received(1)
    assert.deepEqual([record?.id, record?.attempt], ['0@1', 2])
  })

  for (const how of ['terminate', 'close'] as const)
    test(`a client that will reconnect (${how}) keeps its delivery @long`, async (t) => {
      const scene = await open(t, { records: 2 })
      const before = await scene.join()
      const { delivery } = (await before.received(2))[0]!
      before.socket[how](4000)
      await before.closed
      const after = await scene.join()
      const { lost, leaseMs } = await after.ack({ delivery, done: ['0@0'], extend: true })
      assert.deepEqual([lost, typeof leaseMs, after.records], [[], 'number', []])
      assert.equal((await scene.status()).lag, 1)
    })

  test('records that are suspected of crashing workers never share one @long', async (t) => {
    const scene = await open(t, { records: 2, config: { retryMs: 0 } })
    for (const _ of upTo(2)) {
      const crashing = await scene.join()
      await crashing.received(2)
      await crashing.unsubscribe()
    }
    const first = await scene.join()
    await first.received(1)
    await (await scene.join()).received(1)
    await scene.produce(1)
    await first.ack({ done: pluck(first.records, 'id') })
    await first.received(2)
  })

  test('a paused queue sends nothing @long', async (t) => {
    const scene = await open(t)
    const client = await scene.join()
    await scene.call('PATCH', '/groups/g', { paused: true })
    await scene.produce(1)
    assert.equal((await scene.status()).open, 0)
    await scene.call('PATCH', '/groups/g', { paused: false })
    await client.received(1)
  })

  test('a waiting worker gets the records of an added partition @long', async (t) => {
    const scene = await open(t)
    const client = await scene.join({ ack: 'auto' })
    await scene.call('PATCH', '', { partitions: 2 })
    await scene.produce(2_500, 1)
    await client.received(2_500)
    await scene.until(({ lag }) => lag, 0)
  })

  test('a worker that never acknowledges holds at most 5,000 records @long', async (t) => {
    const scene = await open(t, { partitions: 2, records: 2_501 })
    await (await scene.join()).received(5_000)
    await (await scene.join()).received(2)
  })

  test('a burst is spread over the idle workers @long', async (t) => {
    const scene = await open(t)
    const clients = [await scene.join(), await scene.join(), await scene.join()]
    await scene.until(({ fetches }) => fetches, 3)
    await scene.produce(30)
    for (const client of clients) await client.received(10)
  })

  test('the backlog of one key keeps no other key waiting, and stays in order @long', async (t) => {
    const scene = await open(t, { config: { order: 'key', maxOpen: 400 } })
    const records = upTo(900).map((offset) => ({
      key: offset % 450 === 449 ? `small ${offset}` : 'big',
      text: '',
    }))
    await scene.call('POST', '/batches', { records })
    const client = await scene.join()
    assert.deepEqual(pluck(await client.received(3), 'offset'), [0, 449, 899])
    for (const offset of upTo(20)) {
      await client.ack({ done: [`0@${offset}`] })
      assert.equal((await client.received(4 + offset)).at(-1)!.offset, offset + 1)
    }
    await scene.until(({ lag }) => lag, 880)
  })

  test('maxConcurrency holds for all workers together, and a new time limit precedes the next records or extension @long', async (t) => {
    const scene = await open(t, { records: 9, config: { maxConcurrency: 3 } })
    const first = await scene.join({ credit: 2 })
    await first.received(2)
    const second = await scene.join()
    await second.received(1)
    assert.equal((await scene.call('POST', '/groups/g/fetch?wait=0s'))['why'], 'limited')
    await scene.call('PATCH', '/groups/g', { config: { timeoutMs: 60_000 } })
    await first.ack({ done: ['0@0', '0@1'] })
    await second.received(3)
    assert.equal(second.of('heartbeat').at(-1)!.subs[0]!.timeoutMs, 60_000)
    await scene.call('PATCH', '/groups/g', { config: { timeoutMs: 90_000 } })
    await second.ack({ extend: true })
    assert.equal(second.of('heartbeat').at(-1)!.subs[0]!.timeoutMs, 90_000)
  })

  test('a worker that was frozen keeps its record, although it has credit left @long', async (t) => {
    const scene = await open(t, { records: 1, config: { leaseMs: 5_000 } })
    const client = await scene.join({ autoPong: false })
    const { delivery } = (await client.received(1))[0]!
    await scene.until(({ partitions }) => partitions[0]!.running, 0)
    assert.deepEqual((await client.ack({ delivery, extend: true })).lost, [])
    assert.deepEqual((await client.ack({ delivery, done: ['0@0'] })).lost, [])
    assert.equal(client.records.length, 1)
  })

  test('a worker that does not read leaves the records to others @long', async (t) => {
    const scene = await open(t)
    const stalled = await scene.join()
    stalled.socket.pause()
    for (const _ of upTo(8)) await scene.produce(1, 0, '\0'.repeat(500_000))
    await (await scene.join({ credit: 1 })).received(1)
    stalled.socket.resume()
    await stalled.received(7)
  })
})
