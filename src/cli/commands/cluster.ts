import type { Command } from 'commander'
import { SCHEDULES_TOPIC } from '../../base/topic.ts'
import { sh } from '../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/internal/tools-api'
import { atConnectedBroker, readCluster, type ClusterOverview } from '../client/calls.ts'
import { dataOf, given } from '../client/cluster-client.ts'
import { parseWhole } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { table } from '../process/text.ts'
import { waitFor } from './operation.ts'
import { withAdminFlags, withAdminOptions, type ClientOptions } from './options.ts'

export interface RecoveryFlags {
  readonly lost?: readonly number[]
  readonly yesLoseData?: boolean
}

type RecoveredCopy = NonNullable<Schemas['Recovery']['metadata']>

/** The request timeout is long, because the broker responds only when the recovery has ended, and retries each step for a while. */
const RECOVERY_TIMEOUT_MS = 300_000

export function addCluster(program: Command, output: Output): void {
  const command = withAdminOptions(
    program.command('cluster').description('show the brokers and the controller'),
  )
  const options = () => command.opts<ClientOptions>()
  const show = async (text: (cluster: ClusterOverview) => string) => {
    const { cluster, json } = options()
    const overview = await readCluster(await atConnectedBroker(cluster))
    output.line(json === true ? JSON.stringify(overview) : text(overview))
  }
  command.action(() => show(clusterText))
  withAdminFlags(command.command('rename'))
    .description('set the name that the console shows on every page')
    .argument('<name>', 'such as prod-eu')
    .action(async (name: string) => {
      await options().cluster.api.PATCH('/v1/cluster', { body: { name } })
      await show(() => `The cluster is now called ${name}.`)
    })
  withAdminFlags(command.command('upgrade'))
    .description('show the progress of an upgrade')
    .option('--finish', 'raise the feature level now; brokers cannot be downgraded afterwards')
    .action(async ({ finish }: { finish?: boolean }) => {
      if (finish === true) await options().cluster.api.POST('/v1/cluster/upgrade')
      await show(upgradeText)
    })
  withAdminFlags(command.command('rebalance'))
    .description('spread replicas and leaders evenly, for example over a new broker')
    .option('--dry-run', 'only show what would move')
    .option('--no-wait', 'only start the operation')
    .action((own: { dryRun?: boolean; wait?: boolean }) => rebalance({ ...own, ...options() }, output))
  withRecoveryOptions(withAdminFlags(command.command('recover')))
    .description('recover the partitions whose majority is permanently lost; by default, only show them')
    .action((own: RecoveryFlags) => recover({ ...own, ...options() }, sameBroker(command), output))
}

/** The user's options that chose the broker. A suggested command without them could reach another cluster. */
function sameBroker(command: Command): string[] {
  return ['config', 'data', 'url']
    .filter((name) => command.getOptionValueSource(name) === 'cli')
    .flatMap((name) => [`--${name}`, String(command.getOptionValue(name))])
}

export function withRecoveryOptions(command: Command): Command {
  return command
    .option('--lost <brokers>', 'the ids of exactly the lost brokers, such as 4,5', (text) =>
      text.split(',').map(parseWhole),
    )
    .option('--yes-lose-data', 'confirm that data stored only on the lost brokers is lost')
}

async function recover(
  { cluster, json, lost, yesLoseData }: RecoveryFlags & ClientOptions,
  brokerOptions: readonly string[],
  output: Output,
): Promise<void> {
  if (yesLoseData === true && lost === undefined)
    throw new CommandError(EXIT.usage, 'Name the lost brokers with --lost.', {
      hint: '`synod cluster recover` lists them, and changes nothing.',
    })
  const { api } = cluster.with({ tryMs: RECOVERY_TIMEOUT_MS })
  const body = given({ dryRun: yesLoseData !== true, lost: lost?.map(String) })
  const recovery = await dataOf(api.POST('/v1/cluster/recovery', { body }))
  const confirm = sh`synod cluster recover ${brokerOptions}`
  output.line(json === true ? JSON.stringify(recovery) : recoveryText(recovery, confirm))
}

async function rebalance(
  options: ClientOptions & { readonly dryRun?: boolean; readonly wait?: boolean },
  output: Output,
): Promise<void> {
  const { api } = options.cluster
  if (options.dryRun !== true)
    return waitFor(await dataOf(api.POST('/v1/cluster/rebalance')), options, output)
  const { moves } = await dataOf(api.GET('/v1/cluster/rebalance'))
  output.line(options.json === true ? JSON.stringify(moves) : movesText(moves))
}

function movesText(moves: Schemas['RebalancePlan']['moves']): string {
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

function upgradeText({ featureLevel, brokers }: ClusterOverview): string {
  const rows = brokers.map(({ id, version, maxFeatureLevel }) => [id, version, String(maxFeatureLevel)])
  return `feature level ${featureLevel}\n${table(['broker', 'version', 'highest level'], rows)}`
}

function clusterText(cluster: ClusterOverview): string {
  const rows = cluster.brokers.map((broker) => [
    broker.id,
    broker.url,
    broker.state,
    broker.disk ?? '?',
    String(broker.leaderCount),
    broker.id === cluster.controller ? 'controller' : '',
    broker.version,
  ])
  const level = cluster.featureLevel === undefined ? '' : `, feature level ${cluster.featureLevel}`
  const controller = cluster.controller === undefined ? ', no controller' : ''
  return `cluster ${cluster.id}, named ${cluster.name}${level}${controller}\n${table(['broker', 'url', 'state', 'disk', 'leads', 'role', 'version'], rows)}`
}

/** Shows what a recovery keeps, so that the operator can decide. `confirm` is the command that carries it out. */
export function recoveryText(recovery: Schemas['Recovery'], confirm: string): string {
  const { lost, metadata, partitions, healthyCount, operation } = recovery
  const lines = [lost.length === 0 ? 'No broker is lost.' : `Lost brokers: ${lost.join(', ')}`]
  const rows = partitions.map((each) => rowOf(`${each.topic}/${each.partition}`, each, recordsAtRisk(each)))
  if (metadata !== undefined)
    rows.unshift(rowOf('the metadata', metadata, 'the latest changes of topics and API keys'))
  if (rows.length === 0) {
    lines.push('The metadata and all partitions have a majority. No recovery is needed.')
    if (lost.length > 0)
      lines.push(
        'Start the missing brokers, with empty data folders if their disks are gone. To do without one, run:',
        sh`  synod broker remove ${lost[0]!} --force`,
      )
    return lines.join('\n')
  }
  lines.push(
    '',
    table(['without a majority', 'voters', 'continues on', 'may be lost'], rows),
    '',
    `Partitions that have a majority and lose nothing: ${healthyCount}`,
  )
  if (operation === undefined) {
    lines.push(
      'Nothing was changed. If the disks of these brokers are permanently lost, run:',
      `  ${confirm}` + sh` --lost ${lost.join(',')} --yes-lose-data`,
    )
  } else {
    lines.push(
      `Recovered (${operation}). Start new brokers with empty data folders: the cluster then restores the replicas.`,
    )
    if (recovery.deletionsPaused === true)
      lines.push(
        'Deletions in the archive are paused, because a lost broker that still runs may need the same files. Once none can, run:',
        '  synod archive resume',
      )
  }
  return lines.join('\n')
}

function rowOf(name: string, { voters, broker, copyState }: RecoveredCopy, atRisk: string): string[] {
  if (copyState === 'damaged')
    return [name, voters.join(' '), '', 'cannot be recovered: its last copy is corrupt']
  return [
    name,
    voters.join(' '),
    `broker ${broker}`,
    copyState === 'none' ? 'everything: no copy is left' : atRisk,
  ]
}

function recordsAtRisk({ topic, nextOffset }: RecoveredCopy & { readonly topic: string }): string {
  if (topic === SCHEDULES_TOPIC) return 'the latest changes of schedules'
  if (nextOffset !== undefined) return `records from offset ${nextOffset} on`
  return `the latest changes of ${topic === '_synod.transactions' ? 'transactions' : 'consumer groups'}`
}
