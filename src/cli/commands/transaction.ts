import { InvalidArgumentError, type Command } from 'commander'
import { sh } from '../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/api'
import { durationText } from '../../base/time/duration.ts'
import { TRANSACTION_NAME } from '../../services/log/port/transaction.ts'
import { allItems, dataOf, given, type ClusterClient } from '../client/cluster-client.ts'
import { withHint } from '../client/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { namesText, printable, table } from '../process/text.ts'
import { withAdminOptions, type ClientOptions } from './options.ts'

type Transaction = Schemas['OpenTransaction']

const LIST_HINT = 'To see the open transactions: synod transaction list'

export function addTransaction(program: Command, output: Output): void {
  const parent = program.command('transaction').description('list and abort open transactions')
  withAdminOptions(parent.command('list').description('list the open transactions, oldest first'))
    .argument('[topic]', 'only those that write to this topic')
    .action((topic: string | undefined, options: ClientOptions) => list(topic, options, output))
  withAdminOptions(parent.command('abort').description('abort a transaction, so that readers go on'))
    .argument('<transaction>', 'its name', nameOf)
    .option('--yes', 'confirm that its records are discarded')
    .action((name: string, options: ClientOptions & { yes?: boolean }) => abort(name, options, output))
}

function nameOf(text: string): string {
  if (TRANSACTION_NAME.test(text)) return text
  throw new InvalidArgumentError('Expected a name from the first column of `synod transaction list`.')
}

async function openTransactions({ api }: ClusterClient, topic?: string): Promise<Transaction[]> {
  const load = (page: object) =>
    dataOf(api.GET('/v1/transactions', { params: { query: { ...given({ topic }), limit: 1_000, ...page } } }))
  const found = await allItems(load)
  return found.sort((a, b) => Date.parse(a.startedAt) - Date.parse(b.startedAt))
}

async function list(topic: string | undefined, { cluster, json }: ClientOptions, output: Output) {
  const transactions = await openTransactions(cluster, topic)
  if (json === true) return output.line(JSON.stringify({ transactions }))
  if (transactions.length === 0) return output.note('No transaction that you may see is open.')
  const rows = transactions.map((each) => [
    each.name,
    printable(each.transactionalId ?? '-'),
    printable(each.owner ?? 'a broker'),
    each.state,
    ageText(each),
    durationText(each.timeoutMs),
    targetsText(each),
  ])
  output.line(
    table(['transaction', 'transactional id', 'owner', 'state', 'age', 'timeout', 'writes to'], rows),
  )
  output.note('To let the readers behind one go on: synod transaction abort TRANSACTION')
}

async function abort(
  name: string,
  options: ClientOptions & { yes?: boolean },
  output: Output,
): Promise<void> {
  const { cluster } = options
  if (options.yes !== true) {
    const found = (await openTransactions(cluster)).find((each) => each.name === name)
    if (found === undefined)
      throw new CommandError(EXIT.refused, `There is no open transaction ${name}.`, { hint: LIST_HINT })
    const producer = printable(found.transactionalId ?? found.owner ?? 'a broker')
    throw new CommandError(
      EXIT.usage,
      `Aborting ${name} discards all that ${producer} has written in it during the last ${ageText(found)}, to ${targetsText(found)}. Its producer gets an error.`,
      { hint: sh`To confirm, run: synod transaction abort ${name} --yes` },
    )
  }
  const params = { path: { transaction: name } }
  const aborted = await dataOf(cluster.api.POST('/v1/transactions/{transaction}/abort', { params })).catch(
    (error: unknown) => {
      throw withHint(error, { 'not-found': LIST_HINT })
    },
  )
  output.line(options.json === true ? JSON.stringify(aborted) : `Aborted transaction ${name}.`)
}

function ageText({ startedAt }: Transaction): string {
  return durationText(Math.max(0, Date.now() - Date.parse(startedAt)))
}

function targetsText({ partitions, groups }: Transaction): string {
  return (
    namesText([
      ...partitions.map(({ topic, partition }) => `${topic}/${partition}`),
      ...groups.map(({ topic, group }) => `the offsets of ${topic}/${printable(group)}`),
    ]) || 'no topic that you may see'
  )
}
