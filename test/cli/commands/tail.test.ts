import assert from 'node:assert/strict'
import { postBatch } from '../../../src/cli/client/calls.ts'
import { dataOf } from '../../../src/cli/client/cluster-client.ts'
import { tail, type TailOptions } from '../../../src/cli/commands/tail.ts'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { eventually } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { NO_QUORUM } from '../faulty-proxy.ts'
import { clusterAt, collectOutput, commandsAt, DEAD_URL } from '../run-command.ts'
import { startTopicBroker } from '../topic-scene.ts'
import { test } from '../../support/runner/tiers.ts'

test('synod tail @long', async (t) => {
  const openTopic = await startTopicBroker(t)
  const scene = async (inner: typeof t, counts: readonly number[]) => {
    const topic = await openTopic(inner, counts)
    const streams = () =>
      pluck(topic.proxy.requests, 'path').flatMap((path) => /stream\?from=([^&]*)/.exec(path)?.[1] ?? [])
    /** Follows until the test ends. */
    const follow = (options: Partial<TailOptions> = {}) => {
      const { output, lines, notes } = collectOutput()
      const abort = new AbortController()
      const cluster = clusterAt(topic.proxy.url).with({ signal: abort.signal })
      const ended = tail(topic.name, { cluster, follow: true, ...options }, output)
      ended.catch(() => undefined)
      inner.after(() => abort.abort())
      const prints = (...wanted: string[]) => eventually(() => assert.deepEqual(lines.toSorted(), wanted))
      return { lines, notes, ended, prints }
    }
    return { ...topic, streams, follow }
  }

  await t.test(
    'with --no-follow, prints the existing records, with --json as the broker sends them',
    async (t) => {
      const { name, run, cluster } = await scene(t, [1, 2])
      assert.equal(await run(`tail ${name} --no-follow --partition 1`), '1@0 v0\n1@1 v1')
      await postBatch(cluster, name, ['{"partition":0,"value":{"id": 12345678901234567890}}'], {})
      assert.match(
        await run(`tail ${name} --no-follow --partition 0 --from 1 --json`),
        /^\{"topic":.*"value":\{"id": 12345678901234567890\}\}$/,
      )
    },
  )

  await t.test('resumes a broken stream in each partition', async (t) => {
    const { follow, proxy, put, streams } = await scene(t, [2, 1])
    const { prints, notes } = follow({ from: 'earliest' })
    await prints('0@0 v0', '0@1 v1', '1@0 v0')
    proxy.breakConnections()
    await put({ partition: 0, text: 'new' })
    await prints('0@0 v0', '0@1 v1', '0@2 new', '1@0 v0')
    assert.deepEqual(streams().at(-1)?.split(',').sort(), ['0@2', '1@1'])
    assert.match(notes[0] ?? '', /^No broker responds at .* Retrying\.$/)
  })

  await t.test(
    'keeps its start position in a partition that had no records before a reconnect',
    async (t) => {
      for (const kind of ['offsets', 'time', 'cursor']) {
        const { name, cluster, follow, proxy, put } = await scene(t, [3, 3])
        const { cursor } = await dataOf(
          cluster.api.GET('/v1/topics/{topic}/records', { params: { path: { topic: name } } }),
        )
        const storedMs = Date.now()
        await eventually(() => assert.ok(Date.now() > storedMs))
        const from = { time: new Date().toISOString(), cursor: `cursor:${cursor}` }[kind] ?? '0@3,1@3'
        await put({ partition: 0, text: 'x' })
        const { prints } = follow({ from })
        await prints('0@3 x')
        proxy.breakConnections()
        await put({ partition: 1, text: 'x' })
        await prints('0@3 x', '1@3 x')
      }
    },
  )

  await t.test('resolves relative positions to offsets before streaming', async (t) => {
    const { name, follow, direct, streams } = await scene(t, [9, 3])
    await direct(`topic trim ${name} --partition 1 --before 3 --yes`)
    follow()
    await eventually(() => assert.deepEqual(streams(), ['0@9,1@3']))
    follow({ from: '-5' })
    await eventually(() => assert.deepEqual(streams(), ['0@9,1@3', '0@4,1@3']))
  })

  await t.test('does not resume in a topic that was deleted and created again', async (t) => {
    const { follow, proxy, recreate, put } = await scene(t, [1])
    const { prints, lines, ended } = follow({ from: 'earliest' })
    await prints('0@0 v0')
    proxy.fault = async ({ path }) => {
      if (path.includes('/stream')) await recreate().then(() => put({ text: 'new' }))
    }
    proxy.breakConnections()
    await assert.rejects(ended, /was deleted and created again/)
    assert.deepEqual(lines, ['0@0 v0'])
  })

  await t.test('retries after a transient problem and fails at a permanent one', async (t) => {
    const { name, follow, proxy, direct } = await scene(t, [1])
    const faults = [NO_QUORUM]
    proxy.fault = ({ path }) => (path.includes('/stream') ? faults.shift() : undefined)
    const { prints, notes, ended } = follow({ from: 'earliest' })
    await prints('0@0 v0')
    await direct(`topic delete ${name} --yes`)
    await assert.rejects(ended, { exitCode: EXIT.refused, message: /deleted/ })
    assert.deepEqual(notes, ['There is no quorum. Retrying.'])
  })
})

test('synod tail fails at once if no broker responds at the start', async () => {
  await assert.rejects(commandsAt(DEAD_URL)('tail orders'), { exitCode: EXIT.unavailable })
})

test('synod tail rejects options that do not fit a group', async () => {
  const run = commandsAt(DEAD_URL)
  await assert.rejects(run('tail orders --mode queue'), /--mode needs --group/)
  await assert.rejects(run('tail orders --group g --partition 0'), /combined with --partition/)
  await assert.rejects(run('tail orders --group g --no-follow'), /combined with --no-follow/)
})
