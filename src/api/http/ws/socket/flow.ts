import { invariant } from '../../../../base/invariant.ts'
import type { StageTime } from '../../../../base/observability/stages.ts'
import type { CommittedBatch } from '../../../../services/log/port/record.ts'
import { creditBytesOf, granted, recordsAllowed, spent, type Credit } from '../../../service/read/credit.ts'
import { firstRecords, type Chunk } from '../../../service/read/chunk.ts'
import type { EndReason } from '../../../service/read/end.ts'
import { READER_SCHEDULER } from '../../../service/read/scheduler.ts'
import type { TopicSubscription } from '../../../service/read/subscription.ts'
import type { WebSocketConnection } from './connection.ts'

export interface FlowOptions {
  readonly subscription: Pick<TopicSubscription, 'next' | 'stop' | 'endReason'>
  readonly connection: WebSocketConnection
  /** The records and bytes that the client initially allows the broker to send. If undefined, only socket backpressure applies. */
  readonly credit: Credit | undefined
  /** Encodes records as complete frames. Called once for each chunk that is sent, in order. */
  readonly encode: (chunk: Chunk) => readonly Buffer[]
  /** Called when a read fails. It either repairs the subscription so that reading can continue, or rethrows the error. */
  readonly recover?: (error: unknown) => void
  /** Called when all records have been sent. After `closed`, the flow goes on if the topic is reopened. */
  readonly onEnd: (reason: EndReason) => void
  /** Records the time spent on scheduling and encoding. */
  readonly fanOut: StageTime
}

/**
 * Sends records from the log to one subscription, limited by the client's flow-control credit and by socket backpressure. It reads one
 * chunk ahead, so that heartbeats can report lag even to a subscriber without credit.
 */
export class Flow {
  readonly #options: FlowOptions
  #credit: Credit | undefined
  /** The number of this subscription's socket writes that have not been passed to the operating system yet. */
  #inFlightCount = 0
  #isStopped = false
  #wake: (() => void) | undefined

  constructor(options: FlowOptions) {
    this.#options = options
    this.#credit = options.credit
  }

  get credit(): Credit | undefined {
    return this.#credit
  }

  grant(grant: Credit): void {
    invariant(this.#credit !== undefined, 'Only a flow with credit receives grants.')
    this.#credit = granted(this.#credit, grant)
    this.#wakeUp()
  }

  /** Sends records until stopped, or until the socket closes or the subscription ends. Rejects if the subscription fails. */
  async run(): Promise<void> {
    const { subscription, recover } = this.#options
    try {
      for (;;) {
        let chunk: Chunk | undefined
        try {
          chunk = await subscription.next()
        } catch (error) {
          if (recover === undefined) throw error
          recover(error)
          continue
        }
        if (chunk === undefined) {
          const reason = subscription.endReason
          if (reason !== undefined) this.#options.onEnd(reason)
          if (reason === 'closed') continue
          return
        }
        for (let rest: Chunk | undefined = chunk; rest !== undefined;) {
          const part: Chunk | undefined = await this.#allowed(rest)
          if (part === undefined || !(await this.#send(part))) return
          rest = part === rest ? undefined : { ...rest, fromOffset: part.nextOffset }
        }
      }
    } finally {
      this.stop()
    }
  }

  stop(): void {
    this.#isStopped = true
    this.#options.subscription.stop()
    this.#wakeUp()
  }

  /** Waits for credit, and returns the prefix of the chunk that it covers. Returns undefined when stopped. */
  async #allowed(chunk: Chunk): Promise<Chunk | undefined> {
    if (this.#credit === undefined) return chunk
    const sizesBytes = sizesOf(chunk)
    while (!this.#isStopped) {
      const count = recordsAllowed(this.#credit, sizesBytes, this.#inFlightCount === 0)
      if (count === sizesBytes.length) return chunk
      if (count > 0) return firstRecords(chunk, count)
      await new Promise<void>((resolve) => (this.#wake = resolve))
    }
    return undefined
  }

  /** Writes the chunk's records once the socket has buffer space. Returns false if sending was stopped or the connection is closed. */
  async #send(chunk: Chunk): Promise<boolean> {
    const { connection, encode } = this.#options
    const readAtMs = performance.now()
    const scheduled = READER_SCHEDULER.enter(chunk.byteLength, connection.account.turn)
    if (scheduled !== undefined) await scheduled
    const waitedMs = performance.now() - readAtMs
    // Check again after each wait: a drain wakes all of the connection's subscriptions, and another may have refilled the buffer.
    for (let ready = connection.readyForData(); ready !== undefined; ready = connection.readyForData()) {
      if (this.#isStopped || !connection.isOpen) return false
      await ready
    }
    if (this.#isStopped || !connection.isOpen) return false
    // Restart the clock, so that the fan-out latency metric excludes the wait for the client.
    const readyAtMs = performance.now()
    if (this.#credit === undefined) {
      connection.writeRecords(encode(chunk))
    } else {
      const sizesBytes = sizesOf(chunk)
      this.#credit = spent(this.#credit, sizesBytes)
      this.#inFlightCount++
      // Exempt one reply frame per record from the rate limit, because the client may send a `credit` frame for each.
      connection.pace.expect(sizesBytes.length)
      connection.writeRecords(encode(chunk), () => {
        this.#inFlightCount--
        if (this.#inFlightCount === 0) this.#wakeUp()
      })
    }
    this.#options.fanOut(waitedMs + performance.now() - readyAtMs)
    const ready = connection.ready()
    if (ready !== undefined) await ready
    return !this.#isStopped
  }

  #wakeUp(): void {
    const wake = this.#wake
    this.#wake = undefined
    wake?.()
  }
}

const sizes = new WeakMap<CommittedBatch, readonly number[]>()

/** How many bytes of flow-control credit each record of the chunk uses. Computed once per batch for all readers. */
function sizesOf({ batches, fromOffset, nextOffset }: Chunk): readonly number[] {
  const [first] = batches
  const isOneWhole = batches.length === 1 && first!.baseOffset >= fromOffset && first!.endOffset <= nextOffset
  if (isOneWhole) return sizesOfBatch(first!)
  return batches.flatMap((batch) =>
    sizesOfBatch(batch).slice(batch.indexAt(fromOffset), batch.indexAt(nextOffset)),
  )
}

function sizesOfBatch(batch: CommittedBatch): readonly number[] {
  let known = sizes.get(batch)
  if (known === undefined) sizes.set(batch, (known = batch.records.map(creditBytesOf)))
  return known
}
