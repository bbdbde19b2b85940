// Keeps a standby's topics close to the newest backup (DESIGN.md).
import type { Schemas } from 'synod-client/api'
import { mapConcurrently } from '../../../base/collections.ts'
import { copyOriginOf, isStandbyCopy } from '../../../base/standby.ts'
import type { ClusterRole, StandbyState } from '../../../services/metadata/port/role.ts'
import { listTopics } from '../../client/calls.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { checkFiles, topicProblem } from '../checks.ts'
import {
  backupIds,
  blocksOf,
  readBlockFile,
  sha256Of,
  type Manifest,
  type SavedPartition,
  type SavedTopic,
} from '../format.ts'
import { BLOCKS_AT_ONCE, type BackupJob } from '../job.ts'
import { fitterFor, type RestoreSpec, type TopicToFill } from '../restore-plan.ts'
import { fillTopics, type FailedTopic } from '../restore.ts'
import { readRole, replaceRole } from '../role.ts'
import { PromotedTargetError, readSuccessor } from '../switch.ts'
import { prepareCopy, removeCopy } from '../topics.ts'
import { firstState, newestFor, settledPart } from './series.ts'

/** A follower renews its lease this often. Another one takes over after `MISSED_RENEWALS_MAX` times as long. */
export const LEASE_RENEWAL_MS = 5_000
const MISSED_RENEWALS_MAX = 3
/** A busy compacted topic changes its lineage all the time, and each change means copying all of it. */
const REPLACE_AFTER_MS = 3_600_000

export interface FollowSpec extends RestoreSpec {
  /** Names this process in messages. It is unique, and has at most 40 plain characters. */
  readonly name: string
  /** How old a copy must be before the follower replaces it. */
  readonly replaceAfterMs?: number
}

export interface FollowedBackup extends Pick<Manifest, 'id' | 'createdAt'> {
  readonly topicCount: number
  /** The topics that wait to be copied again. A promotion would have to copy them whole. */
  readonly outdated: readonly string[]
  readonly failed: readonly FailedTopic[]
}

/** The follower must end, because a promotion or another follower has the standby. */
export class LeaseLostError extends CommandError {
  constructor(state: StandbyState | undefined) {
    const [sentence, hint] =
      state === undefined
        ? ['This cluster is no longer a standby', 'It has probably been promoted. Turn the follower off.']
        : state.pinned === undefined
          ? [
              `Another follower, ${state.follower ?? 'which has ended since'}, has this standby`,
              'Run only one follower for a standby.',
            ]
          : [
              'This standby is being promoted',
              'Turn the follower off. If the promotion was interrupted, run it again.',
            ]
    super(EXIT.refused, `${sentence}, so this follower stops.`, { hint })
  }
}

/** Call `begin`, and then `follow` again and again. Meanwhile, call `renew` every `LEASE_RENEWAL_MS`. Each can fail with LeaseLostError. */
export class Follower {
  readonly #job: BackupJob
  readonly #spec: FollowSpec
  #state: StandbyState | undefined
  /** The ids of the target's backups when the standby last caught up, and the one that it took then. */
  #caughtUp = { listing: '', id: '' }
  /** What each copy holds, as a hash, by the copy's id. An idle topic then costs no request. */
  #contents = new Map<string, string>()
  /** The intact files that a promotion would need to replace the outdated copies. */
  #checked = new Set<string>()

  constructor(job: BackupJob, spec: FollowSpec) {
    this.#job = job
    this.#spec = spec
  }

  /** Takes the lease. While another process has it, `wait` must let `LEASE_RENEWAL_MS` pass, so that no clocks need to agree. */
  async begin(wait: (holder: string) => Promise<void>): Promise<void> {
    const { cluster, store } = this.#job
    const { name } = this.#spec
    const successor = await readSuccessor(store)
    if (successor !== undefined)
      throw new PromotedTargetError(
        store,
        successor,
        'This target gets no more backups. Turn the follower off, or follow the backups of the promoted cluster.',
      )
    const seen = await readRole(cluster)
    const requireFree = ({ standby, revision }: ClusterRole): void => {
      const isFree =
        revision === seen.revision || (standby !== undefined && (standby.follower ?? name) === name)
      if (!isFree || standby?.pinned !== undefined) throw new LeaseLostError(standby)
    }
    for (let count = 0; seen.standby?.follower !== undefined && count < MISSED_RENEWALS_MAX; count++) {
      await wait(seen.standby.follower)
      requireFree(await readRole(cluster))
    }
    const taken = await replaceRole(cluster, async (role) => {
      requireFree(role)
      return { standby: { ...(role.standby ?? (await firstState(this.#job, this.#spec))), follower: name } }
    })
    this.#state = taken.standby
  }

  /** Renews the lease, and changes the standby's state in the same step. */
  async renew(change: Partial<StandbyState> = {}): Promise<void> {
    await replaceRole(this.#job.cluster, ({ standby }) => {
      if (standby?.follower !== this.#spec.name) throw new LeaseLostError(standby)
      return { standby: { ...standby, ...change } }
    })
  }

  /** Copies the newest backup. Returns undefined if the standby has it already. */
  async follow(): Promise<FollowedBackup | undefined> {
    const { store } = this.#job
    const listing = String(await backupIds(store))
    if (listing !== '' && listing === this.#caughtUp.listing) return undefined
    const backup = await newestFor(store, this.#state!)
    const { id, createdAt } = backup
    if (id === this.#caughtUp.id) return void (this.#caughtUp = { listing, id })
    this.#state = { ...this.#state!, backup: id }
    // A promotion pins no earlier backup than this one. So however late a request of this round arrives, its records belong there.
    await this.renew({ backup: id })
    const { outdated, failed } = await this.#copy(backup)
    await this.renew(
      failed.length === 0 ? { copiedMs: Date.parse(createdAt), outdatedCount: outdated.length } : {},
    )
    if (failed.length === 0) this.#caughtUp = { listing, id }
    return { id, createdAt, topicCount: backup.topics.length, outdated, failed }
  }

  /** The part of a saved partition that the follower appends. */
  partOf(saved: SavedPartition): SavedPartition {
    return settledPart(saved)
  }

  async #copy(backup: Manifest): Promise<Pick<FollowedBackup, 'outdated' | 'failed'>> {
    const { cluster } = this.#job
    const fit = await fitterFor(cluster, this.#spec)
    const listed = await listTopics(cluster, '', { consistency: 'linearizable' })
    const copies = new Map(listed.filter((topic) => isStandbyCopy(topic)).map((copy) => [copy.name, copy]))
    const [due, outdated]: [TopicToFill[], TopicToFill[]] = [[], []]
    const contents = new Map<string, string>()
    for (const whole of backup.topics) {
      const name = this.#spec.rename?.get(whole.name) ?? whole.name
      const copy = copies.get(name)
      copies.delete(name)
      const saved = { ...whole, partitions: whole.partitions.map((each) => this.partOf(each)) }
      const problem = topicProblem(whole)
      const error = problem === undefined ? undefined : new CommandError(EXIT.dataFolder, `It ${problem}.`)
      const topic = { name, saved, origin: copyOriginOf(saved), error, ...fit(saved, copy) }
      if (copy !== undefined && this.#contents.get(copy.id) === contentOf(topic))
        contents.set(copy.id, contentOf(topic))
      else if (copy !== undefined && error === undefined && this.#mustWait(copy, saved)) outdated.push(topic)
      else due.push(topic)
    }
    const omitted = (backup.omitted ?? []).map(({ name, reason }) => ({
      name: this.#spec.rename?.get(name) ?? name,
      error: new CommandError(EXIT.refused, `The backup lacks it. ${reason.replaceAll('\n', ' ')}`),
    }))
    for (const { name } of omitted) copies.delete(name)
    for (const name of copies.keys()) await removeCopy(cluster, name)
    const { filled, failures } = await fillTopics(this.#job, due, (topic) => this.#prepare(topic))
    for (const [topic, { id }] of filled)
      if (failures.of(topic) === undefined) contents.set(id, contentOf(topic))
    this.#contents = contents
    const damaged = await this.#damagedAmong(outdated)
    return {
      outdated: outdated.map(({ name }) => name),
      failed: [...failures.among(due), ...damaged, ...omitted],
    }
  }

  /** Nothing else reads the blocks of an outdated topic before a promotion needs them. It reads each intact one once. */
  async #damagedAmong(topics: readonly TopicToFill[]): Promise<FailedTopic[]> {
    const files = topics.flatMap(({ name, saved }) => blocksOf(saved).map((block) => ({ name, block })))
    this.#checked = new Set(files.map(({ block }) => block.file).filter((file) => this.#checked.has(file)))
    const errors = new Map<string, CommandError>()
    await mapConcurrently(files, BLOCKS_AT_ONCE, async ({ name, block }) => {
      if (errors.has(name) || this.#checked.has(block.file)) return
      try {
        await readBlockFile(this.#job.store, block)
        this.#checked.add(block.file)
      } catch (error) {
        if (!(error instanceof CommandError)) throw error
        errors.set(name, error)
      }
    })
    return [...errors].map(([name, error]) => ({ name, error }))
  }

  #mustWait(copy: Schemas['TopicSummary'], saved: SavedTopic): boolean {
    const isOutdated = isStandbyCopy(copy, saved.id) && copy.config.origin !== copyOriginOf(saved)
    return (
      isOutdated && Date.now() - Date.parse(copy.createdAt) < (this.#spec.replaceAfterMs ?? REPLACE_AFTER_MS)
    )
  }

  async #prepare(topic: TopicToFill): Promise<string> {
    const { cluster, store } = this.#job
    const id = await prepareCopy(cluster, topic, async ({ config }) => {
      if (config.origin === topic.origin) return true
      // An outdated copy is better than none, so it stays if its replacement is damaged.
      await checkFiles(store, blocksOf(topic.saved))
      return false
    })
    if (this.#contents.has(id) || (await readRole(cluster)).standby !== undefined) return id
    // A promotion has ended meanwhile, and can no longer remove this new copy.
    await removeCopy(cluster, topic.name)
    throw new LeaseLostError(undefined)
  }
}

function contentOf({ origin, config, saved }: TopicToFill): string {
  return sha256Of(JSON.stringify([origin, config, saved.partitions.map(({ start, end }) => [start, end])]))
}
