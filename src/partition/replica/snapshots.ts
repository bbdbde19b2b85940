import type { Moment, PaxosEvent } from '../../paxos/effects.ts'
import { encodeRows } from '../../storage/index/checkpoint-rows.ts'
import type { LogStore } from '../../storage/log-store.ts'
import type { Slot } from '../../types/ids.ts'
import type { Loop, TurnTaker } from './loop.ts'
import type { Row } from './state-machine.ts'

type Checkpointed = Extract<PaxosEvent, { kind: 'checkpointed' }>

/** No table is begun while so much waits for the disk: its parts are written together. */
const PENDING_BYTES_MAX = 32 * 1024 * 1024
const LOOK_AGAIN_MS = 10

interface Snapshot {
  /** Whose machine it was. */
  readonly owner: object
  readonly told: Checkpointed & { readonly parts: Uint8Array[] }
  readonly rest: Iterator<Uint8Array>
  readonly tell: (whole: Checkpointed) => void
}

/**
 * What state machines were at their marks, of all groups of a broker. A table of a hundred thousand keys takes most of a second to
 * encode and 10 MB of the journal, all replicas of a partition reach a mark at once, and often all partitions of a topic. So one
 * table is encoded after the other, one part in a turn, at the pace of the disk.
 */
export class Snapshots implements TurnTaker {
  readonly #store: Pick<LogStore, 'usage'>
  readonly #loop: Pick<Loop, 'wake'>
  #waiting: Snapshot[] = []

  constructor(store: Pick<LogStore, 'usage'>, loop: Pick<Loop, 'wake'>) {
    this.#store = store
    this.#loop = loop
  }

  /** `rows` as of now, though they are read later. `tell` is called in a later turn, in the order of the marks. */
  take(
    owner: object,
    mark: { readonly slot: Slot; readonly machine: Checkpointed['machine']; readonly rows: Iterable<Row> },
    tell: (whole: Checkpointed) => void,
  ): void {
    const { slot, machine, rows } = mark
    const rest = encodeRows(rows)[Symbol.iterator]()
    this.#waiting.push({ owner, told: { kind: 'checkpointed', slot, machine, parts: [] }, rest, tell })
    this.#loop.wake(this)
  }

  /** The owner has stopped, or goes on from a checkpoint beyond all of its marks. */
  drop(owner: object): void {
    this.#waiting = this.#waiting.filter((snapshot) => snapshot.owner !== owner)
  }

  takeTurn({ nowMs }: Moment): number | undefined {
    const [oldest] = this.#waiting
    if (oldest === undefined) return undefined
    const { told, rest, tell } = oldest
    if (told.parts.length === 0 && this.#store.usage().pendingBytes > PENDING_BYTES_MAX)
      return nowMs + LOOK_AGAIN_MS
    const part = rest.next()
    if (part.done !== true) told.parts.push(part.value)
    else {
      this.#waiting.shift()
      tell(told)
    }
    if (this.#waiting.length > 0) this.#loop.wake(this)
    return undefined
  }

  /** It has none. */
  offerProposals(): undefined {}
}
