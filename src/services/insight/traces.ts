import { z } from 'zod'
import { SynodError } from '../../base/errors.ts'
import { sleep } from '../../base/time/clock.ts'
import { Throttle } from '../../base/time/throttle.ts'
import { Collector, type TimedReport } from '../../consensus/trace/collector.ts'
import type { Episode } from '../../consensus/trace/event.ts'
import { withOutage } from '../../consensus/trace/outage.ts'
import { type TraceRequest, LOG_END_SLOTS } from '../../consensus/trace/recorder.ts'
import type { RecentHistory, OriginRun } from '../../consensus/trace/recent-history.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import type { Node } from '../../replication/node.ts'
import { jsonCodec, type Call } from '../../replication/routing/call.ts'
import { LEADERSHIPS_MAX, type TermStart } from '../../consensus/trace/leadership.ts'

/** The interval and timeout of polls for the replicas' traces. The trace of a sampled log slot is emitted after every other poll. */
const POLL_MS = 500

/** Collects what the replicas of a group have traced (src/consensus/trace/DESIGN.md). */
export class Traces {
  readonly #node: Node
  readonly #report: Call<TraceRequest, TimedReport | null>
  readonly #past: Call<null, RecentHistory>
  readonly #throttle: Throttle

  constructor(node: Node) {
    this.#node = node
    this.#throttle = new Throttle(node.clock)
    const { router, registry, clock, bootId } = node
    this.#report = router.calls.define({
      name: 'trace',
      request: jsonCodec(
        z.object({ position: z.number(), version: z.number(), slot: z.number().optional() }),
      ),
      effect: 'read-only',
      run(request, { group }) {
        const nowMs = clock.nowMs()
        const report = registry.replica(group)?.trace?.report(request)
        return report === undefined ? null : { ...report, bootId, nowMs }
      },
    })
    this.#past = router.calls.define({
      name: 'recent-past',
      request: jsonCodec(z.null()),
      effect: 'read-only',
      run(_, { group }) {
        const replica = registry.replica(group)
        return { leaderships: replica?.history?.leaderships ?? [], logEnd: replica?.trace?.origins ?? [] }
      },
    })
  }

  /** The latest elections, and the ballots of the latest slots, as far as the live replicas remember them. */
  async past(group: GroupId): Promise<RecentHistory> {
    const context = { group, timeoutMs: POLL_MS }
    const pasts = await this.#node.router.calls.askAll(this.#replicas(group), this.#past, null, context)
    return joinPasts([...pasts.values()])
  }

  /**
   * Streams a group's traced episodes, such as elections: first the retained ones, if any, then the new ones of each poll. Times are epoch
   * milliseconds. With `slot`, it includes that slot's trace if retained. Error: 'topic-not-found' once the topic is deleted.
   */
  async *watch(group: GroupId, slot?: number): AsyncGenerator<readonly Episode[], never> {
    const { clock, time } = this.#node
    const collector = new Collector(slot)
    const epochMs = time.nowMs() - clock.nowMs()
    // Poll once before the loop. The first reply carries the whole history and is slow, so it gives a poor estimate of the offsets between
    // the brokers' clocks. The second poll improves that estimate before any trace is emitted.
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

  /** A broker that does not respond contributes nothing. */
  async #poll(group: GroupId, collector: Collector): Promise<void> {
    const { router, clock } = this.#node
    const ask = async (broker: BrokerId) => {
      const askedAtMs = clock.nowMs()
      const context = { group, timeoutMs: POLL_MS }
      const request = collector.requestFor(broker)
      const report = await router.calls.ask(broker, this.#report, request, context)
      if (report) collector.add(broker, report, askedAtMs, clock.nowMs())
    }
    await Promise.all(this.#replicas(group).map(ask))
  }

  #replicas(group: GroupId): BrokerId[] {
    const placement = this.#node.metadata.partition(group)?.placement
    if (placement === undefined) throw new SynodError('topic-not-found', 'The topic was deleted.')
    return [...new Set([...placement.replicas, ...placement.learners])]
  }
}

/** Joins what several replicas remember. Each knows only what happened since its broker started. */
function joinPasts(pasts: readonly RecentHistory[]): RecentHistory {
  return {
    leaderships: joinLeaderships(pasts.flatMap(({ leaderships }) => leaderships)),
    logEnd: joinRuns(pasts.flatMap(({ logEnd }) => logEnd)),
  }
}

/** Keeps one report per election: the leader's own, which is exact, or else the earliest, which is closest to the true time. */
function joinLeaderships(accounts: readonly TermStart[]): TermStart[] {
  const best = new Map<string, TermStart>()
  for (const account of accounts.toSorted((a, b) => a.sinceMs - b.sinceMs))
    if (!best.has(account.ballot) || account.seenBy === account.leader) best.set(account.ballot, account)
  return [...best.values()]
    .sort((a, b) => b.ballot.localeCompare(a.ballot, 'en', { numeric: true }))
    .slice(0, LEADERSHIPS_MAX)
}

/** Merges the replicas' slot ranges by proposing ballot. Replicas agree on chosen slots, so overlapping ranges have the same ballot. */
function joinRuns(runs: readonly OriginRun[]): OriginRun[] {
  const first = Math.max(0, ...runs.map(({ lastSlot }) => lastSlot)) + 1 - LOG_END_SLOTS
  const joined: OriginRun[] = []
  for (const run of runs
    .filter(({ lastSlot }) => lastSlot >= first)
    .sort((a, b) => a.firstSlot - b.firstSlot)) {
    const last = joined.at(-1)
    if (last?.ballot === run.ballot) last.lastSlot = Math.max(last.lastSlot, run.lastSlot)
    else joined.push({ ...run, firstSlot: Math.max(first, run.firstSlot) })
  }
  return joined
}
