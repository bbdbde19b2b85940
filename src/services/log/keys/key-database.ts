import {
  scanPages,
  type DerivedDatabase,
  type KeyValue,
  type Scan,
  type WriteOperation,
} from '../../../replication/storage/key-value.ts'
import {
  HEAD_ROWS,
  headRowKey,
  headOf,
  putHead,
  putKey,
  recordOffsetOf,
  rowsOfGeneration,
  WRITE_ROWS,
  writeKey,
  writeNumberOf,
  type GenerationHead,
} from './rows.ts'

/** Rows per step of a deletion or a verification. */
const PAGE_ROWS = 2_000
/** The fewest deleted rows that trigger a LevelDB compaction. It also flushes the write buffer, which does not pay off for fewer. */
const COMPACTED_ROWS_MIN = 10_000

/** The open database of all key indexes of a broker. After any error, the caller must destroy it. Writes must not overlap. */
export class KeyDatabase {
  /** The stored indexes that were in use when the broker stopped, by Paxos group. Each stays here until its replica takes it over. */
  readonly unclaimed = new Map<number, GenerationHead>()
  readonly #rows: KeyValue
  /** The obsolete generations (builds of an index) to delete, each with the database key at which its deletion continues. */
  readonly #garbage: { readonly head: GenerationHead; from?: Uint8Array }[] = []
  #lastWrite: number
  #lastGeneration = 0

  private constructor(rows: KeyValue, lastWrite: number) {
    this.#rows = rows
    this.#lastWrite = lastWrite
  }

  /**
   * Opens the database, and throws if LevelDB has lost a write but kept later ones. To detect that, write N adds a marker row N and deletes
   * marker N-1, so such a loss leaves two markers. Losing only the last writes is harmless: their records are indexed again.
   */
  static async open(files: DerivedDatabase): Promise<KeyDatabase> {
    const rows = await files.open()
    const writes = await rows.scan({ ...WRITE_ROWS, countMax: 2 })
    const heads: GenerationHead[] = []
    for await (const page of scanPages(rows, { ...HEAD_ROWS, countMax: PAGE_ROWS }))
      heads.push(...page.map(headOf))
    if (writes.length > 1 || (writes.length === 0 && heads.length > 0))
      throw new Error('The database has lost writes.')
    if (writes.length === 0) {
      await rows.batch([putKey(writeKey(0))], { sync: true })
      // Flush marker row 0, which serves to detect lost writes, to a LevelDB table file. If it were lost together with the first write,
      // which deletes it, no leftover marker would reveal the loss.
      await rows.compact(WRITE_ROWS)
    }
    const database = new KeyDatabase(rows, writes[0] === undefined ? 0 : writeNumberOf(writes[0]))
    for (const head of heads) {
      database.#lastGeneration = head.generation
      const superseded = head.isServing ? database.unclaimed.get(head.group) : head
      if (superseded !== undefined) database.drop(superseded)
      if (head.isServing) database.unclaimed.set(head.group, head)
    }
    return database
  }

  get hasGarbage(): boolean {
    return this.#garbage.length > 0
  }

  newGeneration(): number {
    return ++this.#lastGeneration
  }

  /** Writes atomically, without a sync. It appends its own operations to `operations`. */
  write(operations: WriteOperation[]): Promise<void> {
    operations.push({ type: 'del', key: writeKey(this.#lastWrite) }, putKey(writeKey(++this.#lastWrite)))
    return this.#rows.batch(operations, { sync: false })
  }

  /** The offsets in a range of record rows. */
  async offsets(scan: Scan): Promise<number[]> {
    return (await this.#rows.scan(scan)).map(recordOffsetOf)
  }

  /** Queues a generation (one build of an index) for deletion. No reader may use it from now on. */
  drop(head: GenerationHead): void {
    this.#garbage.push({ head })
  }

  /** Deletes one page of the rows that `drop` has queued for deletion. */
  async sweep(): Promise<void> {
    const [first] = this.#garbage
    if (first === undefined) return
    const { head } = first
    const range = rowsOfGeneration(head.generation)
    const page = await this.#rows.scan({ ...range, from: first.from ?? range.from, countMax: PAGE_ROWS })
    const isLast = page.length < PAGE_ROWS
    await this.write([
      ...page.map(({ key }) => ({ type: 'del', key }) as const),
      // Until its last row is gone, mark the generation as not serving, so that a restart does not use a partly deleted index.
      isLast ? { type: 'del', key: headRowKey(head.generation) } : putHead({ ...head, isServing: false }),
    ])
    if (!isLast) return void (first.from = page.at(-1)!.key)
    this.#garbage.shift()
    if (head.rowCount >= COMPACTED_ROWS_MIN) await this.#rows.compact(range)
  }

  /** Checks one page of rows in each step. Throws if a row is damaged or missing, so stop it when the generation is dropped. */
  async *verify({ generation, untilOffset, rowCount }: GenerationHead): AsyncGenerator<void, void> {
    let count = 0
    for await (const page of scanPages(this.#rows, {
      ...rowsOfGeneration(generation),
      countMax: PAGE_ROWS,
    })) {
      for (const row of page) if (recordOffsetOf(row) < untilOffset) count++
      yield
    }
    if (count !== rowCount) throw new Error(`A partition has ${count} rows instead of ${rowCount}.`)
  }
}
