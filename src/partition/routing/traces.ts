import { z } from 'zod'
import { SynodError } from '../../errors.ts'
import { sleep, type Clock } from '../../time/clock.ts'
import { Collector, type TimedReport } from '../../trace/collector.ts'
import type { Episode } from '../../trace/event.ts'
import type { TraceRequest } from '../../trace/recorder.ts'
import type { BrokerId, GroupId } from '../../types/ids.ts'
import type { Placements } from '../hosting/group-kind.ts'
import type { Registry } from '../hosting/registry.ts'
import { json, type Call } from './call.ts'
import type { Router } from './router.ts'

/** The time between two polls of the replicas, and the timeout of one. Every second poll samples a slot. */
const POLL_MS = 500

interface TracesOptions {
  readonly registry: Registry
  readonly router: Pick<Router, 'calls'>
  readonly metadata: Pick<Placements, 'partition'>
  readonly heartbeats: { isAlive(broker: BrokerId): boolean }
  readonly clock: Clock
  readonly bootId: string
  readonly time: { nowMs(): number }
}

/** Collects what the replicas of a group have traced (src/trace/DESIGN.md). */
export class Traces {
  readonly #options: TracesOptions
  readonly #report: Call<TraceRequest, TimedReport | null>

  constructor(options: TracesOptions) {
    this.#options = options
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
  }

  /**
   * Yields the kept history, possibly empty, and then the news of each poll. Times are in epoch milliseconds. With
   * `slot`, it also yields the path of that slot, if it was kept. Errors: 'topic-not-found' once the topic is deleted.
   */
  async *watch(group: GroupId, slot?: number): AsyncGenerator<readonly Episode[], never> {
    const { clock, time } = this.#options
    const collector = new Collector(slot)
    const epochMs = time.nowMs() - clock.nowMs()
    // The first exchange carries the history and is slow. The second one measures the clocks more precisely.
    await this.#poll(group, collector)
    for (let round = 0; ; round++) {
      await this.#poll(group, collector)
      const episodes = [...collector.takeRare(), ...(round % 2 === 0 ? collector.takeRecords() : [])]
      yield episodes.map((episode) => ({
        ...episode,
        events: episode.events.map((event) => ({ ...event, atMs: event.atMs + epochMs })),
      }))
      await sleep(clock, POLL_MS)
    }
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
    const { metadata, heartbeats, router } = this.#options
    const placement = metadata.partition(group)?.placement
    if (placement === undefined) throw new SynodError('topic-not-found', 'The topic was deleted.')
    const brokers = new Set([...placement.replicas, ...placement.learners])
    return [...brokers].filter((broker) => broker === router.calls.self || heartbeats.isAlive(broker))
  }
}
