import type { KeyHash } from '../port/key-hash.ts'

/** The most keys that one compaction round tracks. At 24 bytes per bucket, a full table takes 48 MiB. */
const KEYS_MAX = 1_500_000
const PLACES_MIN = 1_024
const LOAD_MAX = 0.75
const HASH_WORDS = 4

/** The last offset of each key. It is an open-addressing table, because a `Map` would take six times the memory, on the heap. */
export class LatestOffsets {
  #hashes = new Uint32Array(PLACES_MIN * HASH_WORDS)
  /** Each bucket holds its offset plus 1, or 0 if it is empty. */
  #ends = new Float64Array(PLACES_MIN)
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
    const end = this.#ends[this.#placeOf(this.#wanted, 0)]!
    return end === 0 ? undefined : end - 1
  }

  set(hash: KeyHash, offset: number): void {
    if (this.#size >= this.#ends.length * LOAD_MAX) this.#grow()
    this.#wantedBytes.write(hash, 'hex')
    this.#put(this.#wanted, 0, offset + 1)
  }

  #put(words: Uint32Array, at: number, end: number): void {
    const place = this.#placeOf(words, at)
    if (this.#ends[place] === 0) this.#size++
    for (let word = 0; word < HASH_WORDS; word++) this.#hashes[place * HASH_WORDS + word] = words[at + word]!
    this.#ends[place] = end
  }

  /** The bucket that holds the hash at `words[at]`, or the empty bucket where it belongs. */
  #placeOf(words: Uint32Array, at: number): number {
    const mask = this.#ends.length - 1
    for (let place = words[at]! & mask; ; place = (place + 1) & mask) {
      let same = 0
      while (same < HASH_WORDS && this.#hashes[place * HASH_WORDS + same] === words[at + same]) same++
      if (same === HASH_WORDS || this.#ends[place] === 0) return place
    }
  }

  #grow(): void {
    const [hashes, ends] = [this.#hashes, this.#ends]
    this.#hashes = new Uint32Array(2 * hashes.length)
    this.#ends = new Float64Array(2 * ends.length)
    this.#size = 0
    for (let place = 0; place < ends.length; place++)
      if (ends[place] !== 0) this.#put(hashes, place * HASH_WORDS, ends[place]!)
  }
}
