// Turns a standby into what a fresh restore of one backup would give (DESIGN.md).
import type { Schemas } from 'synod-client/api'
import { sh } from '../../../base/codec/shell-word.ts'
import { mapConcurrently } from '../../../base/collections.ts'
import type { ObjectStore } from '../../../base/object-store/store.ts'
import { copyOriginOf, isStandbyCopy } from '../../../base/standby.ts'
import type { StandbyState } from '../../../services/metadata/port/role.ts'
import { listTopics } from '../../client/calls.ts'
import { dataOf, type ClusterClient } from '../../client/cluster-client.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { NO_ACCESS, restoreAccess } from '../access.ts'
import { readTopicBounds, type PartitionBounds } from '../bounds.ts'
import { chooseBackup, omissionText, readCatalog } from '../catalog.ts'
import { checkFiles } from '../checks.ts'
import {
  DamagedBackupError,
  readManifest,
  unlessDamaged,
  type Manifest,
  type SavedAccess,
  type SavedTopic,
} from '../format.ts'
import { BLOCKS_AT_ONCE, type BackupJob, type RestoringJob } from '../job.ts'
import { planRestore, type PlannedTopic, type RestorePlan, type RestoreSpec } from '../restore-plan.ts'
import { restoreTopics, type RestoreOutcome } from '../restore.ts'
import { readRole, replaceRole } from '../role.ts'
import {
  isFinalBackup,
  PROMOTED_FILE,
  PromotedTargetError,
  readSuccessor,
  writeSuccessor,
} from '../switch.ts'
import { prepareCopy, removeCopy, withTopic } from '../topics.ts'
import { canGrowInto, firstState, isBuiltOn, newestFor, ownTopicsError, seriesIdOf } from './series.ts'

export interface PromoteSpec extends RestoreSpec {
  /** The operator's choice of a backup. The promotion then accepts that it is older than the copies, or that some of its topics fail. */
  readonly backup?: string | undefined
}

interface Choice {
  readonly backup: Manifest
  readonly clusterId: string
  /** The standby's state at the time of the choice. `isNew` if no follower has ever run. */
  readonly state: StandbyState
  readonly isNew: boolean
}

/** Call `choose` and `plan`, which change nothing, and then `pin`, `restore` and `finish`. An interrupted promotion continues by the same steps. */
export class Promotion {
  readonly backup: Manifest
  readonly #job: BackupJob
  readonly #spec: PromoteSpec
  readonly #choice: Choice
  /** False if a follower may have sent records that the backup lacks. They could still arrive, so no copy is kept. */
  #trustsCopies = false

  private constructor(job: BackupJob, spec: PromoteSpec, choice: Choice) {
    this.backup = choice.backup
    this.#job = job
    this.#spec = spec
    this.#choice = choice
  }

  static async choose(job: BackupJob, spec: PromoteSpec): Promise<Promotion> {
    const { cluster, store } = job
    const { id: clusterId } = await dataOf(cluster.api.GET('/v1/cluster'))
    const [successor, { standby: found }] = [await readSuccessor(store), await readRole(cluster)]
    if (successor !== undefined && found?.pinned === undefined)
      throw new PromotedTargetError(
        store,
        successor,
        successor.clusterId === clusterId
          ? 'That is this cluster. Its promotion is finished. To add API keys that it left out, run the command with --only-api-keys instead of --promote.'
          : `Two promoted clusters would both take records. If that one is lost too, delete ${PROMOTED_FILE} from the target.`,
      )
    const state = found ?? (await firstState(job, spec))
    const backup = await backupFor(job, state, spec)
    return new Promotion(job, spec, { backup, clusterId, state, isNew: found === undefined })
  }

  /** Reads all files that the standby still needs, so that damage shows while another backup can be chosen. */
  async plan(): Promise<RestorePlan> {
    const { state } = this.#choice
    this.#trustsCopies = await isBuiltOn(this.#job.store, this.backup, state.backup)
    const plan = await planRestore(this.#job, this.backup, {
      retention: 'keep',
      ...this.#spec,
      promote: true,
    })
    const taken = plan.topics.filter((topic) => topic.state === 'taken').map(({ name }) => name)
    if (taken.length > 0 && state.pinned === undefined) throw ownTopicsError(taken)
    const topics = await mapConcurrently(plan.topics, BLOCKS_AT_ONCE, async (topic) => ({
      ...topic,
      error: topic.error ?? (await this.#damageOf(topic)),
    }))
    // No other backup would help a topic that lacks an archive target, so it fails alone.
    const damaged = topics.find(({ error }) => error !== undefined && error.code !== 'archive-not-ready')
    if (damaged === undefined || (state.pinned ?? this.#spec.backup) !== undefined) return { ...plan, topics }
    throw new CommandError(
      EXIT.dataFolder,
      `${damaged.name} cannot be restored, so nothing was changed. ${damaged.error!.message}`,
      {
        hint: sh`To promote the other topics, add --backup ${this.backup.id}. \`synod backup verify --all\` shows which older backups are intact.`,
      },
    )
  }

  /** Stops the follower, and pins the backup. Returns false if it had to pin a newer one, which a new `choose` then finds. */
  async pin(): Promise<boolean> {
    const { cluster, store, reporter } = this.#job
    const { clusterId, state: seen, isNew } = this.#choice
    const { standby } = await replaceRole(cluster, async ({ standby: state = isNew ? seen : undefined }) => {
      if (state === undefined)
        throw new CommandError(EXIT.refused, 'Another promotion of this standby has just finished.')
      const { series, backup, copiedMs, hasKeys } = state
      this.#trustsCopies = await isBuiltOn(store, this.backup, backup)
      const isKept = this.#trustsCopies || this.#spec.backup !== undefined
      const pinned = state.pinned ?? (isKept ? this.backup : await backupFor(this.#job, state, this.#spec)).id
      return { standby: { series, backup, copiedMs, pinned, hasKeys } }
    })
    // A target that is read-only must not hold up a promotion.
    await writeSuccessor(store, { clusterId, promotedAt: new Date().toISOString() }).catch(
      (error: unknown) => {
        if (!(error instanceof CommandError)) throw error
        reporter.warn(
          `The former source will not learn of this promotion, so stop its backups yourself. ${error.message}`,
        )
      },
    )
    return standby.pinned === this.backup.id
  }

  /** Completes and opens the topics. */
  async restore(job: RestoringJob, plan: RestorePlan): Promise<RestoreOutcome> {
    await this.#removeOtherCopies(job.cluster, plan)
    return restoreTopics(job, plan, (topic) =>
      prepareCopy(
        job.cluster,
        topic,
        async (copy) => (await this.#keptBounds(copy, topic.saved)) !== undefined,
      ),
    )
  }

  /** Restores and returns the API keys. The cluster stays a standby until it has them and all topics, so that the same command can continue. */
  finish(
    job: RestoringJob,
    plan: RestorePlan,
    { failed }: RestoreOutcome,
    wanted: SavedAccess,
  ): Promise<SavedAccess> {
    // An operator gives a topic up by opening it as it is, after which it counts as taken.
    const isComplete = failed.length <= plan.topics.filter(({ state }) => state === 'taken').length
    const due = this.dueAccess(wanted)
    return restoreAccess(job, due, async (cluster) => {
      if (isComplete) {
        await replaceRole(cluster, () => ({}))
        // A follower may have created a copy meanwhile. From now on, it removes such a copy itself.
        await this.#removeOtherCopies(cluster, plan)
      } else if (due !== NO_ACCESS)
        await replaceRole(cluster, (role) => ({
          ...role,
          standby: role.standby && { ...role.standby, hasKeys: true },
        }))
    })
  }

  /** A failed topic can keep a promotion unfinished for days. A key that was revoked meanwhile must not return. */
  dueAccess(wanted: SavedAccess): SavedAccess {
    if (wanted === NO_ACCESS || this.#choice.state.hasKeys !== true) return wanted
    this.#job.reporter.warn(
      'An earlier run has restored the API keys, so this one adds none. To add more, use --only-api-keys instead of --promote.',
    )
    return NO_ACCESS
  }

  /** The bounds of a copy that can be completed to the saved topic. Undefined if it must be replaced. */
  async #keptBounds(copy: Schemas['Topic'], saved: SavedTopic): Promise<PartitionBounds[] | undefined> {
    if (!this.#trustsCopies || copy.config.origin !== copyOriginOf(saved)) return undefined
    const bounds = await readTopicBounds(this.#job.cluster, copy, copy.partitions.length)
    const fits = bounds.every(({ logStart: start, end }, index) =>
      canGrowInto({ start, end }, saved.partitions[index]),
    )
    return fits ? bounds : undefined
  }

  async #damageOf({ name, saved, state }: PlannedTopic): Promise<CommandError | undefined> {
    if (state !== 'followed' && state !== 'missing') return undefined
    const { cluster, store } = this.#job
    const kept = await withTopic(cluster, name, async ({ found }) => found && this.#keptBounds(found, saved))
    const needed = saved.partitions.flatMap(({ blocks }, index) =>
      blocks.filter(({ next }) => next > (kept?.[index]?.end ?? 0)),
    )
    try {
      await checkFiles(store, needed)
      return undefined
    } catch (error) {
      if (error instanceof DamagedBackupError) return error
      throw error
    }
  }

  /** Deletes the copies of deleted topics. The copy of a topic that the backup could not save may be all that is left of it, and stays. */
  async #removeOtherCopies(cluster: ClusterClient, { topics }: RestorePlan): Promise<void> {
    const kept = new Set([...topics, ...(this.backup.omitted ?? [])].map(({ name }) => name))
    for (const topic of await listTopics(cluster, '', { consistency: 'linearizable' }))
      if (isStandbyCopy(topic) && !kept.has(topic.name)) await removeCopy(cluster, topic.name)
  }
}

async function backupFor({ store }: BackupJob, state: StandbyState, spec: PromoteSpec): Promise<Manifest> {
  const { pinned } = state
  if (pinned !== undefined) {
    const backup = await readManifest(store, pinned).catch(unlessDamaged)
    if (backup !== undefined && pinned.startsWith(spec.backup ?? '')) return backup
    const why =
      backup === undefined ? `which is missing from ${store.target}, or damaged` : 'so it can take no other'
    throw new CommandError(
      EXIT.refused,
      `The promotion of this standby has begun with the backup ${pinned}, ${why}.`,
      {
        hint: 'Continue with that backup. Or give up the standby (docs/guides/second-region.md), and restore the unfinished topics without --promote.',
      },
    )
  }
  if (spec.backup === undefined) return unlessLossy(store, await newestFor(store, state))
  const backup = await chooseBackup(store, await readCatalog(store), spec)
  if (seriesIdOf(backup) === state.series) return backup
  throw new CommandError(
    EXIT.refused,
    `The backup ${backup.id} is of another source, or of other topics, than this standby follows.`,
    {
      hint: 'Check the target and --url.',
    },
  )
}

/** Refuses a backup that loses more than the operator may expect. */
async function unlessLossy(store: ObjectStore, backup: Manifest): Promise<Manifest> {
  const anyway = sh`To promote with this backup anyway, add --backup ${backup.id}`
  if (backup.omitted !== undefined)
    throw new CommandError(
      EXIT.refused,
      `Nothing was changed, because the newest backup is incomplete. ${omissionText(backup.omitted)}`,
      {
        hint: `\`synod backup list\` shows the last complete one. ${anyway}`,
      },
    )
  if ((await isFinalBackup(store, backup)) === false)
    throw new CommandError(
      EXIT.refused,
      'A planned switch has begun, but this standby has no last backup of it, so nothing was changed.',
      {
        hint: `Finish \`synod backup create --close\`, with the same --topics as for --every. ${anyway}`,
      },
    )
  return backup
}
