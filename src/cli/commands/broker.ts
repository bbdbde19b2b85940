import type { Command } from 'commander'
import { withAdminOptions } from './options.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { call, callJson } from '../client/errors.ts'
import { bytesText, table, type Output } from '../process/output.ts'
import { retryFor } from '../client/patience.ts'
import { checkStop, stopCheckText } from '../stop-check.ts'
import { wholeNumber, type ClientOptions } from '../process/arguments.ts'
import type { BrokerJson } from './cluster.ts'
import { waitFor, type OperationJson, type WaitOptions } from './operation.ts'

interface BrokerDetails extends BrokerJson {
  readonly membership: string
  readonly failureDomain: string
  readonly replicaCount: number
  readonly diskFreeBytes?: number
  readonly lag?: { readonly slots: number; readonly ms: number }
}

export function addCommand(program: Command, output: Output): void {
  const broker = program.command('broker').description('list, drain and remove brokers')

  withAdminOptions(broker.command('list').description('list the brokers and their load')).action(
    (options: ClientOptions) => list(options, output),
  )
  withAdminOptions(
    broker
      .command('stop-check')
      .description('check that writes would continue without a broker; exits with 75 if not')
      .argument('<broker>', 'broker id', wholeNumber)
      .option('--wait', 'wait until they would'),
  ).action((id: number, options: WaitOptions) =>
    retryFor(options.wait === true ? Infinity : 0, output, () => stopCheck(id, options, output)),
  )
  withAdminOptions(
    broker
      .command('drain')
      .description('move all replicas off a broker and keep it in the cluster')
      .argument('<broker>', 'broker id', wholeNumber)
      .option('--undo', 'allow replicas on a drained broker again')
      .option('--wait', 'wait until the broker is empty'),
  ).action((id: number, options: WaitOptions & { undo?: boolean }) => drain(id, options, output))
  withAdminOptions(
    broker
      .command('remove')
      .description('move all replicas off a broker and remove it from the cluster')
      .argument('<broker>', 'broker id', wholeNumber)
      .option('--force', 'the broker is permanently lost: rebuild its replicas from the other copies')
      .option('--wait', 'wait until the broker is removed'),
  ).action((id: number, options: WaitOptions & { force?: boolean }) => remove(id, options, output))
}

async function list(options: ClientOptions, output: Output): Promise<void> {
  const { items } = await callJson<{ items: readonly BrokerDetails[] }>(options.url, 'v1/brokers')
  if (options.json === true) return output.line(JSON.stringify(items))
  const rows = items.map((broker) => [
    broker.id,
    broker.url,
    broker.state,
    broker.membership,
    broker.failureDomain,
    String(broker.leaderCount),
    String(broker.replicaCount),
    broker.diskFreeBytes === undefined ? '' : bytesText(broker.diskFreeBytes),
    broker.lag === undefined ? '' : String(broker.lag.slots),
  ])
  const header = ['broker', 'url', 'state', 'membership', 'domain', 'leads', 'replicas', 'free', 'lag']
  output.line(table(header, rows))
}

async function stopCheck(id: number, { url, json, wait }: WaitOptions, output: Output): Promise<void> {
  const check = await checkStop(url, id)
  if (json === true && (check.safe || wait !== true)) output.line(JSON.stringify(check))
  if (!check.safe) throw new CommandError(EXIT.tryAgain, stopCheckText(id, check))
  if (json !== true) output.line(stopCheckText(id, check))
}

async function drain(id: number, options: WaitOptions & { undo?: boolean }, output: Output): Promise<void> {
  const path = `v1/brokers/${id}/drain`
  if (options.undo === true) {
    await call(options.url, path, { method: 'DELETE' })
    output.line(
      options.json === true
        ? JSON.stringify({ broker: String(id), membership: 'active' })
        : `Broker ${id} may hold replicas again.`,
    )
    return
  }
  await waitFor(await callJson<OperationJson>(options.url, path, { method: 'POST' }), options, output)
}

async function remove(id: number, options: WaitOptions & { force?: boolean }, output: Output): Promise<void> {
  const path = `v1/brokers/${id}${options.force === true ? '?force=true' : ''}`
  await waitFor(await callJson<OperationJson>(options.url, path, { method: 'DELETE' }), options, output)
}
