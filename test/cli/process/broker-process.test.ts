import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brokerProcess } from '../../../src/cli/process/broker-process.ts'

test('a second pass adds nothing, so a broker restarts itself only once', () => {
  const first = brokerProcess(['--cpu-prof'], { HOME: '/home/ada' }, Infinity)
  assert.deepEqual(first.execArgv, ['--disable-proto=delete', '--cpu-prof'])
  assert.deepEqual(first.env, { HOME: '/home/ada', UV_THREADPOOL_SIZE: '8', MALLOC_ARENA_MAX: '2' })
  assert.deepEqual(brokerProcess(first.execArgv, first.env, Infinity), first)
})

test("the user's own values take precedence", () => {
  const env = { NODE_OPTIONS: '--max_old_space_size=64', MALLOC_ARENA_MAX: '8' }
  assert.deepEqual(brokerProcess(['--disable-proto=throw'], env, 200 * 2 ** 20), {
    execArgv: ['--disable-proto=throw'],
    env: { ...env, UV_THREADPOOL_SIZE: '8' },
  })
})

test('in a small container, the heap gets half of the limit', () => {
  const small = brokerProcess([], {}, 200 * 2 ** 20)
  assert.ok(small.execArgv.includes('--max-old-space-size=100'))
  assert.deepEqual(brokerProcess(small.execArgv, small.env, 200 * 2 ** 20), small)
  assert.deepEqual(brokerProcess([], {}, 512 * 2 ** 20), brokerProcess([], {}, Infinity))
})
