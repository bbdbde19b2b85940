import assert from 'node:assert/strict'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, test, type TestContext } from 'node:test'
import { exportTopic, type ExportOptions } from '../../../src/cli/transfer/export.ts'
import { CommandError, EXIT } from '../../../src/cli/process/errors.ts'
import { errorOf } from '../../support/errors.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { sendJson, startFakeCluster, type FakeCluster } from '../fake-cluster.ts'
import { collectOutput } from '../run-command.ts'

function line(partition: number, offset: number): string {
  return `{"topic":"orders","partition":${partition},"offset":${offset},"text":"v${offset}"}\n`
}

interface Fake {
  /** The next offset of each partition. */
  readonly ends: readonly number[]
  /** Each stream breaks after this many records. */
  readonly breakAfter?: number
  readonly topicId?: string
  readonly problemAt?: number
}

/** Serves a topic with the given ends and stream failures. */
function startTopic(t: TestContext, fake: Fake): Promise<FakeCluster> {
  return startFakeCluster(t, ({ url }, response) => {
    const { pathname, searchParams } = new URL(url, 'http://x')
    const partition = Number(/partitions\/(\d+)/.exec(pathname)?.[1] ?? searchParams.get('partition'))
    const end = fake.ends[partition] ?? 0
    if (pathname.endsWith('/offsets')) {
      const at = searchParams.get('at')
      const offset = at === 'earliest' ? 0 : at === 'latest' ? end : Number(at)
      return sendJson(response, 200, { offset })
    }
    if (!pathname.endsWith('/stream')) {
      const partitions = fake.ends.map((_, index) => ({ partition: index }))
      return sendJson(response, 200, { name: 'orders', id: fake.topicId ?? 't1', partitions })
    }
    const from = Number(searchParams.get('from'))
    if (from === fake.problemAt)
      return sendJson(response, 410, { code: 'offset-trimmed', detail: 'Gone.', retryable: false })
    const to = Math.min(end, from + (fake.breakAfter ?? end), fake.problemAt ?? end)
    for (let offset = from; offset < to; offset++) response.write(`\n${line(partition, offset)}`)
    if (to < end && fake.problemAt === undefined) setImmediate(() => response.destroy())
    else response.end()
  })
}

async function run(cluster: FakeCluster, options: Partial<ExportOptions> = {}): Promise<readonly string[]> {
  const { output, lines, notes } = collectOutput()
  const all = { url: cluster.url, from: 'earliest', until: 'latest', retrySeconds: 5, ...options }
  await exportTopic('orders', all, output)
  return [...lines, ...notes]
}

const WHOLE = [line(0, 0), line(0, 1), line(0, 2), line(1, 0)].join('')

describe('synod topic export', () => {
  test('fails if the topic was created again meanwhile', async (t) => {
    let lookups = 0
    const cluster = await startTopic(t, {
      ends: [3, 1],
      get topicId() {
        return `t${++lookups}`
      },
    })
    await assert.rejects(run(cluster), /deleted and created again/)
  })

  test('writes each partition between the two ends, which are fixed first', async (t) => {
    const cluster = await startTopic(t, { ends: [3, 1] })
    assert.equal((await run(cluster)).map((text) => `${text}\n`).join(''), WHOLE)
    assert.deepEqual(await run(cluster, { from: '0@1', until: '0@2' }), [
      line(0, 1).trim(),
      line(1, 0).trim(),
    ])
    assert.deepEqual(await run(cluster, { partition: 1, from: '1' }), [])
    assert.ok(cluster.requests.some(({ url }) => url.includes('linearizable=true')))
    await assert.rejects(run(cluster, { from: '0@x' }), CommandError)
  })

  test('resumes a broken stream', async (t) => {
    const cluster = await startTopic(t, { ends: [3, 1], breakAfter: 1 })
    const printed = await run(cluster)
    assert.equal(`${printed.slice(0, 4).join('\n')}\n`, WHOLE)
    for (const note of printed.slice(4)) assert.match(note, /Retrying for up to 5 s\.$/)
  })

  test('never overwrites a file, and suggests --resume', async (t) => {
    const cluster = await startTopic(t, { ends: [1] })
    const file = join(tempDir(t), 'orders.ndjson')
    assert.deepEqual(await run(cluster, { output: file }), [`Wrote 1 record of orders into ${file}.`])
    assert.equal(existsSync(`${file}.progress`), false)
    await assert.rejects(
      run(cluster, { output: file }),
      errorOf(CommandError, { exitCode: EXIT.usage, hint: /resume/ }),
    )
    assert.deepEqual(await run(cluster, { output: file, resume: true }), [
      `Nothing to do: ${file} is complete.`,
    ])
  })

  test('resumes up to the original end and drops a partial line', async (t) => {
    const file = join(tempDir(t), 'orders.ndjson')
    const broken = await startTopic(t, { ends: [3, 1], problemAt: 2 })
    await assert.rejects(run(broken, { output: file }), /Gone/)
    assert.equal(readFileSync(file, 'utf8'), line(0, 0) + line(0, 1))
    assert.equal(statSync(file).mode & 0o777, 0o600)
    writeFileSync(file, `${readFileSync(file, 'utf8')}{"topic":"ord`)
    const longer = await startTopic(t, { ends: [9, 9] })
    assert.deepEqual(await run(longer, { output: file, resume: true }), [
      `Wrote 2 records of orders into ${file}.`,
    ])
    assert.equal(readFileSync(file, 'utf8'), WHOLE)
  })

  test('resumes after the disk filled up in the middle of a write', async (t) => {
    const file = join(tempDir(t), 'orders.ndjson')
    const cluster = await startTopic(t, { ends: [3, 1] })
    const handle = await open(`${file}.probe`, 'w')
    await handle.close()
    let writeCount = 0
    const write = t.mock.method(Object.getPrototypeOf(handle), 'write', (bytes: Buffer) => {
      if (writeCount++ > 0) throw new Error('ENOSPC')
      writeFileSync(file, bytes.subarray(0, 5))
      return { bytesWritten: 5 }
    })
    await assert.rejects(run(cluster, { output: file }), /ENOSPC/)
    write.mock.restore()
    await run(cluster, { output: file, resume: true })
    assert.equal(readFileSync(file, 'utf8'), WHOLE)
  })

  test('resumes an export that was interrupted before it created the file', async (t) => {
    const file = join(tempDir(t), 'orders.ndjson')
    const ranges = [{ partition: 0, nextOffset: 0, untilOffset: 1 }]
    writeFileSync(`${file}.progress`, JSON.stringify({ topic: 'orders', topicId: 't1', ranges, bytes: 0 }))
    await run(await startTopic(t, { ends: [3] }), { output: file, resume: true })
    assert.equal(readFileSync(file, 'utf8'), line(0, 0))
  })

  test('refuses to resume a re-created topic or a truncated file', async (t) => {
    const file = join(tempDir(t), 'orders.ndjson')
    await assert.rejects(run(await startTopic(t, { ends: [3], problemAt: 2 }), { output: file }), /Gone/)
    const recreated = await startTopic(t, { ends: [3], topicId: 't2' })
    await assert.rejects(run(recreated, { output: file, resume: true }), /another topic/)
    writeFileSync(file, '')
    await assert.rejects(run(await startTopic(t, { ends: [3] }), { output: file, resume: true }), /shorter/)
    writeFileSync(`${file}.progress`, 'x')
    await assert.rejects(
      run(await startTopic(t, { ends: [3] }), { output: file, resume: true }),
      /not a valid progress file/,
    )
  })
})
