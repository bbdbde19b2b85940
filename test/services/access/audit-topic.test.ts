import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import type { TestContext } from 'node:test'
import { CLUSTER_SECRET } from '../../../src/services/access/principal.ts'
import { KINDS_MAX, RefusalWindow, WINDOW_MS } from '../../../src/services/access/audit/refusal-window.ts'
import type { AuditEvent } from '../../../src/services/access/audit/events.ts'
import { BUFFER_MAX } from '../../../src/services/access/audit/topic-writer.ts'
import { AUDIT_TOPIC } from '../../../src/base/topic.ts'
import { continueAlone } from '../../broker/recovery/continue-alone.ts'
import { readAll, TestCluster } from '../../support/cluster.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'
import { test } from '../../support/runner/tiers.ts'

const BY = { principal: CLUSTER_SECRET }
const KEY = { name: 'ops', grants: ['admin'], limits: {} }

/** Three brokers in virtual time, with a key and the audit topic. */
async function scene(t: TestContext) {
  const cluster = await TestCluster.start(t)
  const audit = (id: number) => cluster.broker(id).composition.audit
  const record = (id: number, target: string) => audit(id).record({ event: 'test', outcome: 'done', target })
  const drained = (id: number) =>
    cluster.until(() => assert.equal(audit(id).bufferedCount, 0), { withinMs: 60_000 })
  const topic = (id: number) => cluster.broker(id).node.metadata.topic(AUDIT_TOPIC)
  record(1, 'while the cluster is open')
  assert.equal(audit(1).bufferedCount, 0)
  const { value: key } = await cluster.finish(cluster.services(1).access.createApiKey(KEY, BY))
  record(1, 'first')
  await drained(1)
  async function stored(id: number): Promise<AuditEvent[]> {
    const request = {
      ...readAll(topic(id)!),
      recordsMax: 20_000,
      bytesMax: 2 ** 23,
      freshness: { consistency: 'leader' },
    } as const
    const { batches } = await cluster.finish(cluster.services(id).log.read(request))
    return batches.flatMap(({ records }) =>
      records.map(({ value }) => JSON.parse(Buffer.from(value).toString()) as AuditEvent),
    )
  }
  const targets = async (id: number) => (await stored(id)).map(({ target }) => target)
  return { cluster, key, audit, record, drained, topic: topic(1)!, stored, targets }
}

test('with full disks, keys can still be changed; events wait, and the excess is counted @long', async (t) => {
  const { cluster, key, audit, record, drained, stored, targets } = await scene(t)
  for (const broker of cluster.brokers) broker.space = { freeBytes: 10, full: true }
  await cluster.pass(6_000)
  for (let count = 0; count < BUFFER_MAX.events + 7; count++) record(1, String(count))
  await cluster.finish(cluster.services(1).access.createApiKey(KEY, BY))
  await cluster.finish(cluster.services(1).access.revokeApiKey(key.id, undefined, BY))
  await cluster.pass(3_000)
  assert.deepEqual([audit(1).bufferedCount, audit(1).lostCount], [BUFFER_MAX.events, 7])
  assert.equal(cluster.broker(1).warnings.filter((warning) => warning.includes('buffer is full')).length, 1)
  for (const broker of cluster.brokers) broker.space = { freeBytes: 2 ** 40, full: false }
  await drained(1)
  const expected = Array.from({ length: BUFFER_MAX.events }, (_, count) => String(count))
  assert.deepEqual(await targets(1), ['first', ...expected, '*'])
  const { event, count } = (await stored(1)).at(-1)!
  assert.deepEqual([event, count], ['events-lost', 7])
})

test('a flood of events neither fills the buffer between appends, nor displaces changes during an outage @long', async (t) => {
  const { cluster, audit, record, drained, stored } = await scene(t)
  const flood = (count: number) => {
    for (let index = 0; index < count; index++)
      audit(1).record({ event: 'test', outcome: 'failed', target: 'flood', principal: 'key:noisy' })
  }
  for (let round = 0; round < 6; round++) {
    flood(1_000)
    await cluster.pass(100)
  }
  assert.equal(audit(1).lostCount, 0)
  await drained(1)
  flood(BUFFER_MAX.events)
  record(1, 'real')
  await drained(1)
  const [real, lost] = (await stored(1)).slice(-2)
  assert.equal(real?.target, 'real')
  assert.deepEqual([lost?.event, lost?.principal, lost?.count], ['events-lost', 'key:noisy', 5_000])
})

test('a change is recorded whole, and a hidden principal can still be identified @long', async (t) => {
  const { audit, drained, stored } = await scene(t)
  const changes = { url: 'a'.repeat(700), rule: { token: 'back\u202edoor' } }
  const principal = 'jwt:corp/eyJa.eyJb'
  for (const outcome of ['done', 'failed'] as const)
    audit(1).record({ event: 'test', outcome, target: '/', principal, changes })
  await drained(1)
  const [, done, failed] = await stored(1)
  assert.deepEqual(done?.changes, { url: changes.url, rule: { token: 'back<U+202E>door' } })
  assert.deepEqual(done?.hashes, { principal: hash('sha256', principal).slice(0, 16) })
  assert.equal(String(failed?.changes?.['url']).length, 600)
})

test('neither strangers nor a caller’s own other refusals hide a refusal', () => {
  const clock = new VirtualClock()
  const events: AuditEvent[] = []
  const window = new RefusalWindow(clock, (event) => events.push(event))
  const refuse = (event: string, target: string, who: object = { principal: 'key:a', address: '10.0.0.1' }) =>
    window.add({ event, outcome: 'refused', target, ...who })
  for (let count = 0; count < 1_000; count++) {
    refuse('getTopic', '/', { address: `botnet ${count}` })
    refuse('getTopic', `/${count}`)
  }
  refuse('deleteTopic', '/payroll')
  assert.equal(events.at(-1)!.target, '/payroll')
  clock.advance(WINDOW_MS)
  const summary = events.find(({ principal, count }) => principal === 'key:a' && count !== undefined)
  assert.deepEqual([summary?.event, summary?.count], ['getTopic', 1_000 - KINDS_MAX.perSource])
})

test('an append whose reply is lost is stored once, even if more events have arrived @long', async (t) => {
  const { cluster, record, drained, targets } = await scene(t)
  const { log } = cluster.services(1)
  const append = log.append.bind(log)
  const lossy = t.mock.method(log, 'append', async (...request: Parameters<typeof append>) => {
    await append(...request)
    throw new Error('The reply was lost.')
  })
  record(1, 'a')
  await cluster.until(() => assert.equal(lossy.mock.callCount(), 2))
  record(1, 'b')
  lossy.mock.restore()
  await drained(1)
  assert.deepEqual(await targets(1), ['first', 'a', 'b'])
})

test('records an unsafe recovery and the replacement of a store once each @long', async (t) => {
  const { cluster, drained, stored } = await scene(t)
  const recoveries = async (id: number) =>
    (await stored(id)).slice(1).map(({ event, target }) => `${event} ${target}`)
  await cluster.kill(3)
  cluster.wipe(3)
  await cluster.open(3)
  await cluster.until(() => assert.equal(cluster.broker(3).node.metadata.operations()[0]?.state, 'done'), {
    withinMs: 60_000,
  })
  await cluster.allReady()
  await drained(3)
  assert.deepEqual(await recoveries(1), ['replace-store /v1/brokers/3'])
  await cluster.pass(1_000)
  await continueAlone(cluster, 3)
  await drained(3)
  assert.deepEqual(await recoveries(3), ['replace-store /v1/brokers/3', 'unsafe-recover /v1/brokers/3'])
  assert.match(String((await stored(3)).at(-1)!.changes?.['note']), /^test recovered the metadata and/)
})

test('a flood of refusals gives a bounded number of events, whose counts add up', () => {
  const clock = new VirtualClock()
  const events: AuditEvent[] = []
  const window = new RefusalWindow(clock, (event) => events.push(event))
  const refuse = (address: string, target: string) =>
    window.add({ event: 'getTopic', outcome: 'refused', address, target })
  for (let count = 0; count < 5_000; count++) refuse(`2001:db8::${count}`, `/${count}`)
  assert.equal(events.length, KINDS_MAX.perSource)
  refuse('other', '/')
  refuse('other', '/')
  assert.equal(events.at(-1)!.address, 'other')
  for (let count = 0; count < 5_000; count++) refuse(`botnet ${count}`, '/')
  clock.advance(WINDOW_MS)
  assert.ok(events.length <= KINDS_MAX.anonymous + 3, String(events.length))
  assert.equal(
    events.reduce((sum, { count = 1 }) => sum + count, 0),
    10_002,
  )
  refuse('2001:db8::1', '/next')
  assert.equal(events.at(-1)!.target, '/next')
})
