import { overloaded, SynodError, type ErrorCode } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { Pool } from '../../base/pools/pool.ts'
import { WorkQueue } from '../../base/pools/work-queue.ts'
import type { Clock } from '../../base/time/clock.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import type { PartitionPlacement, Topic } from '../../base/topic.ts'
import type { Placements } from '../hosting/group-kind.ts'
import type { Call, CallContext, CallDefinition } from '../routing/call.ts'
import type { Router } from '../routing/router.ts'
import type { Coordinators } from './coordinators.ts'

/** The queue of waiting calls. Each shard has its own. */
const QUEUE = { capacity: 20_000, unit: 'places for calls that wait for a coordinator' }
const QUEUED_MS_MAX = 5_000

interface Host {
  readonly router: Router
  readonly metadata: Placements & { topic(name: string): Topic | undefined }
  readonly clock: Clock
}

/** How a service gets at its shards. */
export interface ShardSource<Coordinator> {
  readonly coordinators: Coordinators<Coordinator>
  readonly createTopic: () => Promise<Topic>
  /** Resolves when the metadata includes everything that was committed before the call. */
  readonly catchUp: () => Promise<void>
  /** Error: 'no-quorum' if this broker must not write. */
  readonly requireWritable: () => void
}

interface Options<Coordinator> extends ShardSource<Coordinator> {
  /** What the service coordinates, such as 'group'. It appears in errors and in the names of pools. */
  readonly subject: string
  readonly timeoutMs: number
  /** The maximum number of concurrent `limited` calls, divided equally among the shards. Default: unlimited. */
  readonly runningMax?: number
  /** Replaces errors of calls, by code, because the router's messages are written for producers. */
  readonly reword: Partial<Record<ErrorCode, (cause: SynodError) => SynodError>>
}

/** The shards of one service, as any broker sees them: finds or creates them, and runs calls at their coordinators. */
export class Shards<Coordinator> {
  protected readonly host: Host
  readonly #options: Options<Coordinator>
  readonly #queues = new Map<GroupId, WorkQueue>()
  readonly #createTopic = sharedRun(() => this.#options.createTopic())

  constructor(host: Host, options: Options<Coordinator>) {
    this.host = host
    this.#options = options
  }

  get pools(): Pool[] {
    return [...this.#queues.values()].map(({ pool }) => pool)
  }

  get #known(): readonly PartitionPlacement[] | undefined {
    return this.host.metadata.topic(this.#options.coordinators.topic)?.partitions
  }

  /** The placements of the service's shards. Empty until some broker has called `create`. */
  async all(): Promise<readonly PartitionPlacement[]> {
    if (this.#known === undefined) await this.#options.catchUp()
    return this.#known ?? []
  }

  /** Like `all`, but creates the shards if there are none. */
  async create(): Promise<readonly PartitionPlacement[]> {
    return this.#known ?? (await this.#createTopic()).partitions
  }

  requireWritable(): void {
    this.#options.requireWritable()
  }

  /** Defines a call in plain JSON that runs at a coordinator. */
  define<Request, Reply>(
    name: string,
    effect: CallDefinition<Request, Reply>['effect'],
    run: (coordinator: Coordinator, request: Request, context: CallContext) => Reply | Promise<Reply>,
  ): Call<Request, Reply> {
    return this.host.router.calls.define({
      name,
      effect,
      run: (request, context) => run(this.#options.coordinators.of(context.group), request, context),
    })
  }

  /** Runs a client's call at a coordinator, through a fair queue that limits concurrency. Not for long polls, which would block it. */
  limited<Request, Reply>(
    shard: PartitionPlacement,
    call: Call<Request, Reply>,
    request: Request,
    holder?: Holder,
  ): Promise<Reply> {
    const { subject, runningMax = Infinity } = this.#options
    let queue = this.#queues.get(shard.group)
    if (queue === undefined) {
      const name = `${subject}-calls-${shard.partition}`
      queue = new WorkQueue({ ...QUEUE, name, runningMax: Math.ceil(runningMax / this.#known!.length) })
      this.#queues.set(shard.group, queue)
    }
    const error = () => overloaded(`Too many calls are waiting for the coordinator of this ${subject}.`)
    return queue.run(
      holder ?? { group: `call:${call.name}`, caller: '', isAdmin: false },
      () => this.atShard(shard, call, request, 0, holder),
      { clock: this.host.clock, ms: QUEUED_MS_MAX, error },
    )
  }

  /** Runs a call at a coordinator without a concurrency limit: the caller needs its own. The call may wait `waitMs` there for events. */
  async atShard<Request, Reply>(
    shard: PartitionPlacement,
    call: Call<Request, Reply>,
    request: Request,
    waitMs = 0,
    holder?: Holder,
  ): Promise<Reply> {
    const { timeoutMs, reword } = this.#options
    try {
      return await this.host.router.atLeader(shard, call, request, waitMs + timeoutMs, { holder })
    } catch (error) {
      throw error instanceof SynodError ? (reword[error.code]?.(error) ?? error) : error
    }
  }
}
