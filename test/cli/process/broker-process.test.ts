import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brokerProcess } from '../../../src/cli/process/broker-process.ts'

const MIB = 2 ** 20
const NOTHING = { execArgv: [], env: {} }

test('a second pass adds nothing, so a broker restarts itself only once', () => {
  const first = brokerProcess({ execArgv: ['--cpu-prof'], env: { HOME: '/home/ada' } }, 160 * MIB, 200 * MIB)
  assert.deepEqual([first.execArgv[0], first.execArgv.at(-1)], ['--disable-proto=delete', '--cpu-prof'])
  assert.deepEqual(first.env, { HOME: '/home/ada', UV_THREADPOOL_SIZE: '8', MALLOC_ARENA_MAX: '2' })
  assert.deepEqual(brokerProcess(first, 160 * MIB, 200 * MIB), first)
})

test("the user's own values take precedence", () => {
  const env = { NODE_OPTIONS: '--max_old_space_size=64 --max-semi-space-size=1', MALLOC_ARENA_MAX: '8' }
  const execArgv = [
    '--disable-proto=throw',
    '--heap-growing-percent=5',
    '--initial-old-space-size=9',
    '--interrupt-budget=9',
  ]
  assert.deepEqual(brokerProcess({ execArgv, env }, 160 * MIB, 200 * MIB), {
    execArgv,
    env: { ...env, UV_THREADPOOL_SIZE: '8' },
  })
})

test('a smaller budget leaves less memory to garbage', () => {
  const flagsFor = (mib: number) =>
    brokerProcess(NOTHING, mib * MIB, Infinity)
      .execArgv.slice(1, 3)
      .join(' ')
  assert.deepEqual([128, 204, 400, 1_024, 8_192].map(flagsFor), [
    '--max-semi-space-size=2 --initial-old-space-size=12',
    '--max-semi-space-size=2 --initial-old-space-size=76',
    '--max-semi-space-size=2 --initial-old-space-size=80',
    '--max-semi-space-size=8 --initial-old-space-size=102',
    '--max-semi-space-size=16 --initial-old-space-size=200',
  ])
})

test('in a small container, the heap gets half of the limit', () => {
  const within = (limitMib: number) => brokerProcess(NOTHING, 160 * MIB, limitMib * MIB)
  assert.ok(within(200).execArgv.includes('--max-old-space-size=100'))
  assert.deepEqual(within(512), within(Infinity))
})
