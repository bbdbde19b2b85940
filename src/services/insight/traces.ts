import { z } from 'zod'
import { SynodError } from '../../base/errors.ts'
import { sleep, type Clock } from '../../base/time/clock.ts'
import { Throttle } from '../../base/time/throttle.ts'
import { Collector, type TimedReport } from '../../consensus/trace/collector.ts'
import type { Episode } from '../../consensus/trace/event.ts'
import { withOutage } from '../../consensus/trace/outage.ts'
import type { TraceRequest } from '../../consensus/trace/recorder.ts'
import type { RecentPast } from '../../consensus/trace/recent-past.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import type { Placements } from '../../replication/hosting/group-kind.ts'
import type { Registry } from '../../replication/hosting/registry.ts'
import { json, type Call } from '../../replication/routing/call.ts'
import { joinPasts } from './join-pasts.ts'
import type { Router } from '../../replication/routing/router.ts'

/** The time between two polls of the replicas, and the timeout of one. Every second poll samples a slot. */
const POLL_MS = 500
/** Each watch polls by itself, over the lanes that also carry forwarded writes. */

interface TracesOptions {
  readonly registry: Registry
  readonly router: Pick<Router, 'calls'>
  readonly metadata: Pick<Placements, 'partition'>
  readonly clock: Clock
  readonly bootId: string
  readonly time: { nowMs(): number }
}

/** Collects what the replicas of a group have traced (src/consensus/trace/DESIGN.md). */
export class Traces {
  readonly #options: TracesOptions
  readonly #report: Call<TraceRequest, TimedReport | null>
  readonly #past: Call<null, RecentPast>
  readonly #throttle: Throttle

  constructor(options: TracesOptions) {
    this.#options = options
    this.#throttle = new Throttle(options.clock)
    const { router, registry, clock, bootId } = options
    this.#report = router.calls.define({
      name: 'trace',
      request: json(z.object({ position: z.number(), version: z.number(), slot: z.number().optional() })),
      reply: json(),
      effect: () => 'read-only',
      run(request, { group }) {
        const nowMs = clock.nowMs()
        const report = registry.replica(group)?.trace?.report(request)
        return report === undefined ? null : { ...report, bootId, nowMs }
      },
    })
    this.#past = router.calls.define({
      name: 'recent-past',
      request: json(z.null()),
      reply: json(),
      effect: () => 'read-only',
      run(_, { group }) {
        const replica = registry.replica(group)
        return { leaderships: replica?.history?.leaderships ?? [], logEnd: replica?.trace?.origins ?? [] }
      },
    })
  }

  /** The latest elections, and the ballots of the latest slots, as far as the live replicas remember them. */
  async past(group: GroupId): Promise<RecentPast> {
    const context = { group, timeoutMs: POLL_MS }
    const ask = (broker: BrokerId) =>
      this.#options.router.calls.at(broker, this.#past, null, context).catch(() => [])
    return joinPasts((await Promise.all(this.#liveReplicas(group).map(ask))).flat())
  }

  /**
   * Yields the kept history, possibly empty, and then the news of each poll. Times are in epoch milliseconds. With
   * `slot`, it also yields the path of that slot, if it was kept. Errors: 'topic-not-found' once the
   * topic is deleted.
   */
  async *watch(group: GroupId, slot?: number): AsyncGenerator<readonly Episode[], never> {
    const { clock, time } = this.#options
    const collector = new Collector(slot)
    const epochMs = time.nowMs() - clock.nowMs()
    // The first exchange carries the history and is slow. The second one measures the clocks more precisely.
    await this.#throttle.run(() => this.#poll(group, collector))
    for (let round = 0; ; round++) {
      await this.#poll(group, collector)
      const found = await this.#throttle.run(() => [
        ...collector.takeRare(),
        ...(round % 2 === 0 ? collector.takeSlots() : []),
      ])
      yield (await this.#withOutages(group, found)).map((episode) => ({
        ...episode,
        events: episode.events.map((event) => ({ ...event, atMs: event.atMs + epochMs })),
      }))
      await sleep(clock, POLL_MS)
    }
  }

  async #withOutages(group: GroupId, episodes: readonly Episode[]): Promise<readonly Episode[]> {
    if (!episodes.some(({ kind }) => kind === 'election')) return episodes
    const { leaderships } = await this.past(group)
    return episodes.map((episode) => {
      const leadership = leaderships.find(({ ballot }) => ballot === episode.ballot)
      return episode.kind === 'election' && leadership ? withOutage(episode, leadership) : episode
    })
  }

  /** A broker that does not respond, or runs an older version, contributes nothing. */
  async #poll(group: GroupId, collector: Collector): Promise<void> {
    const { router, clock } = this.#options
    const ask = async (broker: BrokerId) => {
      const askedAtMs = clock.nowMs()
      const context = { group, timeoutMs: POLL_MS }
      const request = collector.requestFor(broker)
      const report = await router.calls.at(broker, this.#report, request, context).catch(() => null)
      if (report !== null) collector.add(broker, report, askedAtMs, clock.nowMs())
    }
    await Promise.all(this.#liveReplicas(group).map(ask))
  }

  #liveReplicas(group: GroupId): BrokerId[] {
    const { metadata, router } = this.#options
    const placement = metadata.partition(group)?.placement
    if (placement === undefined) throw new SynodError('topic-not-found', 'The topic was deleted.')
    const brokers = new Set([...placement.replicas, ...placement.learners])
    return [...brokers].filter((broker) => router.calls.routes.reaches(broker))
  }
}
