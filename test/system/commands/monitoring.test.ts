import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { CONDITION_NAMES } from '../../../src/base/observability/health.ts'
import { runSynod } from '../../cli/run-synod.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { alertRules, dashboardQueries } from '../../base/observability/monitoring-files.ts'
import { call, createTopic, json } from '../api.ts'

const WAIT_MS = 30_000

test('metrics and doctor show the traffic and the health of real brokers', async (t) => {
  const cluster = await startDev(t, { args: ['--no-restart'] })
  const { url } = cluster.broker('1')
  const scrape = async () => (await fetch(`${url}/metrics`)).text()
  const expectMetrics = (...samples: string[]) =>
    within(WAIT_MS, async () => {
      const lines = (await scrape()).split('\n')
      assert.deepEqual(
        samples.filter((sample) => !lines.includes(`synod_${sample}`)),
        [],
      )
    })
  await createTopic(url, 'orders', { partitions: 1 })

  await t.test(
    'every metric and condition that the alerts, the dashboard and the manual name exists',
    async () => {
      const manual = ['monitoring', 'archive-operations', 'second-region']
        .map((page) => readFileSync(`docs/guides/${page}.md`, 'utf8'))
        .join('\n')
      const queries = [...alertRules(), ...dashboardQueries()].map(({ expr }) => expr).join('\n')
      const known = new Set((await scrape()).match(/(?<=^# TYPE )\S+/gm))
      const named = `${queries}\n${manual}`.match(/\bsynod_\w+[a-z]\b/g) ?? []
      assert.ok(named.length > 50)
      assert.deepEqual(
        named.filter((name) => !known.has(name.replace(/_bucket$/, ''))),
        [],
      )
      const conditions = queries.match(/(?<=\bname=~")[^"]+/g)?.flatMap((names) => names.split('|')) ?? ['']
      assert.deepEqual(
        conditions.filter((name) => !CONDITION_NAMES.some((each) => each === name)),
        [],
      )
      assert.deepEqual(
        CONDITION_NAMES.filter((name) => !manual.includes(`\`${name}\``)),
        [],
      )
      assert.deepEqual(
        alertRules().filter(({ annotations }) => !annotations.summary || !annotations.runbook),
        [],
      )
    },
  )

  await t.test('records count once, also if they are sent twice or are a part of a batch', async () => {
    const batch = { records: Array.from({ length: 77 }, (_, value) => ({ value })) }
    const send = () => call(url, '/v1/topics/orders/batches', json('POST', batch, { 'idempotency-key': 'k' }))
    for (let time = 0; time < 2; time++)
      await within(WAIT_MS, async () => assert.ok((await send()).status < 300))
    await within(WAIT_MS, async () =>
      assert.match((await runSynod(['doctor', '--url', url])).out, /^ok +The only partition/m),
    )
    await call(url, '/v1/topics/orders/partitions/0/records?from=70&limit=5')
    await expectMetrics('records_stored_total{topic="orders"} 77', 'records_read_total{topic="orders"} 5')
    await within(WAIT_MS, async () =>
      assert.equal(
        (await call(url, '/v1/topics/orders/groups/g/fetch?limit=3', { method: 'POST' })).status,
        200,
      ),
    )
    await expectMetrics('records_read_total{topic="orders"} 8')
  })

  await t.test('requests count by operation and status, and a caller cannot choose a label', async () => {
    for (const path of ['/v1/topics/missing', '/chosen', '/v1/cluster/health']) await call(url, path)
    await expectMetrics(
      'requests_total{operation="getTopic",status="404"} 1',
      'requests_total{operation="none",status="404"} 1',
      'requests_total{operation="createTopic",status="201"} 1',
      'errors_total{code="topic-not-found"} 1',
      'errors_total{code="internal"} 0',
      'peers_reachable 2',
      'controller_known 1',
    )
  })

  await t.test('dead brokers show in the gauges, in doctor and in the log', async () => {
    cluster.kill('3')
    await expectMetrics('peers_reachable 1', 'condition{name="peer-down",peer="3"} 1')
    await within(WAIT_MS, async () => {
      const { out } = await runSynod(['doctor', '--url', url])
      assert.match(
        out,
        /^problem +Broker 3 at \S+ is down\.\n[^]*^warning +1 of 1 partitions have replicas that/m,
      )
    })
    cluster.kill('2')
    await expectMetrics('controller_known 0', 'condition{name="partitions-without-leader",peer=""} 1')
    const log = readFileSync(`${cluster.folder}/broker-1.log`, 'utf8')
    assert.match(log, /"condition":"peer-down","change":"began","peer":3,"message":"Broker 3 is down/)
  })
})
