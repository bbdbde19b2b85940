import { setMaxListeners } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { within } from '../../../support/eventually.ts'
import { json } from '../../../system/api.ts'
import { readAll, type StoredValue } from '../../../system/read-all.ts'
import { untilInSync } from '../final-state.ts'
import { change, createTopic } from '../load/topic.ts'
import type { Fault } from '../schedule.ts'
import { Caller, type ClientOptions } from './caller.ts'
import { GroupRun, type GroupReport } from './group-run.ts'
import { groupPath, JOB_PARTITIONS, JOBS, jobText, LEASE_MS, PLANS } from './plan.ts'

interface GroupLoadOptions extends Omit<ClientOptions, 'signal'> {
  readonly folder: string
  readonly replicas: number
  /** Limits each wait after the faults. */
  readonly timeoutMs: number
}

const KEYS_PER_PARTITION = 10
const BATCH_JOBS_MAX = 8
const BATCH_PAUSE_MS = 80

/** Produces jobs, and lets each of the planned groups consume them. */
export class GroupLoad {
  readonly #options: GroupLoadOptions
  readonly #faults = new AbortController()
  readonly #clients = new AbortController()
  readonly #runs: readonly GroupRun[]
  readonly #producing: Promise<void>

  static async start(options: GroupLoadOptions): Promise<GroupLoad> {
    const { urls, replicas } = options
    const spec = { partitions: JOB_PARTITIONS, replicationFactor: replicas, config: { retentionMs: null } }
    for (const topic of [JOBS, ...PLANS.flatMap((plan) => plan.outputTopic ?? plan.deadLetterTopic ?? [])])
      await createTopic(urls, topic, spec)
    for (const plan of PLANS) {
      const { mode, order, maxAttempts, deadLetterTopic } = plan
      const config = { leaseMs: LEASE_MS, retryMs: 50, order, maxAttempts, deadLetterTopic }
      await change(urls, groupPath(plan), json('PUT', { mode, config }))
    }
    return new GroupLoad(options)
  }

  private constructor(options: GroupLoadOptions) {
    this.#options = options
    const clients = { ...options, signal: this.#clients.signal, faults: this.#faults.signal }
    setMaxListeners(0, clients.faults)
    this.#runs = PLANS.map((plan) => new GroupRun(plan, { ...clients, read: (topic) => this.#read(topic) }))
    this.#producing = this.#produce({ ...clients, random: options.random.fork(JOBS) })
  }

  /** Directs the kill or pause of a single broker at a coordinator, and counts the coordinators that the fault hits. */
  aim(fault: Fault): Fault {
    if (!/^(kill|pause|power-cut)-/.test(fault.kind)) return fault
    const { coordinator } = this.#options.random.pick(this.#runs).admin
    const brokers = fault.brokers.length === 1 && coordinator !== undefined ? [coordinator] : fault.brokers
    for (const { admin, coordinatorFaults } of this.#runs)
      if (brokers.some((id) => id === admin.coordinator))
        coordinatorFaults[fault.kind.startsWith('pause') ? 'frozen' : 'killed']++
    return { ...fault, brokers }
  }

  /** Ends new jobs, seeks and the faults of consumers. */
  endFaults(): void {
    this.#faults.abort()
  }

  async drain(): Promise<void> {
    const { urls, timeoutMs } = this.#options
    // The last batch is retried until it is stored, which needs a healthy topic.
    await untilInSync(urls, JOBS, this.#options)
    await this.#producing
    const jobs = await this.#read(JOBS)
    await Promise.all(this.#runs.map((run) => run.drain(jobs, timeoutMs)))
  }

  async finish(): Promise<readonly GroupReport[]> {
    this.endFaults()
    this.#clients.abort()
    await this.#producing
    return Promise.all(this.#runs.map((run) => run.finish()))
  }

  async #produce(options: ClientOptions): Promise<void> {
    const caller = new Caller(options)
    const { random } = options
    let count = 0
    while (!this.#faults.signal.aborted) {
      const partition = random.integer(JOB_PARTITIONS)
      const records = Array.from({ length: 1 + random.integer(BATCH_JOBS_MAX) }, () => ({
        partition,
        key: `${partition}-${random.integer(KEYS_PER_PARTITION)}`,
        text: jobText(++count),
      }))
      await caller.retried(
        `/v1/topics/${JOBS}/batches`,
        json('POST', { records }, { 'idempotency-key': String(count) }),
      )
      await pause(BATCH_PAUSE_MS)
    }
  }

  async #read(topic: string): Promise<readonly StoredValue[]> {
    const { urls, timeoutMs } = this.#options
    const count = [...(await untilInSync(urls, topic, this.#options)).values()].reduce(
      (sum, end) => sum + end,
    )
    return within(timeoutMs, async () => {
      const records = await readAll(urls[0]!, topic, JOB_PARTITIONS)
      if (records.length < count)
        throw new Error(`${urls[0]} serves ${records.length} of ${count} records of ${topic}.`)
      return records
    })
  }
}
