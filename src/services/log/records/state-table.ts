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
  /** The first id, if it is known. `#cursor` has passed no other entry that still exists. */
  #oldest: string | undefined
  #cursor: Iterator<string, undefined> | undefined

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
    if (this.entries.delete(id)) this.#noteRemoval(id)
    while (this.entries.size >= this.#sizeMax) this.delete(this.nextToEvict())
    super.set(id, state)
  }

  override delete(id: string): void {
    this.#noteRemoval(id)
    super.delete(id)
  }

  protected nextToEvict(): string {
    return this.oldest()!
  }

  /**
   * The id of the least recently written state. V8 leaves a hole for each deleted entry of a map, and a new iterator skips them one by
   * one. In a full table of 100,000 states that takes 50 µs, so this method continues with its previous iterator.
   */
  protected oldest(): string | undefined {
    if (this.entries.size > 0) this.#oldest ??= (this.#cursor ??= this.entries.keys()).next().value
    return this.#oldest
  }

  #noteRemoval(id: string): void {
    if (id === this.#oldest) this.#oldest = undefined
    // An iterator that does not advance would keep all earlier versions of the map in memory.
    else this.#cursor = undefined
  }
}
