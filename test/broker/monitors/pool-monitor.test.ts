import assert from 'node:assert/strict'
import { test } from 'node:test'
import { monitorPools } from '../../../src/broker/monitors/pool-monitor.ts'
import { Pool } from '../../../src/base/pools/pool.ts'
import { createMetrics } from '../../../src/base/observability/metrics.ts'
import { anonymousHolder } from '../../../src/base/pools/holder.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'
import { openConditions } from './open-conditions.ts'

test('a full pool names its loser at most once a minute, and is over after a quiet one', () => {
  const clock = new VirtualClock()
  const { conditions, warnings } = openConditions(clock)
  const pool = new Pool({ name: 'bodies', unit: 'bytes', capacity: 10, loser: 'newest' })
  monitorPools(() => [pool], { metrics: createMetrics({ withProcess: false }), conditions, clock }).start()
  clock.advance(5_000)
  assert.deepEqual(conditions.current(), [])

  pool.claim({ group: 'api-key:abc', caller: 'ada', isAdmin: false }).take(11)
  clock.advance(5_000)
  pool.claim(anonymousHolder('10.0.0.1')).take(11)
  clock.advance(50_000)
  assert.equal(warnings.length, 1)
  assert.match(warnings[0]!, /^The caller "ada" of API key abc has used up its share of the pool 'bodies'/)
  clock.advance(10_000)
  assert.match(conditions.current()[0]!.message, /^An anonymous caller \(10\.0\.0\.1\)/)
  clock.advance(60_000)
  assert.deepEqual(conditions.current(), [])
})
