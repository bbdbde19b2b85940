import assert from 'node:assert/strict'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { within } from '../../support/eventually.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { bearer, secured } from '../access/secured-cluster.ts'
import { call } from '../api.ts'
import { assertUnharmed } from './support.ts'

const MIB = 2 ** 20
const ATTACKERS = 8
const MODEST_LINES = gzipSync('{"host":"web-1"}\n'.repeat(2_000))

/** Small bodies that cause the most work, with the status that each gets when it is its turn. */
const FLOODS = {
  'a gzip bomb': {
    status: 413,
    body: Buffer.concat(Array<Buffer>(100).fill(gzipSync(Buffer.alloc(10 * MIB)))),
  },
  'too many invalid lines': { status: 413, body: gzipSync('{\n'.repeat(5 * MIB)) },
  'one endless array': { status: 413, body: gzipSync(`[${'[],'.repeat(3 * MIB)}`) },
}

test('lines that are expensive to unpack', async (t) => {
  const cluster = await secured(t, () => startDev(t, { brokers: 1 }))
  const before = cluster.brokers()
  const { url } = cluster.broker('1')
  await cluster.as(cluster.admin.key, 'PUT /v1/topics/logs')
  const keyWith = async (limits = {}) => (await cluster.createApiKey(['produce:logs'], { limits })).key
  const ship = async (key: string, body: Buffer) => {
    const headers = { ...bearer(key), 'content-encoding': 'gzip', 'content-type': 'application/json' }
    return (await call(url, '/v1/topics/logs/lines?key=/host', { method: 'POST', headers, body })).status
  }
  const [hostile, modest] = [await keyWith(), await keyWith()]

  for (const [name, { status, body }] of Object.entries(FLOODS))
    await t.test(`a modest caller is served during a flood of ${name}`, async (flood) => {
      const statuses = new Set<number>()
      const stop = new AbortController()
      const attack = async (): Promise<void> => {
        while (!stop.signal.aborted) statuses.add(await ship(hostile, body).catch(() => 0))
      }
      const attackers = Array.from({ length: ATTACKERS }, attack)
      try {
        await within(120_000, () => assert.ok(statuses.size > 0))
        const startedAtMs = performance.now()
        for (let count = 0; count < 5; count++) assert.equal(await ship(modest, MODEST_LINES), 201)
        flood.diagnostic(`${Math.round((performance.now() - startedAtMs) / 5)} ms for each modest request`)
      } finally {
        stop.abort()
        await Promise.all(attackers)
      }
      assert.ok(statuses.has(status), [...statuses].join())
    })

  await t.test('the caller pays for what a body grows by, also if it is rejected', async () => {
    for (const [status, body] of [
      [200, gzipSync(' '.repeat(MIB))],
      [400, Buffer.from('not gzip')],
    ] as const) {
      const key = await keyWith({ produceBytesPerSecond: 1_000 })
      assert.deepEqual([await ship(key, body), await ship(key, MODEST_LINES)], [status, 429])
    }
  })

  await t.test('each thousand lines count as a request', async () => {
    const key = await keyWith({ requestsPerSecond: 1 })
    assert.equal(await ship(key, gzipSync('1\n'.repeat(250_001))), 413)
    assert.equal(await ship(key, MODEST_LINES), 429)
  })

  await t.test('a grant for keys stores all lines or none', async () => {
    const { key } = await cluster.createApiKey(['produce:logs/web-1'])
    const end = async () =>
      (await cluster.as(cluster.admin.key, 'GET /v1/topics/logs/partitions/0/records?from=latest')).body[
        'highWatermark'
      ]
    assert.equal(await ship(key, MODEST_LINES), 201)
    const stored = await end()
    for (const last of ['{"host":"web-2"}', '{}'])
      assert.equal(await ship(key, Buffer.concat([MODEST_LINES, gzipSync(last)])), 403)
    assert.equal(await end(), stored)
  })
  await assertUnharmed(cluster, before)
})
