import type { Reachability } from '../reachability.ts'
import { Consumer } from './consumer.ts'
import type { GroupRecord } from './lease.ts'
import type { GroupOptions, LinkOptions } from './link.ts'

export interface ConsumeOptions extends GroupOptions {
  /**
   * With 'manual', call `done`, `fail` or `release` on every record before the loop ends, even if its lease is lost. In ordered
   * mode, its partition waits until then.
   */
  readonly ack?: 'auto' | 'manual' | undefined
}

export interface WorkOptions extends GroupOptions {
  /** The most handlers that run at once, up to 1,000. In ordered mode, at most one runs per partition. Default: 1. */
  readonly concurrency?: number | undefined
  /** Receives what a handler throws. If it throws too, the worker stops with that error. Default: a warning. */
  readonly onError?: ((error: unknown, record: GroupRecord) => void) | undefined
}

export type Handler = (record: GroupRecord) => unknown

const CONCURRENCY_MAX = 1_000
const GROUP_OPTIONS = ['group', 'mode', 'from', 'member', 'signal', 'onOpen'] as const
/** The client adds these itself. */
const LINK_OPTIONS = new Set(['urls', 'topic', 'fetch', 'WebSocket', 'access'])

/** In plain JavaScript, no compiler catches a misspelled option. */
function checkOptions<Options extends GroupOptions>(options: Options, known: readonly (keyof Options & string)[]): void {
  const unknown = Object.keys(options).find((name) => !LINK_OPTIONS.has(name) && !known.some((each) => each === name))
  if (unknown !== undefined)
    throw new TypeError(
      `Unknown option '${unknown}'. The options are: ${known.join(', ')}. ` +
        'To change a setting of the group, such as leaseMs, use `synod group set`.',
    )
  if (typeof options.group !== 'string') throw new TypeError("The option 'group' must be a name, as in { group: 'mailer' }.")
}

export async function* consume(
  options: ConsumeOptions & LinkOptions,
  reachability: Reachability,
): AsyncGenerator<GroupRecord, void, void> {
  checkOptions(options, [...GROUP_OPTIONS, 'ack'])
  const consumer = new Consumer(options, reachability)
  try {
    for (;;) {
      const lease = await consumer.next()
      if (lease === undefined) return
      if (options.ack === 'manual') lease.afterSettle = () => consumer.finish(lease)
      yield lease.record
      if (options.ack === 'manual') continue
      lease.complete()
      consumer.finish(lease)
    }
  } finally {
    await consumer.close()
  }
}

export async function work(options: WorkOptions & LinkOptions, reachability: Reachability, handler: Handler): Promise<void> {
  checkOptions(options, [...GROUP_OPTIONS, 'concurrency', 'onError'])
  if (typeof handler !== 'function') throw new TypeError('The handler must be a function: work(topic, options, async (record) => { … }).')
  const { concurrency = 1, onError } = options
  if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > CONCURRENCY_MAX)
    throw new RangeError(`The concurrency must be a whole number from 1 to ${CONCURRENCY_MAX}.`)
  const consumer = new Consumer(options, reachability)
  const run = async (): Promise<void> => {
    for (let lease = await consumer.next(); lease !== undefined; lease = await consumer.next()) {
      const { id, record } = lease
      try {
        await handler(record)
        lease.complete()
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error)
        record.fail({ reason })
        if (onError !== undefined) onError(error, record)
        else reachability.warn(`Record ${id} of '${record.topic}' failed on attempt ${record.attempt}: ${reason}`)
      } finally {
        consumer.finish(lease)
      }
    }
  }
  const runs = Array.from({ length: concurrency }, () => run().finally(consumer.stop))
  await Promise.allSettled(runs)
  await consumer.close()
  await Promise.all(runs)
}
