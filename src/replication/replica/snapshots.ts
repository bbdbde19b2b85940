import type { Moment, PaxosEvent } from '../../consensus/paxos/effects.ts'
import { encodeRows } from '../storage/index/checkpoint-rows.ts'
import type { LogStore } from '../storage/log-store.ts'
import type { Loop, LoopTask } from './loop.ts'
import type { Row } from './state-machine.ts'

type Checkpointed = Extract<PaxosEvent, { kind: 'checkpointed' }>

/** No snapshot starts while this many bytes wait for the disk, because its parts are all written at once. */
const PENDING_BYTES_MAX = 32 * 1024 * 1024
const POLL_MS = 10

const ROWS_PER_TURN = 2_000

interface Job {
  readonly owner: object
  /** The job's work, in pieces. The loop runs one piece per turn. */
  readonly steps: Iterator<void>
  isWaitingForDisk: boolean
}

/**
 * Encodes the state machine snapshots of all groups on a broker: one at a time, and one part per turn. A table of
 * 100,000 keys takes almost a second and 10 MB of journal, and many partitions often reach a checkpoint together.
 */
export class Snapshots implements LoopTask {
  readonly #store: Pick<LogStore, 'usage'>
  readonly #loop: Pick<Loop, 'wake'>
  readonly #partBytesMax: number | undefined
  #waiting: Job[] = []

  constructor(store: Pick<LogStore, 'usage'>, loop: Pick<Loop, 'wake'>, partBytesMax?: number) {
    this.#partBytesMax = partBytesMax
    this.#store = store
    this.#loop = loop
  }

  /** Queues the encoding of a checkpoint. `rows` is read later and must not change. Results are delivered in the order of the calls. */
  take(
    owner: object,
    { rows, ...mark }: Omit<Checkpointed, 'kind' | 'parts'> & { readonly rows: Iterable<Row> },
    deliver: (event: Checkpointed) => void,
  ): void {
    const steps = collect(encodeRows(rows, this.#partBytesMax), (parts) =>
      deliver({ kind: 'checkpointed', ...mark, parts }),
    )
    this.#add({ owner, steps, isWaitingForDisk: true })
  }

  /** Iterates over the rows in the background and discards them. Used to compute a state checksum without a checkpoint. */
  read(owner: object, rows: Iterable<Row>): void {
    this.#add({ owner, steps: passOver(rows), isWaitingForDisk: false })
  }

  #add(job: Job): void {
    this.#waiting.push(job)
    this.#loop.wake(this)
  }

  /** Cancels the owner's pending snapshots. Call this when its replica has stopped or was reset to a later checkpoint. */
  drop(owner: object): void {
    this.#waiting = this.#waiting.filter((job) => job.owner !== owner)
  }

  takeTurn({ nowMs }: Moment): number | undefined {
    const [oldest] = this.#waiting
    if (oldest === undefined) return undefined
    if (oldest.isWaitingForDisk && this.#store.usage().pendingBytes > PENDING_BYTES_MAX)
      return nowMs + POLL_MS
    oldest.isWaitingForDisk = false
    // Remove a finished job only if it is still queued: a step can stop the replica, which drops its jobs.
    if (oldest.steps.next().done === true && this.#waiting[0] === oldest) this.#waiting.shift()
    if (this.#waiting.length > 0) this.#loop.wake(this)
    return undefined
  }

  offerProposals(): undefined {}
}

function* collect(parts: Iterable<Uint8Array>, done: (parts: Uint8Array[]) => void): Generator<void> {
  const all: Uint8Array[] = []
  for (const part of parts) {
    all.push(part)
    yield
  }
  done(all)
}

function* passOver(rows: Iterable<Row>): Generator<void> {
  let count = 0
  for (const _ of rows) if (++count % ROWS_PER_TURN === 0) yield
}
