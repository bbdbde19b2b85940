import assert from 'node:assert/strict'
import { decodeToken, encodeToken } from '../../../../src/services/groups/delivery-token.ts'
import { GROUP_MODES } from '../../../../src/services/groups/port/settings.ts'
import { textRecord } from '../../../support/cluster.ts'
import { all, groupScene, PLAIN_SPEC, valuesOf, watchRequests } from './scene.ts'
import { test } from '../../../support/runner/tiers.ts'

for (const mode of GROUP_MODES) {
  test(`${mode}: a settlement and the next fetch take one request and one entry @long`, async (t) => {
    const { cluster, produce, fetch, shard, describe } = await groupScene(t, { mode })
    await produce('abcde')
    const first = await fetch({ limit: 2 })
    const requests = watchRequests(cluster)
    const slot = shard().replica.appliedSlot
    const second = await fetch({ limit: 2, settle: [all(first, 'done')] })
    assert.deepEqual([first, second].map(valuesOf), ['ab', 'cd'])
    assert.deepEqual(requests.kinds, ['groups.fetch'])
    assert.equal(shard().replica.appliedSlot, slot + 1)
    assert.equal((await describe()).lag, 3)
  })

  test(`${mode}: records beyond bytesMax are released, and the token cannot acknowledge them @long`, async (t) => {
    const { produce, fetch, settle, third } = await groupScene(t, { mode })
    await produce('abcd')
    const first = await fetch({ bytesMax: 2 })
    assert.equal((await settle(all(first, 'done'), third)).settled, 2)
    const second = await fetch({ bytesMax: 0 })
    assert.deepEqual([first, second].map(valuesOf), ['ab', 'c'])
    assert.equal(second.records[0]!.attempt, 1)
  })

  test(`${mode}: a fetch whose client has no more room returns what it has read @long`, async (t) => {
    const { produce, fetch, settle } = await groupScene(t, { mode })
    for (const letters of ['ab', 'cd', 'ef']) await produce(letters)
    let heldBytes = 0
    const first = await fetch({ reserve: (byteCount) => (heldBytes += byteCount) < 3 })
    await settle(all(first, 'done'))
    assert.deepEqual([valuesOf(first), heldBytes, valuesOf(await fetch())], ['abcd', 4, 'ef'])
  })

  test(`${mode}: a fetch whose client has left reserves no more memory, which its caller would never free @long`, async (t) => {
    const { produce, fetch } = await groupScene(t, { mode })
    for (const letters of ['ab', 'cd', 'ef']) await produce(letters)
    const left = new AbortController()
    let reserveCount = 0
    const reserve = () => (left.abort(), ++reserveCount > 0)
    assert.equal(valuesOf(await fetch({ signal: left.signal, reserve })), '')
    assert.notEqual(valuesOf(await fetch({ waitMs: 10_000 })), '')
    assert.equal(reserveCount, 1)
  })

  test(`${mode}: a fetch without room does not release what its repetition has delivered @long`, async (t) => {
    const { produce, fetch } = await groupScene(t, { mode })
    for (const letters of ['ab', 'cd']) await produce(letters)
    assert.equal(valuesOf(await fetch({ idempotencyKey: 'k' })), 'abcd')
    assert.equal(valuesOf(await fetch({ idempotencyKey: 'k', reserve: () => false })), 'ab')
    assert.equal(valuesOf(await fetch({ idempotencyKey: 'k' })), 'abcd')
    assert.equal(valuesOf(await fetch()), '')
  })

  test(`${mode}: a repeated fetch with a lower limit cannot acknowledge more than that @long`, async (t) => {
    const { produce, fetch } = await groupScene(t, { mode })
    await produce('abc')
    await fetch({ idempotencyKey: 'k' })
    const repeated = await fetch({ idempotencyKey: 'k', limit: 1 })
    const next = await fetch({ settle: [all(repeated, 'done')] })
    assert.deepEqual([repeated, next].map(valuesOf), ['a', 'bc'])
  })

  test(`${mode}: concurrent workers get each record of many partitions once @long`, async (t) => {
    const { cluster, topic, startFetch } = await groupScene(t, { mode, partitions: 14 })
    const finished = new AbortController()
    const seen: string[] = []
    const work = async (at: number) => {
      for (let last; !finished.signal.aborted;) {
        last = await startFetch(
          { limit: 2, signal: finished.signal, settle: last && [all(last, 'done')] },
          at,
        )
        seen.push(...last.records.map(({ partition, record }) => `${partition}@${record.offset}`))
        if (seen.length >= 42) finished.abort()
      }
    }
    const producing = topic.partitions.map(({ partition }) =>
      cluster.append(1, topic, ['a', 'b', 'c'], { partition }),
    )
    await cluster.finish(Promise.all([...producing, ...[1, 2, 3, 1, 2, 3].map(work)]), { withinMs: 4_000 })
    assert.equal(new Set(seen).size, 42)
  })
}

test("a fetch finds acknowledged records that the coordinator's replica lacks", async (t) => {
  const { cluster, topic, produce, fetch, coordinator } = await groupScene(t, { partitions: 3 })
  const { partition, group } = await cluster.until(
    () => topic.partitions.filter((own) => cluster.leaderOf(topic, own.partition) !== coordinator())[0]!,
  )
  cluster.network.loses = (_from, to, of) => of === group && to === coordinator()
  await produce('a', partition)
  assert.equal(valuesOf(await fetch({}, coordinator())), 'a')
})

test('a backlog in one partition does not starve the others, also at other brokers @long', async (t) => {
  const { cluster, produce, fetch } = await groupScene(t, { partitions: 3, replicationFactor: 1 })
  await produce('a'.repeat(100))
  let last = await fetch({ limit: 1 })
  await produce('b', 1)
  await produce('c', 2)
  await cluster.pass(500)
  let values = ''
  while (values.length < 5)
    values += valuesOf((last = await fetch({ limit: 1, settle: [all(last, 'done')] })))
  assert.match(values, /b.*c|c.*b/)
})

test('a token fits into 200 characters, and only its own group accepts it @long', async (t) => {
  const { cluster, ref, groups, produce, fetch, startFetch } = await groupScene(t)
  const runs = Array.from({ length: 10 }, (_, index) => [990 + index, 2 ** 47, 100] as const)
  const largest = { group: 2 ** 47, delivery: 2 ** 47 + 1, runs }
  assert.match(encodeToken(ref, largest), /^\w[\w-]{1,199}$/)
  assert.deepEqual(decodeToken(ref, encodeToken(ref, largest)), largest)
  await produce('a')
  const done = all(await fetch(), 'done')
  const foreign = encodeToken({ ...ref, name: 'other' }, decodeToken(ref, done.delivery))
  for (const delivery of ['', 'nonsense', done.delivery.slice(0, -4), foreign])
    await cluster.refused(groups().settle(ref, { delivery }), 'invalid-delivery')
  await cluster.refused(startFetch({ mode: 'ordered' }), 'group-config-differs')
  await cluster.finish(groups().delete(ref, undefined))
  assert.deepEqual((await cluster.refused(startFetch(), 'group-not-found')).facts, {})
  assert.deepEqual((await cluster.refused(startFetch({ settle: [done] }), 'group-not-found')).facts, {
    deleted: true,
  })
  await cluster.finish(groups().create(ref, PLAIN_SPEC))
  await cluster.refused(groups().settle(ref, done), 'invalid-delivery')
})

test('with order: key, a fetch looks past a long run of a busy key @long', async (t) => {
  const { cluster, topic, fetch, startFetch, waiting, settle } = await groupScene(t, {
    group: { order: 'key' },
  })
  const records = `${'a'.repeat(300)}b`.split('').map((key) => ({ ...textRecord(key), key }))
  const append = { topic, partition: 0, records, idempotency: undefined, expectedOffset: undefined }
  await cluster.finish(cluster.services(1).log.append({ ...append, acks: 'majority' }))
  const first = await fetch({ limit: 1 })
  assert.equal(valuesOf(await fetch({ limit: 1 })), 'b')
  const next = startFetch()
  await waiting(1)
  await settle(all(first, 'done'))
  assert.deepEqual(
    (await cluster.finish(next)).records.map(({ record }) => record.offset),
    [1],
  )
})

test('trimmed records count as lost, also those that wait for a retry @long', async (t) => {
  const { cluster, topic, produce, fetch, settle, describe } = await groupScene(t)
  await produce('ab')
  await settle(all(await fetch({ limit: 1 }), 'failed', { delayMs: 0 }))
  await cluster.finish(cluster.services(1).log.trim(topic, 0, 2))
  assert.equal((await fetch()).why, 'no-records')
  const { lost, lag, open } = await describe()
  assert.deepEqual({ lost, lag, open }, { lost: 2, lag: 0, open: 0 })
})
