import { setTimeout as delay } from 'node:timers/promises'
import { InvalidArgumentError, type Command } from 'commander'
import { sh } from '../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/api'
import { plural } from '../../base/display/words.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { isDowngrade } from '../client/credentials.ts'
import { isWorthRetrying } from '../client/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { progressBar } from '../process/progress-bar.ts'
import { table } from '../process/text.ts'
import { withAdminOptions, type ClientOptions } from './options.ts'

type Operation = Schemas['Operation']

/** Options of the commands that start an operation. */
export interface WaitOptions extends ClientOptions {
  readonly wait?: boolean
}

const POLL_INTERVAL_MS = 500
/** Stop waiting for an operation if no broker responds for this long. */
const SILENCE_MS_MAX = 30_000
/** After this timeout, the next broker is polled. */
const POLL_TIMEOUT_MS = 5_000

export function addOperation(program: Command, output: Output): void {
  const operation = program
    .command('operation')
    .description('list, wait for and cancel long-running operations')

  withAdminOptions(operation.command('list').description('list operations, newest first')).action(
    (options: ClientOptions) => list(options, output),
  )
  const withId = (name: string, description: string): Command =>
    withAdminOptions(
      operation.command(name).description(description).argument('<operation>', 'operation id', idOf),
    )
  withId('show', 'show an operation').action(async (id: string, options: ClientOptions) =>
    show(await find(options.cluster, id), options, output),
  )
  withId('wait', 'wait until an operation ends').action(async (id: string, options: ClientOptions) =>
    waitFor(await find(options.cluster, id), { ...options, wait: true }, output),
  )
  withId('cancel', 'cancel an operation').action(async (id: string, options: ClientOptions) => {
    const params = { path: { operation: id } }
    show(
      await dataOf(options.cluster.api.POST('/v1/operations/{operation}/cancel', { params })),
      options,
      output,
    )
  })
}

function idOf(text: string): string {
  if (/^op\d{1,10}$/.test(text)) return text
  throw new InvalidArgumentError('Expected an id such as op7. `synod operation list` shows the ids.')
}

function find({ api }: ClusterClient, id: string): Promise<Operation> {
  return dataOf(api.GET('/v1/operations/{operation}', { params: { path: { operation: id } } }))
}

async function list(options: ClientOptions, output: Output): Promise<void> {
  const { items } = await dataOf(options.cluster.api.GET('/v1/operations'))
  if (options.json === true) return output.line(JSON.stringify(items))
  if (items.length === 0) return output.line('There are no operations.')
  const rows = items.map((operation) => [
    operation.id,
    operation.kind,
    subjectText(operation),
    operation.state,
    `${operation.stepsDone}/${operation.stepsTotal}`,
    operation.startedAt,
  ])
  output.line(table(['operation', 'kind', 'target', 'state', 'steps', 'started'], rows))
}

function show(operation: Operation, options: ClientOptions, output: Output): void {
  output.line(options.json === true ? JSON.stringify(operation) : operationText(operation))
}

function subjectText({ topic, partition, replicas, broker, keyCount }: Operation): string {
  if (keyCount === 0) return `trimmed and deleted records of ${topic}`
  if (keyCount !== undefined) return `${plural(keyCount, 'key')} of ${topic}`
  if (broker !== undefined) return `broker ${broker}`
  if (topic === undefined) return 'all brokers'
  return `partition ${partition} of ${topic} to ${replicas?.join(', ')}`
}

function operationText(operation: Operation): string {
  const { id, kind, state, stepsDone, stepsTotal, problem } = operation
  const reason = problem === undefined ? '' : `: ${problem}`
  return `${id} (${kind}, ${subjectText(operation)}) is ${state}, ${stepsDone} of ${stepsTotal} steps${reason}${erasedText(operation)}`
}

/** Says how many records an erasure removed. The count is a lower bound, so zero does not prove that there were none. */
function erasedText({ state, keyCount = 0, recordCount }: Operation): string {
  if (state !== 'done' || keyCount === 0 || recordCount === undefined) return ''
  return recordCount > 0
    ? `\nIt erased at least ${plural(recordCount, 'record')}.`
    : `\nIt counted no erased record. Check the spelling of the ${keyCount === 1 ? 'key' : 'keys'}. A change of leader can also lose the count.`
}

/**
 * Prints the result of an operation or, with --no-wait, its start. Exit codes: `refused` if the operation failed or was
 * cancelled, `unavailable` if the brokers stop responding.
 */
export async function waitFor(operation: Operation, options: WaitOptions, output: Output): Promise<void> {
  if (options.wait !== true) {
    show(operation, options, output)
    if (options.json !== true) output.note(sh`Follow it with: synod operation wait ${operation.id}`)
    return
  }
  const ended = await untilEnded(operation, options, output)
  if (options.json === true || ended.state === 'done') show(ended, options, output)
  if (ended.state !== 'done') throw new CommandError(EXIT.refused, operationText(ended))
}

async function untilEnded(
  operation: Operation,
  { cluster }: ClientOptions,
  output: Output,
): Promise<Operation> {
  if (operation.state !== 'running') return operation
  const brokers = (await withAllBrokers(cluster.with({ tryMs: POLL_TIMEOUT_MS }))).with({
    retry: { forMs: SILENCE_MS_MAX, note: output.note },
  })
  const bar = progressBar(`${operation.kind} {bar} {value}/{total}`, operation.stepsTotal)
  bar?.update(operation.stepsDone)
  let seen: Operation = operation
  let reported: string | undefined
  try {
    while (seen.state === 'running') {
      await delay(POLL_INTERVAL_MS)
      seen = await find(brokers, operation.id)
      bar?.update(seen.stepsDone)
      if (seen.state === 'running' && seen.problem !== undefined && seen.problem !== reported) {
        bar?.stop()
        output.note(seen.problem)
        bar?.start(seen.stepsTotal, seen.stepsDone)
      }
      reported = seen.problem
    }
  } finally {
    bar?.stop()
  }
  return seen
}

/** Returns a client for all brokers of the cluster, so that polling can continue if the operation removes the broker given in --url. */
async function withAllBrokers(cluster: ClusterClient): Promise<ClusterClient> {
  try {
    const { items } = await dataOf(cluster.api.GET('/v1/brokers'))
    const others = items.map(({ url }) => url).filter((url) => !isDowngrade(cluster.url, url))
    return cluster.at([cluster.url, ...cluster.urls, ...others])
  } catch (error) {
    if (isWorthRetrying(error)) return cluster
    throw error
  }
}
