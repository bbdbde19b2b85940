import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { freePorts } from '../../../../src/cli/dev/ports.ts'
import { launchDev, type DevCluster } from '../../../support/dev-cluster.ts'
import { within } from '../../../support/eventually.ts'
import { alertRules, ALERTS_FILE, dashboardQueries } from '../../../base/observability/monitoring-files.ts'
import { call, createTopic, json, produce } from '../../../system/api.ts'
import { installedProgram, type CheckOutcome } from '../prepare.ts'
import { FAULTS, HEALTHY } from './faults.ts'

const WAIT_MS = 60_000

export async function checkWithPrometheus(): Promise<CheckOutcome> {
  const [promtool, prometheus] = [installedProgram('promtool'), installedProgram('prometheus')]
  const folder = mkdtempSync(join(tmpdir(), 'synod-prometheus-'))
  try {
    testRules(promtool, folder)
    const cluster = await launchDev({ folder: join(folder, 'data'), args: ['--no-restart'] })
    try {
      await withPrometheus(prometheus, folder, cluster)
    } finally {
      await cluster.stop()
    }
    const counts = `${alertRules().length} alerts and ${dashboardQueries().length} queries of the dashboard`
    return { kind: 'passed', sentence: `${counts} work` }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Each fault must fire its own alert at the right minute, and no other. */
function testRules(promtool: string, folder: string): void {
  assert.deepEqual(
    Object.keys(FAULTS),
    alertRules().map(({ alert }) => alert),
  )
  const input = (all: Readonly<Record<string, string>>) =>
    Object.entries(all).map(([name, values]) => {
      const target = 'job="synod",instance="b1"}'
      return { series: name.endsWith('}') ? name.replace('}', `,${target}`) : `${name}{${target}`, values }
    })
  const firing = (minute: number, ...alerts: string[]) => ({
    expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: `${minute}m`,
    exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
  })
  const tests = [
    { name: 'healthy', input_series: input(HEALTHY), promql_expr_test: [firing(80)] },
    ...Object.entries(FAULTS).map(([name, [series, values, minute]]) => ({
      name,
      input_series: input({ ...HEALTHY, [series]: values }),
      promql_expr_test: [firing(minute - 1), firing(minute, name)],
    })),
  ].map((test) => ({ ...test, interval: '1m' }))
  const file = join(folder, 'tests.yaml')
  writeFileSync(file, JSON.stringify({ rule_files: [resolve(ALERTS_FILE)], tests }))
  execFileSync(promtool, ['check', 'rules', ALERTS_FILE], { stdio: 'inherit' })
  execFileSync(promtool, ['test', 'rules', file], { stdio: 'inherit' })
}

async function withPrometheus(program: string, folder: string, cluster: DevCluster): Promise<void> {
  const targets = cluster.brokers().map(({ url }) => new URL(url).host)
  const config = {
    global: { scrape_interval: '1s', evaluation_interval: '1s' },
    rule_files: [resolve(ALERTS_FILE)],
    scrape_configs: [{ job_name: 'synod', static_configs: [{ targets }] }],
  }
  writeFileSync(join(folder, 'prometheus.yaml'), JSON.stringify(config))
  const address = `127.0.0.1:${(await freePorts(1, '127.0.0.1', new Set()))[0]}`
  const flags = [
    '--config.file=prometheus.yaml',
    '--storage.tsdb.path=tsdb',
    `--web.listen-address=${address}`,
  ]
  const child = spawn(program, [...flags, '--log.level=error'], { cwd: folder, stdio: 'inherit' })
  const kill = () => void child.kill('SIGKILL')
  const closed = once(child, 'close')
  process.once('exit', kill)
  try {
    await observe(cluster, async (query) => {
      const response = await fetch(`http://${address}/api/v1/query?query=${encodeURIComponent(query)}`)
      assert.equal(response.status, 200, query)
      return ((await response.json()) as { data: { result: Series[] } }).data.result
    })
  } finally {
    kill()
    await closed
  }
}

interface Series {
  readonly metric: Readonly<Record<string, string>>
  readonly value: readonly [time: number, value: string]
}

async function observe(cluster: DevCluster, query: (query: string) => Promise<Series[]>): Promise<void> {
  const { url } = cluster.broker('1')
  const alerts = async () =>
    (await query('count by (alertname) (ALERTS)')).map(({ metric }) => metric['alertname'])
  await createTopic(url, 'orders', { partitions: 3 })
  await call(url, '/v1/topics/orders/groups/billing', json('PUT', {}))
  await within(WAIT_MS, async () => {
    assert.equal((await query('synod_ready == 1')).length, 3)
    // That alert depends on the disk of this machine.
    assert.deepEqual(
      (await alerts()).filter((name) => name !== 'SynodDiskFilling'),
      [],
    )
  })
  cluster.kill('3')
  await within(WAIT_MS, async () => {
    await produce(url, 'orders', 'a')
    await call(url, '/v1/topics/orders/partitions/0/records')
    await call(url, '/v1/topics/missing')
    for (const { title, expr } of dashboardQueries()) {
      const series = await query(expr.replaceAll('$job', 'synod').replaceAll('$__rate_interval', '1m'))
      assert.ok(
        series.some(({ value }) => value[1] !== 'NaN'),
        `The panel '${title}' is empty.`,
      )
    }
    const found = await alerts()
    for (const alert of ['SynodBrokerDown', 'SynodPeerUnreachable', 'SynodPartitionsUnderReplicated'])
      assert.ok(found.includes(alert), `${alert} is not among ${found.join()}.`)
  })
}
