import { isLeaderless, SynodError } from '../../base/errors.ts'
import type { Clock } from '../../base/time/clock.ts'
import { Waiters } from '../../base/time/waiters.ts'
import { ANONYMOUS_GROUP, type Holder } from '../../base/pools/holder.ts'
import type { GroupId } from '../../base/ids.ts'
import { isScan, type ReadBounds, type ReadRequest, type ReadResult } from './port/log.ts'

/** How long one shared read waits at the leader. */
const WAIT_MS = 20_000
/** The time allowed for finding a leader. A long poll that reports no leader later than this has lost one midway, and is retried. */
const SEARCH_MS = 5_000
/** How often a reader polls while the link has no capacity for waiting reads. */
const POLL_MS = 1_000
/** Waiting reads count as anonymous callers, so they are the first to be evicted when the link to the leader is full. */
const WAITING_READERS: Holder = { group: ANONYMOUS_GROUP, caller: 'waiting readers', isAdmin: false }

type Remote = (request: ReadRequest) => Promise<ReadResult>

interface SharedRead {
  readonly abort: AbortController
  readerCount: number
  result: ReadResult | undefined
}

/**
 * Lets all readers that wait at one offset of a partition share a single long poll at its leader, which is cancelled when the last of them
 * leaves. Filtered and backward reads are never shared, because their results differ between readers.
 */
export class SharedWaits {
  readonly #clock: Clock
  readonly #remote: Remote
  readonly #reads = new Map<string, SharedRead>()
  readonly #readers = new Waiters<SharedRead | 'pause'>()

  constructor(clock: Clock, remote: Remote) {
    this.#clock = clock
    this.#remote = remote
  }

  async read(group: GroupId, request: ReadRequest): Promise<ReadResult> {
    const { waitMs, signal, fromOffset, freshness, isFollowing } = request
    const readNow = () => this.#remote({ ...request, waitMs: 0, signal: undefined })
    if (waitMs === 0 || isScan(request)) return readNow()
    const endMs = this.#clock.nowMs() + waitMs
    const leftMs = () => (signal?.aborted === true ? 0 : endMs - this.#clock.nowMs())
    // Read once without waiting before joining the shared long poll, which may have begun before this request and have lower limits. Only a
    // subscription without a `freshness` requirement skips this.
    let result: ReadResult =
      isFollowing === true && freshness === undefined
        ? { batches: [], nextOffset: fromOffset, logStart: 0, highWatermark: fromOffset }
        : await readNow()
    while (result.nextOffset <= fromOffset && leftMs() > 0) {
      try {
        result = within(request, (await this.#join(group, request, leftMs())) ?? result)
      } catch (error) {
        if (!(error instanceof SynodError) || error.code !== 'overloaded') throw error
        result = await readNow()
        if (result.nextOffset <= fromOffset)
          await this.#readers.next('pause', Math.min(POLL_MS, leftMs()), this.#clock, signal)
      }
    }
    return result
  }

  /** Waits for the shared read at this offset, starting it if needed. Undefined on a timeout or abort, or if it must be restarted. */
  async #join(group: GroupId, request: ReadRequest, waitMs: number): Promise<ReadResult | undefined> {
    const key = `${group} ${request.fromOffset} ${request.isUncommitted === true} ${request.kafkaCodecMax}`
    const shared = this.#reads.get(key) ?? this.#start(key, request)
    shared.readerCount++
    try {
      await this.#readers.next(shared, waitMs, this.#clock, request.signal)
      return shared.result
    } finally {
      // The last reader cancels the shared read. Passing `null` as the reason avoids building an exception with a stack trace.
      if (--shared.readerCount === 0 && this.#forget(key, shared)) shared.abort.abort(null)
    }
  }

  #start(key: string, request: ReadRequest): SharedRead {
    const shared: SharedRead = { abort: new AbortController(), readerCount: 0, result: undefined }
    this.#reads.set(key, shared)
    const startedMs = this.#clock.nowMs()
    const own = {
      waitMs: WAIT_MS,
      signal: shared.abort.signal,
      freshness: undefined,
      holder: WAITING_READERS,
    }
    this.#remote({ ...request, ...own }).then(
      (result) => {
        this.#forget(key, shared)
        shared.result = result
        this.#readers.wake(shared)
      },
      (error: unknown) => {
        this.#forget(key, shared)
        // If a long read fails for lack of a leader, let its readers retry: it may only have run out of time after a leader change.
        if (isLeaderless(error) && this.#clock.nowMs() - startedMs > SEARCH_MS) this.#readers.wake(shared)
        else this.#readers.reject(shared, error as Error)
      },
    )
    return shared
  }

  #forget(key: string, shared: SharedRead): boolean {
    return this.#reads.get(key) === shared && this.#reads.delete(key)
  }
}

/** Ends the result after the batch that reaches a limit of this reader. */
function within({ fromOffset, recordsMax, bytesMax }: ReadBounds, result: ReadResult): ReadResult {
  let bytes = 0
  const last = result.batches.findIndex(
    (batch) => (bytes += batch.byteLength) >= bytesMax || batch.endOffset - fromOffset >= recordsMax,
  )
  if (last === -1 || last === result.batches.length - 1) return result
  return {
    ...result,
    batches: result.batches.slice(0, last + 1),
    nextOffset: result.batches[last]!.endOffset,
  }
}
