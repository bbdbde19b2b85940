import { createHash } from 'node:crypto'
import { createReadStream, statSync } from 'node:fs'
import { CommandError, EXIT } from '../process/errors.ts'
import { LineSource } from '../process/line-source.ts'
import { recordOfLine, type ImportedRecord, type Placement } from './record-line.ts'

/** The size of a regular file. Undefined for a pipe such as `<(zcat …)`, which can be read only once. */
export function repeatableSize(file: string): number | undefined {
  try {
    const stats = statSync(file)
    return stats.isFile() ? stats.size : undefined
  } catch (error) {
    throw unreadable(file, error)
  }
}

export async function* bytesOf(file: string): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of createReadStream(file)) yield chunk as Buffer
  } catch (error) {
    throw unreadable(file, error)
  }
}

function unreadable(file: string, cause: unknown): CommandError {
  return new CommandError(EXIT.usage, `${file} cannot be read: ${String(cause)}.`, { cause })
}

/** Yields records in groups and skips blank lines. Errors: as `recordOfLine`. */
export async function* recordsOf(
  source: LineSource,
  placement: Placement,
): AsyncGenerator<readonly ImportedRecord[]> {
  let lineNumber = 0
  for (;;) {
    const lines = await source.take()
    if (lines.length === 0) return
    yield lines.flatMap((line) => {
      lineNumber++
      return line.trim() === '' ? [] : [recordOfLine(line, lineNumber, placement)]
    })
  }
}

/**
 * Validates every line before anything is stored. Otherwise, correcting a bad line and importing again would duplicate
 * the lines before it. Returns an import id derived from the content. Errors: as `recordOfLine`.
 */
export async function checkFile(file: string, placement: Placement): Promise<string> {
  const hash = createHash('sha256')
  const hashed = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of bytesOf(file)) {
      hash.update(chunk)
      yield chunk
    }
  }
  const records = recordsOf(new LineSource(hashed()), placement)
  while ((await records.next()).done !== true);
  return `import-${hash.digest('hex').slice(0, 48)}`
}
