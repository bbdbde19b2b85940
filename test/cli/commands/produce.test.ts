import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import { CommanderError } from 'commander'
import * as command from '../../../src/cli/commands/produce.ts'
import type { ProduceOptions } from '../../../src/cli/commands/produce.ts'
import { CommandError, EXIT } from '../../../src/cli/process/errors.ts'
import { JSON_DEPTH_MAX } from '../../../src/base/codec/json-syntax.ts'
import { errorOf } from '../../support/errors.ts'
import { sendJson, startFakeCluster, type Answer } from '../fake-cluster.ts'
import { collectOutput, runCommand } from '../run-command.ts'

const DEFAULTS = { batch: 1_000, retrySeconds: 30 }

async function produce(text: string, options: Partial<ProduceOptions> & { url: string }): Promise<string[]> {
  const { output, lines } = collectOutput()
  try {
    await command.produce('orders', { ...DEFAULTS, ...options }, Readable.from([Buffer.from(text)]), output)
  } catch (error) {
    if (error instanceof Error) Object.assign(error, { lines })
    throw error
  }
  return lines
}

/** Gives dense offsets in partition 0. */
function storing(): Answer {
  let next = 0
  return (request, response) => {
    const { records } = JSON.parse(request.body) as { records: unknown[] }
    sendJson(response, 201, { results: records.map(() => ({ partition: 0, offset: next++ })) })
  }
}

describe('synod produce', () => {
  test('stores JSON lines byte for byte as values and others as text', async (t) => {
    const cluster = await startFakeCluster(t, storing())
    const lines = await produce('{"id": 12345678901234567890}\nhello "you"\n', { url: cluster.url, key: 'k' })
    assert.equal(
      cluster.requests[0]?.body,
      '{"records":[{"value":{"id": 12345678901234567890},"key":"k"},{"text":"hello \\"you\\"","key":"k"}]}',
    )
    assert.equal(cluster.requests[0]?.url, '/v1/topics/orders/batches')
    assert.deepEqual(lines, ['Stored 2 records in orders (partition 0: 0 to 1).'])
  })

  test('reports an unknown outcome if an earlier attempt may have been stored', async (t) => {
    const problems = [
      { status: 504, code: 'outcome-unknown', sideEffects: 'possible', retryable: false },
      { status: 507, code: 'topic-full', sideEffects: 'none', retryable: false, hint: 'Nothing was stored.' },
    ]
    const cluster = await startFakeCluster(t, (_request, response) => {
      const problem = problems[Math.min(cluster.requests.length, problems.length) - 1]!
      sendJson(response, problem.status, { detail: 'It failed.', ...problem })
    })
    await assert.rejects(produce('hello\n', { url: cluster.url }), (error) => {
      assert.ok(error instanceof CommandError)
      assert.match(error.message, /^It failed\. The records may still have been stored\.$/)
      assert.doesNotMatch(error.hint ?? '', /Nothing was stored/)
      assert.equal(error.exitCode, EXIT.refused)
      return true
    })
    assert.equal(cluster.requests.length, 2)
  })

  test('stores JSON as text that nests deeper than a batch may', async (t) => {
    const cluster = await startFakeCluster(t, storing())
    const nested = (depth: number): string => `${'['.repeat(depth)}"]]{{"${']'.repeat(depth)}`
    await produce(`${nested(JSON_DEPTH_MAX)}\n${nested(JSON_DEPTH_MAX + 1)}\n`, { url: cluster.url })
    const { records } = JSON.parse(cluster.requests[0]?.body ?? '') as { records: object[] }
    assert.deepEqual(records.map(Object.keys), [['value'], ['text']])
  })

  test('stores everything as text when asked, and in the partition asked for', async (t) => {
    const cluster = await startFakeCluster(t, storing())
    await produce('42\n', { url: cluster.url, text: true, partition: 3 })
    assert.equal(cluster.requests[0]?.body, '{"records":[{"text":"42","partition":3}]}')
  })

  test('sends groups of at most --batch lines in order', async (t) => {
    const cluster = await startFakeCluster(t, storing())
    const lines = await produce('a\nb\nc\nd\ne\n', { url: cluster.url, batch: 2, json: true })
    const sent = cluster.requests.map(({ body }) =>
      (JSON.parse(body) as { records: { text: string }[] }).records.map(({ text }) => text),
    )
    assert.deepEqual(sent, [['a', 'b'], ['c', 'd'], ['e']])
    assert.deepEqual(JSON.parse(lines[0] ?? ''), {
      topic: 'orders',
      recordCount: 5,
      partitions: [{ partition: 0, firstOffset: 0, lastOffset: 4 }],
    })
  })

  test('takes keys from a field and names the line that has none', async (t) => {
    const cluster = await startFakeCluster(t, storing())
    const input = '{"id":7}\n{"id":"x"}\n{"other":1}\n'
    await assert.rejects(
      produce(input, { url: cluster.url, keyField: 'id', batch: 2 }),
      (error) =>
        error instanceof CommandError &&
        error.message === "Line 3 has no string or number field 'id' to use as the key." &&
        (error as { lines?: string[] }).lines?.[0] === 'Stored 2 records in orders (partition 0: 0 to 1).',
    )
    assert.equal(
      cluster.requests[0]?.body,
      '{"records":[{"value":{"id":7},"key":"7"},{"value":{"id":"x"},"key":"x"}]}',
    )
  })

  test('takes a number as the key exactly as it is written', async (t) => {
    const cluster = await startFakeCluster(t, storing())
    const ids = ['1850000000000000001', '1850000000000000002', '-0.10000000000000000001']
    await produce(ids.map((id) => `{"a":{"id":1}, "id": ${id}}\n`).join(''), {
      url: cluster.url,
      keyField: 'id',
    })
    const keys = cluster.requests.flatMap(({ body }) =>
      [...body.matchAll(/"key":"(.*?)"/g)].map(([, key]) => key),
    )
    assert.deepEqual(keys, ids)
  })

  test('tries again with the same idempotency key when there is no leader, no answer or no outcome', async (t) => {
    const store = storing()
    let tries = 0
    const cluster = await startFakeCluster(t, (request, response) => {
      tries++
      if (tries === 1) sendJson(response, 503, { code: 'no-leader', retryable: true, sideEffects: 'none' })
      else if (tries === 2) response.destroy()
      else if (tries === 3)
        sendJson(response, 504, { code: 'outcome-unknown', retryable: false, sideEffects: 'possible' })
      else store(request, response)
    })
    await produce('a\n', { url: cluster.url })
    const keys = new Set(cluster.requests.map(({ headers }) => headers['idempotency-key']))
    assert.equal(cluster.requests.length, 4)
    assert.equal(keys.size, 1)
    assert.ok(!keys.has(undefined))
  })

  test('gives up after --retry-seconds, and at once when trying again cannot help', async (t) => {
    let problem = { code: 'no-quorum', detail: 'There is no quorum.', retryable: true, sideEffects: 'none' }
    const cluster = await startFakeCluster(t, (_, response) => sendJson(response, 503, problem))
    const ends = (exitCode: number) => errorOf(CommandError, { exitCode })
    await assert.rejects(produce('a\n', { url: cluster.url, retrySeconds: 0 }), ends(EXIT.tryAgain))
    problem = { code: 'topic-closed', detail: 'The topic is closed.', retryable: false, sideEffects: 'none' }
    await assert.rejects(produce('a\n', { url: cluster.url }), ends(EXIT.refused))
    assert.equal(cluster.requests.length, 2)
  })

  test('refuses a batch size out of bounds', async () => {
    await assert.rejects(runCommand(command, 'produce', 'orders', '--batch', '1001'), CommandError)
    await assert.rejects(runCommand(command, 'produce', 'orders', '--batch', '0'), CommandError)
    await assert.rejects(runCommand(command, 'produce', 'orders', '--batch', 'x'), CommanderError)
  })
})
