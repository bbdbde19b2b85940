import type { Moment, PaxosEvent } from '../../consensus/paxos/effects.ts'
import { encodeRows } from '../storage/index/checkpoint-rows.ts'
import type { LogStore } from '../storage/log-store.ts'
import type { Loop, TurnTaker } from './loop.ts'
import type { Row } from './state-machine.ts'

type Checkpointed = Extract<PaxosEvent, { kind: 'checkpointed' }>

/** No snapshot starts while this many bytes wait for the disk, because its parts are all written at once. */
const PENDING_BYTES_MAX = 32 * 1024 * 1024
const POLL_MS = 10

interface Snapshot {
  readonly owner: object
  readonly event: Checkpointed & { readonly parts: Uint8Array[] }
  readonly rest: Iterator<Uint8Array>
  readonly deliver: (event: Checkpointed) => void
}

/**
 * Encodes the state machine snapshots of all groups on a broker: one at a time, and one part per turn. A table of
 * 100,000 keys takes almost a second and 10 MB of journal, and many partitions often reach a checkpoint together.
 */
export class Snapshots implements TurnTaker {
  readonly #store: Pick<LogStore, 'usage'>
  readonly #loop: Pick<Loop, 'wake'>
  readonly #partBytesMax: number | undefined
  #waiting: Snapshot[] = []

  constructor(store: Pick<LogStore, 'usage'>, loop: Pick<Loop, 'wake'>, partBytesMax?: number) {
    this.#partBytesMax = partBytesMax
    this.#store = store
    this.#loop = loop
  }

  /** `rows` is read later and must not change. `deliver` is called in a later turn, in the order of the calls. */
  take(
    owner: object,
    { rows, ...mark }: Omit<Checkpointed, 'kind' | 'parts'> & { readonly rows: Iterable<Row> },
    deliver: (event: Checkpointed) => void,
  ): void {
    const rest = encodeRows(rows, this.#partBytesMax)[Symbol.iterator]()
    this.#waiting.push({ owner, event: { kind: 'checkpointed', ...mark, parts: [] }, rest, deliver })
    this.#loop.wake(this)
  }

  /** Call this when the owner has stopped or was reset to a later checkpoint. */
  drop(owner: object): void {
    this.#waiting = this.#waiting.filter((snapshot) => snapshot.owner !== owner)
  }

  takeTurn({ nowMs }: Moment): number | undefined {
    const [oldest] = this.#waiting
    if (oldest === undefined) return undefined
    const { event, rest, deliver } = oldest
    if (event.parts.length === 0 && this.#store.usage().pendingBytes > PENDING_BYTES_MAX)
      return nowMs + POLL_MS
    const part = rest.next()
    if (part.done !== true) event.parts.push(part.value)
    else {
      this.#waiting.shift()
      deliver(event)
    }
    if (this.#waiting.length > 0) this.#loop.wake(this)
    return undefined
  }

  offerProposals(): undefined {}
}
