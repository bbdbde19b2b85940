// Which backup a standby may take first and next, and which part of it.
import { sh } from '../../../base/codec/shell-word.ts'
import type { ObjectStore } from '../../../base/object-store/store.ts'
import { isStandbyCopy } from '../../../base/standby.ts'
import type { StandbyState } from '../../../services/metadata/port/role.ts'
import { isInternalTopic } from '../../../base/topic.ts'
import { listTopics } from '../../client/calls.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { namesText } from '../../process/text.ts'
import { chooseBackup, isTopicChosen, readCatalog } from '../catalog.ts'
import {
  manifestFile,
  newestFirst,
  readManifest,
  secondOf,
  sha256Of,
  unlessDamaged,
  type Manifest,
  type SavedPartition,
} from '../format.ts'
import type { BackupJob } from '../job.ts'
import type { RestoreSpec } from '../restore-plan.ts'
import { readRole } from '../role.ts'

export function seriesIdOf({ cluster, selection }: Manifest): string {
  return sha256Of(JSON.stringify([cluster.id, selection])).slice(0, 8)
}

/** A partition up to its first gap for an open transaction. A later backup may fill that gap, which a log could not do. */
export function settledPart(saved: SavedPartition): SavedPartition {
  const count = saved.blocks.findIndex(({ isPartial }) => isPartial)
  if (count === -1) return saved
  return { ...saved, end: saved.blocks[count]!.from, blocks: saved.blocks.slice(0, count) }
}

/** Whether appends and trims can turn a log of the same lineage, with the offsets from `start` up to `end`, into the saved partition. */
export function canGrowInto(
  { start, end }: Pick<SavedPartition, 'start' | 'end'>,
  saved: SavedPartition | undefined,
): boolean {
  return saved !== undefined && start <= saved.start && end <= settledPart(saved).end
}

/** Whether `backup` has all that a follower takes from the backup `earlierId`. Of two that overlap in time, the later one may have less. */
export async function isBuiltOn(store: ObjectStore, backup: Manifest, earlierId: string): Promise<boolean> {
  if (backup.id === earlierId) return true
  const earlier = await readManifest(store, earlierId).catch(unlessDamaged)
  if (earlier === undefined) return secondOf(backup.id) > secondOf(earlierId)
  const topics = new Map(backup.topics.map((topic) => [topic.id, topic]))
  return (
    backup.createdAt > earlier.createdAt &&
    earlier.topics.every(({ id, lineage, partitions }) => {
      const later = topics.get(id)
      return (
        later?.lineage !== lineage ||
        partitions.every((each, index) => canGrowInto(settledPart(each), later.partitions[index]))
      )
    })
  )
}

/** The newest backup for a standby. It fails if that is damaged or missing: only the operator may settle for less. */
export async function newestFor(store: ObjectStore, state: StandbyState): Promise<Manifest> {
  const unusable = (sentence: string) =>
    new CommandError(EXIT.dataFolder, sentence, {
      hint: sh`A follower waits for the next backup. To promote now, add --backup ID, with an id from: synod backup list ${store.target}`,
    })
  for await (const { id, manifest } of newestFirst(store)) {
    if (manifest === undefined)
      throw unusable(`The newest backup is unusable, because ${manifestFile(id)} is damaged.`)
    if (seriesIdOf(manifest) === state.series && (await isBuiltOn(store, manifest, state.backup)))
      return manifest
  }
  throw unusable(
    `This standby has the backup ${state.backup}, but ${store.target} has neither that nor a later one of the same source. The target is wrong, or a manifest is missing.`,
  )
}

/**
 * The state with which a cluster becomes a standby. It changes nothing. Errors: `refused` if the cluster is in use. With backups of only
 * some topics, it may have other topics.
 */
export async function firstState(
  { cluster, store }: BackupJob,
  { backup: wanted, rename }: RestoreSpec & { readonly backup?: string | undefined },
): Promise<StandbyState> {
  const backup = await chooseBackup(store, await readCatalog(store), { backup: wanted })
  const needed = new Set(backup.topics.map(({ name }) => rename?.get(name) ?? name))
  // Becoming a standby would open the topics that a switch has closed.
  const { closedTopics = [] } = await readRole(cluster)
  const own = (await listTopics(cluster, '', { consistency: 'linearizable' }))
    .filter((topic) => !isInternalTopic(topic.name) && !isStandbyCopy(topic))
    .map(({ name }) => name)
    .filter((name) => backup.selection === undefined || needed.has(name) || isTopicChosen(name, closedTopics))
  if (own.length > 0) throw ownTopicsError(own)
  return { series: seriesIdOf(backup), backup: backup.id, copiedMs: 0 }
}

export function ownTopicsError(names: readonly string[]): CommandError {
  return new CommandError(
    EXIT.refused,
    `This cluster has topics of its own, so nothing was changed: ${namesText(names)}.`,
    {
      hint: 'A standby has only copies. Check that --url names the standby. If you are sure that these topics are not needed, delete them.',
    },
  )
}
