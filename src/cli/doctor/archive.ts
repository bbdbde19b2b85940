import type { Schemas } from 'synod-client/internal/tools-api'
import { sh } from '../../base/codec/shell-word.ts'
import {
  ARCHIVE_CONFLICT,
  archiveTotals,
  byArchiveProblem,
  isFarBehind,
} from '../../base/display/archive-state.ts'
import { listText, plural } from '../../base/display/words.ts'
import { bytesText } from '../../base/sizes.ts'
import { durationText } from '../../base/time/duration.ts'
import { examples, ok, problem, warning, type Finding } from './finding.ts'
import type { HealthEntry, PartitionView } from './probe.ts'

const GUIDE = 'docs/guides/archive-operations.md'
/** The starts of the messages of the archive's background tasks. */
const PARTITION_WORK = /^The (?:archiving|deletion of archived files|check of the archived files) of /
const DELETED_TOPICS_WORK = /^The deletion of the archives of deleted topics is waiting\. /
const CLAIM_WORK = /^The claim on the archive is waiting\. /
const TARGET_WORK = /^The check of the archive target of broker \d+ is waiting\. /
const RELAYED = `Meanwhile its reads and uploads go through another broker (${GUIDE}#one-broker-loses-the-target).`
const PAUSED = 'Deletions are paused'

type Archive = Schemas['Archive']
type Condition = { readonly name: string; readonly message: string }

/** Whether a broker's condition is about work that `checkArchive` reports, for all partitions and with better advice. */
export function isArchiveWork({ name, message }: Condition): boolean {
  return (
    name === 'background-work-waiting' &&
    [PARTITION_WORK, DELETED_TOPICS_WORK, CLAIM_WORK, TARGET_WORK].some((work) => work.test(message))
  )
}

/** Names each cause once, however many brokers and partitions it affects. It says nothing about an archive that is not in use. */
export function checkArchive(
  archive: Archive,
  partitions: readonly PartitionView[],
  brokers: readonly HealthEntry[],
): readonly Finding[] {
  if (!archive.inUse) return []
  // A broker that is down is reported as that.
  const running = archive.brokers.filter(({ id }) => brokers.some((each) => each.id === id && each.report))
  const archived = partitions.filter((each) => each.archive ?? each.config?.archive)
  const isExplained = (reason: string, broker: string | undefined) =>
    (archive.deletionsPaused && reason.includes(PAUSED)) ||
    running.some((each) => each.id === broker && each.problem !== undefined)
  const findings = [
    ...checkTargets(running),
    ...checkFiles(archived, isExplained),
    ...checkBacklog(archived),
    ...checkDeletions(archive, brokers, isExplained),
  ]
  // Doctor reports a failed claim only if it has found nothing else, because a failed upload usually names the same cause.
  const conditions = brokers.flatMap(({ report }) => report?.conditions ?? [])
  const [claim, target] = [CLAIM_WORK, TARGET_WORK].map((work) =>
    conditions.find(({ message }) => work.test(message)),
  )
  if (claim !== undefined && findings.length === 0)
    return [warning('archive', claim.message, 'Until the controller can write there, no file is deleted.')]
  if (target !== undefined && findings.length === 0) return [warning('archive', target.message, RELAYED)]
  const { archivedBytes, fileCount } = archiveTotals(archived)
  if (findings.length > 0) return findings
  // Other checks report a partition whose leader does not respond.
  if (fileCount === undefined || running.length === 0) return []
  const size = `${plural(fileCount, 'file')}, ${bytesText(archivedBytes!)}`
  const deleted =
    archive.deletedTopicCount > 0
      ? ` The files of ${plural(archive.deletedTopicCount, 'deleted topic')} are being removed.`
      : ''
  return [
    ok('archive', `The archive at ${running[0]!.target} is reachable. The topics list ${size}.${deleted}`),
  ]
}

function* checkTargets(brokers: Archive['brokers']): Generator<Finding> {
  for (const [reason, named] of brokersBy(brokers, 'problem'))
    yield problem(
      'archive',
      `The archive is unusable at ${named}. ${reason}`,
      brokers.some((each) => each.problem === undefined)
        ? RELAYED
        : `Meanwhile new records stay on the disks, and reads of archived ones fail there (${GUIDE}#an-outage).`,
    )
  const targets = brokersBy(
    brokers.filter((each) => each.problem === undefined),
    'target',
  )
  if (targets.length > 1)
    yield warning(
      'archive',
      `The archive targets differ: ${targets.map(([target, named]) => `${target} at ${named}`).join('; ')}.`,
      'Unless these are names of the same place, each gets only some of the new files. Give all brokers the same --archive-target.',
    )
  const versioned = brokers.find(({ keepsVersions }) => keepsVersions)
  if (versioned !== undefined)
    yield warning(
      'archive',
      `The bucket of ${versioned.target} keeps earlier versions of files, so erased and expired records stay in it.`,
      `Use a bucket without versioning, or let a lifecycle rule delete earlier versions (${GUIDE}#the-bucket).`,
    )
}

/** Each value of a field, with the brokers that have it: "brokers 1 and 3". */
function brokersBy(brokers: Archive['brokers'], field: 'problem' | 'target'): [string, string][] {
  return Array.from(new Set(brokers.flatMap((each) => each[field] ?? [])), (value) => {
    const ids = brokers.filter((each) => each[field] === value).map(({ id }) => id)
    return [value, `broker${ids.length > 1 ? 's' : ''} ${listText(ids)}`]
  })
}

/** Whether another finding already has the cause of a failure at this broker. */
type IsExplained = (reason: string, broker: string | undefined) => boolean

function* checkFiles(partitions: readonly PartitionView[], isExplained: IsExplained): Generator<Finding> {
  const damaged = partitions.filter(({ archive }) => archive?.isDamaged)
  if (damaged.length > 0)
    yield problem(
      'archive',
      `The archive has missing or corrupt files of ${counted(damaged)}. Readers stop there.`,
      `To list them: ${verifying(damaged)} (${GUIDE}#a-missing-or-corrupt-file).`,
    )
  const others = partitions.filter(
    ({ archive, leader }) => archive?.problem && !archive.isDamaged && !isExplained(archive.problem, leader),
  )
  const unknown = others.filter(({ archive }) => archive!.problem!.includes('that the log does not know'))
  if (unknown.length > 0)
    yield warning(
      'archive',
      `The archive has files that the log does not know, in the folders of ${counted(unknown)}. They block erasures.`,
      `To list them: ${verifying(unknown)} (${GUIDE}#unknown-files).`,
    )
  for (const [reason, found] of byArchiveProblem(others.filter((each) => !unknown.includes(each))))
    yield problem(
      'archive',
      `The archive fails for ${counted(found)}. ${reason}`,
      `No record is lost, but the disks can fill. The work goes on once the cause is removed (${GUIDE}#an-outage).`,
    )
}

function* checkBacklog(partitions: readonly PartitionView[]): Generator<Finding> {
  const behind = partitions.filter(
    (each) =>
      isFarBehind(each) || (each.archive?.backlogBytes ?? 0) > (each.config?.localRetentionBytes ?? Infinity),
  )
  if (behind.length === 0) return
  const { backlogBytes, backlogMs } = archiveTotals(behind)
  yield warning(
    'archive',
    `The archive is behind for ${counted(behind)}. The backlog is ${bytesText(backlogBytes!)}${backlogMs ? `, and up to ${durationText(backlogMs)} old` : ''}.`,
    'These records cannot leave the disks. That is normal just after the archive is turned on, or a restore. Otherwise check the store, the link to it, and archive.requestsPerSecond.',
  )
}

function* checkDeletions(
  { deletionsPaused, conflict, deletedTopicCount }: Archive,
  brokers: readonly HealthEntry[],
  isExplained: IsExplained,
): Generator<Finding> {
  const deleted = `The files of ${plural(deletedTopicCount, 'deleted topic')} stay in the archive.`
  if (conflict === true) return yield problem('archive', ARCHIVE_CONFLICT.message, ARCHIVE_CONFLICT.hint)
  if (deletionsPaused)
    return yield warning(
      'archive',
      `Deletions in the archive are paused, so expired files stay and erasures wait.${deletedTopicCount > 0 ? ` ${deleted}` : ''}`,
      sh`See ${GUIDE}#paused-deletions. If no other cluster uses these files: synod archive resume`,
    )
  if (deletedTopicCount === 0) return
  for (const { id, report } of brokers)
    for (const { message } of report?.conditions ?? [])
      if (DELETED_TOPICS_WORK.test(message)) {
        const reason = isExplained(message, id) ? '' : ` ${message.replace(DELETED_TOPICS_WORK, '')}`
        return yield warning('archive', deleted + reason, 'They are deleted once the store allows it.')
      }
  if (brokers.some(({ report }) => report === undefined))
    yield warning(
      'archive',
      `Some files of ${plural(deletedTopicCount, 'deleted topic')} may stay until all brokers respond.`,
      'Start the missing brokers, or remove them.',
    )
}

const counted = (partitions: readonly PartitionView[]): string =>
  `${plural(partitions.length, 'partition')} (${examples(partitions)})`

const verifying = ([first]: readonly PartitionView[]): string =>
  sh`synod topic files ${first!.topic} --verify`
