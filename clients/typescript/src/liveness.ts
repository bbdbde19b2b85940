/** Silence is counted in ticks, so that the time in which this process was blocked does not count against a broker. */
const TICK_MS = 500
const PING_TICKS = 5
const PROBE_TICKS = 7
/** The least time for the answer to a probe, before the other brokers are asked. */
const ANSWER_TICKS = 4
const PROBE_TIMEOUT_MS = 10_000
/** How long a slow answer to a probe earns the broker more time. */
const SLOWNESS_MS = 60_000

/** A request, a stream or a socket that waits for a broker. */
export interface Waiter {
  /** Asks the broker for a sign of life. Only a socket can, and that costs less than a probe. */
  readonly ping?: () => void
  /** Ends the wait, because the broker is gone. */
  readonly abandon: () => void
}

/** Resolves with whether the broker has answered, and never rejects. */
type Probe = (url: string, timeoutMs: number) => Promise<boolean>

/**
 * Notices that a broker's host has vanished without closing its connections. The broker counts as gone if it is silent, and does not answer
 * on a second connection either, while another broker does. See "Silence" in clients/DESIGN.md.
 */
export class Liveness {
  readonly #url: string
  readonly #others: readonly string[]
  readonly #probe: Probe
  readonly #onGone: () => void
  readonly #waiters = new Set<Waiter>()
  #isTicking = false
  #silentTicks = 0
  /** Whether the other brokers have been asked during this silence, and whether one has answered. */
  #comparison: 'none' | 'asked' | 'answered' = 'none'
  #lastProbe = { tookMs: 0, answeredAtMs: 0 }

  constructor(url: string, urls: readonly string[], probe: Probe, onGone: () => void) {
    this.#url = url
    this.#others = urls.filter((each) => each !== url)
    this.#probe = probe
    this.#onGone = onGone
  }

  /** Returns the function to call when the wait is over. */
  watch(waiter: Waiter): () => void {
    this.#waiters.add(waiter)
    if (!this.#isTicking && this.#others.length > 0) this.#scheduleTick()
    return () => void this.#waiters.delete(waiter)
  }

  /** Call it when anything arrives from the broker. */
  heard(): void {
    this.#silentTicks = 0
    this.#comparison = 'none'
  }

  #scheduleTick(): void {
    this.#isTicking = true
    // In Node, the timer must not keep the process alive after its last request.
    const timer = setTimeout(() => this.#tick(), TICK_MS) as unknown as { unref?(): void }
    timer.unref?.()
  }

  #tick(): void {
    this.#isTicking = false
    if (this.#waiters.size === 0) return this.heard()
    this.#scheduleTick()
    const ticks = ++this.#silentTicks
    if (this.#comparison === 'answered') this.#giveUp()
    else if (ticks === PING_TICKS) [...this.#waiters].find(({ ping }) => ping !== undefined)?.ping?.()
    else if (ticks >= PROBE_TICKS && (ticks - PROBE_TICKS) % this.#answerTicks === 0) {
      void this.#probeBroker()
      if (ticks > PROBE_TICKS) for (const url of this.#others) void this.#compareWith(url)
    }
  }

  get #answerTicks(): number {
    const { tookMs, answeredAtMs } = this.#lastProbe
    const isRecent = performance.now() - answeredAtMs < SLOWNESS_MS
    return Math.max(ANSWER_TICKS, isRecent ? Math.floor((2 * tookMs) / TICK_MS) : 0)
  }

  async #probeBroker(): Promise<void> {
    const startedAtMs = performance.now()
    if (!(await this.#probe(this.#url, PROBE_TIMEOUT_MS))) return
    const answeredAtMs = performance.now()
    const tookMs = answeredAtMs - startedAtMs
    // Of two probes that have overlapped, the slower one counts.
    if (startedAtMs > this.#lastProbe.answeredAtMs || tookMs > this.#lastProbe.tookMs)
      this.#lastProbe = { tookMs, answeredAtMs }
    this.heard()
  }

  async #compareWith(url: string): Promise<void> {
    this.#comparison = 'asked'
    if ((await this.#probe(url, PROBE_TIMEOUT_MS)) && this.#comparison === 'asked')
      this.#comparison = 'answered'
  }

  #giveUp(): void {
    const waiters = [...this.#waiters]
    this.#waiters.clear()
    this.heard()
    this.#onGone()
    for (const { abandon } of waiters) abandon()
  }
}
