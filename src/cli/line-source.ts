import { isUtf8 } from 'node:buffer'
import { CommandError, EXIT } from './exit-codes.ts'

export interface LineLimits {
  /** At least 1. */
  readonly countMax: number
  readonly bytesMax: number
}

/** A longer line is refused, because a reader that waits for its end would keep all of it in memory. */
const LINE_BYTES_MAX = 16 * 1024 * 1024
const LINE_FEED = 0x0a

/**
 * Lines of a byte stream, taken in groups: as many as are there, but never waiting for more than the first. So a slow
 * stream is passed on line by line and a fast one in large groups. Reads from the stream only when asked.
 */
export class LineSource {
  readonly #chunks: AsyncIterator<Uint8Array>
  readonly #lines: string[] = []
  /** Of a line that has not ended yet. */
  readonly #pieces: Buffer[] = []
  #pieceBytes = 0
  #lineCount = 0
  /** Why nothing comes after the lines that are there. */
  #refusal: CommandError | undefined
  #hasEnded = false
  #bytesRead = 0

  constructor(stream: AsyncIterable<Uint8Array>) {
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  get bytesRead(): number {
    return this.#bytesRead
  }

  /** The next lines without their ends; empty at the end of the stream. Rejects at a line that is no text, after those before it. */
  async take(limits: LineLimits): Promise<readonly string[]> {
    while (this.#lines.length === 0 && !this.#hasEnded) await this.#read()
    if (this.#lines.length === 0 && this.#refusal !== undefined) throw this.#refusal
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

  /** Takes whole lines. Bytes that are no text would be replaced silently if they were decoded all the same. */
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
    this.#refusal = new CommandError(EXIT.refused, `Line ${this.#lineCount + 1} is no text in UTF-8.`, {
      hint: 'Convert it with iconv. Bytes that are no text go as the body of POST /v1/topics/{topic}/records.',
    })
  }

  #push(text: string): void {
    // Windows programs begin a file with a byte order mark, which is not part of the first line.
    const line = this.#lineCount++ === 0 ? text.replace(/^\ufeff/, '') : text
    this.#lines.push(line.endsWith('\r') ? line.slice(0, -1) : line)
  }
}
