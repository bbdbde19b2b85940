import type { KeyHash } from '../port/key-hash.ts'

/** The most keys that one compaction round tracks. At 24 bytes per bucket, a full table takes 48 MiB. */
const KEYS_MAX = 1_500_000
const BUCKETS_MIN = 1_024
const LOAD_MAX = 0.75
const HASH_WORDS = 4

/** The last offset of each key. It is an open-addressing table, because a `Map` would take six times the memory, on the heap. */
export class LatestOffsets {
  #hashes = new Uint32Array(BUCKETS_MIN * HASH_WORDS)
  /** Each bucket holds its offset plus 1, or 0 if it is empty. */
  #ends = new Float64Array(BUCKETS_MIN)
  #size = 0
  readonly #wanted = new Uint32Array(HASH_WORDS)
  readonly #wantedBytes = Buffer.from(this.#wanted.buffer)

  get size(): number {
    return this.#size
  }

  isFull(): boolean {
    return this.#size >= KEYS_MAX
  }

  get(hash: KeyHash): number | undefined {
    this.#wantedBytes.write(hash, 'hex')
    const end = this.#ends[this.#bucketOf(this.#wanted, 0)]!
    return end === 0 ? undefined : end - 1
  }

  set(hash: KeyHash, offset: number): void {
    if (this.#size >= this.#ends.length * LOAD_MAX) this.#grow()
    this.#wantedBytes.write(hash, 'hex')
    this.#put(this.#wanted, 0, offset + 1)
  }

  #put(words: Uint32Array, at: number, end: number): void {
    const bucket = this.#bucketOf(words, at)
    if (this.#ends[bucket] === 0) this.#size++
    for (let word = 0; word < HASH_WORDS; word++) this.#hashes[bucket * HASH_WORDS + word] = words[at + word]!
    this.#ends[bucket] = end
  }

  /** The bucket that holds the hash at `words[at]`, or the empty bucket where it belongs. */
  #bucketOf(words: Uint32Array, at: number): number {
    const mask = this.#ends.length - 1
    for (let bucket = words[at]! & mask; ; bucket = (bucket + 1) & mask) {
      let same = 0
      while (same < HASH_WORDS && this.#hashes[bucket * HASH_WORDS + same] === words[at + same]) same++
      if (same === HASH_WORDS || this.#ends[bucket] === 0) return bucket
    }
  }

  #grow(): void {
    const [hashes, ends] = [this.#hashes, this.#ends]
    this.#hashes = new Uint32Array(2 * hashes.length)
    this.#ends = new Float64Array(2 * ends.length)
    this.#size = 0
    for (let bucket = 0; bucket < ends.length; bucket++)
      if (ends[bucket] !== 0) this.#put(hashes, bucket * HASH_WORDS, ends[bucket]!)
  }
}
