import { z } from 'zod'
import { jsonCodec, type Call } from '../../replication/routing/call.ts'
import type { CallTable } from '../../replication/routing/call-table.ts'
import type { Clock } from '../../base/time/clock.ts'
import { Waiters } from '../../base/time/waiters.ts'
import type { BrokerId } from '../../base/ids.ts'
import type { ReplicaRow } from './cluster-view.ts'
import type { KeyedChange } from './changes.ts'

/** How long a peer holds a long poll while it has nothing to report. */
export const POLL_MS = 10_000
const RETRY_MS = 500
/** The pause between two requests to a peer, so that a burst of changes travels in few reports. */
const PAUSE_MS = 25
/** Added to the pause between polls for each partition that the peer leads, because large reports are costly to build. */
const PAUSE_MS_PER_PARTITION = 0.05

const positionSchema = z.object({ bootId: z.string(), sequence: z.number(), version: z.number() })
/** How far the requesting broker has read a peer's reports. */
export type ReportPosition = z.infer<typeof positionSchema>

export interface PeerReport {
  readonly position: ReportPosition
  readonly changes: readonly KeyedChange[]
  readonly leaders: readonly ReplicaRow[]
}

const changeSchema = z.object({
  key: z.string(),
  change: z.looseObject({ type: z.string(), timeMs: z.number() }),
})
/** Validates the fields that the polling loop relies on, because an error there would crash the broker. */
const reportSchema = z.object({
  position: positionSchema,
  changes: z.array(z.custom<KeyedChange>((keyed) => changeSchema.safeParse(keyed).success)),
  leaders: z.array(z.custom<ReplicaRow>((row) => Array.isArray(row) && row.slice(1, 4).every(Array.isArray))),
})

interface Options {
  readonly calls: CallTable
  readonly clock: Clock
  /** The other brokers that are alive. */
  readonly peers: () => readonly BrokerId[]
  /** This broker's own report, as soon as it has changes after the position. */
  readonly report: (
    position: ReportPosition | undefined,
    signal: AbortSignal | undefined,
  ) => Promise<PeerReport>
  readonly onReport: (changes: readonly KeyedChange[]) => void
}

interface Poll {
  readonly stop: AbortController
  hasAnswered: boolean
  led: readonly ReplicaRow[] | undefined
}

/** Fetches the reports of the other brokers by long polling, but only while a client watches. */
export class PeerReports {
  readonly #options: Options
  readonly #call: Call<ReportPosition | undefined, PeerReport>
  readonly #polls = new Map<BrokerId, Poll>()
  readonly #waiters = new Waiters<'answer' | 'pause'>()

  constructor(options: Options) {
    this.#options = options
    this.#call = options.calls.define({
      name: 'cluster-changes',
      request: jsonCodec(positionSchema.optional()),
      reply: jsonCodec<PeerReport>(reportSchema),
      effect: 'read-only',
      run: (position, { abort }) => options.report(position, abort?.signal),
    })
  }

  /** Undefined if the broker has not reported its leaders. */
  ledBy(broker: BrokerId): readonly ReplicaRow[] | undefined {
    return this.#polls.get(broker)?.led
  }

  /** Polls all live peers while a client watches, and none otherwise. */
  follow(isWatched: boolean): void {
    const peers = isWatched ? this.#options.peers() : []
    for (const [broker, poll] of this.#polls) {
      if (peers.includes(broker)) continue
      poll.stop.abort()
      this.#polls.delete(broker)
    }
    for (const broker of peers) {
      if (this.#polls.has(broker)) continue
      const poll = { stop: new AbortController(), hasAnswered: false, led: undefined }
      this.#polls.set(broker, poll)
      void this.#run(broker, poll)
    }
  }

  /** Waits until each peer has answered or failed once, or the time is up. */
  async answered(waitMs: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options
    const untilMs = clock.nowMs() + waitMs
    const isPending = () => [...this.#polls.values()].some((poll) => !poll.hasAnswered)
    while (isPending() && clock.nowMs() < untilMs && !signal.aborted)
      await this.#waiters.next('answer', untilMs - clock.nowMs(), clock, signal)
  }

  async #run(broker: BrokerId, poll: Poll): Promise<void> {
    const { calls, clock, onReport } = this.#options
    const { signal } = poll.stop
    const context = { timeoutMs: 2 * POLL_MS, abort: { signal } }
    let position: ReportPosition | undefined
    while (!signal.aborted) {
      const report = await calls.ask(broker, this.#call, position, context)
      if (signal.aborted) return
      const hasNews =
        report === undefined ? poll.led !== undefined : report.position.version !== position?.version
      poll.hasAnswered = true
      poll.led = report?.leaders
      position = report?.position
      if (hasNews) onReport(report?.changes ?? [])
      this.#waiters.wake('answer')
      const pauseMs =
        report === undefined ? RETRY_MS : PAUSE_MS + (report.leaders?.length ?? 0) * PAUSE_MS_PER_PARTITION
      await this.#waiters.next('pause', pauseMs, clock, signal)
    }
  }
}
