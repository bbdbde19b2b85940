import assert from 'node:assert/strict'
import type { ServerResponse } from 'node:http'
import { describe, test, type TestContext } from 'node:test'
import { addCommand, tail, type TailOptions } from '../../../src/cli/commands/tail.ts'
import { CommandError, EXIT } from '../../../src/cli/process/errors.ts'
import { errorOf } from '../../support/errors.ts'
import { eventually } from '../../support/eventually.ts'
import { sendJson, startFakeCluster, type Answer, type FakeCluster } from '../fake-cluster.ts'
import { collectOutput, runCommand, type Collected } from '../run-command.ts'

function line(partition: number, offset: number, text: string): string {
  return `${JSON.stringify({ topic: 'orders', partition, offset, text })}\n`
}

function topicWith(highWatermarks: readonly (number | null)[]): unknown {
  return {
    name: 'orders',
    id: 't1',
    partitions: highWatermarks.map((highWatermark, partition) => ({ partition, highWatermark, logStart: 1 })),
  }
}

/** Serves the topic's description and passes stream requests to `answer`. */
function startStreams(t: TestContext, answer: Answer, id = () => 't1'): Promise<FakeCluster> {
  return startFakeCluster(t, (request, response) => {
    if (request.url.includes('/stream')) answer(request, response)
    else sendJson(response, 200, { name: 'orders', id: id(), partitions: [] })
  })
}

/** Follows until the test ends. */
function follow(
  t: TestContext,
  cluster: FakeCluster,
  options: Partial<TailOptions> = {},
): Collected & { ended: Promise<void> } {
  const collected = collectOutput()
  const abort = new AbortController()
  const ended = tail('orders', { url: cluster.url, follow: true, ...options }, collected.output, abort.signal)
  ended.catch(() => undefined)
  t.after(async () => {
    abort.abort()
    await ended.catch(() => undefined)
  })
  return { ...collected, ended }
}

function streamsOf(cluster: FakeCluster): string[] {
  return cluster.requests
    .filter(({ url }) => url.includes('/stream'))
    .map(({ url }) => decodeURIComponent(url.split('?')[1] ?? ''))
}

describe('synod tail', () => {
  test('with --no-follow, prints the existing records and skips blank lines', async (t) => {
    const cluster = await startFakeCluster(
      t,
      (_, response) => void response.end(`\n${line(0, 0, 'a')}\n${line(1, 5, 'b')}\n`),
    )
    const { output, lines } = collectOutput()
    await tail('orders', { url: cluster.url, follow: false, partition: 1 }, output, undefined)
    assert.deepEqual(lines, ['0@0 a', '1@5 b'])
    assert.deepEqual(streamsOf(cluster), ['from=earliest&follow=false&partition=1'])
  })

  test('resumes a broken stream in each partition', async (t) => {
    const answers: ((response: ServerResponse) => void)[] = [
      (response) => response.write(line(0, 10, 'a') + line(1, 5, 'b') + line(0, 11, 'c')),
      (response) => response.write(line(0, 12, 'd')),
    ]
    const cluster = await startStreams(t, (_, response) => answers.shift()?.(response))
    const { lines, notes } = follow(t, cluster, { from: 'earliest' })
    await eventually(() => assert.equal(lines.length, 3))
    cluster.breakConnections()
    await eventually(() => assert.equal(lines.length, 4))
    assert.deepEqual(streamsOf(cluster), ['from=earliest&follow=true', 'from=0@12,1@6&follow=true'])
    assert.match(notes[0] ?? '', /^No broker responds at .* Retrying\.$/)
  })

  test('does not resume in a topic that was deleted and created again', async (t) => {
    let generation = 0
    const answer: Answer = (_, response) => {
      if (++generation > 2) sendJson(response, 400, { detail: 'The command read the new topic.' })
      else response.end(line(0, generation, generation === 1 ? 'old' : 'new'))
    }
    const cluster = await startStreams(t, answer, () => (generation < 2 ? 't1' : 't2'))
    const { lines, ended } = follow(t, cluster, { from: 'earliest' })
    await assert.rejects(ended, /orders was deleted and created again/)
    assert.deepEqual(lines, ['0@1 old'])
  })

  test('resolves relative positions to offsets before streaming', async (t) => {
    const answer: Answer = ({ url }, response) => {
      if (url.includes('/stream')) response.write(line(0, 40, 'a'))
      else sendJson(response, 200, topicWith([40, 3]))
    }
    const latest = await startFakeCluster(t, answer)
    const first = follow(t, latest)
    await eventually(() => assert.equal(first.lines.length, 1))
    assert.deepEqual(streamsOf(latest), ['from=0@40,1@3&follow=true'])
    const last = await startFakeCluster(t, answer)
    const second = follow(t, last, { from: '-5' })
    await eventually(() => assert.equal(second.lines.length, 1))
    assert.deepEqual(streamsOf(last), ['from=0@35,1@1&follow=true'])
  })

  test('resolves the offset separately if the topic lacks a high watermark', async (t) => {
    const cluster = await startFakeCluster(t, ({ url }, response) => {
      if (url.includes('/stream')) response.write(line(0, 40, 'a'))
      else if (url.includes('/offsets')) sendJson(response, 200, { offset: 7 })
      else sendJson(response, 200, topicWith([40, null]))
    })
    const { lines } = follow(t, cluster)
    await eventually(() => assert.equal(lines.length, 1))
    assert.deepEqual(streamsOf(cluster), ['from=0@40,1@7&follow=true'])
    assert.ok(cluster.requests.some(({ url }) => url.endsWith('/partitions/1/offsets?at=latest')))
  })

  test('retries after a transient problem and fails at a permanent one', async (t) => {
    const problems = [
      { code: 'no-leader', detail: 'There is no leader.', retryable: true },
      { code: 'topic-deleted', detail: 'The topic is gone.', retryable: false },
    ]
    const cluster = await startStreams(t, (_, response) => {
      response.end(`${JSON.stringify({ problem: problems.shift() })}\n`)
    })
    const { ended, notes } = follow(t, cluster, { from: 'earliest', json: true })
    await assert.rejects(ended, errorOf(CommandError, { message: 'The topic is gone.' }))
    assert.deepEqual(notes, ['There is no leader. Retrying.'])
  })

  test('fails immediately if no broker responds at the start', async () => {
    const { output } = collectOutput()
    await assert.rejects(
      tail('orders', { url: 'http://127.0.0.1:2', follow: true, from: 'earliest' }, output, undefined),
      errorOf(CommandError, { exitCode: EXIT.unavailable }),
    )
  })
})

test('rejects options that do not fit a group', async () => {
  const run = (...args: string[]) => runCommand({ addCommand }, 'tail', 'orders', ...args)
  await assert.rejects(run('--mode', 'queue'), /--mode needs --group/)
  await assert.rejects(run('--group', 'g', '--partition', '0'), /combined with --partition/)
  await assert.rejects(run('--group', 'g', '--no-follow'), /combined with --no-follow/)
})
