import assert from 'node:assert/strict'
import { WebSocket } from 'ws'
import { createSynodClient, type SynodClient } from '../src/client.ts'
import type { Case } from './records.ts'

const CLOSED_PORT = 'http://localhost:2'

/** Connections that fail, break or carry a lot. */
export function connectionCases(urls: readonly string[], stubUrl: string): readonly Case[] {
  const stub = createSynodClient(stubUrl, { WebSocket })
  return [
    ['wrong-port', () => wrongPort(urls)],
    ['broken-stream', () => brokenStream(stub)],
    ['large-frame', () => largeFrame(stub)],
  ]
}

async function wrongPort(urls: readonly string[]): Promise<void> {
  const warnings: string[] = []
  const options = { WebSocket, onWarning: (message: string) => void warnings.push(message) }
  const failover = createSynodClient([CLOSED_PORT, ...urls], options)
  await failover.readPage('odd')
  for await (const _ of failover.subscribe('odd')) break
  assert.equal(warnings.length, 0)
  await assert.rejects(
    createSynodClient(CLOSED_PORT, options).produce('t', [{}], { maxTries: 4 }),
    /connection refused/,
  )
  const abort = new AbortController()
  const onWarning = (message: string): void => {
    warnings.push(message)
    abort.abort()
  }
  await createSynodClient(CLOSED_PORT, { WebSocket, onWarning })
    .subscribe('t', { signal: abort.signal })
    .next()
  assert.equal(warnings.length, 2)
  for (const warning of warnings) assert.match(warning, /localhost:2.*connection refused/)
}

async function brokenStream(stub: SynodClient): Promise<void> {
  const read = async (topic: string): Promise<void> => {
    for await (const { offset } of stub.stream(topic)) assert.equal(offset, 0)
  }
  await assert.rejects(read('cut'), /NoResponse/)
  await assert.rejects(read('half-line'), /NoResponse/)
  await assert.rejects(read('no-end'), /NoResponse/)
  // fetch discards unread data when the connection breaks, so the problem line may be lost.
  await assert.rejects(read('problem'), /no-leader|NoResponse/)
}

async function largeFrame(stub: SynodClient): Promise<void> {
  for await (const { key, text } of stub.subscribe('stub'))
    return assert.deepEqual([key, text?.length], ['no origin', 32 * 1024 * 1024])
}
