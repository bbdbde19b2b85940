import { join } from 'node:path'
import { writeFileDurably } from '../../../base/files.ts'
import { namesIn, readBytes, readText } from '../folder.ts'
import { liveFilesOf } from './level-encoding.ts'
import { requireUnlocked } from './level-key-value.ts'
import {
  encodeLogFile,
  isFlawless,
  readManifestFile,
  readWriteAheadLog,
  type LogFile,
} from './level-log-file.ts'
import { findTruncatedTables, type findMalformedTables } from './level-tables.ts'

export interface StoredLogFile extends LogFile {
  readonly path: string
}

/** A database that LevelDB may open once `rewriteFlawed` has run. */
export interface UsableDatabase {
  readonly manifest: StoredLogFile
  /** The write-ahead logs that LevelDB will replay, oldest first. */
  readonly logs: readonly StoredLogFile[]
}

/** `damage` says why LevelDB must not open the database: it would fail, or delete files that hold data. */
export type VerifiedDatabase = UsableDatabase | { readonly damage: string }

/**
 * Checks everything that LevelDB reads when it opens an existing database, and changes no data. LevelDB itself skips what it cannot
 * read, and then deletes the file (../LEVELDB.md). Throws DataFolderError if a file cannot be read, or another process uses the database.
 */
export async function verifyDatabase(
  folder: string,
  findBadTables: typeof findMalformedTables = findTruncatedTables,
): Promise<VerifiedDatabase> {
  const found = await inspect(folder, findBadTables)
  if (!('damage' in found) && flawedFiles(found).length === 0) return found
  // Files that another process is writing can look damaged. That process may also have just ended, so they are read again.
  await requireUnlocked(folder)
  return await inspect(folder, findBadTables)
}

/** Replaces each log or manifest that has a flaw with one that holds just its intact records, so that LevelDB skips none of them. */
export async function rewriteFlawed(
  database: UsableDatabase,
  warn: (sentence: string) => void,
): Promise<void> {
  for (const { path, records, correctedCount } of flawedFiles(database)) {
    await writeFileDurably(path, encodeLogFile(records))
    if (correctedCount > 0)
      warn(
        `The disk changed bits in ${path}. The broker has corrected them from their checksums. Check the health of the disk.`,
      )
  }
}

function flawedFiles({ manifest, logs }: UsableDatabase): StoredLogFile[] {
  return [manifest, ...logs].filter((file) => !isFlawless(file))
}

async function inspect(folder: string, findBadTables: typeof findMalformedTables): Promise<VerifiedDatabase> {
  const names = new Set(await namesIn(folder))
  const current = /^(MANIFEST-\d+)\n$/.exec((await readText(join(folder, 'CURRENT'))) ?? '')?.[1]
  if (current === undefined || !names.has(current)) return { damage: 'CURRENT names no manifest' }
  const manifest = await load(join(folder, current), readManifestFile)
  const hasHole = (manifest.damagedAfter ?? Infinity) < manifest.records.length
  const live = hasHole ? undefined : liveFilesOf(manifest.records)
  if (live === undefined) return { damage: `${current} is damaged` }

  // A manifest that has lost its end describes an earlier state. That state is complete as long as all of its files still exist.
  const tables = Array.from(live.tables.keys(), (number) => fileName(number, 'ldb'))
  const needed = live.firstLog === 0 ? tables : [fileName(live.firstLog, 'log'), ...tables]
  const missing = needed.find((name) => !names.has(name))
  if (missing !== undefined) return { damage: `${missing} is missing, or ${current} has lost its end` }
  const bad = await findBadTables(folder, tables, (name) => live.tables.get(numberIn(name))!)
  if (bad.length > 0) return { damage: `damaged tables: ${bad.slice(0, 10).join(', ')}` }

  const logs = [...names]
    .filter((name) => /^\d+\.log$/.test(name) && numberIn(name) >= live.firstLog)
    .sort((a, b) => numberIn(a) - numberIn(b))
  return {
    manifest,
    logs: await Promise.all(logs.map((name) => load(join(folder, name), readWriteAheadLog))),
  }
}

async function load(path: string, parse: (bytes: Buffer) => LogFile): Promise<StoredLogFile> {
  // A file disappears only if another process uses the database, and LevelDB will report its lock.
  return { path, ...parse((await readBytes(path)) ?? Buffer.alloc(0)) }
}

function fileName(number: number, extension: string): string {
  return `${String(number).padStart(6, '0')}.${extension}`
}

function numberIn(name: string): number {
  return Number.parseInt(name, 10)
}
