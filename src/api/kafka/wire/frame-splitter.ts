const LENGTH_BYTES = 4
const SMALL_CHUNK_BYTES = 1_024

/** Splits the bytes of a connection into frames, which each begin with their length. */
export class FrameSplitter {
  /** The number of buffered bytes that have not been taken as a frame yet. */
  byteCount = 0
  readonly #chunks: Buffer[] = []

  add(chunk: Buffer): void {
    const last = this.#chunks.at(-1)
    this.byteCount += chunk.length
    // Merge small chunks, so that a client that sends single bytes does not cost one Buffer for each.
    if (last !== undefined && last.length + chunk.length <= SMALL_CHUNK_BYTES)
      this.#chunks[this.#chunks.length - 1] = Buffer.concat([last, chunk])
    else this.#chunks.push(chunk)
  }

  /** The length that the next frame announces. Undefined until those four bytes have arrived. */
  get nextLength(): number | undefined {
    if (this.byteCount < LENGTH_BYTES) return undefined
    const chunks = this.#chunks
    while (chunks[0]!.length < LENGTH_BYTES) chunks.splice(0, 2, Buffer.concat(chunks.slice(0, 2)))
    return chunks[0]!.readUInt32BE(0)
  }

  get hasFrame(): boolean {
    return this.byteCount - LENGTH_BYTES >= (this.nextLength ?? Infinity)
  }

  /** Removes the next frame, and returns it without its length. Check `hasFrame` first. */
  take(): Buffer {
    const size = LENGTH_BYTES + this.nextLength!
    let count = 0
    let rest = -size
    while (rest < 0) rest += this.#chunks[count++]!.length
    const parts = this.#chunks.splice(0, count)
    const last = parts.at(-1)!
    if (rest > 0) this.#chunks.unshift(last.subarray(last.length - rest))
    this.byteCount -= size
    return (count === 1 ? last : Buffer.concat(parts, size)).subarray(LENGTH_BYTES, size)
  }
}
