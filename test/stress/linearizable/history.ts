import { createWriteStream, type WriteStream } from 'node:fs'
import { once } from 'node:events'

/** A request and its result, in the format of checker/models.go. */
export interface Observation {
  readonly action: 'create' | 'delete' | 'get' | 'append' | 'end' | 'set'
  /** With 'unknown', it may have taken effect, or may still do so. */
  readonly outcome: 'created' | 'existed' | 'done' | 'found' | 'absent' | 'changed' | 'unknown'
  readonly id?: string
  readonly offset?: number
  /** The id that a register must have for a conditional `set`. */
  readonly expected?: string
}

/** The return time of an operation with an unknown outcome. */
const FOREVER_NS = 2 ** 52

/** One file of operations, times in nanoseconds since the history began. */
export class History {
  readonly path: string
  readonly #file: WriteStream
  readonly #startNs = process.hrtime.bigint()
  #count = 0

  constructor(path: string) {
    this.path = path
    this.#file = createWriteStream(path)
  }

  get count(): number {
    return this.#count
  }

  nowNs(): number {
    return Number(process.hrtime.bigint() - this.#startNs)
  }

  add(
    object: string,
    client: number,
    callNs: number,
    observation: Observation,
    returnNs = this.nowNs(),
  ): void {
    this.#count++
    const line = {
      object,
      client,
      ...observation,
      callNs,
      returnNs: observation.outcome === 'unknown' ? FOREVER_NS : returnNs,
    }
    this.#file.write(`${JSON.stringify(line)}\n`)
  }

  async close(): Promise<void> {
    this.#file.end()
    await once(this.#file, 'finish')
  }
}
