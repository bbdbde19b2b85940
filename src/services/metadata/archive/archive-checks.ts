import { sh } from '../../../base/codec/shell-word.ts'
import { configError, hasCode, messageWithHint, SynodError } from '../../../base/errors.ts'
import type { BrokerId } from '../../../base/ids.ts'
import { sharedRun } from '../../../base/time/shared-run.ts'
import {
  archiveProblem,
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
import type { ControllerCalls } from '../controller-calls.ts'
import type { Metadata } from '../machine/metadata.ts'
import type { ArchiveAdmin, BrokerArchive, ClusterArchive } from '../port/archive.ts'
import type { ArchiveClaims } from './archive-claims.ts'

const ASK_MS = 5_000
/** Each deleted topic has a row in the metadata until its files are gone. */
const DELETED_TOPICS_MAX = 10_000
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
  readonly #sharedReports = sharedRun(() => this.#askAll(null))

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
    if (!arePaused && areDeletionsPaused && isInUse)
      await this.#claims.removeRivals().catch((error: unknown) => {
        if (claims.hasRival || !hasCode(error, 'archive-unavailable')) throw error
      })
    await this.#controller.change({ kind: 'setDeletionsPaused', arePaused, by })
  }

  /** Call it before a topic is created or altered. Errors: 'invalid-config', 'archive-not-ready', 'archive-in-use'. */
  async checkChange(before: Topic | undefined, change: Partial<TopicConfig>): Promise<void> {
    if (change.archive === undefined || change.archive === (before?.config.archive ?? false)) return
    if (!change.archive) return this.#checkUnused(before!)
    const problem = archiveProblem(topicSettings.merge(before?.config ?? DEFAULT_TOPIC_CONFIG, change))
    if (problem !== undefined) throw configError(problem)
    await this.#controller.catchUp()
    // The id names the cluster's folder. A new cluster is ready a moment before its controller has recorded it.
    if (this.#node.metadata.clusterId === '')
      throw new SynodError('archive-unavailable', 'The cluster is still being formed.', {
        hint: 'Retry in a moment.',
        retryAfterMs: 200,
      })
    await this.#sharedCheck().catch((error: unknown) => {
      throw hasCode(error, 'archive-unavailable')
        ? notReady(this.#node.self.broker, error.message, error.hint)
        : error
    })
  }

  /** Has all brokers read a new file. That also finds folders which have the same path on each machine, but are not shared. */
  async #checkShared(): Promise<void> {
    const { metadata, newId } = this.#node
    const { isInUse, deleted } = metadata.archive
    if (deleted.size >= DELETED_TOPICS_MAX)
      throw new SynodError(
        'archive-not-ready',
        `The files of ${deleted.size} deleted topics are still in the archive.`,
        {
          hint: '`synod doctor` says why they are not deleted.',
        },
      )
    if (isInUse) await this.#target.checkMarker()
    await this.#target.probe(newId(), async (probe) => {
      for (const [broker, report] of await this.#askAll(probe)) {
        if (report?.problem !== undefined) throw notReady(broker, report.problem, SAME_TARGET)
        // Later, a broker that is down does no harm: it uses its target only if that has the marker.
        if (report === undefined && !isInUse)
          throw notReady(
            broker,
            'The broker, or its archive target, does not respond.',
            'The first topic with an archive needs all brokers.',
          )
      }
    })
    if (!isInUse) await this.#target.mark()
  }

  async #checkUnused(topic: Topic): Promise<void> {
    for (const { partition } of topic.partitions) {
      const { files, archivedBelow } = await this.#files.files({ topic, partition }, { from: 0, limit: 1 })
      if (files.length === 0) continue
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
    try {
      if (probe !== null) {
        const problem = `${target.name} lacks a file that another broker has just written to its own target.`
        return (await target.has(probe)) ? {} : { problem }
      }
      if (!this.#node.metadata.archive.isInUse) return { target: target.name }
      await target.checkMarker()
      return { target: target.name, keepsVersions: await target.use((store) => store.keepsVersions()) }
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
