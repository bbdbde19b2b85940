import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Answers, exitResult } from '../../../src/cli/worker/record-results.ts'

const ENDING = { code: 1, signal: null, stderr: '', isCut: false, isOutputLost: false }

test('the reason has the message of a crash, and not the lines that follow it', () => {
  const crashes = {
    'Error: no stock':
      '/a.js:1\nthrow x\n^\n\nError: no stock\n    at f (/a.js:1:7) {\n  code: 7\n}\n\nNode.js v20.19.0\n',
    "KeyError: 'id'":
      'Traceback (most recent call last):\n  File "a.py", line 1\n    x["id"]\nKeyError: \'id\'\n',
    'Caused by: java.io.IOException: full':
      'Exception in thread "main" X\n\tat A.main(A.java:1)\nCaused by: java.io.IOException: full\n\t... 1 more\n',
    'panic: no stock':
      'panic: no stock\n\ngoroutine 1 [running]:\nmain.main()\n\t/a.go:4 +0x25\nexit status 2\n',
    'red alert': '10 %\r20 %\r\u001b[31mred alert\u001b[0m\n\n',
    indented: '  indented\n',
  }
  for (const [message, stderr] of Object.entries(crashes))
    assert.equal(exitResult({ ...ENDING, stderr }, 1).reason, `exit code 1: ${message}`)
})

test('exit code 65 does not park a whole batch', () => {
  assert.deepEqual(
    [1, 2].map((recordCount) => exitResult({ ...ENDING, code: 65 }, recordCount).outcome),
    ['parked', 'failed'],
  )
})

test('a line that cannot be understood fails the records that have no line of their own', () => {
  for (const line of ['0@2 failed', '0@9 done', 'release soon']) {
    const answers = new Answers(['0@1', '0@2'])
    answers.add(`0@1 done\n${line}\n0@1 fail\ndone\n`)
    const { named, rest } = answers
    assert.deepEqual([...named], [['0@1', { outcome: 'done' }]])
    assert.equal(rest?.outcome, 'failed')
    assert.ok(rest.reason?.endsWith(line))
  }
})
