import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { INGEST_RECORDS_MAX } from '../../../../../src/api/service/produce/ingest.ts'
import { eventually } from '../../../../support/eventually.ts'
import { tempDir } from '../../../../support/temp-dir.ts'
import { gate } from '../../support/test-ports.ts'
import { openGateway, openWithTopic } from '../../support/open-gateway.ts'
import { onLines, openIngest, type IngestLine } from '../../support/open-ingest.ts'
import { test } from '../../../../support/runner/tiers.ts'

/** What node reads of a socket at once. */
const CHUNK_BYTES = 64 * 1024
const RECORDS = 20_000
const LINE = `${JSON.stringify({ text: 'x'.repeat(100) })}\n`

test('a slow log causes backpressure: one window is buffered, and nothing is lost @long', async (t) => {
  const ingestWindowBytesMax = 100_000
  const { gateway, url, ports } = await openWithTopic(t, { ingestWindowBytesMax })
  const { held, release } = gate()
  let heldMax = 0
  ports.log.beforeAppend = () => {
    heldMax = Math.max(heldMax, gateway.inFlightBytes)
    return held
  }
  const ingest = await openIngest(t, `${url}/v1/topics/t/ingest`)
  // More than the sockets between take by themselves.
  const recordCount = 13_500
  ingest.send(`${JSON.stringify({ text: 'x'.repeat(1_000) })}\n`.repeat(recordCount))
  await eventually(() => assert.ok(gateway.inFlightBytes >= ingestWindowBytesMax))
  assert.ok(ingest.request.writableLength > 0, 'The client still has most of it.')
  release()
  ingest.end()
  assert.deepEqual((await ingest.all).at(-1), { end: true, accepted: recordCount })
  assert.ok(heldMax <= ingestWindowBytesMax + CHUNK_BYTES, `${heldMax} bytes were held.`)
  await eventually(() => assert.equal(gateway.inFlightBytes, 0))
})

test('the number of lines without a receipt is bounded too @long', async (t) => {
  const { gateway, url, ports } = await openWithTopic(t)
  const { held, release } = gate()
  ports.log.beforeAppend = () => held
  const ingest = await openIngest(t, `${url}/v1/topics/t/ingest`)
  ingest.send('{}\n'.repeat(INGEST_RECORDS_MAX * 5))
  ingest.end()
  await eventually(() => assert.ok(gateway.inFlightBytes >= INGEST_RECORDS_MAX * 3))
  assert.ok(gateway.inFlightBytes <= INGEST_RECORDS_MAX * 3 + CHUNK_BYTES)
  release()
  assert.deepEqual((await ingest.all).at(-1), { end: true, accepted: INGEST_RECORDS_MAX * 5 })
})

test('a client that does not read its receipts is not read from, and gets them all when it does @long', async (t) => {
  const { gateway, url, ports, topic } = await openWithTopic(t)
  const ingest = await openIngest(t, `${url}/v1/topics/t/ingest`, { isPaused: true })
  ingest.send('{}\n'.repeat(100_000))
  ingest.end()
  const receiptBytes = 110
  await eventually(async () => assert.ok((await ports.log.end(topic)) * receiptBytes > 1024 * 1024))
  await eventually(() => {
    // Sockets hold some megabytes by themselves; what is beyond them must not be in this process.
    assert.ok(gateway.inFlightBytes <= 1024 * 1024 + CHUNK_BYTES)
  })
  let last = ''
  ingest.response.on('data', (chunk: Buffer) => (last = (last + chunk.toString()).slice(-1_000)))
  await ingest.all
  assert.deepEqual(JSON.parse(last.trim().split('\n').at(-1)!), { end: true, accepted: 100_000 })
})

test('all ingests share one budget, and wait while it is exhausted @long', async (t) => {
  const ingestBytesMax = 3 * CHUNK_BYTES
  const { gateway, url, ports } = await openGateway(t, { ingestBytesMax })
  for (const name of ['a', 'b', 'c']) await ports.topics.add(name)
  const { held, release } = gate()
  ports.log.beforeAppend = ({ topic }) => (topic.name === 'c' ? undefined : held)
  const ingests = await Promise.all(
    ['a', 'b', 'c'].map((name) => openIngest(t, `${url}/v1/topics/${name}/ingest`)),
  )
  for (const ingest of ingests.slice(0, 2)) ingest.send(LINE.repeat(10_000))
  await eventually(() => assert.ok(gateway.inFlightBytes > CHUNK_BYTES))
  ingests[2]!.send(LINE.repeat(10_000))
  assert.ok(gateway.inFlightBytes <= ingestBytesMax)
  release()
  for (const ingest of ingests) ingest.end()
  for (const ingest of ingests) assert.deepEqual((await ingest.all).at(-1), { end: true, accepted: 10_000 })
  await eventually(() => assert.equal(gateway.inFlightBytes, 0))
})

test('a line that does not end in time, or finds no room in time, ends the ingest @long', async (t) => {
  const codes: [Parameters<typeof openGateway>[1], string][] = [
    [{ bodyTimeoutMs: 50 }, 'request-timeout'],
    [{ bodyTimeoutMs: 50, ingestBytesMax: 10 }, 'overloaded'],
  ]
  for (const [options, code] of codes) {
    const { gateway, url } = await openWithTopic(t, { ...options, lingerMs: 20 })
    const ingest = await openIngest(t, `${url}/v1/topics/t/ingest`)
    ingest.send('{"text":"half a line')
    const problem = (await ingest.all).at(-1)?.problem
    assert.deepEqual([problem?.code, problem?.accepted, problem?.sideEffects], [code, 0, 'none'])
    assert.equal(gateway.inFlightBytes, 0)
  }
})

test('a line larger than the window is taken @long', async (t) => {
  const { url } = await openWithTopic(t, { ingestWindowBytesMax: 10 })
  const ingest = await openIngest(t, `${url}/v1/topics/t/ingest`)
  ingest.send(`${JSON.stringify({ text: 'x'.repeat(500_000) })}\n${LINE}`)
  ingest.end()
  assert.deepEqual((await ingest.all).at(-1), { end: true, accepted: 2 })
})

test('an ingest without a body ends at once', async (t) => {
  const { call } = await openWithTopic(t)
  const answer = await call('POST', '/v1/topics/t/ingest')
  assert.deepEqual([answer.status, answer.text], [200, '{"end":true,"accepted":0}\n'])
})

function curl(args: readonly string[]) {
  const child = spawn('curl', ['-sS', '--no-progress-meter', ...args], { stdio: ['pipe', 'pipe', 'inherit'] })
  const lines: IngestLine[] = []
  onLines(child.stdout, (more) => lines.push(...more))
  child.stdin.on('error', () => undefined)
  return {
    lines,
    write: (part: string) => void child.stdin.write(part),
    end: () => void child.stdin.end(),
    code: new Promise((resolve, reject) => child.once('close', resolve).once('error', reject)),
  }
}

test('curl sends line after line and shows receipt after receipt, or a whole file @long', async (t) => {
  const { url } = await openWithTopic(t, { lingerMs: 20 })
  const address = `${url}/v1/topics/t/ingest`
  // With `-` curl reads nothing while it waits for its own input; with `.` it does.
  const live = curl(['-N', '-X', 'POST', '-T', '.', address])
  for (let count = 1; count <= 3; count++) {
    live.write(LINE)
    await eventually(() => assert.equal(live.lines.length, count))
  }
  live.end()
  assert.equal(await live.code, 0)
  assert.deepEqual(live.lines.at(-1), { end: true, accepted: 3 })
  const piped = curl(['-N', '-X', 'POST', '-T', '-', address])
  piped.write(LINE.repeat(RECORDS))
  piped.end()
  assert.equal(await piped.code, 0)
  assert.deepEqual(piped.lines.at(-1), { end: true, accepted: RECORDS })
  const file = join(tempDir(t), 'records.ndjson')
  await writeFile(file, LINE.repeat(RECORDS))
  const whole = curl(['-N', '--data-binary', `@${file}`, address])
  assert.equal(await whole.code, 0)
  assert.deepEqual(whole.lines.at(-1), { end: true, accepted: RECORDS })
  const bad = curl(['-N', '-X', 'POST', '-T', '.', address])
  bad.write(`${LINE}{\n`)
  await eventually(() => assert.equal(bad.lines.at(-1)?.problem?.line, 2))
  bad.end()
  await bad.code
})
