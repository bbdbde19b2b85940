import { checked } from '../known-options.ts'
import type { Reachability } from '../reachability.ts'
import { selectionFields } from '../selection.ts'
import { inPresentContext, inTraceOf } from '../trace.ts'
import { errorOf, mapped, validJob, type ValidatedOutput } from '../typed.ts'
import { Consumer, type Job } from './consumer.ts'
import { PermanentFailure, reasonFor } from './failure.ts'
import { failed, GIVEN_BACK, type GroupRecord } from './lease.ts'
import type { GroupOptions, LinkOptions } from './link.ts'
import type { Intake } from './mode.ts'

/** A record that fails `schema` counts as failed, and the application does not get it. */
type JobOptions<Value> = GroupOptions & ValidatedOutput<Value>

export interface ConsumeOptions<Value = unknown> extends JobOptions<Value> {
  /**
   * With 'manual', call `done`, `fail` or `release` on every record before the loop ends. The loop gets further records
   * meanwhile, up to 5,000. In ordered mode, a record only counts as done once all before it in its partition are.
   */
  readonly ack?: 'auto' | 'manual' | undefined
}

export interface WorkOptions<Input = GroupRecord, Value = unknown> extends JobOptions<Value> {
  /** The most handlers that run at once, up to 1,000. In ordered mode, at most one runs per partition. Default: 1. */
  readonly concurrency?: number | undefined
  /** Receives what a handler throws, unless it was aborted. If it throws too, the worker stops with that error. Default: a warning. */
  readonly onError?: ((error: unknown, input: Input) => void) | undefined
}

export interface ConsumeBatchesOptions<Value = unknown> extends JobOptions<Value> {
  /** The most records in a batch, up to 1,000. Default: 100. */
  readonly limit?: number | undefined
  /** How long a record waits for its batch to fill, up to a minute. Default: 100. */
  readonly waitMs?: number | undefined
}

/** At least one record. In ordered mode, they are consecutive records of one partition. */
export type GroupBatch = readonly GroupRecord[]
export type WorkBatchOptions<Value = unknown> = WorkOptions<GroupBatch, Value> & ConsumeBatchesOptions<Value>
export type Handler<Input = GroupRecord> = (input: Input) => unknown

const SELECTION_OPTIONS = ['key', 'keyPrefix', 'filter'] as const
const GROUP_OPTIONS = [
  'group',
  'mode',
  'from',
  'member',
  'signal',
  'stopTimeoutMs',
  'onOpen',
  'schema',
  ...SELECTION_OPTIONS,
] as const
const WORK_OPTIONS = [...GROUP_OPTIONS, 'concurrency', 'onError'] as const
const BATCH_OPTIONS = ['limit', 'waitMs'] as const
/** Options that the client adds to the application's own. The check for unknown options skips them. */
const LINK_OPTIONS = new Set(['urls', 'topic', 'fetch', 'WebSocket', 'bigints', 'access', 'liveness'])
const SINGLE: Intake = { limit: 1, waitMs: 0, isManual: false }

const recordOf = ({ records }: Job): GroupRecord => records[0] as GroupRecord
const batchOf = ({ records }: Job): GroupBatch => records

export function consume(
  options: ConsumeOptions & LinkOptions,
  reachability: Reachability,
): AsyncGenerator<GroupRecord, void, void> {
  const records = loop(options, reachability, recordOf, () => {
    checkOptions(options, [...GROUP_OPTIONS, 'ack'])
    return { ...SINGLE, isManual: options.ack === 'manual' }
  })
  const { schema } = options
  if (schema === undefined) return records
  return mapped(records, async (record) => (await validJob([record], schema, reachability.warn))[0])
}

export function consumeBatches(
  options: ConsumeBatchesOptions & LinkOptions,
  reachability: Reachability,
): AsyncGenerator<GroupBatch, void, void> {
  const batches = loop(options, reachability, batchOf, () => {
    checkOptions(options, [...GROUP_OPTIONS, ...BATCH_OPTIONS])
    return batchIntake(options)
  })
  const { schema } = options
  if (schema === undefined) return batches
  return mapped(batches, async (batch) => {
    const valid = await validJob(batch, schema, reachability.warn)
    return valid.length === 0 ? undefined : valid
  })
}

export async function work(
  options: WorkOptions & LinkOptions,
  reachability: Reachability,
  handler: Handler,
): Promise<void> {
  checkOptions(options, WORK_OPTIONS)
  checkHandler(handler)
  const { schema } = options
  const handleValid: Handler = async (record) => {
    const error = await errorOf(record, schema!)
    if (error !== undefined) throw error
    return handler(record)
  }
  const handle = schema === undefined ? handler : handleValid
  await pool(options, reachability, recordOf, SINGLE, (record) => inTraceOf(record, () => handle(record)))
}

export async function workBatch(
  options: WorkBatchOptions & LinkOptions,
  reachability: Reachability,
  handler: Handler<GroupBatch>,
): Promise<void> {
  checkOptions(options, [...WORK_OPTIONS, ...BATCH_OPTIONS])
  checkHandler(handler)
  const { schema } = options
  const handleValid: Handler<GroupBatch> = async (batch) => {
    const valid = await validJob(batch, schema!, reachability.warn)
    if (valid.length > 0) await handler(valid)
  }
  await pool(
    options,
    reachability,
    batchOf,
    batchIntake(options),
    schema === undefined ? handler : handleValid,
  )
}

async function* loop<Input>(
  options: LinkOptions,
  reachability: Reachability,
  inputOf: (job: Job) => Input,
  checkedIntake: () => Intake,
): AsyncGenerator<Input, void, void> {
  const intake = checkedIntake()
  let waiting: ((job: Job | undefined) => void) | undefined
  const wake = (job?: Job): void => {
    waiting?.(job)
    waiting = undefined
  }
  const handlers = { ...intake, idleCount: () => (waiting === undefined ? 0 : 1), start: wake, onStop: wake }
  const consumer = new Consumer(options, reachability, handlers)
  try {
    while (!consumer.isStopping) {
      const job = await new Promise<Job | undefined>((resolve) => {
        waiting = resolve
        consumer.advance()
      })
      if (job === undefined) break
      yield inputOf(job)
      if (intake.isManual) continue
      consumer.complete(job)
      consumer.finish(job)
    }
    // Wait for pending acks only if there is a deadline. A loop that collects records can no longer ack them, and would hang.
    if (options.stopTimeoutMs !== undefined) await consumer.ended
  } finally {
    // A record that makes its loop throw must count as an attempt, or it would never be parked.
    const isBlameless = intake.isManual && consumer.isStopping
    const reason = 'The loop ended with an error or a break before the record was done.'
    consumer.abandon(isBlameless ? GIVEN_BACK : failed({ delayMs: 0, reason }), 'the loop has ended')
    await throwIfFailed(consumer)
  }
}

async function pool<Input>(
  options: WorkOptions<Input> & LinkOptions,
  reachability: Reachability,
  inputOf: (job: Job) => Input,
  intake: Intake,
  handler: Handler<Input>,
): Promise<void> {
  const handle = inPresentContext(handler)
  const { concurrency = 1, onError } = options
  checkRange('concurrency', concurrency, 1, 1_000)
  const onThrown = (job: Job, error: unknown): void => {
    const running = job.leases.filter(({ isRunning }) => isRunning)
    if (running.length === 0 && job.leases.some(({ isAborted }) => isAborted)) return
    // Park only if a single record was in progress, because an error does not say which record of a batch caused it.
    const park = error instanceof PermanentFailure && running.length === 1
    const reason = reasonFor(error)
    consumer.settle(running, failed({ reason, park }))
    if (onError !== undefined) onError(error, inputOf(job))
    else consumer.warnings.failed(running.length > 0 ? running : job.leases, reason, park)
  }
  const run = async (job: Job): Promise<void> => {
    try {
      await handle(inputOf(job))
      consumer.complete(job)
    } catch (thrown) {
      try {
        onThrown(job, thrown)
      } catch (error) {
        consumer.stop({ error })
      }
    }
    consumer.finish(job)
  }
  const consumer: Consumer = new Consumer(options, reachability, {
    ...intake,
    idleCount: (runningCount) => concurrency - runningCount,
    start: (job) => void run(job),
  })
  await throwIfFailed(consumer)
}

async function throwIfFailed(consumer: Consumer): Promise<void> {
  const failure = await consumer.ended
  if (failure !== undefined) throw failure.error
}

function batchIntake({ limit = 100, waitMs = 100 }: ConsumeBatchesOptions): Intake {
  checkRange('limit', limit, 1, 1_000)
  checkRange('waitMs', waitMs, 0, 60_000)
  return { limit, waitMs, isManual: false }
}

function checkOptions<Options extends GroupOptions>(
  options: Options,
  known: readonly (keyof Options & string)[],
): void {
  checked(
    Object.fromEntries(Object.entries(options).filter(([name]) => !LINK_OPTIONS.has(name))),
    known,
    'To change a setting of the group, such as leaseMs or timeoutMs, use `synod group set`. ' +
      'To select records, use `synod group create --key`.',
  )
  if (typeof options.group !== 'string')
    throw new TypeError("The option 'group' must be a name, as in { group: 'mailer' }.")
  // The result is unused: the call throws if the list of keys or prefixes is empty.
  selectionFields(options)
  checkRange('stopTimeoutMs', options.stopTimeoutMs ?? 0, 0, 86_400_000)
}

function checkHandler(handler: unknown): void {
  if (typeof handler !== 'function')
    throw new TypeError('The handler must be a function: work(topic, options, async (record) => { … }).')
}

function checkRange(name: string, value: number, min: number, max: number): void {
  if (!Number.isInteger(value) || value < min || value > max)
    throw new RangeError(`The ${name} must be a whole number from ${min} to ${max}.`)
}
