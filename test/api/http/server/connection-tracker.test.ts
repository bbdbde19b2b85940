import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import { test } from 'node:test'
import type { AccountedRequest } from '../../../../src/api/http/server/accounted-request.ts'
import { ConnectionTracker, type AccountedResponse } from '../../../../src/api/http/server/http-connection.ts'
import { DEFAULT_GATEWAY_OPTIONS } from '../../../../src/api/http/options.ts'
import { createPools } from '../../../../src/api/service/resources/pools.ts'
import { anyClaim } from '../support/accounts.ts'

const STALL_MS = 60_000
const SWEEP_MS = 1_000

test('a stalled response is closed, and a process pause restarts its timeout', (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const watch = new ConnectionTracker(STALL_MS, createPools(DEFAULT_GATEWAY_OPTIONS), anyClaim)
  let isDestroyed = false
  const socket = Object.assign(new EventEmitter(), {
    _handle: null,
    bytesWritten: 100,
    writableLength: 100,
    destroy: () => (isDestroyed = true),
  })
  const response = new EventEmitter() as AccountedResponse
  watch.begin({ socket, chargeTo() {} } as unknown as AccountedRequest, response)
  const pass = (forMs: number): void => {
    for (const untilMs = nowMs + forMs; nowMs < untilMs;) {
      nowMs += SWEEP_MS
      watch.sweep()
    }
  }
  pass(STALL_MS / 2)
  nowMs += 2 * STALL_MS
  watch.sweep()
  pass(STALL_MS - SWEEP_MS)
  assert.equal(isDestroyed, false)
  pass(SWEEP_MS)
  assert.equal(isDestroyed, true)
})
