import { SynodError } from '../../../base/errors.ts'
import { withoutBom } from '../records/json-slices.ts'

const NEWLINE = 0x0a
const NO_BYTES = Buffer.alloc(0)
const JOINED_BYTES_MAX = 1_024

/** One line of a body, without its line break and without a byte order mark (`cat a b` can put one on any line). */
export interface SourceLine {
  /** The line number, starting at 1. Blank lines are counted. */
  readonly number: number
  readonly source: Buffer
  /** The line's size in the body, including the line break. */
  readonly byteCount: number
}

/** Splits a body into lines as it arrives. Buffers one unfinished line of at most `lineBytesMax`. */
export class LineSplitter {
  readonly #lineBytesMax: number
  #pieces: Buffer[] = []
  #heldBytes = 0
  #count = 0

  constructor(lineBytesMax: number) {
    this.#lineBytesMax = lineBytesMax
  }

  /** Bytes of the line that has not ended yet. */
  get heldBytes(): number {
    return this.#heldBytes
  }

  /**
   * Yields the lines that end in this chunk. Consecutive blank lines are merged into one, because they cause no backpressure that would
   * slow a flood of them. Errors: 'record-too-large', after yielding the preceding lines.
   */
  *push(chunk: Buffer): Generator<SourceLine> {
    let from = 0
    for (let at = chunk.indexOf(NEWLINE); at !== -1; at = chunk.indexOf(NEWLINE, from)) {
      const blankEnd = this.#heldBytes === 0 ? this.#skipBlankLines(chunk, from) : from
      if (blankEnd > from) {
        yield { number: this.#count, source: NO_BYTES, byteCount: blankEnd - from }
        from = blankEnd
        continue
      }
      this.#hold(chunk.subarray(from, at))
      from = at + 1
      yield this.#take(1)
    }
    this.#hold(chunk.subarray(from))
  }

  /** The last line, if the body did not end with a line break. */
  end(): SourceLine[] {
    return this.#heldBytes === 0 ? [] : [this.#take(0)]
  }

  /** Counts the complete blank lines from `from` on, and returns the position after them. */
  #skipBlankLines(chunk: Buffer, from: number): number {
    let end = from
    for (let at = from; at < chunk.length; at++) {
      const byte = chunk[at]
      if (byte === NEWLINE) {
        this.#count++
        end = at + 1
      } else if (byte === 0xef && at === end && chunk[at + 1] === 0xbb && chunk[at + 2] === 0xbf) at += 2
      else if (byte !== 0x20 && byte !== 0x09 && byte !== 0x0d) break
    }
    return end
  }

  #hold(piece: Buffer): void {
    if (piece.byteLength === 0) return
    this.#pieces.push(piece)
    // Merge small buffers. Each has about 100 bytes of overhead, which adds up if a line arrives byte by byte.
    while (
      this.#pieces.length > 1 &&
      this.#pieces.at(-2)!.byteLength + this.#pieces.at(-1)!.byteLength <= JOINED_BYTES_MAX
    )
      this.#pieces.push(Buffer.concat(this.#pieces.splice(-2)))
    this.#heldBytes += piece.byteLength
    if (this.#heldBytes <= this.#lineBytesMax) return
    const number = this.#count + 1
    throw new SynodError('record-too-large', `Line ${number} has more than ${this.#lineBytesMax} bytes.`, {
      hint: 'If this is a whole file, send it with curl --data-binary: curl -d removes line breaks. Otherwise split the record.',
      facts: { line: number },
    })
  }

  #take(breakBytes: number): SourceLine {
    const [first] = this.#pieces
    const source = this.#pieces.length === 1 && first !== undefined ? first : Buffer.concat(this.#pieces)
    this.#pieces = []
    this.#heldBytes = 0
    this.#count++
    return { number: this.#count, source: withoutBom(source), byteCount: source.byteLength + breakBytes }
  }
}
