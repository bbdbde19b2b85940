import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { LeaseLost, PermanentFailure, type ClientOptions } from 'synod-client'
import { failureOf, reasonFor } from 'synod-client/internal/groups/failure'
import { LEASE_MS, scriptedGroup } from './scripted-group.ts'

const CLAIM = { partition: 0, fence: 1 }

/** A member that works on the first of three records. */
async function member(t: TestContext) {
  const group = await scriptedGroup(t, 'ordered')
  await group.assign(1)
  await group.records([0, 1, 2], { fence: 1 })
  assert.deepEqual(group.offsets(), [0])
  return group
}

/** A queue worker with two running handlers. */
async function worker(t: TestContext, options?: ClientOptions) {
  const group = await scriptedGroup(t, 'queue', options)
  await group.records([0, 1], { delivery: 'D', leaseMs: LEASE_MS })
  return group
}

test('rejects unknown options, a missing group and a missing handler before it connects', async (t) => {
  const { client, socket } = await worker(t)
  const before = socket()
  for (const name of ['concurency', 'leaseMs', 'grup']) {
    const options = { group: 'g', [name]: 1 }
    const error = new RegExp(`TypeError: Unknown option '${name}'`)
    await assert.rejects(
      client.work('t', options, () => undefined),
      error,
    )
    await assert.rejects(client.consume('t', options).next(), error)
  }
  await assert.rejects(client.consume('t', undefined as never).next(), /TypeError: .*'group'/)
  await assert.rejects(client.work('t', { group: 'g' }, undefined as never), /TypeError: The handler/)
  assert.equal(socket(), before)
})

test('rejoins under its id, then commits and skips what it has done', async (t) => {
  const group = await member(t)
  await group.receive({ type: 'goaway' })
  assert.equal(group.socket().closeCode, 4_000)
  await group.finish()
  await group.accept()
  assert.deepEqual(group.sent('subscribe', 'group'), [{ name: 'g', id: '7', mode: 'ordered', member: '_m' }])
  await group.assign(2)
  await group.records([0, 1], { fence: 2 })
  assert.deepEqual(group.sent('ack', 'positions'), [{ partition: 0, fence: 2, nextOffset: 1 }])
  assert.deepEqual(group.offsets(), [0, 1])
})

test('commits and skips nothing after a seek, and waits for the old handler', async (t) => {
  const group = await member(t)
  await group.finish()
  await group.receive({ type: 'goaway' })
  await group.accept()
  await group.assign(2, { source: 'other' })
  await group.records([0], { fence: 2, source: 'other' })
  assert.ok(group.started[1]!.signal.aborted)
  group.started[1]!.done()
  assert.deepEqual(group.offsets(), [0, 1])
  await group.finish()
  assert.deepEqual([group.offsets(), group.sent('ack', 'positions')], [[0, 1, 0], []])
})

test('keeps a handler while no broker answers, and aborts it when its partition does not come back', async (t) => {
  const group = await member(t)
  await group.pass(LEASE_MS / 2 + 2_400, 'silent')
  assert.equal(group.warnings.filter((text) => /0@0 .* goes on/.test(text)).length, 1)
  await group.accept()
  await group.pass(4_600)
  assert.ok(!group.started[0]!.signal.aborted)
  await group.pass(600)
  assert.ok(group.started[0]!.signal.reason instanceof LeaseLost)
  await group.finish()
  await group.assign(2)
  await group.records([0], { fence: 2 })
  assert.deepEqual([group.offsets(), group.sent('ack', 'positions')], [[0, 0], []])
})

test('keeps a handler after an outage if the broker answers before an overdue timer runs', async (t) => {
  const group = await member(t)
  await group.receive({ type: 'goaway' })
  await group.pass(LEASE_MS, 'silent')
  for (const last = group.socket(); group.socket() === last;) await group.pass(100, 'silent')
  group.socket().onopen?.()
  group.freeze(300)
  await group.receive({ type: 'subscribed', mode: 'ordered', member: '_m', leaseMs: LEASE_MS })
  await group.assign(2)
  await group.finish()
  assert.deepEqual(group.sent('ack', 'positions'), [{ partition: 0, fence: 2, nextOffset: 1 }])
})

test('aborts a handler whose partition comes back beyond its record', async (t) => {
  const group = await member(t)
  await group.receive({ type: 'revoked', partitions: [CLAIM], reason: 'lease' })
  assert.ok(!group.started[0]!.signal.aborted)
  await group.assign(3, { nextOffset: 1 })
  assert.ok(group.started[0]!.signal.aborted)
  assert.match(group.warnings.join(), /Lost the lease of record 0@0 of 't'/)
})

for (const attempt of [1, 2])
  test(`sends a failure again after a reconnect only if it was not counted (attempt ${attempt})`, async (t) => {
    const group = await member(t)
    group.started[0]!.fail({ delayMs: 0 })
    await group.finish()
    await group.receive({ type: 'goaway' })
    await group.accept()
    await group.assign(2, { attempt })
    await group.records([0], { fence: 2 })
    const expected = attempt === 1 ? [[0], [{ record: '0@0', fence: 2, delayMs: 0 }]] : [[0, 0], []]
    assert.deepEqual([group.offsets(), group.sent('ack', 'failed')], expected)
  })

test('starts no buffered record after a freeze, even if an old heartbeat arrives first', async (t) => {
  const group = await member(t)
  group.freeze(LEASE_MS)
  await group.finish()
  await group.receive({ type: 'heartbeat', subs: [] })
  await group.pass(400)
  assert.deepEqual(group.offsets(), [0])
  assert.match(group.warnings.join(), /was blocked for 6(\.\d)? s while it worked on record 0@0 of 't'/)
  for (const { type } of group.socket().sent.slice())
    if (type === 'ping') await group.receive({ type: 'pong' })
  assert.deepEqual(group.offsets(), [0, 1])
})

test('releases a partition after its handler, and a late cancellation does not undo that', async (t) => {
  const group = await member(t)
  await group.receive({ type: 'revoking', partitions: [CLAIM] })
  await group.assign(1)
  await group.finish()
  await group.receive({ type: 'revoking', partitions: [CLAIM] })
  assert.deepEqual(group.sent('release', 'partitions'), [])
  await group.finish()
  await group.assign(1)
  await group.records([3], { fence: 1 })
  assert.deepEqual([group.offsets(), group.sent('release', 'partitions')], [[0, 1], [CLAIM]])
})

test('drops the records behind a failure, and keeps the failure within the bounds of the broker', async (t) => {
  const group = await member(t)
  group.started[0]!.fail({ delayMs: 0.5, reason: 'ü'.repeat(300) })
  await group.finish()
  await group.records([3], { fence: 1 })
  assert.deepEqual(group.sent('ack', 'failed'), [
    { record: '0@0', fence: 1, delayMs: 1, reason: 'ü'.repeat(100) },
  ])
  assert.deepEqual([group.offsets(), group.sent('ack', 'positions')], [[0], []])
})

test('bounds the buffer behind a slow handler', async (t) => {
  const group = await member(t)
  const granted = () => group.sent('credit', 'records').reduce<number>((sum, count) => sum + Number(count), 0)
  for (let sent = 3; sent < granted();) {
    await group.records(
      Array.from({ length: granted() - sent }, () => sent++),
      { fence: 1 },
    )
    assert.ok(sent <= 2_050)
  }
  assert.deepEqual(group.sent('pause', 'partitions'), [])
})

test('a member that stops during a reconnect commits before it leaves', async (t) => {
  const group = await member(t)
  group.stop.abort()
  await group.receive({ type: 'goaway' })
  await group.finish()
  await group.accept()
  await group.assign(2)
  assert.deepEqual(
    group.socket().sent.map(({ type }) => type),
    ['subscribe', 'drain', 'ack', 'unsubscribe'],
  )
  await group.receive({ type: 'end' })
  await group.ended
  assert.deepEqual([group.socket().closeCode, group.warnings], [1_000, []])
})

test('warns if the last acks are not confirmed', async (t) => {
  const group = await member(t)
  group.stop.abort()
  await group.finish()
  await group.pass(10_200)
  await group.ended
  assert.match(group.warnings.join(), /may be delivered again/)
})

test('a queue worker asks for one record per idle handler, and repeats only unconfirmed acks', async (t) => {
  const group = await worker(t)
  assert.deepEqual(group.sent('credit', 'records'), [2])
  await group.finish()
  await group.receive({ type: 'acked', id: group.sent('ack', 'id')[0], lost: [] })
  await group.finish()
  assert.deepEqual(group.sent('credit', 'records'), [2, 1, 1])
  await group.receive({ type: 'goaway' })
  await group.accept()
  assert.deepEqual([group.sent('ack', 'delivery'), group.sent('ack', 'done')], [['D'], ['0@1']])
  assert.deepEqual(group.sent('credit', 'records'), [])
  await group.confirm()
  assert.deepEqual(group.sent('credit', 'records'), [2])
})

test('extends without waiting for replies, and only a broker ends a lease', async (t) => {
  const group = await worker(t)
  const lost = () => group.started.map(({ signal }) => signal.aborted)
  await group.pass(2 * LEASE_MS + 400)
  assert.deepEqual([group.sent('ack', 'extend').length, lost()], [6, [false, false]])
  await group.receive({ type: 'acked', id: group.sent('ack', 'id')[0], lost: ['0@1'], leaseMs: LEASE_MS })
  assert.deepEqual(lost(), [false, true])
  await group.finish()
  await group.finish()
  assert.deepEqual(group.sent('ack', 'done'), ['0@0'])
  group.started[1]!.done()
  assert.deepEqual(group.sent('ack', 'done'), ['0@0', '0@1'])
})

test('does not run a record again that comes back while it runs, or while its ack is on the way', async (t) => {
  const group = await worker(t)
  await group.finish()
  const records = [0, 1].map((offset) => ({ partition: 0, offset, attempt: 2 }))
  await group.records([], { delivery: 'E', leaseMs: LEASE_MS, records })
  await group.receive({ type: 'acked', id: group.sent('ack', 'id')[0], lost: ['0@0'] })
  await group.finish()
  assert.deepEqual(
    [group.sent('ack', 'delivery'), group.sent('ack', 'done')],
    [
      ['D', 'E', 'E'],
      ['0@0', '0@0', '0@1'],
    ],
  )
  assert.deepEqual([group.offsets(), group.warnings], [[0, 1], []])
})

test('describes whatever was thrown', () => {
  const cycle = new Error('again')
  cycle.cause = cycle
  const fields: Record<string, unknown> = { status: 503n }
  fields['self'] = fields
  const { proxy, revoke } = Proxy.revocable({}, {})
  revoke()
  const refused = Object.assign(new AggregateError([new Error('connect ::1')]), { code: 'ECONNREFUSED' })
  const thrown = [
    cycle,
    fields,
    Object.create(null),
    '',
    Symbol('a'),
    proxy,
    new TypeError('fetch\nfailed', { cause: refused }),
  ]
  assert.deepEqual(thrown.map(reasonFor).map(withHere), [
    'Error: again HERE',
    '{"status":"503"}',
    '{}',
    'The handler threw an empty text',
    'The handler threw Symbol(a)',
    'The handler threw a value of type object that cannot be printed.',
    'TypeError: fetch failed <- AggregateError ECONNREFUSED <- Error: connect ::1 HERE',
  ])
})

test('`fail` takes its options, or anything else as the reason', () => {
  const given = [
    'full',
    new Error('full'),
    { status: 429, message: 'full' },
    { reason: new Error('full'), delayMs: 5 },
    new PermanentFailure('full'),
  ]
  assert.deepEqual(
    given.map(failureOf).map((each) => ({ ...each, reason: withHere(each.reason!) })),
    [
      { reason: 'full', delayMs: undefined, park: false },
      { reason: 'Error: full HERE', delayMs: undefined, park: false },
      { reason: '{"status":429,"message":"full"}', delayMs: undefined, park: false },
      { reason: 'Error: full HERE', delayMs: 5, park: false },
      { reason: 'PermanentFailure: full HERE', delayMs: undefined, park: true },
    ],
  )
})

test('does not acknowledge an input whose transaction got no response, or still runs', async (t) => {
  let respond = (): Promise<Response> => Promise.reject(new TypeError('fetch failed'))
  const group = await worker(t, { fetch: () => respond() })
  await assert.rejects(group.client.transact([], { done: group.started[0]!, maxTries: 1 }), /NoResponse/)
  respond = () => new Promise(() => {})
  void group.client.transact([], { done: group.started[1]! })
  await group.finish(2)
  assert.deepEqual([group.sent('ack', 'done'), group.sent('ack', 'released')], [[], ['0@0']])
  assert.match(JSON.stringify(group.sent('ack', 'failed')), /0@1.*ended before its transaction/)
})

test('releases a record that arrives while the worker is stopping', async (t) => {
  const group = await worker(t)
  await group.finish()
  group.stop.abort()
  await group.records([2], { delivery: 'E', leaseMs: LEASE_MS })
  assert.deepEqual([group.offsets(), group.sent('ack', 'released')], [[0, 1], ['0@2']])
})

test('refuses every output that the broker could drop as a duplicate', async (t) => {
  let status = 400
  const { client, started } = await worker(t, {
    fetch: () => Promise.resolve(Response.json({ results: [{}] }, { status })),
  })
  const from = started[0]!
  const produce = (topic: string, text: string) => client.produce(topic, [{ text }], { from })
  await assert.rejects(produce('out', 'a'), /unexpected-response/)
  status = 201
  await assert.rejects(produce('out', 'b'), /already has an output/)
  const retry = produce('out', 'a')
  assert.throws(() => from.done(), /not stored yet/)
  await retry
  await assert.rejects(produce('out', 'a'), /already has an output/)
  await assert.rejects(client.produceBytes('out', new Uint8Array(), { from }), /already has an output/)
  await assert.rejects(client.produce('out', [{}], { from: { ...from } }), /not a copy/)
  await produce('other', 'a')
  from.done()
  await assert.rejects(produce('third', 'a'), /already finished/)
})

test('takes a reused key for a duplicate, but not the failure of another partition', async (t) => {
  const results: object[] = [
    { problem: { code: 'idempotency-key-reused', partition: 2 } },
    { partition: 1, duplicate: false },
  ]
  const fetch = () =>
    Promise.resolve(Response.json({ code: 'idempotency-key-reused', results }, { status: 422 }))
  const { client, started } = await worker(t, { fetch })
  const receipts = await client.produce('out', [{}, {}], { from: started[0] })
  assert.deepEqual(
    receipts.map(({ partition, duplicate }) => [partition, duplicate]),
    [
      [2, true],
      [1, false],
    ],
  )
  results[1] = { problem: { code: 'offset-mismatch' } }
  await assert.rejects(client.produce('out', [{}, {}], { from: started[1] }), /idempotency-key-reused/)
})

test('acks a lone job at once, combines the next acks and their credit, and names the one record that was lost', async (t) => {
  const group = await scriptedGroup(t, 'queue', {}, 6)
  const acks = () =>
    group.socket().sent.flatMap(({ done }) => (done === undefined ? [] : [(done as string[]).join()]))
  await group.records([0, 1, 2, 3, 4, 5], { delivery: 'D', leaseMs: LEASE_MS })
  await group.finish()
  await group.finish(3)
  assert.deepEqual(acks(), ['0@0'])
  assert.deepEqual(group.sent('credit', 'records'), [6, 1, 3])
  await group.confirm()
  assert.deepEqual(acks(), ['0@0', '0@1,0@2,0@3'])
  await group.finish(2)
  assert.deepEqual(acks(), ['0@0', '0@1,0@2,0@3', '0@4,0@5'])
  await group.receive({ type: 'acked', id: group.sent('ack', 'id')[1], lost: ['0@2'] })
  assert.match(group.warnings.join(), /^The ack of record 0@2 of .* too late/)
})

test('says why it waits for the archive', async (t) => {
  const group = await member(t)
  const problem = {
    code: 'archive-unavailable',
    status: 503,
    detail: 'S3 does not respond.',
    retryable: true,
  }
  await group.receive({ type: 'error', sid: 1, problem })
  assert.match(group.warnings.join(), /Cannot read archived records, still trying.*S3 does not respond/)
})

test('a long message does not push out the place', () => {
  const reason = reasonFor(new Error('x'.repeat(300)))
  assert.deepEqual([reason.length, withHere(reason).slice(-6)], [200, 'x HERE'])
})

function withHere(reason: string): string {
  return reason.replace(/\(at typescript-groups\.test\.[jt]s:\d+\)$/, 'HERE')
}
