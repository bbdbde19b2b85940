import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test, type TestContext } from 'node:test'
import { Random } from '../../support/random.ts'
import { eventually } from '../../support/eventually.ts'
import { Advances, Trimmer } from '../../stress/chaos/load/trimmer.ts'

const STORED = 5

/** Runs against a fake broker with the given trim response and first offset. */
async function startTrimmer(
  t: TestContext,
  options: { readonly retentionMs?: number; readonly logStart?: number; readonly ageMs?: number } = {},
): Promise<{ trimmer: Trimmer; wrongs: string[] }> {
  const { retentionMs = null, logStart = 0, ageMs = 1_000 } = options
  const server = createServer((request, response) => {
    response.setHeader('content-type', 'application/json')
    // The trim response reports a higher offset than later queries do.
    response.end(JSON.stringify(request.method === 'POST' ? { logStart } : { logStart: 0, leader: '1' }))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const wrongs: string[] = []
  const trimmer = new Trimmer({
    urls: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`],
    topic: 'topic',
    partitions: 1,
    random: new Random(1),
    retentionMs,
    heldMs: () => ageMs,
    wrong: (sentence) => void wrongs.push(sentence),
  })
  t.after(async () => {
    await trimmer.stop()
    server.closeAllConnections()
    server.close()
  })
  const now = performance.now()
  trimmer.stored({
    type: 'produce',
    producer: 'p',
    identity: 'none',
    outcome: 'ok',
    startMs: now - ageMs,
    endMs: now,
    records: Array.from({ length: STORED }, (_, offset) => ({ value: `v${offset}`, partition: 0, offset })),
  })
  return { trimmer, wrongs }
}

test('detects records that disappear without a trim request', async (t) => {
  const { trimmer, wrongs } = await startTrimmer(t)
  trimmer.observed(0, STORED)
  assert.equal(wrongs.length, STORED)
})

test('allows records to expire, but not early', async (t) => {
  const old = await startTrimmer(t, { retentionMs: 900 })
  old.trimmer.observed(0, STORED)
  assert.deepEqual(old.wrongs, [])
  const young = await startTrimmer(t, { retentionMs: 60_000 })
  young.trimmer.observed(0, STORED)
  assert.equal(young.wrongs.length, STORED)
})

test('finds records that should have gone long ago', async (t) => {
  const { wrongs } = await startTrimmer(t, { retentionMs: 60_000, ageMs: 200_000 })
  await eventually(() =>
    assert.match(wrongs.join('\n'), /begins at 0, which is 20\d{4} ms old and kept for 60000/),
  )
})

test('finds a partition that begins lower than it was trimmed before', async (t) => {
  const { trimmer, wrongs } = await startTrimmer(t, { logStart: 1, retentionMs: 900 })
  await eventually(() => assert.match(wrongs.join('\n'), /begins at 0, and was trimmed up to 1 before/))
  await trimmer.stop()
  const trimmed: number[] = []
  const { done } = trimmer.finish((_partition, below) => trimmed.push(below))
  assert.ok(done > 0)
  assert.deepEqual(trimmed, [1])
})

test('only the first trim after a record was stored extends its time', () => {
  const advances = new Advances()
  for (const [index, logStart] of [5, 6, 6, 7, 8].entries())
    advances.observe(logStart, index * 10, index * 10 + 1)
  assert.deepEqual(
    [0, 5, 35].map((storedMs) => advances.firstAfter(storedMs)),
    [11, 31, undefined],
  )
})
