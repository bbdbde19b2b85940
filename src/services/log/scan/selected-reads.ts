import { SynodError } from '../../../base/errors.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { Timers } from '../../../base/time/clock.ts'
import type { Freshness, ReadRequest, ReadResult } from '../port/log.ts'
import { matcherOf, SCAN_LIMITS, type Selection } from '../port/selection.ts'
import { KEY_LINGER_MS, KeyWatch, type KeyReader, type WatchResources } from './key-watch.ts'
import { RecordScan, type ScanRequest, type ScanParts } from './scan.ts'
import { SCAN_STEP } from './scanner.ts'

interface Parts extends ScanParts {
  /** A plain read, or a scan at a replica. */
  readonly log: { read(request: ReadRequest & ScanRequest): Promise<ReadResult> }
  readonly timers: Timers
}

type SelectedRequest = ReadRequest & { readonly selection: Selection }

/**
 * Lets reads with a selection (keys or a filter) wait for new records. Existing records are scanned at a replica, so that only matches
 * cross the network. New records are fetched once, unfiltered, and matched at this broker for all waiting readers.
 */
export class SelectedReads {
  readonly parts: Parts
  readonly #commons: WatchResources
  readonly #watches = new Map<GroupId, KeyWatch>()
  #stopError: SynodError | undefined

  constructor(parts: Parts, seed: number) {
    this.parts = parts
    this.#commons = { timers: parts.timers, seed, idleKeyCount: 0 }
  }

  /** The request must have a selection. */
  read(request: ReadRequest): Promise<ReadResult> {
    const isLive = request.isFollowing === true || request.waitMs > 0
    if (!isLive || request.isBackward === true) return this.parts.log.read({ ...request, waitMs: 0 })
    return new SelectedRead(this, request as SelectedRequest).run()
  }

  /** The partition's `KeyWatch`, which wakes readers when their keys get records. If none runs, starts one after the read `start`. */
  watchOf({ topic, partition }: ReadRequest, start?: ReadResult): KeyWatch | undefined {
    const { group } = topic.partitions[partition]!
    const running = this.#watches.get(group)
    if (running?.isEnded === false) return running
    if (start === undefined) return undefined
    if (this.#stopError !== undefined) throw this.#stopError
    const watch = new KeyWatch(this.#commons, start, async (fromOffset, signal) => {
      const wait = { waitMs: KEY_LINGER_MS, signal, isFollowing: true }
      const read = await this.parts.log.read({ topic, partition, fromOffset, ...SCAN_STEP, ...wait })
      // Throttle while catching up, because reads from the cache never yield to the event loop.
      if (read.nextOffset < read.highWatermark) await this.parts.pace?.(SCAN_STEP.bytesMax / 2, 'key watches')
      return read
    })
    this.#watches.set(group, watch)
    void watch.ended.then(() => this.#watches.get(group) === watch && this.#watches.delete(group))
    return watch
  }

  /** Stops the partition's `KeyWatch` after a recovery or restore, as it would skip records at reused offsets. Its readers retry. */
  forget(group: GroupId): void {
    const error = new SynodError('replica-behind', 'The partition has begun a new term.', {
      retryAfterMs: 100,
    })
    this.#watches.get(group)?.stop(error)
  }

  stop(): void {
    this.#stopError ??= new SynodError('draining', 'The broker is shutting down.')
    for (const watch of this.#watches.values()) watch.stop(this.#stopError)
  }
}

/** One read. It takes steps until it has a match, its time is up, or it has scanned enough. */
class SelectedRead {
  readonly #owner: SelectedReads
  readonly #request: SelectedRequest
  readonly #endMs: number
  readonly #scanBytesMax: number
  readonly #isByKeys: boolean
  readonly #scanned = { records: 0, bytes: 0 }
  #position: number
  /** Remembered here, because a shared wait that times out does not report the log start. */
  #logStart = 0
  /** The result of the latest step. */
  #latest: ReadResult | undefined
  #entered: { readonly watch: KeyWatch; readonly reader: KeyReader } | undefined

  constructor(owner: SelectedReads, request: SelectedRequest) {
    this.#owner = owner
    this.#request = request
    this.#endMs = owner.parts.nowMs() + request.waitMs
    this.#scanBytesMax = Math.min(request.scanBytesMax ?? Infinity, SCAN_LIMITS.bytes)
    this.#isByKeys = matcherOf(request.selection).isByKeys
    this.#position = request.fromOffset
  }

  async run(): Promise<ReadResult> {
    const { untilOffset = Infinity, isFollowing, fromOffset } = this.#request
    try {
      do {
        const read = await (this.#isByKeys ? this.#stepByKeys() : this.#stepByScanning())
        this.#position = Math.max(this.#position, Math.min(read.nextOffset, untilOffset))
        this.#scanned.records += read.scanned?.records ?? 0
        this.#scanned.bytes += read.scanned?.bytes ?? 0
        this.#logStart = Math.max(this.#logStart, read.logStart)
        this.#latest = read
      } while (this.#goesOn(this.#latest) && this.#position < untilOffset)
    } catch (error) {
      // A subscriber gets the error on its next read. Return the progress so far, so that it need not scan that range again.
      if (isFollowing !== true || this.#latest === undefined || this.#position === fromOffset) throw error
    } finally {
      this.#entered?.watch.leave(this.#entered.reader, this.#request.selection)
    }
    const [nextOffset, logStart] = [this.#position, this.#logStart]
    const highWatermark = Math.max(nextOffset, this.#latest.highWatermark)
    return { ...this.#latest, nextOffset, logStart, highWatermark, scanned: this.#scanned }
  }

  #goesOn({ batches, scanned, nextOffset, highWatermark }: ReadResult): boolean {
    if (batches.length > 0 || this.#leftMs <= 0 || this.#scanned.bytes >= this.#scanBytesMax) return false
    // Continue unless the last scan hit its time limit. It did if it stopped before the high watermark although it had covered
    // `bytesInAnyTime`, the amount from which that limit applies.
    return nextOffset >= highWatermark || (scanned?.bytes ?? 0) < SCAN_LIMITS.bytesInAnyTime
  }

  get #leftMs(): number {
    return this.#request.signal?.aborted === true ? 0 : this.#endMs - this.#owner.parts.nowMs()
  }

  async #stepByScanning(): Promise<ReadResult> {
    if (this.#latest === undefined || this.#position < this.#latest.highWatermark)
      return this.#scanAtReplica()
    const { topic, partition, signal, holder } = this.#request
    const wait = { waitMs: Math.max(1, this.#leftMs), signal, holder, isFollowing: true }
    const read = await this.#owner.parts.log.read({
      topic,
      partition,
      fromOffset: this.#position,
      ...SCAN_STEP,
      ...wait,
    })
    const scan = new RecordScan(this.#rest(), this.#owner.parts)
    await scan.cover(read.batches, this.#within(read.nextOffset))
    return { ...read, ...scan.result() }
  }

  async #stepByKeys(): Promise<ReadResult> {
    const { isFollowing, freshness } = this.#request
    // Register with the key watch before scanning, so that it notes the records that arrive during the scan.
    this.#enter()
    // Scan at a replica first, as the key watch may lag. Only a subscriber without a freshness requirement can skip that.
    const needsFresh = this.#latest === undefined && (isFollowing !== true || freshness !== undefined)
    if (this.#entered === undefined || needsFresh) {
      const read = await this.#scanAtReplica()
      if (read.nextOffset >= read.highWatermark) this.#enter(read)
      return read
    }
    const { watch, reader } = this.#entered
    const knownFrom = watch.knownFrom(reader)
    if (this.#position < knownFrom) return this.#scanUpTo(knownFrom)
    const candidates = watch.offsetsFrom(reader, this.#position)
    if (candidates.length > 0) return this.#scanUpTo(watch.state.nextOffset, candidates)
    this.#latest = watch.state
    this.#position = Math.max(this.#position, this.#within(watch.state.nextOffset))
    const waits = this.#leftMs > 0 && this.#position < (this.#request.untilOffset ?? Infinity)
    return waits ? this.#waitForKeys(watch, reader) : watch.state
  }

  async #waitForKeys(watch: KeyWatch, reader: KeyReader): Promise<ReadResult> {
    const { read, offsets } = await watch
      .next(reader, this.#position, this.#leftMs, this.#request.signal, this.#request.untilOffset)
      .catch((error: unknown) => {
        if (
          watch.offsetsFrom(reader, this.#position).length === 0 &&
          watch.knownFrom(reader) <= this.#position
        )
          this.#position = Math.max(this.#position, this.#within(watch.state.nextOffset))
        throw error
      })
    if (offsets.length === 0) return { ...read, batches: [] }
    const scan = new RecordScan(this.#rest(), this.#owner.parts)
    const goal = this.#within(read.nextOffset)
    let at = 0
    for (const offset of offsets) {
      if (offset >= goal) break
      while (read.batches[at]!.endOffset <= offset) at++
      await scan.coverCandidate([read.batches[at]!], offset)
      if (scan.position <= offset) return { ...read, ...scan.result() }
    }
    return { ...read, ...scan.result(), nextOffset: goal }
  }

  #enter(start?: ReadResult): void {
    if (this.#entered !== undefined) return
    const watch = this.#owner.watchOf(this.#request, start)
    this.#entered = watch && { watch, reader: watch.enter(this.#request.selection) }
  }

  /** Scans up to `end`, at a replica that has all records up to there. The nearest replica may be behind the key watch. */
  #scanUpTo(end: number, candidates?: readonly number[]): Promise<ReadResult> {
    const freshness: Freshness = { consistency: 'local', afterOffset: end - 1 }
    return this.#scanAtReplica({ freshness, candidates, untilOffset: this.#within(end) })
  }

  /** Passes no abort signal, because a scan is short, and the reader must learn how far it got. */
  #scanAtReplica(more?: Partial<ReadRequest & ScanRequest>): Promise<ReadResult> {
    return this.#owner.parts.log.read({ ...this.#rest(), waitMs: 0, signal: undefined, ...more })
  }

  #rest(): SelectedRequest {
    const scanBytesMax = this.#scanBytesMax - this.#scanned.bytes
    return { ...this.#request, fromOffset: this.#position, scanBytesMax }
  }

  #within(offset: number): number {
    return Math.min(offset, this.#request.untilOffset ?? Infinity)
  }
}
