import { isUtf8 } from 'node:buffer'
import { CommandError, EXIT } from './errors.ts'

export interface LineLimits {
  /** The most lines to take at once. It must be at least 1. */
  readonly countMax: number
  readonly bytesMax: number
}

/** The limits of one batch. The size is well below the broker's request limit, because JSON escapes make text longer. */
export const BATCH_LIMITS: LineLimits = { countMax: 1_000, bytesMax: 1024 * 1024 }
/** Bounds the memory used for an unfinished line. */
const LINE_BYTES_MAX = 16 * 1024 * 1024
const LINE_FEED = 0x0a

/**
 * Reads a byte stream on demand, in groups of lines. A group waits only for its first line, so a slow stream is
 * delivered line by line and a fast one in large groups.
 */
export class LineSource {
  readonly #chunks: AsyncIterator<Uint8Array>
  readonly #lines: string[] = []
  /** The parts of the unfinished line. */
  readonly #pieces: Buffer[] = []
  #pieceBytes = 0
  #lineCount = 0
  /** Thrown after the buffered lines have been taken. */
  #error: CommandError | undefined
  #hasEnded = false
  #bytesRead = 0

  constructor(stream: AsyncIterable<Uint8Array>) {
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  get bytesRead(): number {
    return this.#bytesRead
  }

  /** The next lines without line endings, or none at the end of the stream. Rejects when it reaches invalid UTF-8. */
  async take(limits = BATCH_LIMITS): Promise<readonly string[]> {
    while (this.#lines.length === 0 && !this.#hasEnded) await this.#read()
    if (this.#lines.length === 0 && this.#error !== undefined) throw this.#error
    let bytes = 0
    let count = 0
    for (const line of this.#lines) {
      bytes += line.length
      if (count >= limits.countMax || (count > 0 && bytes > limits.bytesMax)) break
      count++
    }
    return this.#lines.splice(0, count)
  }

  async #read(): Promise<void> {
    const chunk = await this.#chunks.next()
    if (chunk.done === true) {
      this.#hasEnded = true
      const last = Buffer.concat(this.#pieces)
      if (last.length > 0) this.#add(last)
      return
    }
    this.#bytesRead += chunk.value.byteLength
    const bytes = Buffer.from(chunk.value)
    const end = bytes.lastIndexOf(LINE_FEED)
    if (end >= 0) {
      this.#add(Buffer.concat([...this.#pieces.splice(0), bytes.subarray(0, end)]))
      this.#pieceBytes = 0
    }
    const piece = bytes.subarray(end + 1)
    this.#pieces.push(piece)
    this.#pieceBytes += piece.length
    if (this.#pieceBytes > LINE_BYTES_MAX) {
      throw new CommandError(EXIT.refused, `A line is longer than ${LINE_BYTES_MAX} bytes.`)
    }
  }

  /** Adds complete lines. Validates them first, because decoding would silently replace invalid bytes. */
  #add(bytes: Buffer): void {
    if (isUtf8(bytes)) {
      for (const line of bytes.toString().split('\n')) this.#push(line)
      return
    }
    for (let start = 0; ;) {
      const end = bytes.indexOf(LINE_FEED, start)
      const line = bytes.subarray(start, end < 0 ? undefined : end)
      if (!isUtf8(line)) break
      this.#push(line.toString())
      start = end + 1
    }
    this.#hasEnded = true
    this.#error = new CommandError(EXIT.refused, `Line ${this.#lineCount + 1} is not valid UTF-8.`, {
      hint: 'Convert it with iconv. Send binary data as the body of POST /v1/topics/{topic}/records.',
    })
  }

  #push(text: string): void {
    // Windows programs begin a file with a byte order mark, which is not part of the first line.
    const line = this.#lineCount++ === 0 ? text.replace(/^\ufeff/, '') : text
    this.#lines.push(line.endsWith('\r') ? line.slice(0, -1) : line)
  }
}
