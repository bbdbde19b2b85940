import assert from 'node:assert/strict'
import { countedBatch } from '../support/batches.ts'
import type { TestContext } from 'node:test'

import { SynodError } from '../../../../src/base/errors.ts'
import type { GatewayOptions } from '../../../../src/api/http/options.ts'
import type { ConsumerGroups, Fetched, Settlement } from '../../../../src/services/groups/port/groups.ts'
import type { ParkedRecord } from '../../../../src/services/groups/port/status.ts'
import { eventually } from '../../../support/eventually.ts'
import { openPorts } from '../support/test-ports.ts'
import { fields, openGateway, problem, rawConnection } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

// A real broker cannot be made to fail at these exact moments, so these tests script the port.

const GROUP = '/v1/topics/t/groups/g'
const NEXT = `POST ${GROUP}/next HTTP/1.1\r\nHost: localhost\r\n\r\n`
const RELEASE = { delivery: 'd', rest: { as: 'released' } }

const record = {
  offset: 0,
  form: 'text',
  key: undefined,
  value: Buffer.alloc(100, 'x'),
  contentType: undefined,
  timestampMs: 0,
  headers: [],
} as const
const batch = countedBatch([record])
const FETCHED: Fetched = {
  delivery: 'd',
  leaseMs: 30_000,
  records: [{ partition: 0, batch, record, attempt: 1, source: 's', fence: undefined }],
  why: undefined,
  lost: [],
  isIsolated: false,
}

async function open(t: TestContext, script: Partial<ConsumerGroups>, options: Partial<GatewayOptions> = {}) {
  const settlements: Settlement[] = []
  const settle: ConsumerGroups['settle'] = (_, settlement) =>
    Promise.resolve({ settled: settlements.push(settlement), lost: [], leaseMs: undefined })
  const ports = { ...(await openPorts(t)), groups: { settle, ...script } as ConsumerGroups }
  await ports.topics.add('t')
  return { ...(await openGateway(t, options, ports)), settlements }
}

test('records that do not fit the memory budget are released, unless a retry may hold them @long', async (t) => {
  const { api, settlements } = await open(
    t,
    { fetch: () => Promise.resolve(FETCHED) },
    { responseBytesMax: 150 },
  )
  await api.post(`${GROUP}/next`).expect(200)
  await api.post(`${GROUP}/fetch`).expect(problem('overloaded'))
  await api.post(`${GROUP}/fetch`).set('Idempotency-Key', 'k').expect(problem('overloaded'))
  await api.post(`${GROUP}/next`).expect(200)
  assert.deepEqual(settlements, [RELEASE])
})

test('pipelined fetches run one at a time, and records that arrive after a disconnect are released', async (t) => {
  const fetch = t.mock.fn<ConsumerGroups['fetch']>(
    (_, { signal }) => new Promise((resolve) => signal!.addEventListener('abort', () => resolve(FETCHED))),
  )
  const { port, settlements } = await open(t, { fetch })
  const { socket } = await rawConnection(t, port)
  socket.write(NEXT.repeat(3))
  await eventually(() => assert.equal(fetch.mock.callCount(), 1))
  socket.resetAndDestroy()
  await eventually(() => assert.deepEqual(settlements, [RELEASE]))
})

test('an unknown outcome is retryable without idempotency headers @long', async (t) => {
  const { api } = await open(t, {
    fetch: () => Promise.reject(new SynodError('outcome-unknown', 'Timed out.', { isSafeToRetry: true })),
  })
  await api.post(`${GROUP}/next`).expect(problem('outcome-unknown', { retryable: true }))
})

test('a group that was deleted during the wait is not created again', async (t) => {
  const deleted = new SynodError('group-not-found', 'Deleted.', { facts: { deleted: true } })
  const { api } = await open(t, { fetch: () => Promise.reject(deleted) })
  await api.post(`${GROUP}/next`).expect(problem('group-not-found'))
})

test('Synod-Lost stays short, and the body lists all lost records', async (t) => {
  const lost = Array.from({ length: 1_000 }, (_, offset) => ({ partition: 0, offset }))
  const { api } = await open(t, { fetch: () => Promise.resolve({ ...FETCHED, lost }) })
  const { body } = await api.post(`${GROUP}/fetch?done=d`).expect('Synod-Lost', /,0@99$/)
  assert.equal(body.lost.length, 1_000)
})

const listing = (parked: ParkedRecord) => ({
  records: () => Promise.resolve({ records: [{ ...parked, state: 'parked' as const }], total: 1, open: 1 }),
})

test('a parked record that was trimmed is listed without content @long', async (t) => {
  const parked = { partition: 0, offset: 0, attempts: 5, reason: 'bad' }
  const { api, ports } = await open(t, listing({ ...parked, parkedAtMs: 0 }))
  t.mock.method(ports.log, 'read', () =>
    Promise.reject(new SynodError('offset-trimmed', 'Trimmed.', { facts: { logStart: 1 } })),
  )
  await api
    .get(`${GROUP}/records?state=parked`)
    .expect(
      fields({ items: [{ topic: 't', ...parked, trimmed: true, parkedAt: new Date(0).toISOString() }] }),
    )
})

test('a parked record that cannot be read yet is not reported as trimmed @long', async (t) => {
  const parked = { partition: 0, offset: 0, attempts: 5, reason: 'bad', parkedAtMs: 0 }
  const { api, ports } = await open(t, listing(parked))
  t.mock.method(ports.log, 'read', () => Promise.resolve({ batches: [], logStart: 0, highWatermark: 1 }))
  await api.get(`${GROUP}/records?state=parked`).expect(problem('replica-behind'))
})
