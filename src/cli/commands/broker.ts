import type { Command } from 'commander'
import { bytesText } from '../../base/sizes.ts'
import { checkStop, stopCheckText } from '../client/calls.ts'
import { dataOf } from '../client/cluster-client.ts'
import { withRetries } from '../client/retry.ts'
import { parseWhole } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { table } from '../process/text.ts'
import { waitFor, type WaitOptions } from './operation.ts'
import { withAdminOptions, type ClientOptions } from './options.ts'

export function addBroker(program: Command, output: Output): void {
  const broker = program.command('broker').description('list, drain and remove brokers')

  withAdminOptions(broker.command('list').description('list the brokers and their load')).action(
    (options: ClientOptions) => list(options, output),
  )
  withAdminOptions(
    broker
      .command('stop-check')
      .description(
        'check that writes would continue without a broker and the other processes of its machine; exits with 75 if not',
      )
      .argument('<broker>', 'broker id', parseWhole)
      .option('--wait', 'wait until they would'),
  ).action((id: number, options: WaitOptions) =>
    withRetries({ forMs: options.wait === true ? Infinity : 0, note: output.note }, () =>
      stopCheck(id, options, output),
    ),
  )
  withAdminOptions(
    broker
      .command('drain')
      .description('move all replicas off a broker and keep it in the cluster')
      .argument('<broker>', 'broker id', parseWhole)
      .option('--undo', 'allow replicas on a drained broker again')
      .option('--no-wait', 'only start the operation'),
  ).action((id: number, options: WaitOptions & { undo?: boolean }) => drain(id, options, output))
  withAdminOptions(
    broker
      .command('remove')
      .description('move all replicas off a broker and remove it from the cluster')
      .argument('<broker>', 'broker id', parseWhole)
      .option('--force', 'the broker is permanently lost: rebuild its replicas from the other copies')
      .option('--no-wait', 'only start the operation'),
  ).action((id: number, options: WaitOptions & { force?: boolean }) => remove(id, options, output))
}

async function list(options: ClientOptions, output: Output): Promise<void> {
  const { items } = await dataOf(options.cluster.api.GET('/v1/brokers'))
  if (options.json === true) return output.line(JSON.stringify(items))
  const hasKafka = items.some(({ kafka }) => kafka !== undefined)
  const rows = items.map((broker) => [
    broker.id,
    broker.url,
    ...(hasKafka ? [[broker.kafka, broker.kafkaSecond].filter(Boolean).join(', ')] : []),
    broker.state,
    broker.membership,
    broker.failureDomain,
    String(broker.leaderCount),
    String(broker.replicaCount),
    broker.diskFreeBytes === undefined ? '' : bytesText(broker.diskFreeBytes),
    broker.lag === undefined ? '' : String(broker.lag.slots),
  ])
  const header = [
    'broker',
    'url',
    ...(hasKafka ? ['kafka'] : []),
    'state',
    'membership',
    'domain',
    'leads',
    'replicas',
    'free',
    'lag',
  ]
  output.line(table(header, rows))
}

async function stopCheck(id: number, { cluster, json, wait }: WaitOptions, output: Output): Promise<void> {
  const check = await checkStop(cluster, id)
  if (json === true && (check.safe || wait !== true)) output.line(JSON.stringify(check))
  if (!check.safe) throw new CommandError(EXIT.tryAgain, stopCheckText(id, check))
  if (json !== true) output.line(stopCheckText(id, check))
}

async function drain(id: number, options: WaitOptions & { undo?: boolean }, output: Output): Promise<void> {
  const { api } = options.cluster
  const params = { path: { broker: String(id) } }
  if (options.undo === true) {
    await api.DELETE('/v1/brokers/{broker}/drain', { params })
    output.line(
      options.json === true
        ? JSON.stringify({ broker: String(id), membership: 'active' })
        : `Broker ${id} may hold replicas again.`,
    )
    return
  }
  await waitFor(await dataOf(api.POST('/v1/brokers/{broker}/drain', { params })), options, output)
}

async function remove(id: number, options: WaitOptions & { force?: boolean }, output: Output): Promise<void> {
  const params = {
    path: { broker: String(id) },
    query: options.force === true ? { force: 'true' as const } : {},
  }
  await waitFor(await dataOf(options.cluster.api.DELETE('/v1/brokers/{broker}', { params })), options, output)
}
