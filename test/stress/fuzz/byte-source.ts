import { Random } from '../../support/random.ts'

/** The ways to mutate a range of bytes. */
const MUTATIONS = ['flip', 'overwrite', 'cut', 'insert', 'drop', 'repeat', 'number'] as const
export type Mutation = (typeof MUTATIONS)[number]

/** Boundary values for lengths and counts. */
const EDGES = [0, 1, 0x7f, 0x80, 0xff, 0x7fff, 0xffff, 0x1fffff, 0x7fffffff, 0x80000000, 0xffffffff]

/** Random bytes and mutations from one seed. */
export class ByteSource {
  readonly random: Random

  constructor(seed: number) {
    this.random = new Random(seed)
  }

  bytes(length: number): Buffer<ArrayBuffer> {
    const bytes = Buffer.allocUnsafe(length)
    for (let at = 0; at < length; at++) bytes[at] = this.random.integer(256)
    return bytes
  }

  /** Usually short, occasionally long. */
  length(max: number): number {
    return Math.floor(max * this.random.next() ** 4)
  }

  /** Returns a copy with `count` random mutations. */
  mutate(original: Uint8Array, count = 1 + this.random.integer(3)): Buffer<ArrayBuffer> {
    let bytes: Buffer<ArrayBuffer> = Buffer.from(original)
    for (let turn = 0; turn < count; turn++) bytes = this.#spoilOnce(bytes, this.random.pick(MUTATIONS))
    return bytes
  }

  /** Returns a copy with one bit flipped. */
  flip(original: Uint8Array): Buffer<ArrayBuffer> {
    return this.#spoilOnce(Buffer.from(original), 'flip')
  }

  /** Splits the bytes into chunks, as a socket might. */
  pieces(bytes: Buffer): Buffer[] {
    const pieces: Buffer[] = []
    for (let at = 0; at < bytes.length;) {
      const size = 1 + this.length(bytes.length)
      pieces.push(bytes.subarray(at, at + size))
      at += size
    }
    return pieces
  }

  #spoilOnce(bytes: Buffer<ArrayBuffer>, mutate: Mutation): Buffer<ArrayBuffer> {
    const { random } = this
    if (bytes.length === 0) return this.bytes(random.integer(8))
    const at = random.integer(bytes.length)
    const end = Math.min(bytes.length, at + 1 + random.integer(8))
    switch (mutate) {
      case 'flip':
        bytes[at] = (bytes[at] ?? 0) ^ (1 << random.integer(8))
        return bytes
      case 'overwrite':
        this.bytes(end - at).copy(bytes, at)
        return bytes
      case 'cut':
        return bytes.subarray(0, at)
      case 'insert':
        return Buffer.concat([bytes.subarray(0, at), this.bytes(end - at), bytes.subarray(at)])
      case 'drop':
        return Buffer.concat([bytes.subarray(0, at), bytes.subarray(end)])
      case 'repeat':
        return Buffer.concat([bytes.subarray(0, end), bytes.subarray(at)])
      case 'number':
        if (bytes.length < 4) return bytes
        bytes.writeUInt32BE(random.pick(EDGES), Math.min(at, bytes.length - 4))
        return bytes
    }
  }
}
