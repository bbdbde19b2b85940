import { setTimeout as delay } from 'node:timers/promises'
import { InvalidArgumentError, type Command } from 'commander'
import { withAdminOptions } from './options.ts'
import { isDowngrade } from '../client/credentials.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { callJson } from '../client/errors.ts'
import { progressBar } from '../process/progress-bar.ts'
import { isTransient } from '../client/patience.ts'
import { table, type Output } from '../process/output.ts'
import type { ClientOptions } from '../process/arguments.ts'

export interface OperationJson {
  readonly id: string
  readonly kind: string
  readonly state: 'running' | 'done' | 'failed' | 'cancelled'
  readonly topic?: string
  readonly partition?: number
  readonly replicas?: readonly string[]
  readonly broker?: string
  readonly stepsDone: number
  readonly stepsTotal: number
  readonly startedAt: string
  readonly endedAt?: string
  readonly problem?: string
}

/** Options of the commands that start an operation. */
export interface WaitOptions extends ClientOptions {
  readonly wait?: boolean
}

const POLL_INTERVAL_MS = 500
/** Stop waiting for an operation if no broker responds for this long. */
const SILENCE_MS_MAX = 30_000
/** After this timeout, the next broker is polled. */
const POLL_TIMEOUT_MS = 5_000

export function addCommand(program: Command, output: Output): void {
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
    show(await find(id, options), options, output),
  )
  withId('wait', 'wait until an operation ends').action(async (id: string, options: ClientOptions) =>
    waitFor(await find(id, options), { ...options, wait: true }, output),
  )
  withId('cancel', 'cancel an operation').action(async (id: string, options: ClientOptions) => {
    const path = `v1/operations/${id}/cancel`
    show(await callJson<OperationJson>(options.url, path, { method: 'POST' }), options, output)
  })
}

function idOf(text: string): string {
  if (/^op\d{1,10}$/.test(text)) return text
  throw new InvalidArgumentError('Expected an id such as op7. `synod operation list` shows the ids.')
}

function find(id: string, options: ClientOptions): Promise<OperationJson> {
  return callJson<OperationJson>(options.url, `v1/operations/${id}`)
}

async function list(options: ClientOptions, output: Output): Promise<void> {
  const { items } = await callJson<{ items: readonly OperationJson[] }>(options.url, 'v1/operations')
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

function show(operation: OperationJson, options: ClientOptions, output: Output): void {
  output.line(options.json === true ? JSON.stringify(operation) : operationText(operation))
}

function subjectText({ topic, partition, replicas, broker }: OperationJson): string {
  if (broker !== undefined) return `broker ${broker}`
  if (topic === undefined) return 'all brokers'
  return `partition ${partition} of ${topic} to ${replicas?.join(', ')}`
}

function operationText(operation: OperationJson): string {
  const { id, kind, state, stepsDone, stepsTotal, problem } = operation
  const reason = problem === undefined ? '' : `: ${problem}`
  return `${id} (${kind}, ${subjectText(operation)}) is ${state}, ${stepsDone} of ${stepsTotal} steps${reason}`
}

/**
 * Prints a started operation or, with --wait, its result. Exit codes: `refused` if the operation failed or was
 * cancelled, `unavailable` if the brokers stop responding.
 */
export async function waitFor(operation: OperationJson, options: WaitOptions, output: Output): Promise<void> {
  if (options.wait !== true) {
    show(operation, options, output)
    if (options.json !== true) output.note(`Follow it with: synod operation wait ${operation.id}`)
    return
  }
  const ended = await untilEnded(operation, options, output)
  if (options.json === true || ended.state === 'done') show(ended, options, output)
  if (ended.state !== 'done') throw new CommandError(EXIT.refused, operationText(ended))
}

async function untilEnded(
  operation: OperationJson,
  options: ClientOptions,
  output: Output,
): Promise<OperationJson> {
  const urls = operation.state === 'running' ? await brokerUrls(options) : []
  const bar = progressBar(`${operation.kind} {bar} {value}/{total}`, operation.stepsTotal)
  bar?.update(operation.stepsDone)
  let seen = operation
  let heardAtMs = performance.now()
  let reported: string | undefined
  let turn = 0
  let failures = 0
  try {
    while (seen.state === 'running') {
      await delay(POLL_INTERVAL_MS)
      try {
        seen = await callJson(urls[turn % urls.length]!, `v1/operations/${operation.id}`, {
          timeoutMs: POLL_TIMEOUT_MS,
        })
        heardAtMs = performance.now()
        failures = 0
      } catch (error) {
        if (!isTransient(error) || performance.now() - heardAtMs > SILENCE_MS_MAX) throw error
        turn++
        if (++failures === urls.length) output.note(`${error.message} Retrying.`)
      }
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

/** The brokers to poll, starting with --url. The others are needed if the operation removes that broker. */
async function brokerUrls({ url }: ClientOptions): Promise<readonly string[]> {
  try {
    const { items } = await callJson<{ items: readonly { url: string }[] }>(url, 'v1/brokers', {
      timeoutMs: POLL_TIMEOUT_MS,
    })
    return [url, ...items.map((broker) => broker.url).filter((other) => !isDowngrade(url, other))]
  } catch (error) {
    if (isTransient(error)) return [url]
    throw error
  }
}
