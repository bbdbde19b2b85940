import { asBuffer } from '../../../base/codec/bytes.ts'
import { fromBytes, toBytes, type Layout } from '../../../base/codec/layout.ts'
import type { StoredState } from '../../../replication/replica/row-machine.ts'
import { Table } from '../../../replication/replica/table.ts'

/** How the states of a table are stored as rows. */
interface StateCodec<State> {
  /** The first byte of each row's key. It is stored on disk: do not change it. */
  readonly prefix: number
  readonly layout: Layout<State>
  /** The slot that wrote the state. It restores the eviction order. */
  slotOf(state: State): number
}

/** States by id, least recently written first. A full table evicts the first one, which depends only on the log. */
export class StateTable<State> extends Table<string, State> {
  readonly #sizeMax: number

  constructor(stored: StoredState, sizeMax: number, { prefix, layout, slotOf }: StateCodec<State>) {
    super(stored, {
      tag: prefix,
      keyBytes: (id) => Buffer.from(id),
      encode: (state) => toBytes(layout, state),
      decode: ({ key, value }) => [asBuffer(key).toString('utf8', 1), fromBytes(layout, value!)],
      compare: (a, b) => slotOf(a) - slotOf(b),
    })
    this.#sizeMax = sizeMax
  }

  override set(id: string, state: State): void {
    this.entries.delete(id)
    while (this.entries.size >= this.#sizeMax) this.delete(this.nextToEvict())
    super.set(id, state)
  }

  protected nextToEvict(): string {
    return this.oldestKey()!
  }
}
