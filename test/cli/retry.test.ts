import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { NoResponseError, ProblemError } from '../../src/cli/client/errors.ts'
import { retryFor } from '../../src/cli/client/patience.ts'

describe('retryFor', () => {
  test('retries after no response or a transient problem', async () => {
    const notes: string[] = []
    const failures = [
      new NoResponseError('http://x', new Error('gone')),
      new NoResponseError('http://x', new Error('gone')),
      new ProblemError(503, { retryable: true }),
      new ProblemError(504, { sideEffects: 'possible' }),
    ]
    assert.equal(
      await retryFor(30, { note: (text) => void notes.push(text) }, () => {
        const failure = failures.shift()
        return failure === undefined ? Promise.resolve('done') : Promise.reject(failure)
      }),
      'done',
    )
    assert.deepEqual(notes, ['No broker responds at http://x: gone. Retrying for up to 30 s.'])
  })

  test('stops at a permanent error or at the deadline', async () => {
    const silent = { note: (text: string) => assert.fail(text) }
    let count = 0
    const refuse = (retryable: boolean) => () => {
      count++
      return Promise.reject(new ProblemError(404, { retryable, sideEffects: 'none' }))
    }
    await assert.rejects(retryFor(30, silent, refuse(false)), ProblemError)
    await assert.rejects(retryFor(0, silent, refuse(true)), ProblemError)
    assert.equal(count, 2)
  })

  test('waits as long as a rate limit asks, and gives up on one that lasts a minute', async () => {
    const limited = (retryAfterMs: number) =>
      new ProblemError(429, { code: 'rate-limited', retryable: true, retryAfterMs })
    const startsMs: number[] = []
    const attempt = () => Promise.reject(limited(startsMs.push(performance.now()) === 1 ? 300 : 61_000))
    await assert.rejects(retryFor(Infinity, { note: () => {} }, attempt), ProblemError)
    assert.equal(startsMs.length, 2)
    assert.ok(startsMs[1]! - startsMs[0]! > 250, 'The first backoff alone is 100 ms.')
  })
})
