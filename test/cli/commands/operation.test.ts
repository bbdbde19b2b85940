import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as operation from '../../../src/cli/commands/operation.ts'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { always, sendJson, startFakeCluster } from '../fake-cluster.ts'
import { runCommand } from '../run-command.ts'

const MOVE = {
  id: 'op7',
  kind: 'move-replicas',
  state: 'running',
  topic: 'orders',
  partition: 3,
  replicas: ['4', '1'],
  stepsDone: 1,
  stepsTotal: 2,
  startedAt: '2026-01-31T12:00:00.000Z',
}

test('synod operation list shows each with its subject and steps', async (t) => {
  const { url } = await startFakeCluster(t, always(200, { items: [MOVE] }))
  const { lines } = await runCommand(operation, 'operation', 'list', '--url', url)
  assert.match(lines[0] ?? '', /op7 +move-replicas +partition 3 of orders to 4, 1 +running +1\/2/)
})

test('synod operation list says when there are none', async (t) => {
  const { url } = await startFakeCluster(t, always(200, { items: [] }))
  const { lines } = await runCommand(operation, 'operation', 'list', '--url', url)
  assert.deepEqual(lines, ['There are no operations.'])
})

test('synod operation wait ends with an error when the operation failed', async (t) => {
  let lookCount = 0
  const { url } = await startFakeCluster(t, (request, response) => {
    if (request.url === '/v1/brokers') return sendJson(response, 200, { items: [] })
    sendJson(response, 200, ++lookCount === 1 ? MOVE : { ...MOVE, state: 'failed', problem: 'No.' })
  })
  const run = runCommand(operation, 'operation', 'wait', 'op7', '--url', url)
  await assert.rejects(run, { message: /is failed, 1 of 2 steps: No\./, exitCode: EXIT.refused })
})

test('synod operation wait reports once why an operation is blocked', async (t) => {
  let lookCount = 0
  const { url } = await startFakeCluster(t, (request, response) => {
    if (request.url === '/v1/brokers') return sendJson(response, 200, { items: [] })
    lookCount++
    const problem = lookCount === 1 ? {} : { problem: 'The operation is waiting. Start broker 4.' }
    sendJson(response, 200, lookCount < 4 ? { ...MOVE, ...problem } : { ...MOVE, state: 'done' })
  })
  const { lines, notes } = await runCommand(operation, 'operation', 'wait', 'op7', '--url', url)
  assert.deepEqual(notes, ['The operation is waiting. Start broker 4.'])
  assert.match(lines[0] ?? '', /is done/)
})

test('synod operation cancel shows the resulting state', async (t) => {
  const { url, requests } = await startFakeCluster(t, always(200, { ...MOVE, state: 'cancelled' }))
  const { lines } = await runCommand(operation, 'operation', 'cancel', 'op7', '--json', '--url', url)
  assert.equal((JSON.parse(lines[0] ?? '') as { state: string }).state, 'cancelled')
  assert.equal(`${requests[0]?.method} ${requests[0]?.url}`, 'POST /v1/operations/op7/cancel')
})

test('an invalid operation id is a usage error', async () => {
  await assert.rejects(runCommand(operation, 'operation', 'show', 'seven'), /op7/)
})
