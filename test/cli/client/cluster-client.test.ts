import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { CommandError, EXIT } from '../../../src/cli/process/errors.ts'
import { call, callJson, NoResponseError, ProblemError } from '../../../src/cli/client/errors.ts'
import { pluck } from '../../support/lists.ts'
import { always, sendJson, startFakeCluster } from '../fake-cluster.ts'

async function failure(promise: Promise<unknown>): Promise<CommandError> {
  return promise.then(
    () => assert.fail('It succeeded.'),
    (error: unknown) => {
      assert.ok(error instanceof CommandError)
      return error
    },
  )
}

describe('call', () => {
  test('turns a problem into its sentence, its hint and an exit code', async (t) => {
    const problem = {
      title: 'No such topic',
      detail: "There is no topic 'ordres'.",
      hint: "Did you mean 'orders'?",
      code: 'topic-not-found',
    }
    const { url } = await startFakeCluster(t, (_, response) => sendJson(response, 404, problem))
    const error = await failure(call(url, 'v1/topics/ordres'))
    assert.ok(error instanceof ProblemError)
    assert.equal(error.message, "There is no topic 'ordres'.")
    assert.equal(error.hint, "Did you mean 'orders'?")
    assert.equal(error.exitCode, EXIT.refused)
    assert.equal(error.status, 404)
  })

  test('uses another exit code for a retryable problem', async (t) => {
    const { url } = await startFakeCluster(t, always(503, { detail: 'x', retryable: true }))
    assert.equal((await failure(call(url, 'v1/cluster'))).exitCode, EXIT.tryAgain)
  })

  test('reports a response that is not from Synod', async (t) => {
    const { url } = await startFakeCluster(t, (_, response) => void response.writeHead(502).end('<html>'))
    assert.equal(
      (await failure(call(url, 'v1/cluster'))).message,
      'The response has status 502 and is not from Synod.',
    )
  })

  test('reports the unreachable URL and the reason', async (t) => {
    const { url } = await startFakeCluster(t, () => undefined)
    const silent = await failure(call(url, 'v1/cluster', { timeoutMs: 20 }))
    assert.equal(silent.message, `No broker responds at ${url}: timed out.`)
    assert.equal(silent.exitCode, EXIT.unavailable)
    const refused = await failure(call('http://127.0.0.1:2', 'v1/cluster'))
    assert.equal(refused.message, 'No broker responds at http://127.0.0.1:2: connection refused.')
    assert.match(refused.hint ?? '', /synod dev/)
  })

  test('treats a truncated response as no response', async (t) => {
    const { url } = await startFakeCluster(t, (_, response) => {
      response.writeHead(200, { 'content-length': '100' })
      response.write('{"a":', () => response.destroy())
    })
    assert.ok((await failure(callJson(url, 'v1/cluster'))) instanceof NoResponseError)
  })

  test('keeps a path in the base URL, with or without a slash at its end', async (t) => {
    const cluster = await startFakeCluster(t, always(200, {}))
    for (const end of ['', '/', '/synod', '/synod//']) await callJson(`${cluster.url}${end}`, 'v1/cluster')
    assert.deepEqual(pluck(cluster.requests, 'url'), [
      '/v1/cluster',
      '/v1/cluster',
      '/synod/v1/cluster',
      '/synod/v1/cluster',
    ])
  })
})
