import type { Command } from 'commander'
import type { RecoveryJson } from '../../services/metadata/port/operation.ts'
import { withAdminFlags, withAdminOptions } from './options.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { call, callJson, type CallOptions } from '../client/errors.ts'
import { table, type Output } from '../process/output.ts'
import { recoveryText } from '../recovery-text.ts'
import { wholeNumber, type ClientOptions } from '../process/arguments.ts'
import { waitFor, type OperationJson } from './operation.ts'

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
  readonly name?: string | undefined
  readonly controller: string | undefined
  readonly featureLevel?: number | undefined
  readonly brokers: readonly BrokerJson[]
}

export interface RecoveryOptions {
  readonly lost?: readonly number[]
  readonly yesLoseData?: boolean
}

interface MoveJson {
  readonly topic: string
  readonly partition: number
  readonly from: readonly string[]
  readonly to: readonly string[]
}

/** A recovery responds only when it has ended, and it retries each of its steps for a while. */
const RECOVERY_TIMEOUT_MS = 300_000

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
  withAdminFlags(command.command('rename'))
    .description('set the name that the console shows on every page')
    .argument('<name>', 'such as prod-eu')
    .action(async (name: string) => {
      await call(command.opts<ClientOptions>().url, 'v1/cluster', { method: 'PATCH', json: { name } })
      await show(() => `The cluster is now called ${name}.`)
    })
  withAdminFlags(command.command('upgrade'))
    .description('show the progress of an upgrade')
    .option('--finish', 'raise the feature level now; brokers cannot be downgraded afterwards')
    .action(async ({ finish }: { finish?: boolean }) => {
      if (finish === true)
        await call(command.opts<ClientOptions>().url, 'v1/cluster/upgrade', { method: 'POST' })
      await show(upgradeText)
    })
  withAdminFlags(command.command('rebalance'))
    .description('spread replicas and leaders evenly, for example over a new broker')
    .option('--dry-run', 'only show what would move')
    .option('--wait', 'wait until all replicas have moved')
    .action((own: { dryRun?: boolean; wait?: boolean }) =>
      rebalance({ ...own, ...command.opts<ClientOptions>() }, output),
    )
  withRecoveryOptions(withAdminFlags(command.command('recover')))
    .description('recover the partitions whose majority is permanently lost; by default, only show them')
    .action((own: RecoveryOptions) =>
      recover({ ...own, ...command.opts<ClientOptions>() }, sameBroker(command), output),
    )
}

/** The user's options that chose the broker. A suggested command without them could reach another cluster. */
function sameBroker(command: Command): string {
  return ['config', 'data', 'url']
    .filter((name) => command.getOptionValueSource(name) === 'cli')
    .map((name) => ` --${name} ${shellWord(String(command.getOptionValue(name)))}`)
    .join('')
}

function shellWord(text: string): string {
  return /^[\w./:-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`
}

export function withRecoveryOptions(command: Command): Command {
  return command
    .option('--lost <brokers>', 'the ids of exactly the lost brokers, such as 4,5', (text) =>
      text.split(',').map(wholeNumber),
    )
    .option('--yes-lose-data', 'confirm that data stored only on the lost brokers is lost')
}

async function recover(
  { url, json, lost, yesLoseData }: RecoveryOptions & ClientOptions,
  brokerOptions: string,
  output: Output,
): Promise<void> {
  if (yesLoseData === true && lost === undefined)
    throw new CommandError(EXIT.usage, 'Name the lost brokers with --lost.', {
      hint: '`synod cluster recover` lists them, and changes nothing.',
    })
  const recovery = await callJson<RecoveryJson>(url, 'v1/cluster/recovery', {
    method: 'POST',
    json: { dryRun: yesLoseData !== true, lost: lost?.map(String) },
    timeoutMs: RECOVERY_TIMEOUT_MS,
  })
  const confirm = `synod cluster recover${brokerOptions}`
  output.line(json === true ? JSON.stringify(recovery) : recoveryText(recovery, confirm))
}

async function rebalance(
  options: ClientOptions & { readonly dryRun?: boolean; readonly wait?: boolean },
  output: Output,
): Promise<void> {
  const path = 'v1/cluster/rebalance'
  if (options.dryRun !== true)
    return waitFor(await callJson<OperationJson>(options.url, path, { method: 'POST' }), options, output)
  const { moves } = await callJson<{ moves: readonly MoveJson[] }>(options.url, path)
  output.line(options.json === true ? JSON.stringify(moves) : movesText(moves))
}

function movesText(moves: readonly MoveJson[]): string {
  if (moves.length === 0) return 'The cluster is balanced.'
  const copyCount = moves.flatMap(({ from, to }) => to.filter((broker) => !from.includes(broker))).length
  const leaderCount = moves.filter(({ from, to }) => from[0] !== to[0]).length
  const rows = moves.map(({ topic, partition, from, to }) => [
    `${topic}/${partition}`,
    from.join(' '),
    to.join(' '),
  ])
  const summary = `Replicas to copy: ${copyCount}. New preferred leaders: ${leaderCount}. Nothing was changed.`
  return `${table(['partition', 'now', 'afterwards'], rows)}\n${summary}`
}

function upgradeText({ featureLevel, brokers }: ClusterJson): string {
  const rows = brokers.map(({ id, version = '', featureLevelMax }) => [id, version, String(featureLevelMax)])
  return `feature level ${featureLevel}\n${table(['broker', 'version', 'highest level'], rows)}`
}

/** Sends two requests to the same broker, so the result is not an atomic snapshot. */
export async function readCluster(url: string, options: CallOptions = {}): Promise<ClusterJson> {
  const [cluster, brokers] = await Promise.all([
    callJson<{ id: string; name?: string; controller?: string | null; featureLevel?: number }>(
      url,
      'v1/cluster',
      options,
    ),
    callJson<{ items: readonly BrokerJson[] }>(url, 'v1/brokers', options),
  ])
  return {
    id: cluster.id,
    name: cluster.name,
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
  const name = cluster.name === undefined ? '' : `, named ${cluster.name}`
  return `cluster ${cluster.id}${name}${level}${controller}\n${table(['broker', 'url', 'state', 'disk', 'leads', 'role', 'version'], rows)}`
}
