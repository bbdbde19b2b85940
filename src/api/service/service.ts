import { SynodError } from '../../base/errors.ts'
import { FairScheduler } from '../../base/pools/fair-scheduler.ts'
import { SYSTEM_CLOCK } from '../../base/time/clock.ts'
import type { Topic } from '../../base/topic.ts'
import { UsageTable } from '../../services/access/limits/usage.ts'
import { Isolation } from './isolation.ts'
import type { ServiceOptions } from './options.ts'
import type { Ports } from './ports.ts'
import { Admission } from './resources/admission.ts'
import { LongRequests } from './resources/long-requests.ts'
import { createPools, createQueues, type Pools } from './resources/pools.ts'
import { PendingAppends } from './resources/pending-appends.ts'
import { StickyPartitioner } from './resources/sticky-partitioner.ts'

/** Responses to unauthenticated callers per event loop iteration: about a millisecond of work. */
const UNAUTHENTICATED_PER_ITERATION = 4
/** How many authenticated requests start per event loop iteration; some take a millisecond. Produces are limited separately. */
export const REQUESTS_PER_ITERATION = 16
/** How many bytes of Kafka batches, streamed lines and values with a schema are parsed per event loop iteration: a few milliseconds of work. */
const UNPACKED_BYTES_PER_ITERATION = 1024 * 1024

/** The state that all callers of one broker share, whatever their protocol. Each `Caller` refers to it. */
export class ApiService {
  readonly ports: Ports
  readonly options: ServiceOptions
  readonly usage = new UsageTable(SYSTEM_CLOCK)
  readonly pools: Pools
  readonly queues = createQueues()
  readonly longRequests: LongRequests
  readonly isolation: Isolation
  readonly admission: Admission
  readonly sticky = new StickyPartitioner(() => this.admission.isIdle)
  /** The topics that are being created by their first use. */
  readonly newTopics = new Map<string, Promise<Topic>>()
  readonly appends = new PendingAppends()
  /** The waits to abort at shutdown. They are not listeners of the `closing` signal, where each new listener takes longer to add. */
  readonly waits = new Set<Pick<AbortController, 'abort'>>()
  readonly unauthenticatedTurns = new FairScheduler(UNAUTHENTICATED_PER_ITERATION)
  readonly requestTurns = new FairScheduler(REQUESTS_PER_ITERATION)
  readonly unpackTurns = new FairScheduler(UNPACKED_BYTES_PER_ITERATION)
  readonly #closing = new AbortController()

  constructor(ports: Ports, options: ServiceOptions) {
    this.ports = ports
    this.options = options
    this.pools = createPools(options)
    this.longRequests = new LongRequests(ports)
    this.isolation = new Isolation(ports, options.timers)
    this.admission = new Admission(options.storingBytesMax)
  }

  /** Aborts when the broker begins to shut down. */
  get closing(): AbortSignal {
    return this.#closing.signal
  }

  /** Forgets idle callers' usage, and ends work that is overdue, cut off or no longer permitted. Call it about once per second. */
  sweep(): void {
    this.usage.sweep()
    this.longRequests.sweep()
    this.isolation.sweep()
    this.appends.giveUpOverdue(performance.now())
  }

  /** Ends long polls and ingests. Each protocol ends its own subscriptions, because it may have to announce that. */
  drain(): void {
    this.#closing.abort()
    for (const wait of this.waits) wait.abort(draining())
  }

  /** Call it when all connections are closed. */
  close(): void {
    this.longRequests.close()
  }
}

export function draining(): SynodError {
  return new SynodError('draining', 'This broker is shutting down.')
}
