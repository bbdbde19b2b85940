import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { Histogram, Registry } from 'prom-client'
import { createMetrics } from '../../../src/base/observability/metrics.ts'
import { InvariantError } from '../../../src/base/invariant.ts'

describe('createMetrics', () => {
  test('renders histograms in the text format of Prometheus', async () => {
    const metrics = createMetrics({ withProcess: false })
    metrics.histogram('sync_seconds', 'Syncs.', [0.1, 1]).observe(0.5)
    const text = await metrics.render()
    assert.match(text, /^synod_sync_seconds_bucket\{le="0.1"\} 0$/m)
    assert.match(text, /^synod_sync_seconds_bucket\{le="1"\} 1$/m)
    assert.match(metrics.contentType, /^text\/plain/)
  })

  test('a family without labels has a series only while it has a sample', async () => {
    const metrics = createMetrics({ withProcess: false })
    const ages = [7]
    metrics.labelled('age_seconds', 'Age.', [], async () => ages.splice(0).map((age) => [[], age]))
    assert.match(await metrics.render(), /^synod_age_seconds 7$/m)
    assert.match(await metrics.render(), /# TYPE synod_age_seconds gauge\s*$/)
  })

  test('renders a histogram exactly as prom-client renders its own', async () => {
    const buckets = [0.00002, 0.1, 1]
    const metrics = createMetrics({ withProcess: false })
    const own = metrics.histogram('sync_seconds', 'Syncs.', buckets)
    const registry = new Registry()
    const model = new Histogram({
      name: 'synod_sync_seconds',
      help: 'Syncs.',
      buckets,
      registers: [registry],
    })
    for (const value of [0, 0.1, 0.5, 1, 7]) {
      assert.equal(await metrics.render(), await registry.metrics())
      own.observe(value)
      model.observe(value)
    }
    assert.equal(await metrics.render(), await registry.metrics())
  })

  test('reads a gauge at each rendering', async () => {
    const metrics = createMetrics({ withProcess: false })
    let waiting = 1
    metrics.gauge('waiting', 'Waiting.', () => waiting)
    assert.match(await metrics.render(), /^synod_waiting 1$/m)
    waiting = 2
    assert.match(await metrics.render(), /^synod_waiting 2$/m)
  })

  test('reads a counter at each rendering, and declares its type', async () => {
    const metrics = createMetrics({ withProcess: false })
    let syncCount = 3
    metrics.counter('syncs_total', 'Syncs.', () => syncCount)
    assert.match(await metrics.render(), /^# TYPE synod_syncs_total counter\nsynod_syncs_total 3$/m)
    syncCount = 5
    assert.match(await metrics.render(), /^synod_syncs_total 5$/m)
    assert.throws(() => metrics.gauge('writes_total', 'Writes.', () => 0), InvariantError)
  })

  test('reports on the process: memory, CPU and the delay of the event loop', async () => {
    const text = await createMetrics({ withProcess: true }).render()
    assert.match(text, /^synod_nodejs_eventloop_lag_p99_seconds /m)
    assert.match(text, /^synod_process_resident_memory_bytes /m)
    assert.match(text, /^synod_process_cpu_seconds_total /m)
  })
})
