import { setTimeout as pause } from 'node:timers/promises'
import type { RecordId } from '../../../../src/services/groups/port/status.ts'
import type { GroupOperation, WorkOperation } from '../../../support/history/groups/operation.ts'
import { Caller, type ClientOptions } from './caller.ts'
import { LEASE_MS, type GroupPlan } from './plan.ts'

export interface Job extends RecordId {
  readonly key: string
  readonly text: string
  readonly attempt: number
  readonly source: string
  readonly fence?: number | undefined
}

export type JobResult = Pick<WorkOperation, 'result' | 'cause' | 'delayMs'>
export type ConsumerFault = 'killed' | 'frozen'

export interface ConsumerOptions extends ClientOptions {
  readonly name: string
  readonly plan: GroupPlan
  /** Aborted when the faults end. */
  readonly faults: AbortSignal
  record(operation: GroupOperation): void
  suffered(fault: ConsumerFault): void
}

const FAULT_INTERVAL_MS = 40_000
const WORK_MS = 5
const FAILURE_CHANCE = 0.005

/**
 * What workers and members have in common. They run in this process, because the history needs one clock. A killed
 * consumer drops its state without telling a broker. A frozen one stalls, and then continues as if it still had its lease.
 */
export class Consumer {
  readonly options: ConsumerOptions
  readonly caller: Caller
  #faultAtMs: number

  constructor(options: ConsumerOptions) {
    this.options = options
    this.caller = new Caller(options)
    this.#faultAtMs = this.#nextFaultMs()
  }

  /** Returns each fault once. Consumers ask in the middle of a job, where a fault does the most harm. */
  takeFault(): ConsumerFault | undefined {
    const { random, faults, suffered } = this.options
    if (faults.aborted || performance.now() < this.#faultAtMs) return undefined
    this.#faultAtMs = this.#nextFaultMs()
    const fault = random.pick(['killed', 'frozen'] as const)
    suffered(fault)
    return fault
  }

  /** Lasts longer than a lease about half of the time. */
  async outage(): Promise<void> {
    const { random, faults } = this.options
    await pause(random.between(0, 2 * LEASE_MS), undefined, { signal: faults }).catch(() => undefined)
  }

  async work({ text }: Pick<Job, 'text'>): Promise<JobResult> {
    const { random, plan } = this.options
    await pause(random.exponential(WORK_MS))
    if (text.startsWith('poison') && plan.maxAttempts !== null)
      return { result: 'failed', cause: 'poison job' }
    if (!random.chance(FAILURE_CHANCE)) return { result: 'done' }
    return { result: 'failed', cause: 'job failed', delayMs: random.integer(500) }
  }

  record(
    { partition, offset, attempt, key, source, fence }: Omit<Job, 'text'>,
    work: Omit<WorkOperation, 'type' | 'client' | 'records'>,
  ): void {
    const { name: client, record } = this.options
    record({ type: 'work', client, records: [[partition, offset, attempt, key]], source, fence, ...work })
  }

  #nextFaultMs(): number {
    return performance.now() + this.options.random.exponential(FAULT_INTERVAL_MS)
  }
}
