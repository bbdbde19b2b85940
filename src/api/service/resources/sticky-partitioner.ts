import type { Topic } from '../../../base/topic.ts'

/** How long concurrent requests without a key share one partition. Under load, dozens arrive within this time. */
const STICKY_MS = 4

/**
 * Chooses the partition for records without a key. Concurrent requests within a few milliseconds get the same partition, so they share log
 * entries, messages and fsyncs. Sequential requests rotate through all partitions. Each topic has its own rotation: with a shared one, a
 * producer that alternates between two topics would skip partitions.
 */
export class StickyPartitioner {
  readonly #isIdle: () => boolean
  readonly #afterWindow: (run: () => void) => void
  readonly #turns = new WeakMap<Topic, { count: number; window: number }>()
  #window = 0
  #isWindowOpen = false

  /** `isIdle` returns true if no other request is being stored. */
  constructor(
    isIdle: () => boolean,
    afterWindow: (run: () => void) => void = (run) => setTimeout(run, STICKY_MS).unref(),
  ) {
    this.#isIdle = isIdle
    this.#afterWindow = afterWindow
  }

  next(topic: Topic): number {
    if (!this.#isWindowOpen) {
      this.#isWindowOpen = true
      this.#afterWindow(() => (this.#isWindowOpen = false))
      this.#window++
    }
    let turn = this.#turns.get(topic)
    if (turn === undefined) this.#turns.set(topic, (turn = { count: this.#window, window: this.#window }))
    else if (turn.window !== this.#window || this.#isIdle()) turn.count++
    turn.window = this.#window
    return turn.count % topic.partitions.length
  }
}
