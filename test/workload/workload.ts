import type { Schemas } from 'synod-client/api'
import type { Random } from '../support/random.ts'
import { startCanceller } from './actors/canceller.ts'
import { setClosed, startCloser } from './actors/closer.ts'
import { startCopiers } from './actors/copiers.ts'
import { noteArchive, startHistorian } from './actors/historian.ts'
import { deleteKafkaGroup, startKafka } from './actors/kafka.ts'
import { checkNoIntruder, startOperators } from './actors/operators.ts'
import { checkOldCursor, readEverything, startReaders, type Reader } from './actors/readers.ts'
import { startSchedules } from './actors/schedules.ts'
import { jobOf, startWorkers } from './actors/workers.ts'
import { startWriters } from './actors/writers.ts'
import { Backups } from './backups.ts'
import type { Effects } from './meetings.ts'
import { Model, type Cleanup } from './model.ts'
import { hasPriorities, type Feature, type Plan } from './plan.ts'
import { CREATION_OBSTACLES, Failure, LATE_MS_MAX, sleep, Stage, type Run, type Target } from './stage.ts'
import { Standby } from './standby.ts'

const RETENTION_MS = 2_500
/** No wrong clock makes a partition forget an idempotency key. */
const DEDUP_MS = 7 * 24 * 3_600_000
const TOPIC = '/v1/topics/{topic}'

/** One run of the workload (README.md). It uses only the public ports, and the timers and sockets of its process. */
export class Workload implements Run {
  readonly target: Target
  readonly plan: Plan
  readonly random: Random
  readonly topics: Run['topics']
  readonly effects: Effects
  recordCount = 0
  fail: (error: unknown) => void = () => {}
  /** Called when the first clients have started. */
  onLoading = (): void => {}
  readonly #backups: Backups
  readonly #standby: Standby | undefined
  /** The operator's own requests outlive the generations. */
  readonly #director: Stage
  #stage: Stage
  /** The topic that the copiers fill. */
  #copy: string | undefined
  #copyCount = 0

  /** `name` begins the names of its topics. */
  constructor(target: Target, plan: Plan, random: Random, name: string) {
    this.target = target
    this.plan = plan
    this.random = random
    this.topics = [`${name}-inputs`, `${name}-outputs`]
    this.effects = new Map(this.topics.map((topic) => [topic, new Set()]))
    this.#backups = new Backups(this)
    this.#standby = plan.features.includes('standby') ? new Standby(this) : undefined
    const model = new Model(
      (topic) => this.#cleanupOf(topic),
      (topic, feature) => this.#director.met(topic, feature),
    )
    this.#director = new Stage(this, model)
    this.#stage = new Stage(this, model)
  }

  /** The model of the present generation of the topics. */
  get model(): Model {
    return this.#stage.model
  }

  /** Rejects with the first violation. Otherwise it deletes its topics at the end. */
  run(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.fail = (error) => {
        this.#stage.model.isClosed = true
        for (const stage of [this.#stage, this.#director]) stage.stop().catch(() => {})
        reject(error as Error)
      }
      this.#generations().then(resolve, this.fail)
    })
  }

  async #generations(): Promise<void> {
    const changes = (['restore', 'recreation'] as const).filter((feature) => this.#stage.has(feature))
    if (this.random.chance(0.5)) changes.reverse()
    await this.#create()
    let formerReaders: Reader[] = []
    for (const change of changes) {
      const readers = await this.#load(change)
      formerReaders = [...readers.values()].filter(({ cursor }) => cursor !== undefined)
      await this.#replaceTopics(change)
    }
    await this.#load(undefined)
    await this.#finish()
    for (const reader of formerReaders) await checkOldCursor(this.#stage, reader)
    await this.#standby?.finish()
    if (this.#stage.has('kafka-groups')) await deleteKafkaGroup(this.#director)
    await this.#delete()
  }

  /** `change` is what ends this generation, unless it is the last. */
  async #load(change: Feature | undefined): Promise<ReadonlyMap<string, Reader>> {
    const stage = this.#stage
    const { durationMs } = this.plan
    await this.#untilKnown()
    if (stage.has('copies')) {
      this.#copy = `${stage.inputs}-copy-${++this.#copyCount}`
      await this.#put(this.#copy, { partitions: 1, config: { origin: 'the workload' } })
    }
    // A backup may have caught the topic while it was closed.
    if (stage.has('closing')) await setClosed(stage, false)
    await stage.startConsumer(() => startWorkers(stage))
    startWriters(stage)
    startOperators(stage)
    if (stage.has('keyed-queues') && this.plan.cancelsJobs) startCanceller(stage)
    if (stage.has('copies')) stage.startConsumer(() => startCopiers(stage, this.#copy!))
    if (stage.has('archive')) startHistorian(stage)
    if (stage.has('closing')) startCloser(stage)
    if (stage.has('schedules')) startSchedules(stage)
    if (stage.has('kafka-transactions') || stage.has('kafka-groups')) startKafka(stage)
    const readers = startReaders(stage)
    this.onLoading()
    if (stage.has('archive')) await sleep(stage.consumerDelayMs)
    const ending = sleep(durationMs)
    const following = this.#standby?.accompany(stage.model, change === undefined).catch(this.fail)
    if (change === 'restore') {
      for (let count = 0; count < 2 || this.#backups.savedAtMs === undefined; count++) {
        await sleep(this.random.between(0, durationMs / 2))
        await this.#backups.take()
      }
      await sleep(this.random.between(0, durationMs / 4))
    }
    await Promise.all([ending, following])
    return readers
  }

  /** Deletes the topics under the running clients. New clients then get them empty, or as the latest backup has them. */
  async #replaceTopics(change: Feature): Promise<void> {
    const former = this.#stage
    const deletedAtMs = performance.now()
    former.model.check()
    former.model.isClosed = true
    await this.#delete()
    await former.stop()
    await sleep(LATE_MS_MAX)
    const isRestored = change === 'restore'
    const model = former.model.successor(deletedAtMs, isRestored ? this.#backups.savedAtMs : undefined)
    this.#stage = new Stage(this, model)
    await (isRestored ? this.#backups.restore() : this.#create())
    for (const topic of this.topics) former.met(topic, change)
  }

  async #finish(): Promise<void> {
    const stage = this.#stage
    const { model } = stage
    await stage.endLoad()
    const whyUnfinished = async (url: string): Promise<string | undefined> => {
      const present = await readEverything(stage, stage.connect({ urls: [url] }))
      if (typeof present === 'string') return present
      const inputs = present.filter(({ topic }) => topic === stage.inputs)
      const jobs = [...stage.groups].flatMap(([group, isDue]) =>
        inputs.filter(isDue).map((input) => jobOf(group, input)),
      )
      const undone = jobs.find((job) => !model.isDone(job, present))
      return undone === undefined ? model.whyIncomplete(present) : `the job ${undone} has no output`
    }
    if (stage.has('archive')) {
      await stage.until(() => this.target.whyNotArchived?.())
      for (const topic of this.topics) await noteArchive(stage, stage.connect(), topic)
    }
    for (const url of this.target.urls) await stage.until(() => whyUnfinished(url))
    if (stage.has('revocations')) await checkNoIntruder(stage)
    await stage.stop()
    model.check()
  }

  #cleanupOf(topic: string): Cleanup {
    const has = (feature: Feature) =>
      this.plan.features.includes(feature) && (topic === this.topics[0] || this.plan.cleansOutputs)
    return { retentionMs: has('retention') ? RETENTION_MS : null, isCompacted: has('compaction') }
  }

  async #create(): Promise<void> {
    const director = this.#director
    for (const topic of this.topics) {
      const { retentionMs, isCompacted } = this.#cleanupOf(topic)
      const config = {
        retentionMs,
        cleanup: isCompacted ? (retentionMs === null ? 'compact' : 'compact-delete') : 'delete',
        compactWithinMs: 1_000,
        tombstoneMs: 1_000,
        dedupWindowMs: DEDUP_MS,
        keyIndex: director.has('conditions') && topic === director.inputs,
        priorities: hasPriorities(this.plan) && topic === director.inputs ? this.plan.partitions : null,
        keyPlacement: director.has('added-partitions') ? 'free' : 'checked',
        schema: director.has('schemas') ? { type: 'array', items: { pattern: '^\\S+ *$' } } : null,
        ...(director.has('archive') && { archive: true, localRetentionMs: 1_000 }),
      } as const
      await this.#put(topic, { partitions: this.plan.partitions, config })
    }
  }

  async #put(topic: string, spec: Schemas['TopicSpec']): Promise<void> {
    const { api } = this.#director.connect()
    const { replicationFactor } = this.target
    const body = { ...spec, ...(replicationFactor && { replicationFactor }) }
    const create = () => api.PUT(TOPIC, { params: { path: { topic } }, body })
    while ((await this.#director.insist(create, ...CREATION_OBSTACLES)) instanceof Failure) await sleep(500)
  }

  /** Waits until every broker knows the present topics. A broker that is behind would serve the former ones. */
  async #untilKnown(): Promise<void> {
    const stage = this.#stage
    for (const url of this.target.urls) {
      const client = stage.connect({ urls: [url] })
      for (const topic of this.topics) {
        const found = await stage.must(() => client.get(`/v1/topics/${topic}?consistency=linearizable`))
        stage.partitionCounts.set(topic, (found as { partitions: unknown[] }).partitions.length)
      }
    }
  }

  async #delete(): Promise<void> {
    const director = this.#director
    const { api } = director.connect()
    for (const topic of [...this.topics, this.#copy ?? []].flat())
      await director.insist(() => api.DELETE(TOPIC, { params: { path: { topic } } }), 'topic-not-found')
  }
}
