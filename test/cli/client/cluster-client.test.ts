import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getTopic, listTopicNames, readCluster, whichCluster } from '../../../src/cli/client/calls.ts'
import { ProblemError, UnreachableError } from '../../../src/cli/client/errors.ts'
import { withRetries } from '../../../src/cli/client/retry.ts'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { startHttpServer } from '../../support/http-server.ts'
import { pluck } from '../../support/lists.ts'
import { NO_QUORUM, OUTCOME_UNKNOWN, rateLimited, type Fault } from '../faulty-proxy.ts'
import { clusterAt, collectOutput, commandsAt, DEAD_URL } from '../run-command.ts'
import { startTopicBroker } from '../topic-scene.ts'

test('a call of a command', async (t) => {
  const scene = await startTopicBroker(t)

  await t.test('turns a problem into its sentence, its hint and an exit code', async (t) => {
    const { name, run, proxy } = await scene(t)
    await assert.rejects(run(`topic show ${name}x`), {
      message: /no topic 't1x'/,
      hint: /./,
      exitCode: EXIT.refused,
    })
    proxy.fault = () => NO_QUORUM
    await assert.rejects(run('topic list'), { message: 'There is no quorum.', exitCode: EXIT.tryAgain })
    assert.equal(proxy.requests.length, 2)
  })

  await t.test('reports a response that is not from Synod', async (t) => {
    const { run, proxy } = await scene(t)
    proxy.fault = () => ({ status: 502, body: '<html>' })
    await assert.rejects(run('topic list'), { message: 'The response has status 502 and is not from Synod.' })
    proxy.fault = () => ({ status: 400, body: 'This port is for Kafka clients.' })
    await assert.rejects(run('topic list'), { hint: /needs its HTTP port/ })
    proxy.fault = () => ({ status: 200, body: '<html>' })
    await assert.rejects(run('topic list'), {
      message: /the response is not JSON/,
      exitCode: EXIT.unavailable,
    })
  })

  await t.test('names each broker that does not respond, and the reason', async (t) => {
    const { proxy } = await scene(t)
    proxy.fault = () => new Promise(() => {})
    await assert.rejects(readCluster(clusterAt(proxy.url, DEAD_URL).with({ tryMs: 200 })), {
      message: `No broker responds at ${proxy.url}: timed out; ${DEAD_URL}: connection refused.`,
      hint: /synod dev/,
      exitCode: EXIT.unavailable,
    })
  })

  await t.test('treats a truncated response as none', async (t) => {
    const { url } = await startHttpServer(t, (_, response) => {
      response.writeHead(200, { 'content-length': '100' }).write('{"a":', () => response.destroy())
    })
    await assert.rejects(listTopicNames(clusterAt(url)), UnreachableError)
  })

  await t.test('keeps a path in the URL, with or without a slash at its end', async (t) => {
    const { proxy } = await scene(t)
    for (const end of ['', '/', '/synod', '/synod//']) await whichCluster(clusterAt(proxy.url + end))
    assert.deepEqual(pluck(proxy.requests, 'path'), [
      '/v1/cluster',
      '/v1/cluster',
      '/synod/v1/cluster',
      '/synod/v1/cluster',
    ])
  })

  await t.test('takes a read to the next broker after any transient failure, without a note', async (t) => {
    const { name, cluster, proxy } = await scene(t)
    for (const fault of ['lost-response', NO_QUORUM] as const) {
      proxy.fault = () => fault
      assert.equal(await commandsAt(DEAD_URL, proxy.url, cluster.url)(`topic list --prefix ${name}`), name)
    }
    await assert.rejects(commandsAt(proxy.url, DEAD_URL)('topic list'), { message: 'There is no quorum.' })
  })

  await t.test('takes a change to the next broker only if it has certainly had no effect', async (t) => {
    const [{ name, proxy: first }, { proxy: second }] = [await scene(t), await scene(t)]
    const change = () =>
      commandsAt(DEAD_URL, first.url, second.url)(`topic set ${name} retentionMs=60000 --yes`)
    const failChanges = (fault: Fault) =>
      (first.fault = ({ method }) => (method === 'GET' ? undefined : fault))
    failChanges('lost-response')
    await assert.rejects(change(), { exitCode: EXIT.unavailable, hint: /may have executed it/ })
    failChanges(OUTCOME_UNKNOWN)
    await assert.rejects(change(), { exitCode: EXIT.refused, message: 'The outcome is unknown.' })
    assert.deepEqual(
      [pluck(first.requests, 'method'), second.requests],
      [['GET', 'PATCH', 'GET', 'PATCH'], []],
    )
    failChanges(NO_QUORUM)
    assert.match(await change(), /^Changed/)
    // A broker that responds to nothing never gets the change.
    first.fault = () => 'lost-response'
    await change()
    assert.equal(first.requests.at(-1)!.path, '/livez')
  })

  await t.test(
    'with a retry policy, continues after transient failures and notes each reason once',
    async (t) => {
      const { name, proxy } = await scene(t)
      const faults = ['lost-response', 'lost-response', NO_QUORUM] as Fault[]
      proxy.fault = () => faults.shift()
      const { output, notes } = collectOutput()
      const cluster = clusterAt(proxy.url).with({ retry: { forMs: 30_000, note: output.note } })
      assert.equal((await getTopic(cluster, name)).name, name)
      assert.match(notes.join('\n'), /^No broker responds at .*\. Retrying for up to 30 s\.$/)
      await assert.rejects(getTopic(cluster, 'missing'), ProblemError)
      assert.equal(proxy.requests.length, 5)
    },
  )

  await t.test('waits as long as a rate limit asks, and gives up on one that lasts a minute', async (t) => {
    const { name, proxy } = await scene(t)
    const retry = { forMs: Infinity, note: () => {} }
    const cluster = clusterAt(proxy.url, DEAD_URL)
    for (const call of [
      () => getTopic(cluster.with({ retry }), name),
      () => withRetries(retry, () => getTopic(cluster, name)),
    ]) {
      const startsMs: number[] = []
      proxy.fault = () => rateLimited(startsMs.push(performance.now()) === 1 ? 300 : 61_000)
      await assert.rejects(call(), { hint: /Try again in 61 s/ })
      assert.equal(startsMs.length, 2)
      assert.ok(startsMs[1]! - startsMs[0]! > 250, 'The first backoff alone is 100 ms.')
    }
  })
})
