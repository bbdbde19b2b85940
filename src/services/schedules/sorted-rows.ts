import { firstIndex } from '../../base/collections.ts'
import { invariant } from '../../base/invariant.ts'

const CHUNK_ROWS_MAX = 256

/**
 * Rows of numbers, sorted by their first two, which are their key. They lie flat in short arrays, so a row costs little more than
 * eight bytes for each number. An object in a map would cost three times as much.
 */
export class SortedRows<Row extends readonly [number, number, ...number[]]> {
  size = 0
  readonly #width: number
  /** No chunk is empty. */
  readonly #chunks: number[][] = []

  constructor(width: Row['length']) {
    this.#width = width
  }

  get first(): Row | undefined {
    return this.#chunks[0]?.slice(0, this.#width) as Row | undefined
  }

  /** The key must be new. */
  add(row: Row): void {
    this.size++
    const [index, at] = this.#find(row[0], row[1])
    const chunk = this.#chunks[index]
    if (chunk === undefined) return void this.#chunks.push([...row])
    chunk.splice(at, 0, ...row)
    const half = (CHUNK_ROWS_MAX / 2) * this.#width
    if (chunk.length > 2 * half) this.#chunks.splice(index, 1, chunk.slice(0, half), chunk.slice(half))
  }

  get(first: number, second: number): Row | undefined {
    const [index, at] = this.#find(first, second)
    const chunk = this.#chunks[index]
    if (chunk?.[at] !== first || chunk[at + 1] !== second) return undefined
    return chunk.slice(at, at + this.#width) as unknown as Row
  }

  delete(first: number, second: number): void {
    this.size--
    const [index, at] = this.#find(first, second)
    const chunk = this.#chunks[index]
    invariant(chunk?.[at] === first && chunk[at + 1] === second, 'Only a row that exists is deleted.')
    chunk.splice(at, this.#width)
    if (chunk.length === 0) this.#chunks.splice(index, 1)
  }

  /** Up to `limit` rows, from the first one at or after the key. */
  from(first: number, second: number, limit: number): Row[] {
    const rows: Row[] = []
    for (let [index, at] = this.#find(first, second); index < this.#chunks.length; index++, at = 0)
      for (const chunk = this.#chunks[index]!; at < chunk.length; at += this.#width) {
        if (rows.length === limit) return rows
        rows.push(chunk.slice(at, at + this.#width) as unknown as Row)
      }
    return rows
  }

  /** The chunk in which the key belongs, and its position there. */
  #find(first: number, second: number): [index: number, at: number] {
    const [chunks, width] = [this.#chunks, this.#width]
    if (chunks.length === 0) return [0, 0]
    const isBelow = (chunk: number[], at: number) =>
      chunk[at]! < first || (chunk[at] === first && chunk[at + 1]! < second)
    const index = firstIndex(
      chunks.length - 1,
      (each) => !isBelow(chunks[each]!, chunks[each]!.length - width),
    )
    const chunk = chunks[index]!
    return [index, width * firstIndex(chunk.length / width, (row) => !isBelow(chunk, row * width))]
  }
}
