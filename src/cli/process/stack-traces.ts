// Makes the stack traces of the bundle name source files and lines. Node's own support for source maps would take tens of
// megabytes of each broker's memory, so scripts/bundle.mjs reduces the maps to tables of lines.
import { readFileSync } from 'node:fs'

/** For each line of a file of the bundle, an index into `sources` or -1, and the line in that source. */
interface LineTable {
  readonly sources: readonly string[]
  readonly indexes: readonly number[]
  readonly lines: readonly number[]
}

const POSITION = /(file:\S+\.js):(\d+):\d+/
const tablesByUrl = new Map<string, LineTable>()

/** A value for `Error.prepareStackTrace`. V8 calls it when a program first reads an error's `stack`. */
export function stackWithSourceLines(error: Error, frames: readonly { toString(): string }[]): string {
  const lines = frames.map((frame) => frame.toString().replace(POSITION, sourceLineOf))
  return [Error.prototype.toString.call(error), ...lines].join('\n    at ')
}

function sourceLineOf(position: string, url: string, line: string): string {
  if (!tablesByUrl.has(url)) tablesByUrl.set(url, readTable(url))
  const { sources, indexes, lines } = tablesByUrl.get(url)!
  const source = sources[indexes[Number(line) - 1] ?? -1]
  return source === undefined ? position : `${source}:${lines[Number(line) - 1]}`
}

function readTable(url: string): LineTable {
  try {
    return JSON.parse(readFileSync(new URL(`${url}.lines`), 'utf8')) as LineTable
  } catch {
    // An upgrade may have replaced the files of a running broker. The trace must still reach the log.
    return { sources: [], indexes: [], lines: [] }
  }
}
