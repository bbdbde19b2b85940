import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test, type TestContext } from 'node:test'
import { importRecords, placementOf, type ImportOptions } from '../../../src/cli/transfer/import.ts'
import * as topicCommand from '../../../src/cli/commands/topic.ts'
import { CommandError } from '../../../src/cli/process/errors.ts'
import { errorOf } from '../../support/errors.ts'
import { sendJson, startFakeCluster, type FakeCluster } from '../fake-cluster.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { collectOutput, runCommand } from '../run-command.ts'

/** Checks sequence numbers per producer and partition, like a real cluster. */
async function startTopic(
  t: TestContext,
  partitionCount: number,
  failures: number[] = [],
): Promise<FakeCluster & { partitionCount: number }> {
  const next = new Map<string, number>()
  const stored = new Set<string>()
  const topic = { partitionCount }
  const cluster = await startFakeCluster(t, ({ url, headers, body }, response) => {
    if (!/\/(batches|records)/.test(url)) {
      const partitions = Array.from({ length: topic.partitionCount }, (_, partition) => ({ partition }))
      return sendJson(response, 200, {
        name: 'orders',
        id: 't1',
        partitions,
        config: { partitioner: 'crc32' },
      })
    }
    const failure = failures.shift()
    if (failure !== undefined)
      return sendJson(response, failure, { retryable: failure === 503, detail: 'No.' })
    const isBatch = url.includes('/batches')
    const records = isBatch
      ? (JSON.parse(body) as { records: { partition: number }[] }).records
      : [{ partition: Number(/partition=(\d+)/.exec(url)?.[1]) }]
    const place = `${String(headers['producer-id'])} ${records[0]?.partition}`
    const seq = Number(headers['producer-seq'])
    const expectedSeq = next.get(place) ?? 0
    const sent = `${place} ${seq} ${body}`
    const isKnown = stored.has(sent)
    if (!isKnown && seq !== expectedSeq)
      return sendJson(response, 409, { code: 'sequence-gap', detail: 'A gap.', expectedSeq })
    if (!isKnown) next.set(place, seq + records.length)
    stored.add(sent)
    const receipts = records.map(() => ({ duplicate: isKnown }))
    sendJson(response, 201, isBatch ? { results: receipts } : receipts[0])
  })
  return Object.assign(topic, cluster)
}

async function run(
  cluster: FakeCluster,
  text: string,
  options: Partial<ImportOptions> = {},
): Promise<readonly string[]> {
  const { output, lines } = collectOutput()
  const chunks = async function* (): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Buffer.from(text))
  }
  const all = { url: cluster.url, retrySeconds: 5, ...options }
  const placement = await placementOf('orders', all, output)
  const input = { input: chunks(), id: 'id-1', placement, again: 'Again.', sizeBytes: undefined }
  await importRecords('orders', input, all, output)
  return lines
}

const LINES = [
  '{"topic":"a","partition":0,"offset":5,"value":1.0}',
  '{"partition":1,"text":"b"}',
  '',
  '{"partition":0,"text":"c","contentType":"text/plain"}',
  '{"partition":0,"key":"d"}',
].join('\n')

describe('synod topic import', () => {
  test('keeps partition order, batches typed records too, and skips duplicates', async (t) => {
    const cluster = await startTopic(t, 2)
    assert.deepEqual(await run(cluster, LINES), ['Stored 4 records in orders.'])
    const sent = cluster.requests
      .filter(({ method }) => method === 'POST')
      .map(({ url, headers, body }) => [url.split('/').at(-1), headers['producer-seq'], body])
      .sort()
    assert.deepEqual(sent, [
      ['batches', '0', '{"records":[{"text":"b","partition":1}]}'],
      [
        'batches',
        '0',
        '{"records":[{"value":1.0,"partition":0},{"text":"c","contentType":"text/plain","partition":0},{"key":"d","partition":0}]}',
      ],
    ])
    assert.deepEqual(await run(cluster, LINES), [
      'Stored 0 records in orders; skipped 4 records from an earlier run.',
    ])
  })

  test('stores only the new records of a longer input', async (t) => {
    const cluster = await startTopic(t, 1)
    await run(cluster, '{"text":"a"}\n{"text":"b"}\n')
    assert.deepEqual(await run(cluster, '{"text":"a"}\n{"text":"b"}\n{"text":"c"}\n'), [
      'Stored 1 record in orders; skipped 2 records from an earlier run.',
    ])
    assert.equal(cluster.requests.at(-1)?.body, '{"records":[{"text":"c","partition":0}]}')
  })

  test('skips duplicates even if the batch boundaries differ', async (t) => {
    const cluster = await startTopic(t, 1)
    const lines = Array.from({ length: 3_000 }, (_, index) => `{"text":"${index}"}`)
    await run(cluster, lines.slice(0, 500).join('\n'))
    await run(cluster, lines.join('\n'))
    assert.deepEqual(await run(cluster, lines.join('\n')), [
      'Stored 0 records in orders; skipped 3,000 records from an earlier run.',
    ])
  })

  test('stores nothing from an invalid file, and everything with --repartition', async (t) => {
    const cluster = await startTopic(t, 2)
    const file = join(tempDir(t), 'orders.ndjson')
    const lines = Array.from({ length: 3_000 }, (_, index) => `{"key":"k${index}","partition":${index % 3}}`)
    writeFileSync(file, [...lines.filter((_, index) => index % 3 < 2), ...lines].join('\n'))
    const args = ['topic', 'import', 'orders', file, '--url', cluster.url]
    await assert.rejects(runCommand(topicCommand, ...args), errorOf(CommandError, { hint: /--repartition/ }))
    assert.ok(cluster.requests.every(({ method }) => method === 'GET'))
    assert.deepEqual((await runCommand(topicCommand, ...args, '--repartition')).lines, [
      'Stored 5,000 records in orders.',
    ])
  })

  test('does not treat records as duplicates if their placement changed', async (t) => {
    const cluster = await startTopic(t, 2)
    const text = Array.from({ length: 20 }, (_, index) => `{"key":"k${index}","partition":0}`).join('\n')
    const placedByKey = text.replaceAll(',"partition":0', '')
    assert.deepEqual(await run(cluster, text), ['Stored 20 records in orders.'])
    assert.deepEqual(await run(cluster, text, { repartition: true }), ['Stored 20 records in orders.'])
    assert.deepEqual(await run(cluster, placedByKey), ['Stored 20 records in orders.'])
    cluster.partitionCount = 3
    assert.deepEqual(await run(cluster, placedByKey), ['Stored 20 records in orders.'])
    assert.deepEqual(await run(cluster, text), [
      'Stored 0 records in orders; skipped 20 records from an earlier run.',
    ])
  })

  test('retries transient errors and reports the line numbers of rejected records', async (t) => {
    assert.deepEqual(await run(await startTopic(t, 1, [503]), '{"text":"a"}'), ['Stored 1 record in orders.'])
    await assert.rejects(
      run(await startTopic(t, 1, [422]), '\n{"text":"a"}\n{"text":"b"}'),
      errorOf(CommandError, { message: 'No. (lines between 2 and 3)' }),
    )
    await assert.rejects(
      run(await startTopic(t, 1, [503]), '{"text":"a"}', { retrySeconds: 0 }),
      errorOf(CommandError, { hint: 'Again.' }),
    )
  })
})
