import { CLUSTER_OWNER } from '../../../src/services/access/owner.ts'
import type { Ports } from '../../../src/api/service/ports.ts'
import { hasCode } from '../../../src/base/errors.ts'
import { SCHEDULES_TOPIC, type Topic } from '../../../src/base/topic.ts'
import type { AppendRequest } from '../../../src/services/log/port/log.ts'
import { encodeScheduled } from '../../../src/services/schedules/port/scheduled-record.ts'
import type {
  PutSchedule,
  ScheduleChange,
  Schedules,
} from '../../../src/services/schedules/port/schedules.ts'
import { textRecord } from '../../support/cluster.ts'
import { upTo } from '../../support/lists.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import type { Random } from '../../support/random.ts'
import { rejectionOf } from '../brokers/broker/connection.ts'
import type { Clients } from '../brokers/clients/clients.ts'
import { sleep } from '../brokers/context.ts'
import { changesMembers } from '../brokers/swarm.ts'
import type { Workload } from '../brokers/world.ts'
import { beginFaults } from '../harness/faults.ts'
import { WALL_START_MS } from '../harness/machine.ts'
import type { Runner } from '../harness/runner.ts'
import { leaderFaults } from '../registers/faults.ts'
import { HOLDER, RETRY_MS } from '../transactions/stage.ts'

const TOPIC = 'later'
const CALLER_COUNT = 4
const WAIT_MAX_MS = 120_000
const HOUR_MS = 3_600_000
const CLOCK_ERRORS_MS = [300, 900, 10_000, HOUR_MS, 9_000 * HOUR_MS, -10_000, -HOUR_MS]
/** The clocks are read in whole milliseconds. */
const ROUNDING_MS = 3
/** What the brokers may add to a delay while they doubt the time. */
const DOUBT_MS = 5_000
/** Its second turn lies beyond every run. */
const YEARLY = { cron: '0 0 1 7 *', timeZone: 'UTC' }

/** What the responses have promised about one record. */
interface Promised {
  notBeforeMs: number
  /** How often it may be in the topic at the end. */
  counts: readonly number[]
}

/** Callers that schedule records and change their minds, while leaders die and one clock is wrong. */
export class SchedulesWorkload implements Workload {
  readonly statistics = { 'schedules appended': 0, 'schedules withdrawn': 0, 'cancelled too late': 0 }
  readonly #clients: Clients
  readonly #runner: Runner
  readonly #injected: Set<string>
  readonly #random: Random
  /** By the record's value. */
  readonly #promises = new Map<string, Promised>()
  #topic: Topic | undefined
  #recurringCount = 0
  #nameCount = 0
  #runningCount = 0
  #isReady = false

  constructor(clients: Clients, runner: Runner, injected: Set<string>, random: Random) {
    this.#clients = clients
    this.#runner = runner
    this.#injected = injected
    this.#random = random
    for (const broker of clients.context.brokers.values()) broker.setClockWrongBy(0)
  }

  get #trueMs(): number {
    return WALL_START_MS + Math.floor(this.#clients.context.queue.nowMs)
  }

  async begin(): Promise<void> {
    const { context } = this.#clients
    this.#spawn(() => this.#start())
    // An operator may drain a broker, which prevents new topics until the fault phase is over.
    if (context.swarm.isFormedFirst && !changesMembers(context.swarm))
      await this.#runner.until(WAIT_MAX_MS, () => (this.#isReady ? undefined : 'the topics are missing'))
    const random = this.#random.fork('faults')
    const victim = context.brokers.get(random.pick(context.founders))!
    const setClock = {
      name: 'set one clock far off',
      everyMs: () => (context.founders.length < 3 ? Infinity : 1_500),
      inject({ note }: { note(text: string): void }) {
        const errorMs = random.pick(CLOCK_ERRORS_MS)
        victim.setClockWrongBy(errorMs)
        note(`the clock of broker ${victim.id} is set wrong by ${errorMs} ms`)
        // A running broker ignores a jump, but believes the clock that it starts with.
        if (random.chance(0.5)) return
        victim.crash()
        victim.start()
      },
    }
    const shards = () =>
      [...context.brokers.values()]
        .map(({ process }) => process?.composition.node.metadata.topic(SCHEDULES_TOPIC))
        .find((topic) => topic !== undefined)
    beginFaults([setClock, ...leaderFaults(shards, random)], context, random, this.#injected)
  }

  async finish(): Promise<void> {
    const whyBusy = () => (this.#runningCount > 0 ? 'schedules or their callers wait' : undefined)
    await this.#runner.until(WAIT_MAX_MS, whyBusy)
    this.#spawn(() => this.#compareAndDelete())
    await this.#runner.until(WAIT_MAX_MS, whyBusy)
  }

  /** Sees every append that any broker attempts. */
  appending({ topic, records, transaction }: AppendRequest): void {
    if (topic.name !== TOPIC || transaction === undefined || 'fields' in records) return
    for (const record of records) {
      const value = Buffer.from(record.value).toString()
      const earlyMs = this.#promises.get(value)!.notBeforeMs - this.#trueMs
      this.#demand(earlyMs <= ROUNDING_MS, `${value} is appended ${earlyMs} ms early`)
    }
  }

  async #start(): Promise<void> {
    const { context } = this.#clients
    const replicationFactor = context.replicasMin > 1 ? context.replicasMin : undefined
    const spec = { partitions: 2, replicationFactor, config: {} }
    this.#topic = (await this.#insist(({ topics }) => topics.create(TOPIC, spec, BY_OPERATOR))).topic
    await this.#story()
    this.#isReady = true
    for (const _ of upTo(CALLER_COUNT))
      this.#spawn(async () => {
        for (; !this.#clients.isOver; await this.#rest(context.isHealed ? 2_000 : 50)) await this.#story()
      })
  }

  /** Schedules one record, and may then change it at about the time when it is due. */
  async #story(): Promise<void> {
    const name = `s${++this.#nameCount}`
    const change = this.#random.pick(['none', 'none', 'recur', 'cancel', 'cancel', 'replace', 'run'] as const)
    const delayMs = Math.round(this.#random.exponential(this.#random.pick([30, 300, 1_500])))
    const recurrence = change === 'recur' ? YEARLY : undefined
    if (recurrence !== undefined) this.#recurringCount++
    const { promised, send } = await this.#put(name, delayMs, { name, recurrence })
    if (change === 'none' || change === 'recur') return
    await sleep(this.#clients.context, Math.min(delayMs, 300) + this.#random.between(0, 30))
    const target = { name, keys: undefined }
    if (change === 'run') {
      promised.notBeforeMs = Math.min(promised.notBeforeMs, this.#trueMs)
      return void (await this.#change((schedules, topic) =>
        schedules.move(topic, { ...target, delayMs: 0 }, HOLDER),
      ))
    }
    const outcome =
      change === 'cancel'
        ? (await this.#change((schedules, topic) => schedules.cancel(topic, target, HOLDER)))?.outcome
        : (await this.#put(`${name} again`, 100, { name })).outcome
    this.#demand(outcome !== undefined, `the end of ${name} is forgotten`)
    if (this.#random.chance(0.3))
      this.#demand(
        (await send())?.outcome === 'duplicate',
        `a late retry of ${name} is taken for a new request`,
      )
    if (outcome === 'too-late') this.statistics['cancelled too late']++
    // The first response was lost, and only that one reported whether the old record was still there.
    if (outcome === 'duplicate') promised.counts = [0, 1]
    if (outcome !== 'cancelled' && outcome !== 'replaced') return
    promised.counts = [0]
    this.statistics['schedules withdrawn']++
  }

  async #put(value: string, delayMs: number, fields: Pick<PutSchedule, 'name' | 'recurrence'>) {
    const promised: Promised = { notBeforeMs: this.#trueMs + delayMs, counts: [1] }
    this.#promises.set(value, promised)
    const key = this.#random.pick([undefined, value])
    const record = encodeScheduled({ ...textRecord(value), form: 'text', key, partition: undefined })
    const timing = this.#random.chance(0.5) ? { delayMs } : { atMs: promised.notBeforeMs }
    const request = { ...fields, ...timing, record, owner: CLUSTER_OWNER, requestId: value, fingerprint: '' }
    const send = () => this.#change((schedules, topic) => schedules.put(topic, request, HOLDER))
    const { outcome, dueMs } = (await send())!
    const isPlausible =
      dueMs >= promised.notBeforeMs - ROUNDING_MS && dueMs <= this.#trueMs + delayMs + DOUBT_MS
    // A recurring schedule may have moved on to its next turn.
    const hasMoved = outcome === 'duplicate' && fields.recurrence !== undefined
    this.#demand(
      isPlausible || hasMoved,
      `${value} is due ${dueMs - promised.notBeforeMs} ms after the time that it asked for`,
    )
    return { promised, outcome, send }
  }

  /** Undefined if the schedule is not found. */
  #change(call: (schedules: Schedules, topic: Topic) => Promise<ScheduleChange>) {
    return this.#insist((ports) =>
      call(ports.schedules, this.#topicAt(ports)).catch((error: unknown) => {
        if (!hasCode(error, 'schedule-not-found')) throw error
      }),
    )
  }

  /** The oracles of the other clients do not know the topic, so it goes. */
  async #compareAndDelete(): Promise<void> {
    const query = { from: [0, 0], limit: 1 } as const
    const list = () => this.#insist((ports) => ports.schedules.list(this.#topicAt(ports), query, HOLDER))
    let page = await list()
    for (; (page.items[0]?.dueMs ?? Infinity) < this.#trueMs + HOUR_MS; page = await list())
      await this.#rest(500)
    this.#demand(
      page.total === this.#recurringCount,
      `${page.total} schedules are left, not ${this.#recurringCount}`,
    )
    const values = [...(await this.#read(0)), ...(await this.#read(1))]
    for (const [value, { counts }] of this.#promises) {
      const count = values.filter((each) => each === value).length
      this.#demand(counts.includes(count), `${value} was appended ${count} times, not ${counts.join(' or ')}`)
      this.statistics['schedules appended'] += count
    }
    await this.#insist(async ({ topics }) => {
      if ((await topics.find(TOPIC, { linearizable: true })) !== undefined)
        await topics.delete(TOPIC, undefined, BY_OPERATOR)
    })
    // Its recurring schedules must go with it.
    while ((await list()).total > 0) await this.#rest(500)
  }

  async #read(partition: number): Promise<string[]> {
    const bounds = { recordsMax: 1_000, bytesMax: 1e6, waitMs: 100, signal: undefined }
    const values: string[] = []
    for (let fromOffset = 0; ;) {
      const request = {
        partition,
        fromOffset,
        ...bounds,
        freshness: { consistency: 'linearizable' },
      } as const
      const read = await this.#insist((ports) => ports.log.read({ topic: this.#topicAt(ports), ...request }))
      for (const { offset, value } of read.batches.flatMap(({ records }) => records))
        if (offset >= fromOffset) values.push(Buffer.from(value).toString())
      fromOffset = read.nextOffset
      if (fromOffset >= (read.logEnd ?? read.highWatermark)) return values
    }
  }

  #topicAt(ports: Ports): Topic {
    return this.#clients.asKnownTo(ports, this.#topic!)
  }

  async #insist<Value>(call: (ports: Ports) => Promise<Value>): Promise<Value> {
    for (; ; await sleep(this.#clients.context, RETRY_MS))
      try {
        return await this.#clients.anyBroker(this.#random).ask(call)
      } catch (error) {
        rejectionOf(error)
      }
  }

  #rest(meanMs: number): Promise<void> {
    return sleep(this.#clients.context, this.#random.exponential(meanMs))
  }

  #spawn(run: () => Promise<void>): void {
    this.#runningCount++
    run().then(
      () => this.#runningCount--,
      (error: unknown) => this.#clients.context.failed(error),
    )
  }

  #demand(isKept: boolean, detail: string): void {
    this.#clients.context.judge.demand(isKept, 'schedule', () => detail)
  }
}
