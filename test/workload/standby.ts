// A standby of the workload's topics. It lives in the same cluster under other names, and so suffers the same faults.
import { isDeepStrictEqual } from 'node:util'
import { NO_ACCESS } from '../../src/cli/backup/access.ts'
import { readTopicBounds } from '../../src/cli/backup/bounds.ts'
import type { Manifest } from '../../src/cli/backup/format.ts'
import type { RestoringJob } from '../../src/cli/backup/job.ts'
import { COPY } from '../../src/cli/backup/records.ts'
import { planRestore } from '../../src/cli/backup/restore-plan.ts'
import { restoreTopics } from '../../src/cli/backup/restore.ts'
import { Follower, LeaseLostError } from '../../src/cli/backup/standby/follower.ts'
import { Promotion } from '../../src/cli/backup/standby/promotion.ts'
import { PromotedTargetError } from '../../src/cli/backup/switch.ts'
import { withTopic } from '../../src/cli/backup/topics.ts'
import { dataOf } from '../../src/cli/client/cluster-client.ts'
import { segmentsOf } from '../../src/services/log/port/copy.ts'
import { recordsOfSegment } from '../../src/services/log/records/segments.ts'
import { Violation } from '../sim/harness/judge.ts'
import { Backups, despiteObstacles, throwFirst } from './backups.ts'
import type { Model } from './model.ts'
import { sleep, type Run } from './stage.ts'
import { closeUnderLoad, type PlannedSwitch } from './switch.ts'

const BACKUPS_PER_LOAD = 4
const DELAY_MS_MAX = 2_000
type Copy = 'promoted' | 'fresh' | 'switched'

export class Standby {
  readonly #run: Run
  readonly #backups: Backups
  /** For the promotion and the fresh restore. */
  readonly #job: RestoringJob
  readonly #followers: Promise<void>[] = []
  /** The requests that would have opened the topics, by topic. */
  readonly #openings = new Map<string, unknown>()
  #promotion: Promise<Manifest> | undefined
  #switch: PlannedSwitch | undefined
  #phase: 'following' | 'promoting' | 'promoted' = 'following'

  constructor(run: Run) {
    this.#run = run
    this.#backups = new Backups(run)
    this.#job = this.#newJob()
    // The topics stay read-only, because retention, compaction and schedules would make open ones differ at once.
    this.#job.cluster.api.use({
      onRequest: async ({ request, params }) => {
        const body = request.method === 'PATCH' ? await request.clone().text() : ''
        if (!body.includes('"origin":null')) return undefined
        this.#openings.set(params.path!['topic'] as string, body)
        return new Response(null, { status: 204 })
      },
    })
  }

  /** Takes backups during one generation of the topics. Followers outlive it. In the last one, a promotion races with both. */
  async accompany(model: Model, isLast: boolean): Promise<void> {
    const { random } = this.#run
    for (let count = 1; count < BACKUPS_PER_LOAD || this.#followers.length === 0; count++) {
      await Promise.all([this.#backUp(), random.chance(0.2) && this.#backUp()])
      if (this.#backups.savedAtMs !== undefined && (this.#followers.length === 0 || random.chance(0.15)))
        await this.#startFollower()
    }
    if (!isLast) return
    await this.#backUp()
    this.#phase = 'promoting'
    this.#promotion = this.#promote(this.#job, 'promoted').finally(() => (this.#phase = 'promoted'))
    this.#promotion.catch((error: unknown) => this.#run.fail(error))
    await this.#backUp()
    // Only with this feature do the clients expect closed topics.
    if (!this.#run.plan.features.includes('closing')) return
    // A cluster has one role at a time.
    await this.#promotion
    this.#switch = await closeUnderLoad(this.#run, model)
  }

  /** Call it after the last load. It waits for the promotion, checks it, and deletes its topics. */
  async finish(): Promise<void> {
    const backup = await this.#promotion!
    await Promise.all(this.#followers)
    await this.#compareWith(backup)
    if (this.#switch !== undefined) await this.#finishSwitch(this.#switch)
  }

  async #finishSwitch({ store, receipts }: PlannedSwitch): Promise<void> {
    await this.#promote({ ...this.#job, store }, 'switched')
    for (const topic of this.#run.topics) {
      const parts = await this.#takeApart(`${topic}-switched`)
      const lost = receipts.find(
        (each) => each.topic === topic && !parts.has(`record ${each.partition}@${each.offset}`),
      )
      if (lost !== undefined)
        throw new Violation(
          'standby',
          `a planned switch has lost ${lost.id} at ${topic}/${lost.partition}@${lost.offset}`,
        )
    }
  }

  async #backUp(): Promise<void> {
    const { random, plan } = this.#run
    await sleep(random.between(0, (2 * plan.durationMs) / BACKUPS_PER_LOAD))
    await this.#backups
      .take({ frequent: { everyMs: 1_000, isQuick: random.chance(0.7), known: new Map() } })
      .catch(unlessPromoted)
  }

  /** It does not wait for the lease, so it takes the standby from a follower that is still at work. */
  async #startFollower(): Promise<void> {
    const { random } = this.#run
    const job = this.#newJob()
    const name = `follower-${this.#followers.length}`
    const follower = new Follower(job, {
      ...this.#specOf('promoted'),
      name,
      replaceAfterMs: random.pick([0, Infinity]),
    })
    const hasBegun = await despiteObstacles(() => follower.begin(async () => {})).then(
      () => true,
      unlessPromoted,
    )
    if (hasBegun !== true) return
    const lateRate = random.pick([0, 0.1])
    job.cluster.api.use({
      onRequest: async ({ request }) => {
        if (request.method !== 'GET' && random.chance(lateRate)) await sleep(random.between(0, DELAY_MS_MAX))
        // These records arrive after all checks of the promotion.
        if (request.method === 'POST' && random.chance(0.5))
          while (this.#phase === 'promoting') await sleep(100)
      },
    })
    const step = async (): Promise<void> => {
      const followed = await follower.follow()
      // Another follower can replace a copy, or trim it, under this one.
      if (this.#followers.length === 1)
        throwFirst(followed?.failed.filter(({ error }) => !isIncomplete(error)) ?? [])
    }
    const follow = async (): Promise<void> => {
      for (; this.#phase !== 'promoted'; await sleep(100)) await despiteObstacles(step)
    }
    this.#followers.push(
      follow()
        .catch(unlessPromoted)
        .catch((error: unknown) => this.#run.fail(error)),
    )
  }

  #promote(job: RestoringJob, copy: Copy): Promise<Manifest> {
    const { random } = this.#run
    const spec = this.#specOf(copy)
    return despiteObstacles(async () => {
      for (;;) {
        const promotion = await Promotion.choose(job, spec).catch((error: Error) =>
          isIncomplete(error)
            ? Promotion.choose(job, { ...spec, backup: this.#backups.id })
            : Promise.reject(error),
        )
        const plan = await promotion.plan()
        await sleep(random.pick([0, DELAY_MS_MAX]))
        const isPinned = await promotion
          .pin()
          .catch((error: Error) => !isIncomplete(error) && Promise.reject(error))
        // The operator sometimes has to start again after the pin.
        if (!isPinned || random.chance(0.2)) continue
        const outcome = await promotion.restore(job, plan)
        throwFirst(outcome.failed)
        await promotion.finish(job, plan, outcome, NO_ACCESS)
        return promotion.backup
      }
    })
  }

  async #compareWith(backup: Manifest): Promise<void> {
    const job = this.#job
    await despiteObstacles(async () =>
      throwFirst((await restoreTopics(job, await planRestore(job, backup, this.#specOf('fresh')))).failed),
    )
    for (const topic of this.#run.topics) {
      const [promoted, fresh] = [
        await this.#takeApart(`${topic}-promoted`),
        await this.#takeApart(`${topic}-fresh`),
      ]
      for (const part of new Set([...promoted.keys(), ...fresh.keys()]))
        if (!isDeepStrictEqual(promoted.get(part), fresh.get(part)))
          throw new Violation(
            'standby',
            `the promoted ${topic} differs from a fresh restore in its ${part}: ${JSON.stringify([promoted.get(part), fresh.get(part)])}`,
          )
      this.#run.effects.get(topic)!.add('standby')
    }
  }

  /** Returns all that a restore has given a topic, and deletes the topic. */
  async #takeApart(topic: string): Promise<Map<string, unknown>> {
    const { cluster } = this.#job
    const { api } = cluster
    const found = await withTopic(cluster, topic, async (handle) => handle.found!)
    const params = { path: { topic } }
    const parts = new Map<string, unknown>()
    const allBounds = await readTopicBounds(cluster, found, found.partitions.length)
    for (const [partition, { logStart, end }] of allBounds.entries()) {
      parts.set(`bounds of partition ${partition}`, [logStart, end])
      for (let from = logStart; from < end;) {
        const { data } = await api.GET(COPY, {
          params: { path: { topic, partition }, query: { from } },
          parseAs: 'arrayBuffer',
        })
        const segments = segmentsOf(Buffer.from(data!))
        for (const record of segments.flatMap(recordsOfSegment))
          parts.set(`record ${partition}@${record.offset}`, record)
        from = segments.at(-1)!.next
      }
    }
    const groups = await dataOf(api.GET('/v1/topics/{topic}/copy/groups', { params }))
    const schedules = await dataOf(api.GET('/v1/topics/{topic}/schedules', { params }))
    // A coordinator moves a position past a gap when it gets to it, so only the next record counts.
    const nextRecordOf = ({ partition, nextOffset }: { partition: number; nextOffset: number }): number => {
      let offset = nextOffset
      while (offset < allBounds[partition]!.end && !parts.has(`record ${partition}@${offset}`)) offset++
      return offset
    }
    // A group's progress has delays that count from the moment of its restore.
    parts.set(
      'groups',
      groups.items.map(({ progress: _progress, ...group }) => ({
        ...group,
        positions: group.positions.map(nextRecordOf),
      })),
    )
    // The text of a problem can name the topic.
    parts.set(
      'schedules',
      schedules.items.map(({ problem: _problem, ...schedule }) => schedule),
    )
    parts.set('settings', [{ ...found.config, origin: null }, this.#openings.get(topic)])
    parts.set(
      'terms',
      found.terms.map(({ id, starts }) => [id === found.id ? 'own' : id, starts]),
    )
    await withTopic(cluster, topic, async (handle) => handle.found && handle.remove())
    return parts
  }

  #specOf(copy: Copy) {
    const { topics, target } = this.#run
    const rename = new Map(topics.map((topic) => [topic, `${topic}-${copy}`]))
    // The archive's oracle knows only the workload's own topics.
    return { rename, retention: 'keep', archive: false, replicationFactor: target.replicationFactor } as const
  }

  #newJob(): RestoringJob {
    const { job } = this.#backups
    return { ...job, cluster: job.cluster.at(job.cluster.urls) }
  }
}

function isIncomplete({ message }: Error): boolean {
  return /^The backup lacks it|the newest backup is incomplete/.test(message)
}

function unlessPromoted(error: unknown): undefined {
  if (!(error instanceof LeaseLostError || error instanceof PromotedTargetError)) throw error
}
