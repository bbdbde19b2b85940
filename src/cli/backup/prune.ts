// Deletes old backups and unused blocks, without harming a backup that is running. DESIGN.md gives the argument.
import { mapConcurrently } from '../../base/collections.ts'
import type { ObjectStore } from '../../base/object-store/store.ts'
import { backupSummary, readCatalog, type BackupSummary } from './catalog.ts'
import {
  backupIds,
  BLOCK_FILE,
  blocksOf,
  manifestFile,
  MARK_FILE,
  readManifest,
  unlessDamaged,
  type Manifest,
} from './format.ts'
import type { BackupJob } from './job.ts'

export interface Pruned {
  readonly deletedBackups: readonly string[]
  readonly freedBytes: number
}

export const MARK_RENEWAL_MS = 5 * 60_000
/** A `running/ID` file, which marks a backup in progress, expires after this long without renewal: its backup was killed. */
const MARK_LIFE_MS = 60 * 60_000

/** The next frequent backup waits for these deletions. */
const DELETIONS_AT_ONCE = 32

const markFile = (id: string): string => `running/${id}`
const putMark = (store: ObjectStore, id: string) => store.put(markFile(id), Buffer.from(id))

/** Marks the target as in use by the backup `id` while `work` runs. */
export async function whileMarked<Result>(
  store: ObjectStore,
  id: string,
  work: () => Promise<Result>,
): Promise<Result> {
  await putMark(store, id)
  let renewal = Promise.resolve()
  const timer = setInterval(() => void (renewal = putMark(store, id).catch(() => undefined)), MARK_RENEWAL_MS)
  try {
    return await work()
  } finally {
    clearInterval(timer)
    // Ignore a failure to remove the in-progress file, because it expires by itself.
    await renewal.then(() => store.remove(markFile(id))).catch(() => undefined)
  }
}

/** Backups form a series if they have the same cluster and the same `--topics`. */
export function isSameSeries(...[a, b]: readonly Pick<BackupSummary, 'cluster' | 'selection'>[]): boolean {
  return a!.cluster.id === b!.cluster.id && String(a!.selection) === String(b!.selection)
}

/**
 * Deletes old backups of the same cluster, `--topics` and `--every`, leaving `keep` including the new one, `own`. It also spares any that
 * began later, and those that have what `own` lacks. Returns the ids of the deleted ones. `known` caches the summaries between calls.
 */
export async function pruneBackups(
  { store, reporter }: BackupJob,
  own: Manifest,
  keep: number,
  known = new Map<string, BackupSummary>(),
): Promise<string[]> {
  const ids = new Set(await backupIds(store))
  for (const id of known.set(own.id, backupSummary(own)).keys()) if (!ids.has(id)) known.delete(id)
  for (const id of ids) {
    const manifest = known.has(id) ? undefined : await readManifest(store, id).catch(unlessDamaged)
    if (manifest !== undefined) known.set(id, backupSummary(manifest))
  }
  const all = [...known.values()]
    .filter((each) => isSameSeries(each, own))
    .toSorted((a, b) => Date.parse(b.createdAt) - Date.parse(a.createdAt))
  // Frequent backups would otherwise push a month of daily ones out within minutes.
  const series = all.filter(({ repeated }) => repeated?.everyMs === own.repeated?.everyMs)
  const ownIndex = series.findIndex(({ id }) => id === own.id)
  // Delete only backups older than this one, and none if this one is gone. Otherwise concurrent backups could delete each other.
  if (ownIndex < 0) return []
  // The backups of a former interval go when their own command would have deleted them.
  const isOverdue = ({ repeated, createdAt }: BackupSummary) =>
    repeated !== undefined &&
    own.repeated !== undefined &&
    repeated.everyMs !== own.repeated.everyMs &&
    Date.parse(own.createdAt) - Date.parse(createdAt) > repeated.everyMs * (repeated.keep + 1)
  const beforeForks = own.repeated === undefined ? [] : lastBeforeForks(own, all)
  for (const { id } of beforeForks)
    reporter.warn(
      `The source has gone back in time since the backup ${id}, which may have records that are lost now. It is kept until you delete ${manifestFile(id)}.`,
    )
  const spared = new Set([
    ...beforeForks,
    ...(own.omitted ?? []).map(({ name }) =>
      all.find(({ topics }) => topics.some((topic) => topic.name === name)),
    ),
    all.find(({ omitted }) => omitted === undefined),
  ])
  const old = [...series.slice(Math.max(keep, ownIndex + 1)), ...all.filter(isOverdue)]
  const deletedBackups = old.filter((each) => !spared.has(each)).map(({ id }) => id)
  for (const id of deletedBackups) await store.remove(manifestFile(id))
  return deletedBackups
}

/** For each time that a log has gone back, the last frequent backup of the history that it has lost. */
function lastBeforeForks({ topics }: Manifest, newestFirst: readonly BackupSummary[]): BackupSummary[] {
  const forks = new Set(
    topics.flatMap(({ partitions }) => partitions.flatMap(({ forkedAt }) => forkedAt ?? [])),
  )
  return [...forks].flatMap(
    (forkedAt) =>
      newestFirst.find(({ createdAt, repeated }) => repeated !== undefined && createdAt < forkedAt) ?? [],
  )
}

/**
 * Deletes the data files that no backup uses. It must list the data files first, then the running backups, then the manifests. In that
 * order, a concurrent backup that wrote a listed file is seen either as running or by its manifest. Call it within `whileMarked`.
 */
export async function deleteUnusedBlocks({ store, reporter }: BackupJob, ownId: string): Promise<number> {
  const blocks = (await store.list('blocks')).filter(({ name }) => BLOCK_FILE.test(name))
  // Rewrite this backup's in-progress file: its modification time then gives the current time by the store's clock.
  await putMark(store, ownId)
  const marks = (await store.list('running')).filter(({ name }) => MARK_FILE.test(name))
  const nowMs = marks.find(({ name }) => name === markFile(ownId))?.modifiedMs ?? 0
  const foreign = marks.filter(({ name }) => name !== markFile(ownId))
  const running = foreign.find(({ modifiedMs }) => nowMs - modifiedMs < MARK_LIFE_MS)
  const used = new Set<string>()
  const { damaged } = await readCatalog(store, ({ topics }) => {
    for (const { file } of topics.flatMap(blocksOf)) used.add(file)
  })
  const unused = blocks.filter(({ name }) => !used.has(name))
  if (running === undefined && damaged.length === 0) {
    await mapConcurrently([...unused, ...foreign], DELETIONS_AT_ONCE, ({ name }) => store.remove(name))
    return unused.reduce((sum, { bytes }) => sum + bytes, 0)
  }
  if (unused.length > 0)
    reporter.warn(
      running === undefined
        ? `No space was freed, because ${manifestFile(damaged[0]!)} is damaged. Delete that file.`
        : 'No space was freed, because another backup is running, or was within the last hour. A later run frees it.',
    )
  return 0
}
