import { SynodError } from '../../../errors.ts'
import { withoutBom } from '../../records/json-slices.ts'

const NEWLINE = 0x0a

/** One line of a body, without its line break and without a byte order mark (`cat a b` can put one on any line). */
export interface SourceLine {
  /** From 1; blank lines count. */
  readonly number: number
  readonly source: Buffer
  /** Its size in the body, including the line break. */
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

  /** Yields the lines that end in this chunk. Errors: 'record-too-large', after yielding the preceding lines. */
  *push(chunk: Buffer): Generator<SourceLine> {
    let from = 0
    for (let at = chunk.indexOf(NEWLINE); at !== -1; at = chunk.indexOf(NEWLINE, from)) {
      this.#hold(chunk.subarray(from, at))
      from = at + 1
      yield this.#take(1)
    }
    this.#hold(chunk.subarray(from))
  }

  /** The last line, if the body did not end with a line break. */
  end(): SourceLine | undefined {
    return this.#heldBytes === 0 ? undefined : this.#take(0)
  }

  #hold(piece: Buffer): void {
    if (piece.byteLength === 0) return
    this.#pieces.push(piece)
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
