// Reads and changes the state of a standby, which is the `origin` of its topic `_standby`.
import { belongsToStandby, STANDBY_TOPIC, standbyStateOf, type StandbyState } from '../../../base/standby.ts'
import { isInternalTopic } from '../../../base/topic.ts'
import { listTopics } from '../../client/calls.ts'
import type { ClusterClient } from '../../client/cluster-client.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { namesText } from '../../process/text.ts'
import { chooseBackup, readCatalog } from '../catalog.ts'
import type { BackupJob } from '../job.ts'
import type { RestoreSpec } from '../restore-plan.ts'
import { withTopic } from '../topics.ts'
import { seriesIdOf } from './series.ts'

/** Undefined if the cluster is not a standby. */
export function readStandby(cluster: ClusterClient): Promise<StandbyState | undefined> {
  return withTopic(cluster, STANDBY_TOPIC, async ({ found }) => standbyStateOf(found))
}

/** Replaces the state atomically. `change` may run again, and may then see its own result. */
export function changeStandby(
  cluster: ClusterClient,
  change: (state: StandbyState | undefined) => StandbyState | Promise<StandbyState>,
): Promise<StandbyState> {
  return withTopic(cluster, STANDBY_TOPIC, async (topic) => {
    const before = standbyStateOf(topic.found)
    if (topic.found !== undefined && before === undefined) throw ownTopicsError([STANDBY_TOPIC])
    const state = await change(before)
    const body = { config: { origin: JSON.stringify(state) } }
    await (before === undefined ? topic.create(body) : topic.change(body))
    return state
  })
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
  const own = (await listTopics(cluster, '', { consistency: 'linearizable' }))
    .filter((topic) => !isInternalTopic(topic.name) && !belongsToStandby(topic))
    .map(({ name }) => name)
    .filter((name) => backup.selection === undefined || needed.has(name))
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
