import assert from 'node:assert/strict'
import { describe } from 'node:test'
import { pluck, upTo } from '../../../../support/lists.ts'
import { scenesOnOneBroker } from './shared-broker.ts'
import { test } from '../../../../support/runner/tiers.ts'

const at = (nextOffset: number, fence?: number) => ({ positions: [{ partition: 0, nextOffset, fence }] })

describe('an ordered group in a session', { concurrency: 4 }, () => {
  const open = scenesOnOneBroker()

  for (const protocol of ['synod.v1.json', 'synod.v1.bin'])
    test(`${protocol}: a new group starts at the earliest record, and the next member at the position @long`, async (t) => {
      const scene = await open(t, { records: 3 })
      const first = await scene.join({ protocol })
      const { mode, member, leaseMs } = await first.next('subscribed')
      assert.deepEqual([mode, member?.[0], leaseMs], ['ordered', '_', 30_000])
      assert.deepEqual(pluck(await first.received(3), 'text'), ['job', 'job', 'job'])
      first.send({ type: 'ack', sid: 'a', ...at(2) })
      first.socket.close()
      const second = await scene.join({ protocol })
      assert.deepEqual(pluck(await second.received(1), 'id'), ['0@2'])
    })

  test('credit and acks are independent @long', async (t) => {
    const scene = await open(t, { records: 9 })
    const client = await scene.join({ credit: 2, bytes: 10 })
    await client.received(2)
    await client.ack(at(2))
    await client.settled()
    assert.equal(client.records.length, 2)
    client.grant(100)
    await client.received(4)
    client.grant(0, 100)
    await client.received(9)
    await scene.untilPositions([2])
  })

  test('the status shows how many records a member holds @long', async (t) => {
    const scene = await open(t, { records: 9, config: { leaseMs: 5_000 } })
    const client = await scene.join({ credit: 5 })
    await client.received(5)
    await client.ack(at(2))
    await scene.until(({ members }) => pluck(members, 'running'), [3])
  })

  test('partitions with a backlog take turns after each small grant @long', async (t) => {
    const scene = await open(t, { partitions: 3, records: 500 })
    const client = await scene.join({ credit: 0 })
    for (const turn of upTo(9)) {
      client.grant(50)
      await client.received(50 * (turn + 1))
    }
    assert.equal(new Set(client.records.map(({ id }) => id.split('@')[0])).size, 3)
    client.grant(2_000)
    assert.equal(new Set(pluck(await client.received(1_500), 'id')).size, 1_500)
  })

  test('a partition moves only after its release, and the other one continues', async (t) => {
    const scene = await open(t, { partitions: 2, records: 2 })
    const first = await scene.join()
    await first.received(4)
    const second = await scene.join()
    const { partitions } = await first.next('revoking')
    const { partition, fence } = partitions[0]!
    await scene.produce(1, partition)
    await scene.produce(1, 1 - partition)
    await first.received(5)
    assert.deepEqual(second.of('assigned'), [])
    first.send({ type: 'ack', sid: 'a', positions: [{ partition, fence, nextOffset: 2 }] })
    first.send({ type: 'release', sid: 'a', partitions })
    assert.equal((await first.next('revoked')).reason, 'released')
    assert.deepEqual(pluck(await second.received(1), 'id'), [`${partition}@2`])
    first.send({ type: 'ack', id: 'late', sid: 'a', positions: [{ partition, fence, nextOffset: 3 }] })
    assert.deepEqual((await first.next('acked')).lost, [`${partition}@2`])
  })

  test('a cancelled revoking continues after the last record that was sent @long', async (t) => {
    const scene = await open(t, { partitions: 2, records: 2 })
    const first = await scene.join()
    await first.received(4)
    const second = await scene.join()
    const { partition } = (await first.next('revoking')).partitions[0]!
    await scene.produce(1, partition)
    await second.unsubscribe()
    await first.received(5)
    assert.deepEqual(first.offsets('a', partition), [0, 1, 2])
    assert.deepEqual(first.of('revoked'), [])
  })

  test('a release without a request ends the fence, and dropped records keep costing credit @long', async (t) => {
    const scene = await open(t, { records: 3 })
    const client = await scene.join({ credit: 4 })
    await client.received(3)
    client.send({ type: 'release', sid: 'a', partitions: [{ partition: 0 }] })
    assert.deepEqual(pluck(await client.received(4), 'offset'), [0, 1, 2, 0])
    client.grant(3)
    await client.received(6)
  })

  test('a failure commits the earlier records, and no later ack of its fence passes it @long', async (t) => {
    const scene = await open(t, { records: 3 })
    const client = await scene.join()
    const { fence } = (await client.received(3))[0]!
    client.send({ type: 'ack', sid: 'a', failed: [{ record: '0@1', fence, reason: null }] })
    assert.deepEqual((await client.ack(at(3, fence))).lost, ['0@2'])
    assert.equal((await client.next('revoked')).reason, 'failed')
    const again = (await client.received(5)).slice(3)
    assert.deepEqual(
      [pluck(again, 'offset'), pluck(again, 'attempt')],
      [
        [1, 2],
        [2, 1],
      ],
    )
  })

  test('an ack from before a seek commits nothing, with or without its fence @long', async (t) => {
    const scene = await open(t, { records: 5 })
    const client = await scene.join({ credit: 6 })
    const { fence, source } = (await client.received(5))[0]!
    await scene.call('POST', '/groups/g/seek', { to: '0@1' })
    assert.equal((await client.next('revoked')).reason, 'seek')
    assert.notEqual((await client.received(6))[5]?.source, source)
    for (const ack of [at(5), at(5, fence), { failed: [{ record: '0@4' }] }])
      assert.deepEqual((await client.ack(ack)).lost, ['0@4'])
    await scene.untilPositions([1])
  })

  test('after a broken socket, the member rejoins and commits up to the end of the log @long', async (t) => {
    const scene = await open(t, { records: 5 })
    const before = await scene.join()
    await before.received(5)
    const standby = await scene.join()
    before.socket.terminate()
    const after = await scene.join({ member: (await before.next('subscribed')).member, credit: 0 })
    const { fence, source } = (await after.next('assigned')).partitions[0]!
    assert.equal(source, before.records[0]?.source)
    const [code, { lost }] = await Promise.all([
      after.rejected({ type: 'ack', ...at(6, fence) }),
      after.ack(at(4, fence)),
    ])
    assert.deepEqual([code, lost], ['offset-out-of-range', []])
    assert.deepEqual(standby.of('assigned'), [])
    after.socket.close(1000)
    assert.deepEqual(pluck(await standby.received(1), 'id'), ['0@4'])
  })

  test('a named member keeps its partitions, and `end` follows its acks @long', async (t) => {
    const scene = await open(t, { records: 3_000 })
    const client = await scene.join({ member: 'worker-1' })
    for (const { offset } of await client.received(3_000))
      client.send({ type: 'ack', sid: 'a', ...at(offset + 1) })
    await client.unsubscribe()
    const { lag, members } = await scene.status()
    assert.deepEqual([lag, pluck(members, 'partitions')], [0, [[0]]])
  })

  test('a pause revokes a busy partition until the resume, and takes acks; a new lease is reported @long', async (t) => {
    const scene = await open(t, { records: 1 })
    const client = await scene.join()
    await client.received(1)
    await scene.call('PATCH', '/groups/g', { paused: true, config: { leaseMs: 60_000 } })
    await client.next('heartbeat', ({ subs }) => subs[0]?.leaseMs === 60_000)
    const { partitions } = await client.next('revoking')
    await scene.produce(1)
    assert.deepEqual((await client.ack(at(1))).lost, [])
    assert.equal(client.records.length, 1)
    await scene.call('PATCH', '/groups/g', { paused: false })
    await client.next('assigned', (frame) => frame.partitions[0]?.fence === partitions[0]?.fence)
    assert.deepEqual(pluck(await client.received(2), 'offset'), [0, 1])
  })

  test('trimmed records cause a reset and count as lost, even if no record follows @long', async (t) => {
    const scene = await open(t, { records: 2 })
    const client = await scene.join({ credit: 1 })
    await client.received(1)
    await scene.produce(3)
    await scene.call('POST', '/partitions/0/trim', { beforeOffset: 5 })
    client.grant(10)
    const { lost, resumeFrom } = await client.next('reset')
    assert.deepEqual([lost, resumeFrom], [3, [{ partition: 0, nextOffset: 5 }]])
    await client.ack(at(2))
    await scene.until((status) => [status.lost, status.partitions[0]?.nextOffset], [3, 5])
    await scene.produce(1)
    assert.deepEqual(pluck(await client.received(3), 'offset'), [0, 1, 5])
  })

  test('an added partition is assigned from offset 0, and automatic acks commit it @long', async (t) => {
    const scene = await open(t)
    const client = await scene.join({ ack: 'auto' })
    await scene.call('PATCH', '', { partitions: 2 })
    await scene.produce(2_500, 1)
    assert.deepEqual(pluck(await client.received(2_500), 'offset'), upTo(2_500))
    await scene.untilPositions([0, 2_500])
  })

  test('a record that kills its member is counted, delivered alone and parked, and no other record is @long', async (t) => {
    const scene = await open(t, { partitions: 2, records: 3, config: { maxAttempts: 2, retryMs: 0 } })
    const done = new Set<string>()
    for (let run = 0; done.size < 5; run++) {
      assert.ok(run < 6)
      const client = await scene.join({ member: 'w' })
      // The first run gets everything, and dies before any ack is sent.
      if (run === 0) await client.received(6)
      for (let count = 1; run > 0 && done.size < 5; count++) {
        await client.next('records', () => client.records.length >= count)
        const { id, partition, offset } = client.records[count - 1]!
        if (id === '0@1') break
        await client.ack({ positions: [{ partition, nextOffset: offset + 1 }] })
        done.add(id)
      }
      await scene.crash(client)
    }
    await scene.untilPositions([3, 3])
    assert.deepEqual(
      pluck(
        (await scene.call('GET', '/groups/g/records?state=parked'))['items'] as { offset: number }[],
        'offset',
      ),
      [1],
    )
  })

  test('a member that reconnects loses no attempt, and never creates its group again @long', async (t) => {
    const scene = await open(t, { records: 1 })
    const first = await scene.join({ member: 'w' })
    const { groupId: id } = await first.next('subscribed')
    await first.received(1)
    await scene.crash(first)
    const second = await scene.join({ member: 'w', groupId: id })
    assert.deepEqual(pluck(await second.received(1), 'attempt'), [1])
    await scene.call('DELETE', '/groups/g')
    const credit = { records: 1, bytes: 1 }
    const again = { type: 'subscribe', sid: 'b', topic: scene.topic, group: { name: 'g', id }, credit }
    assert.equal(await second.rejected(again), 'group-not-found')
    await scene.call('PUT', '/groups/g', {})
    assert.equal(await second.rejected(again), 'group-not-found')
  })

  test('a draining member hands over its idle partition, and keeps the busy one for as long as it extends @long', async (t) => {
    const scene = await open(t, { partitions: 2, config: { leaseMs: 5_000 } })
    const leaving = await scene.join({ member: 'w' })
    await leaving.next('assigned')
    leaving.send({ type: 'drain', sid: 'a' })
    await leaving.next('revoking', ({ partitions }) => partitions.length === 2)
    await scene.join()
    leaving.send({ type: 'release', sid: 'a', partitions: [{ partition: 1 }] })
    // Heartbeats come every sixth of the lease, so this outlasts it.
    for (let count = 1; count <= 9; count++) {
      await leaving.next('heartbeat', () => leaving.of('heartbeat').length >= count)
      await leaving.ack({ extend: true })
    }
    assert.deepEqual(pluck(leaving.of('revoked'), 'reason'), ['released'])
    await scene.untilLoads([1, 1])
    await leaving.unsubscribe()
    await scene.untilLoads([2])
  })

  test('a paused partition leaves the credit to the others, and then continues @long', async (t) => {
    const scene = await open(t, { partitions: 2, records: 200 })
    const client = await scene.join({ credit: 0 })
    client.send({ type: 'pause', sid: 'a', partitions: [0] })
    client.grant(400)
    assert.ok((await client.received(200)).every(({ partition }) => partition === 1))
    client.send({ type: 'pause', sid: 'a', partitions: [] })
    await client.received(400)
  })

  test('a released record returns without an attempt, and one that fails permanently is parked @long', async (t) => {
    const scene = await open(t, { records: 2 })
    const client = await scene.join()
    await client.ack({ released: ['0@0'], delayMs: 10, fence: (await client.received(2))[0]!.fence })
    const { id, attempt, fence } = (await client.received(4))[2]!
    assert.deepEqual([id, attempt], ['0@0', 1])
    await client.ack({ failed: [{ record: id, fence, park: true }] })
    assert.equal((await client.received(5))[4]!.id, '0@1')
  })

  test('an invalid request fails alone, but an invalid ack without an id ends the subscription @long', async (t) => {
    const scene = await open(t)
    const client = await scene.join()
    const subscribe = {
      type: 'subscribe',
      sid: 'b',
      topic: scene.topic,
      group: { name: 'g' },
      credit: { records: 1, bytes: 1 },
    }
    client.send({ ...subscribe, id: 'plain', sid: 'plain', group: null })
    for (const [frame, code] of [
      [{ type: 'seek', from: 'latest' }, 'invalid-field'],
      [{ type: 'ack', done: ['0@0'] }, 'invalid-field'],
      [{ type: 'ack', sid: 'plain' }, 'invalid-field'],
      [{ type: 'ack', sid: 'unknown' }, 'not-found'],
      [{ ...subscribe, partitions: [0] }, 'invalid-field'],
      [{ ...subscribe, group: { name: 'g', mode: 'queue' } }, 'group-config-differs'],
    ] as const)
      assert.equal(await client.rejected(frame), code)
    assert.deepEqual((await client.ack({ positions: [{ partition: 7, nextOffset: 9 }] })).lost, ['7@8'])
    client.send({ type: 'ack', sid: 'a', done: ['0@0'] })
    await client.next('error', ({ sid }) => sid === 'a')
    await client.settled()
  })
})
