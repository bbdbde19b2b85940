import { once } from 'node:events'
import { createReadStream, createWriteStream, type WriteStream } from 'node:fs'
import { createInterface } from 'node:readline'
import { HistoryChecker, type Verdict } from './check-history.ts'
import type { Operation } from './operation.ts'

/** A history on disk, one operation per line. A long run needs no memory for it, and a failed run can be inspected. */
export class HistoryFile<Line = Operation> {
  readonly path: string
  readonly #stream: WriteStream

  constructor(path: string) {
    this.path = path
    this.#stream = createWriteStream(path)
  }

  add(operation: Line): void {
    this.#stream.write(`${JSON.stringify(operation)}\n`)
  }

  async close(): Promise<void> {
    this.#stream.end()
    await once(this.#stream, 'close')
  }
}

/** Checks the history in a file that is closed. */
export function checkHistoryFile(path: string): Promise<Verdict> {
  return checkFileWith(new HistoryChecker(), path)
}

/** Passes each operation of a closed file to the checker, and returns its verdict. */
export async function checkFileWith<Result>(
  checker: { add(operation: never): void; finish(): Result },
  path: string,
): Promise<Result> {
  for await (const line of createInterface({ input: createReadStream(path) }))
    checker.add(JSON.parse(line) as never)
  return checker.finish()
}
