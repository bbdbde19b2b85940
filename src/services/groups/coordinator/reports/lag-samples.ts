import { Ticker } from '../../../../base/time/ticker.ts'
import { LAG_HISTORY, type GroupRates, type LagSample } from '../../port/status.ts'
import { partitionView } from '../../machine/queries.ts'
import type { ConsumerGroup } from '../../machine/state.ts'
import type { ShardLeadership } from '../leadership.ts'
import type { Lookahead } from '../lookahead.ts'

const { intervalMs, windowMs, groupsPerShard } = LAG_HISTORY
/** Rates are averages over this many intervals. */
const RATE_INTERVALS = 6

interface Sample extends LagSample {
  /** This and the following fields are running totals of records. Unlike the lag, they do not jump when a seek moves the position. */
  readonly appended: number
  readonly skipped: number
}

interface History {
  readonly samples: Sample[]
  /** The totals when the sampling began. */
  readonly origin: Pick<Sample, 'done' | 'failed'>
  /** When the group or its topic last changed, or a caller asked for the samples. */
  activeAtMs: number
}

/** Samples the lag of a shard's active groups. Idle groups cost nothing, and without active ones there is no timer. */
export class LagSamples {
  readonly #leadership: ShardLeadership
  readonly #lookahead: Lookahead
  /** Ordered by when a caller last asked about the group, least recent first. */
  readonly #histories = new Map<ConsumerGroup, History>()
  readonly #ticker: Ticker

  constructor(leadership: ShardLeadership, lookahead: Lookahead) {
    this.#lookahead = lookahead
    this.#leadership = leadership
    this.#ticker = new Ticker(leadership.clock, intervalMs, () => this.#sampleAll())
    leadership.signal.addEventListener('abort', () => this.#ticker.stop())
    leadership.events.on('changed', (group) => {
      if (group.isDeleted) this.#histories.delete(group)
      else if (this.#histories.size < groupsPerShard || this.#histories.has(group)) this.#activate(group)
    })
  }

  /** The group's lag samples, oldest first. It is sampled from now on, evicting the least recently requested group if necessary. */
  of(group: ConsumerGroup): LagSample[] {
    const history = this.#activate(group)
    this.#histories.delete(group)
    this.#histories.set(group, history)
    if (this.#histories.size > groupsPerShard) this.#histories.delete(this.#histories.keys().next().value!)
    const { samples, origin } = history
    return samples.map(({ atMs, lag, members, done, failed }) => ({
      atMs,
      lag,
      members,
      done: done - origin.done,
      failed: failed - origin.failed,
    }))
  }

  /** Undefined until the group has two samples. */
  rates(group: ConsumerGroup): GroupRates | undefined {
    const recent = this.#histories.get(group)?.samples.slice(-RATE_INTERVALS - 1) ?? []
    const [first, last] = [recent[0], recent.at(-1)]
    if (first === undefined || last === undefined || last.atMs <= first.atMs) return undefined
    const perSecond = (total: 'appended' | 'done' | 'skipped') =>
      Math.max(0, Math.round(((last[total] - first[total]) * 100_000) / (last.atMs - first.atMs)) / 100)
    // Count skipped offsets as done. The append rate includes offsets without a record, so the two rates would otherwise not match.
    const done = Math.round((perSecond('done') + perSecond('skipped')) * 100) / 100
    return { appended: perSecond('appended'), done }
  }

  /** The successful and failed attempts since the start of the last `RATE_INTERVALS` sampling intervals. */
  lately(group: ConsumerGroup): { done: number; failed: number } {
    const history = this.#histories.get(group)
    const first = history && (history.samples.at(-RATE_INTERVALS - 1) ?? history.origin)
    const { done, failed } = attemptsOf(group)
    return { done: done - (first?.done ?? done), failed: failed - (first?.failed ?? failed) }
  }

  #activate(group: ConsumerGroup): History {
    let history = this.#histories.get(group)
    if (history === undefined) {
      if (this.#histories.size === 0) this.#ticker.start((this.#ticker.intervalMs = intervalMs))
      this.#histories.set(group, (history = { samples: [], origin: attemptsOf(group), activeAtMs: 0 }))
    }
    history.activeAtMs = this.#leadership.clock.nowMs()
    return history
  }

  async #sampleAll(): Promise<void> {
    const { host, clock } = this.#leadership
    const topicIds = new Set(Array.from(this.#histories.keys(), ({ topicId }) => topicId))
    await Promise.all(Array.from(topicIds, (id) => host.ends.of(id).refreshIfStale()))
    for (const [group, history] of this.#histories) {
      const { samples } = history
      const sample = this.#sample(group)
      if (sample !== undefined) {
        // A changing lag also counts as activity: a group whose workers have died no longer changes, but its lag still grows.
        if (sample.lag !== samples.at(-1)?.lag) history.activeAtMs = clock.nowMs()
        if (samples.push(sample) > windowMs / intervalMs + 1) samples.shift()
      }
      if (clock.nowMs() - history.activeAtMs >= (host.idleMs ?? windowMs)) this.#histories.delete(group)
    }
    if (this.#histories.size === 0) this.#ticker.intervalMs = Infinity
  }

  /** Measures the group's total lag. Undefined if a partition's end is unknown, because the total would show a false drop. */
  #sample(group: ConsumerGroup): Sample | undefined {
    const { host, machine } = this.#leadership
    const ranges = host.ends.of(group.topicId)
    const logs = ranges.known().filter(({ partition }) => ranges.of(partition) !== undefined)
    if (logs.length !== host.topics.byId(group.topicId)?.partitions.length) return undefined
    let [lag, appended] = [0, 0]
    for (const log of logs) {
      lag += partitionView(group, log.partition, log, machine.now, this.#lookahead.of(group, log)).lag ?? 0
      appended += log.end
    }
    const atMs = Math.round(host.wallMs())
    return {
      atMs,
      lag,
      members: machine.memberCount(group),
      appended,
      skipped: group.counters.skipped,
      ...attemptsOf(group),
    }
  }
}

/** The group's totals of finished and failed attempts. Expired leases are left out, as they do not show that a worker exists. */
function attemptsOf({ counters: { done, failed } }: ConsumerGroup) {
  return { done, failed }
}
