import assert from 'node:assert/strict'
import { within } from '../../support/eventually.ts'
import { mainPidOf } from './containers.ts'
import { assertMemoryOptions, outputOf, PATIENCE_MS, type Started } from './processes.ts'

/** Starts a command that can reach the cluster and trusts its CA. */
export type RunClient = (command: readonly string[]) => Started

/** A command that prints the status and the body of a response. */
export function fetchCommand(url: string, init: RequestInit = {}): string[] {
  const call = `fetch(${JSON.stringify(url)}, ${JSON.stringify(init)})`
  return ['node', '-e', `${call}.then(async (r) => console.log(r.status, await r.text()))`]
}

/**
 * The cluster is closed to clients without a key. With the first key, a record written at one URL can be read at the other.
 * The topic has `archive`, which brokers accept only if they share a writable target.
 */
export async function assertClosedAndWorking(
  run: RunClient,
  [writeUrl, readUrl]: readonly [string, string],
  createApiKey: () => Started,
): Promise<void> {
  const send = (url: string, path: string, init: RequestInit): Promise<string> =>
    outputOf(run(fetchCommand(`${url}/v1/topics/orders${path}`, init)))
  assert.match(await send(writeUrl, '', { method: 'PUT' }), /^401 /)
  const output = await outputOf(createApiKey())
  assert.match(output, /^synod_key_\w+\n$/)
  const headers = { Authorization: `Bearer ${output.trim()}`, 'Content-Type': 'application/json' }
  const topic = await within(PATIENCE_MS, async () => {
    const answer = await send(writeUrl, '', { method: 'PUT', headers, body: '{"config":{"archive":true}}' })
    assert.match(answer, /^20[01] /)
    return answer
  })
  assert.match(topic, /"replicas":\["\d","\d","\d"\]/)
  assert.match(await send(writeUrl, '/records', { method: 'POST', headers, body: '"hello"' }), /^201 /)
  await within(PATIENCE_MS, async () =>
    assert.match(await send(readUrl, '/partitions/0/records?from=earliest', { headers }), /"value":"hello"/),
  )
}

/** Stops the brokers as a container engine does. The broker itself must be process 1 to get the signal. */
export async function assertCleanStop(brokers: readonly Started[]): Promise<void> {
  for (const pid of brokers.map(mainPidOf)) {
    assertMemoryOptions(pid)
    process.kill(pid, 'SIGTERM')
  }
  for (const broker of brokers) await outputOf(broker)
}
