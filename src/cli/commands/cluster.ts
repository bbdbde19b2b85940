import type { Command } from 'commander'
import { withAdminOptions } from '../access/admin-options.ts'
import { call, callJson, type CallOptions } from '../http.ts'
import { table, type Output } from '../output.ts'
import { withClientOptions, type ClientOptions } from './client-options.ts'

export interface BrokerJson {
  readonly id: string
  readonly url: string
  readonly state: string
  readonly version?: string
  readonly featureLevelMax?: number
  readonly leaderCount: number
  readonly disk?: string
}

/** A cluster as one of its brokers sees it. */
export interface ClusterJson {
  readonly id: string
  readonly controller: string | undefined
  readonly featureLevel?: number | undefined
  readonly brokers: readonly BrokerJson[]
}

export function addCommand(program: Command, output: Output): void {
  const command = withAdminOptions(
    program.command('cluster').description('show the brokers and the controller'),
  )
  const show = async (text: (cluster: ClusterJson) => string) => {
    const { url, json } = command.opts<ClientOptions>()
    const cluster = await readCluster(url)
    output.line(json === true ? JSON.stringify(cluster) : text(cluster))
  }
  command.action(() => show(clusterText))
  withClientOptions(command.command('upgrade'))
    .description('show the progress of an upgrade')
    .option('--finish', 'raise the feature level now; brokers cannot be downgraded afterwards')
    .action(async ({ finish }: { finish?: boolean }) => {
      if (finish === true)
        await call(command.opts<ClientOptions>().url, 'v1/cluster/upgrade', { method: 'POST' })
      await show(upgradeText)
    })
}

function upgradeText({ featureLevel, brokers }: ClusterJson): string {
  const rows = brokers.map(({ id, version = '', featureLevelMax }) => [id, version, String(featureLevelMax)])
  return `feature level ${featureLevel}\n${table(['broker', 'version', 'highest level'], rows)}`
}

/** Sends two requests to the same broker, so the result is not an atomic snapshot. */
export async function readCluster(url: string, options: CallOptions = {}): Promise<ClusterJson> {
  const [cluster, brokers] = await Promise.all([
    callJson<{ id: string; controller?: string | null; featureLevel?: number }>(url, 'v1/cluster', options),
    callJson<{ items: readonly BrokerJson[] }>(url, 'v1/brokers', options),
  ])
  return {
    id: cluster.id,
    controller: cluster.controller ?? undefined,
    featureLevel: cluster.featureLevel,
    brokers: brokers.items,
  }
}

function clusterText(cluster: ClusterJson): string {
  const rows = cluster.brokers.map((broker) => [
    broker.id,
    broker.url,
    broker.state,
    broker.disk ?? '?',
    String(broker.leaderCount),
    broker.id === cluster.controller ? 'controller' : '',
    broker.version ?? '',
  ])
  const level = cluster.featureLevel === undefined ? '' : `, feature level ${cluster.featureLevel}`
  const controller = cluster.controller === undefined ? ', no controller' : ''
  return `cluster ${cluster.id}${level}${controller}\n${table(['broker', 'url', 'state', 'disk', 'leads', 'role', 'version'], rows)}`
}
