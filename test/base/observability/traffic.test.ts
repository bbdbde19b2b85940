import assert from 'node:assert/strict'
import { createMetrics } from '../../../src/base/observability/metrics.ts'
import { COUNTED_TOPICS_MAX, Traffic } from '../../../src/base/observability/traffic.ts'
import { test } from '../../support/runner/tiers.ts'

test('the number of series is bounded, no record is missed, and a deleted topic makes room @long', async () => {
  const [metrics, traffic] = [createMetrics({ withProcess: false }), new Traffic()]
  const topics = new Set(Array.from({ length: COUNTED_TOPICS_MAX + 5 }, (_, at) => `t${at}`))
  traffic.describe(metrics, { errorCodes: [], hasTopic: (name) => topics.has(name) })
  const stored = async () => (await metrics.render()).match(/(?<=^synod_records_stored_total).*/gm) ?? []
  for (const topic of topics) traffic.stored(topic, 2, 10)
  assert.equal((await stored()).length, COUNTED_TOPICS_MAX + 1)
  assert.equal((await stored()).at(-1), '{topic="(other)"} 10')
  for (const topic of ['t0', 't1']) topics.delete(topic)
  assert.equal((await stored()).at(0), '{topic="t2"} 2')
  traffic.stored(`t${COUNTED_TOPICS_MAX}`, 3, 10)
  assert.equal((await stored()).at(-1), `{topic="t${COUNTED_TOPICS_MAX}"} 3`)
})
