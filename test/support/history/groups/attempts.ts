import { RESULTS, type WorkedRecord, type WorkOperation } from './operation.ts'

/** One delivery of one record. See `WorkOperation` for the fields. */
export interface Attempt {
  readonly number: number
  readonly key: string
  readonly client: string
  readonly source: string
  readonly cause: string
  readonly result: WorkOperation['result']
  /** Orders the deliveries of a record: the fence in ordered mode, otherwise the number of the attempt. */
  readonly rank: number
  readonly askedMs: number
  readonly receivedMs: number
  readonly leaseEndMs: number
  readonly finishedMs: number
  readonly delayMs: number
  /** Infinity if the result was never confirmed. */
  readonly confirmedMs: number
}

/** The end of the time in which no other client may have the record. */
export function heldUntilMs(attempt: Pick<Attempt, 'leaseEndMs' | 'finishedMs'>): number {
  return Math.min(attempt.leaseEndMs, attempt.finishedMs)
}

export function wasDoneBy(attempts: readonly Attempt[], timeMs: number): boolean {
  return attempts.some(({ result, finishedMs }) => result === 'done' && finishedMs <= timeMs)
}

const ROW_LENGTH = 14
const CHUNK_ROWS = 1_024
const NO_ROW = -1

/** The attempts of one partition. Each takes 112 bytes outside the JavaScript heap, so that millions fit. */
export class Attempts {
  readonly #chunks: Float64Array[] = []
  /** By offset. Each row starts with the number of the previous row of its record. */
  readonly #lastRows: number[] = []
  readonly #texts: string[] = []
  readonly #textIds = new Map<string, number>()
  #rowCount = 0

  /** One more than the highest offset. */
  get end(): number {
    return this.#lastRows.length
  }

  add(work: WorkOperation, [, offset, number, key]: WorkedRecord): void {
    const index = this.#rowCount % CHUNK_ROWS
    if (index === 0) this.#chunks.push(new Float64Array(CHUNK_ROWS * ROW_LENGTH))
    while (this.end <= offset) this.#lastRows.push(NO_ROW)
    const row = [
      this.#lastRows[offset]!,
      number,
      this.#idOf(key),
      this.#idOf(work.client),
      this.#idOf(work.source),
      this.#idOf(work.cause),
      RESULTS.indexOf(work.result),
      work.fence ?? number,
      work.askedMs,
      work.receivedMs,
      work.leaseEndMs,
      work.finishedMs,
      work.delayMs ?? 0,
      work.confirmedMs ?? Infinity,
    ]
    this.#chunks.at(-1)!.set(row, index * ROW_LENGTH)
    this.#lastRows[offset] = this.#rowCount++
  }

  /** In the order in which clients received them. */
  of(offset: number): readonly Attempt[] {
    const attempts: Attempt[] = []
    for (let row = this.#lastRows[offset] ?? NO_ROW; row !== NO_ROW;) {
      const chunk = this.#chunks[Math.floor(row / CHUNK_ROWS)]!
      let index = (row % CHUNK_ROWS) * ROW_LENGTH
      const next = (): number => chunk[index++]!
      row = next()
      attempts.push({
        number: next(),
        key: this.#texts[next()]!,
        client: this.#texts[next()]!,
        source: this.#texts[next()]!,
        cause: this.#texts[next()]!,
        result: RESULTS[next()]!,
        rank: next(),
        askedMs: next(),
        receivedMs: next(),
        leaseEndMs: next(),
        finishedMs: next(),
        delayMs: next(),
        confirmedMs: next(),
      })
    }
    return attempts.length < 2 ? attempts : attempts.sort((a, b) => a.receivedMs - b.receivedMs)
  }

  #idOf(text = ''): number {
    let id = this.#textIds.get(text)
    if (id === undefined) this.#textIds.set(text, (id = this.#texts.push(text) - 1))
    return id
  }
}
