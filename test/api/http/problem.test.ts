import assert from 'node:assert/strict'
import { test } from 'node:test'

import { ERROR_CODES, ERRORS } from '../../../src/base/error-codes.ts'
import { isTransient, SynodError } from '../../../src/base/errors.ts'
import { HTTP_STATUS, problemHeaders, toProblem } from '../../../src/api/http/problem.ts'
import { problemSchema } from '../../../src/api/http/api/schemas.ts'

test('every code converts to a problem with a hint', () => {
  for (const code of ERROR_CODES) {
    const problem = toProblem(new SynodError(code, 'It happened.'), 'r-1', '/v1/topics/t')
    assert.deepEqual(problemSchema.parse(problem), problem)
    assert.equal(problem.type, `/problems/${code}`)
    assert.ok(problem.hint.length > 10, `${code} has a hint.`)
  }
})

test('retryable errors have no side effects, and 503 has Retry-After', () => {
  for (const code of ERROR_CODES) {
    const { retryable, sideEffects } = ERRORS[code]
    assert.ok(!retryable || sideEffects === 'none', code)
    const headers = problemHeaders(toProblem(new SynodError(code, 'It happened.'), 'r', '/'))
    assert.equal(headers['Retry-After'], HTTP_STATUS[code] === 503 ? '1' : undefined, code)
  }
})

test('an unknown outcome is retryable with idempotency headers', () => {
  const error = new SynodError('outcome-unknown', 'Timed out.')
  assert.equal(toProblem(error, 'r', '/').retryable, false)
  assert.equal(toProblem(error, 'r', '/', true).retryable, true)
  assert.equal(toProblem(new SynodError('topic-closed', 'Closed.'), 'r', '/', true).retryable, false)
})

test('an unexpected error becomes internal and leaks nothing', () => {
  const problem = toProblem(new Error('password=1234 at /home/x.ts:7'), 'r', '/')
  assert.equal(problem.code, 'internal')
  assert.equal(problem.status, 500)
  assert.ok(!JSON.stringify(problem).includes('1234'))
  assert.equal(toProblem('thrown text', 'r', '/').code, 'internal')
  assert.equal(toProblem(undefined, 'r', '/').code, 'internal')
})

test('facts never overwrite the standard fields', () => {
  const error = new SynodError('offset-trimmed', 'Gone.', {
    facts: { logStart: 7, status: 200, code: 'x', requestId: 'y' },
    hint: 'Read.',
  })
  const problem = toProblem(error, 'r', '/')
  assert.deepEqual(
    [problem['logStart'], problem.status, problem.code, problem.requestId, problem.hint],
    [7, 410, 'offset-trimmed', 'r', 'Read.'],
  )
})

test('a partial append has the status of its worst failure', () => {
  const results = (...statuses: number[]) => ({
    facts: { results: [{ offset: 1 }, ...statuses.map((status) => ({ problem: { status } }))] },
  })
  const status = (...statuses: number[]) =>
    toProblem(new SynodError('partial-append', 'Some.', results(...statuses)), 'r', '/').status
  assert.deepEqual(
    [status(409), status(409, 503), status(503, 504, 507), status(507, 503), status(404, 412)],
    [409, 503, 504, 503, 412],
  )
})

test('Retry-After is rounded up to whole seconds', () => {
  const problem = toProblem(new SynodError('overloaded', 'Busy.', { retryAfterMs: 2_001 }), 'r', '/')
  assert.equal(problemHeaders(problem)['Retry-After'], '3')
})

test('a broker retries only errors that are retryable and have no side effects', () => {
  for (const loop of ['read', 'append', 'route'] as const) {
    const retried = ERROR_CODES.filter((code) => isTransient(new SynodError(code, ''), loop))
    assert.ok(retried.includes('no-leader'))
    for (const code of retried) assert.ok(ERRORS[code].retryable && ERRORS[code].sideEffects === 'none', code)
  }
})
