import { asBuffer } from '../../../base/codec/bytes.ts'
import type { Row } from '../../../replication/storage/log-store.ts'

/** How the states of a table are stored as rows. */
interface StateCodec<State> {
  /** The first byte of each row's key. It is stored on disk: do not change it. */
  readonly prefix: number
  encode(state: State): Buffer
  decode(value: Uint8Array | undefined): State
  /** The slot that wrote the state. It restores the eviction order. */
  slotOf(state: State): number
}

/** Immutable states by id. A full table evicts the least recently written one, which depends only on the log. */
export class StateTable<State> {
  /** Least recently written first. */
  protected readonly states = new Map<string, State>()
  readonly #changed = new Set<string>()
  readonly #sizeMax: number
  readonly #codec: StateCodec<State>

  constructor(sizeMax: number, codec: StateCodec<State>) {
    this.#sizeMax = sizeMax
    this.#codec = codec
  }

  get size(): number {
    return this.states.size
  }

  set(id: string, state: State): void {
    this.states.delete(id)
    while (this.states.size >= this.#sizeMax) this.delete(this.states.keys().next().value!)
    this.states.set(id, state)
    this.#changed.add(id)
  }

  delete(id: string): void {
    if (this.states.delete(id)) this.#changed.add(id)
  }

  /** The rows that changed since the last call. */
  takeRows(): Row[] {
    const rows = Array.from(this.#changed, (id) => this.#row(id, this.states.get(id)))
    this.#changed.clear()
    return rows
  }

  /** A snapshot in log order. Rows are encoded lazily, which is safe because states are immutable. */
  allRows(): Iterable<Row> {
    return this.#rows([...this.states.keys()], [...this.states.values()])
  }

  /** Replaces all states. Ignores the rows of other tables. */
  restore(rows: readonly Row[]): void {
    const codec = this.#codec
    this.states.clear()
    this.#changed.clear()
    const found = rows
      .filter(({ key }) => key[0] === codec.prefix)
      .map(({ key, value }) => ({ id: asBuffer(key).toString('utf8', 1), state: codec.decode(value) }))
      .sort((a, b) => codec.slotOf(a.state) - codec.slotOf(b.state))
    for (const { id, state } of found) this.states.set(id, state)
  }

  *#rows(ids: readonly string[], states: readonly State[]): Generator<Row> {
    for (const [index, id] of ids.entries()) yield this.#row(id, states[index])
  }

  #row(id: string, state: State | undefined): Row {
    const key = Buffer.concat([Buffer.of(this.#codec.prefix), Buffer.from(id)])
    return { key, value: state === undefined ? undefined : this.#codec.encode(state) }
  }
}
