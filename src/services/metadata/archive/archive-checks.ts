import { sh } from '../../../base/codec/shell-word.ts'
import { limitsOf } from '../../../base/display/record-loss.ts'
import { configError, hasCode, messageWithHint, SynodError } from '../../../base/errors.ts'
import type { BrokerId } from '../../../base/ids.ts'
import { bytesText } from '../../../base/sizes.ts'
import { sharedRun } from '../../../base/time/shared-run.ts'
import {
  archiveProblem,
  cleanupOf,
  DEFAULT_TOPIC_CONFIG,
  topicSettings,
  type TopicConfig,
} from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Node } from '../../../replication/node.ts'
import type { Call } from '../../../replication/routing/call.ts'
import type { Author } from '../../access/principal.ts'
import type { ArchiveTarget } from '../../log/archive/target.ts'
import type { ArchiveFiles } from '../../log/port/archive.ts'
import { errorAfterCommit, type ControllerCalls } from '../controller-calls.ts'
import type { Metadata } from '../machine/metadata.ts'
import { payerFor } from '../machine/tables/topic-table.ts'
import type { ArchiveAdmin, BrokerArchive, ClusterArchive } from '../port/archive.ts'
import type { ArchiveClaims } from './archive-claims.ts'

const ASK_MS = 5_000
/** Each deleted topic has a row in the metadata until its files are gone. */
const DELETED_TOPICS_MAX = { all: 10_000, ofPayer: 1_000 }
/** How long a passed check holds for further topics. */
const CHECKED_MS = 10_000
/** Callers share the checks and the reports, which therefore have one budget. */
const ALL_CALLERS = 'all callers'
const SAME_TARGET =
  'Start all brokers with the same --archive-target: an S3 URL, or a folder that they share.'

type Report = Omit<BrokerArchive, 'broker'>

/** Checks that all brokers share one archive before a topic gets one, and reports on that later. */
export class ArchiveChecks implements ArchiveAdmin {
  readonly #node: Node<Metadata>
  readonly #target: ArchiveTarget
  readonly #files: ArchiveFiles
  readonly #claims: ArchiveClaims
  readonly #controller: ControllerCalls
  /** Its request is the name of a file that the broker must see. */
  readonly #call: Call<string | null, Report>
  /** Concurrent callers share these, so that no number of them multiplies the requests to the store. */
  readonly #sharedCheck = sharedRun(() => this.#checkShared())
  readonly #sharedReports = sharedRun(async () => {
    if (this.#node.metadata.archive.isInUse) await this.#target.budget.take('checks', ALL_CALLERS, 2)
    return this.#askAll(null)
  })
  #checkedAtMs = -Infinity

  constructor(
    node: Node<Metadata>,
    { target, files }: { target: ArchiveTarget; files: ArchiveFiles },
    claims: ArchiveClaims,
    controller: ControllerCalls,
  ) {
    this.#node = node
    this.#target = target
    this.#files = files
    this.#claims = claims
    this.#controller = controller
    this.#call = node.router.calls.define({
      name: 'archive-check',
      effect: 'read-only',
      run: (probe) => this.#report(probe),
    })
  }

  async describe(): Promise<ClusterArchive> {
    const { isInUse, areDeletionsPaused, claims, deleted } = this.#node.metadata.archive
    const reports = await this.#sharedReports()
    const brokers = [...reports].map(([broker, report]) => ({
      broker,
      ...(report ?? { problem: 'The broker, or its archive target, does not respond.' }),
    }))
    return {
      isInUse,
      areDeletionsPaused,
      hasConflict: claims.hasRival,
      deletedTopicCount: deleted.size,
      brokers,
    }
  }

  async setDeletionsPaused(arePaused: boolean, by: Author): Promise<void> {
    await this.#controller.catchUp()
    const { isInUse, areDeletionsPaused, claims } = this.#node.metadata.archive
    // After a recovery, the controller may not have found the claims of the lost history yet.
    const resumes = !arePaused && areDeletionsPaused && isInUse
    const dismissed = !resumes
      ? undefined
      : await this.#claims.rivals().catch((error: unknown): undefined => {
          if (claims.hasRival || !hasCode(error, 'archive-unavailable')) throw error
        })
    await this.#controller.change({ kind: 'setDeletionsPaused', arePaused, dismissed, by })
  }

  async markAgain(by: Author): Promise<void> {
    await this.#controller.catchUp()
    if (!this.#node.metadata.archive.isInUse) throw new SynodError('not-found', 'No topic has an archive.')
    // A broker that still has the old files does not see the probe, and so stops this.
    await this.#probe('A broker that is down may still have the files. Start it, or remove it.')
    // The old files may turn up again, and must then outlive the rows that a rebuild drops.
    await this.#controller.change({ kind: 'setDeletionsPaused', arePaused: true, by })
    await this.#target.access.own.mark().catch((cause: unknown) => {
      throw errorAfterCommit('the marker may not be written', { hint: 'Repeat the command.', cause })
    })
  }

  /** Call it before a topic is created or altered. Errors: 'invalid-config', 'archive-not-ready', 'archive-in-use'. */
  async checkChange(
    before: Topic | undefined,
    change: Partial<TopicConfig>,
    by: Author | undefined,
  ): Promise<void> {
    if (change.archive === undefined || change.archive === (before?.config.archive ?? false)) return
    const after = topicSettings.merge(before?.config ?? DEFAULT_TOPIC_CONFIG, change)
    const problem = archiveProblem(after)
    if (problem !== undefined) throw configError(problem)
    if (before !== undefined) await this.#checkKeepsRecords(before, after)
    if (!change.archive) return
    await this.#controller.catchUp()
    // The id names the cluster's folder. A new cluster is ready a moment before its controller has recorded it.
    if (this.#node.metadata.clusterId === '')
      throw new SynodError('archive-unavailable', 'The cluster is still being formed.', {
        hint: 'Retry in a moment.',
        retryAfterMs: 200,
      })
    this.#checkDeletedTopics(before ? this.#node.metadata.archivePayer(before.name) : payerFor(by?.principal))
    await this.#sharedCheck().catch((error: unknown) => {
      throw hasCode(error, 'archive-unavailable')
        ? notReady(this.#node.self.broker, error.message, error.hint)
        : error
    })
  }

  #checkDeletedTopics(payer: string): void {
    const { deleted } = this.#node.metadata.archive
    const ownCount = [...deleted.values()].filter((each) => each.payer === payer).length
    const isFull = deleted.size >= DELETED_TOPICS_MAX.all
    if (isFull || ownCount >= DELETED_TOPICS_MAX.ofPayer)
      throw new SynodError(
        'archive-not-ready',
        `The files of ${isFull ? deleted.size : ownCount} deleted topics are still in the archive.`,
        { hint: 'Retry when they are deleted. `synod doctor` says if anything prevents that.' },
      )
  }

  async #checkShared(): Promise<void> {
    const { metadata, clock } = this.#node
    const { access, budget } = this.#target
    if (metadata.archive.isInUse && clock.nowMs() - this.#checkedAtMs < CHECKED_MS) return
    await budget.take('checks', ALL_CALLERS, 4)
    const { isInUse } = metadata.archive
    if (isInUse) await access.own.checkMarker()
    // Later, a broker that is down does no harm: it uses its target only if that has the marker.
    await this.#probe(isInUse ? undefined : 'The first topic with an archive needs all brokers.')
    if (isInUse) this.#checkedAtMs = clock.nowMs()
    else await access.own.mark()
  }

  /**
   * Has the brokers read a new file. That also finds folders which have the same path on each machine, but are not shared.
   * With `whyAll`, each of them must respond.
   */
  #probe(whyAll: string | undefined): Promise<void> {
    return this.#target.access.own.probe(this.#node.newId(), async (probe) => {
      for (const [broker, report] of await this.#askAll(probe)) {
        if (report?.problem !== undefined) throw notReady(broker, report.problem, SAME_TARGET)
        if (report === undefined && whyAll !== undefined)
          throw notReady(broker, 'The broker, or its archive target, does not respond.', whyAll)
      }
    })
  }

  /** Refuses to turn the archive on or off if that could delete records. `retentionBytes` counts files with it, and the disk without. */
  async #checkKeepsRecords(topic: Topic, after: TopicConfig): Promise<void> {
    const limit = limitsOf(cleanupOf(after)).bytes
    if (after.archive && limit === Infinity) return
    for (const { partition } of topic.partitions) {
      const { files, archivedBelow, localBytes } = await this.#files.files(
        { topic, partition },
        { from: 0, limit: 1 },
      )
      // Files can be larger than the log, if producers have compressed their batches better.
      const neededBytes = after.archive ? 2 * localBytes : localBytes
      if (after.archive || files.length === 0) {
        if (neededBytes <= limit) continue
        throw configError({
          field: 'retentionBytes',
          detail: `Partition ${partition} of '${topic.name}' has ${bytesText(localBytes)} on disk. ${after.archive ? 'With an archive, retentionBytes counts its files, which can be larger, and so could' : 'Without an archive, retentionBytes counts that size, and so would'} delete records.`,
          hint: `In the same change, raise retentionBytes above ${bytesText(neededBytes)}, or remove it. You can lower it afterwards.`,
        })
      }
      throw new SynodError(
        'archive-in-use',
        `Partition ${partition} of '${topic.name}' has its records below offset ${archivedBelow} in the archive.`,
        {
          hint: `To give them up permanently: ${sh`synod topic trim ${topic.name} --partition ${partition} --before ${archivedBelow}`}`,
        },
      )
    }
  }

  async #askAll(probe: string | null): Promise<Map<BrokerId, Report | undefined>> {
    const { metadata, router } = this.#node
    const members = metadata.brokers().map(({ id }) => id)
    const reports = await router.calls.askAll(members, this.#call, probe, { timeoutMs: ASK_MS })
    return new Map(members.map((id) => [id, reports.get(id)]))
  }

  async #report(probe: string | null): Promise<Report> {
    const target = this.#target
    const { own } = target.access
    try {
      if (probe !== null) {
        const problem = `${target.name} lacks a file that another broker has just written to its own target.`
        return (await own.has(probe)) ? {} : { problem }
      }
      if (!this.#node.metadata.archive.isInUse) return { target: target.name }
      await own.checkMarker()
      return { target: target.name, keepsVersions: await own.use((store) => store.keepsVersions()) }
    } catch (error) {
      if (!hasCode(error, 'archive-unavailable')) throw error
      return {
        target: target.name,
        problem: probe === null ? messageWithHint(error) : error.message,
      }
    }
  }
}

function notReady(broker: BrokerId, reason: string, hint: string | undefined): SynodError {
  return new SynodError('archive-not-ready', `Broker ${broker} cannot use the archive. ${reason}`, {
    hint,
    facts: { broker },
  })
}
