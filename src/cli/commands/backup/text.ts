// Formats backups for display.
import { plural, withCommas } from '../../../base/display/words.ts'
import { bytesText } from '../../../base/sizes.ts'
import { durationText } from '../../../base/time/duration.ts'
import { omissionText, type BackupSummary, type TopicContents } from '../../backup/catalog.ts'
import type { CreatedBackup } from '../../backup/create.ts'
import { totalOf, type SavedAccess } from '../../backup/format.ts'
import type { SkippedItem } from '../../backup/job.ts'
import type { RestoredTopic } from '../../backup/restore.ts'
import type { BackupVerdict } from '../../backup/verify.ts'
import { outColors } from '../../process/output.ts'
import { namesText, printable, table } from '../../process/text.ts'
import { fieldsText, momentText, relativeText } from '../access/shared.ts'

type Counts = Omit<TopicContents, 'bytes'>

const PROBLEMS_SHOWN = 10
/** For each kind of item saved with a topic, the field that holds its count. */
const LISTS = { group: 'groupCount', schedule: 'scheduleCount', webhook: 'webhookCount' } as const

export const elapsedText = (ms: number): string =>
  ms < 10_000 ? `${(ms / 1_000).toFixed(1)} s` : durationText(ms)

/** Summarizes a backup's contents, such as '2 topics, 1,200 records, 1 group'. */
function contentsText(topics: readonly Counts[], keyCount: number, issuerCount: number): string {
  const others = [
    ...Object.entries(LISTS).map(([word, field]) => [totalOf(topics, field), word] as const),
    [keyCount, 'API key'] as const,
    [issuerCount, 'issuer'] as const,
  ]
  return [
    plural(topics.length, 'topic'),
    plural(totalOf(topics, 'recordCount'), 'record'),
    ...others.filter(([count]) => count > 0).map(([count, word]) => plural(count, word)),
  ].join(', ')
}

/** Formats a table of topics. The columns for groups, schedules and webhooks appear only if some topic has any. */
function topicsTable<Topic extends Counts>(
  topics: readonly Topic[],
  title: string,
  cellOf: (topic: Topic) => string,
): string {
  const lists = Object.entries(LISTS).filter(([, field]) => totalOf(topics, field) > 0)
  return table(
    ['topic', 'partitions', title, 'records', ...lists.map(([word]) => `${word}s`)],
    topics.map((topic) => [
      printable(topic.name),
      withCommas(topic.partitionCount),
      cellOf(topic),
      withCommas(topic.recordCount),
      ...lists.map(([, field]) => withCommas(topic[field])),
    ]),
  )
}

export function backupTitle({
  id,
  cluster,
  createdAt,
}: Pick<BackupSummary, 'id' | 'cluster' | 'createdAt'>): string {
  return printable(`Backup ${id} of ${cluster.name}, taken ${momentText(createdAt)}`)
}

export function createdText(created: CreatedBackup, target: string, elapsedMs: number): string {
  const { id, topics, keys, issuers, writtenBytes, deletedBackups, freedBytes } = created
  const bytes = totalOf(topics, 'bytes')
  const isShared = writtenBytes < bytes
  const pruned = `${plural(deletedBackups.length, 'older backup')}, which freed ${bytesText(freedBytes)}`
  return `Created the backup ${outColors.bold(id)} in ${elapsedText(elapsedMs)}.\n${fieldsText([
    ['target', target],
    ['contents', contentsText(topics, keys.length, issuers.length)],
    ['size', bytesText(bytes) + (isShared ? `, of which ${bytesText(writtenBytes)} is new` : '')],
    ['deleted', deletedBackups.length === 0 ? undefined : pruned],
  ])}`
}

export function backupsText(backups: readonly BackupSummary[]): string {
  // If the backups are of several clusters, show their ids too, because clusters can have the same name.
  const areSeveral = backups.some(({ cluster }) => cluster.id !== backups[0]!.cluster.id)
  return table(
    ['backup', 'taken', 'cluster', 'topics', 'records', 'API keys', 'size'],
    backups.map(({ id, createdAt, cluster, selection, topics, omitted, keys }) => [
      id + (omitted === undefined ? '' : ' (incomplete)'),
      relativeText(createdAt),
      printable(cluster.name + (areSeveral ? ` (${cluster.id.slice(0, 8)})` : '')),
      withCommas(topics.length) + (selection === undefined ? '' : printable(` (${selection.join()})`)),
      withCommas(totalOf(topics, 'recordCount')),
      selection === undefined ? withCommas(keys.length) : '-',
      bytesText(totalOf(topics, 'bytes')),
    ]),
  )
}

export function detailsText(backup: BackupSummary): string {
  const { topics, keys, issuers } = backup
  const listed = (names: readonly string[]) => (names.length === 0 ? undefined : printable(names.join(', ')))
  const fields = fieldsText([
    ['contents', contentsText(topics, keys.length, issuers.length)],
    ['NOT saved', listed(backup.omitted?.map(({ name }) => name) ?? [])],
    ['API keys', listed(keys.map(({ name }) => name))],
    ['issuers', listed(issuers)],
  ])
  return `${backupTitle(backup)}\n${fields}\n\n${topicsTable(topics, 'size', ({ bytes }) => bytesText(bytes))}`
}

export function integrityText(verdict: BackupVerdict): string {
  const { id, damage, omitted } = verdict
  if (omitted === undefined) return damageText(verdict)
  const incomplete = `${id} is ${outColors.red('incomplete')}:\n${omissionText(omitted).replaceAll(/^/gm, '  ')}`
  return damage.length === 0 ? incomplete : `${damageText(verdict)}\n${incomplete}`
}

function damageText({ id, blockCount, bytes, damage }: BackupVerdict): string {
  if (damage.length === 0)
    return `${id} is ${outColors.green('intact')}: ${plural(blockCount, 'block')}, ${bytesText(bytes)}.`
  const topics = [...new Set(damage.flatMap(({ topic }) => topic ?? []))]
  const more = damage.length - PROBLEMS_SHOWN
  return [
    `${id} is ${outColors.red('damaged')}${topics.length === 0 ? '' : printable(` in ${namesText(topics)}`)}:`,
    ...damage.slice(0, PROBLEMS_SHOWN).map(({ problem }) => `  ${printable(problem)}`),
    ...(more > 0 ? [`  … and ${plural(more, 'more block')}, which --json lists.`] : []),
  ].join('\n')
}

/** Formats tables of the saved keys and issuers. `isRevoked` takes the id of a key, or the name of an issuer. */
export function accessText(
  { keys, issuers }: SavedAccess,
  isRevoked: (id: string) => boolean = () => false,
): string {
  const expiry = (time?: string) =>
    time === undefined ? '' : `${Date.parse(time) < Date.now() ? 'expired' : 'expires'} ${relativeText(time)}`
  const note = (id: string, otherwise: string) => (isRevoked(id) ? 'REVOKED LATER' : otherwise)
  const keyRows = keys.map(({ id, name, grants, expiresAt }) => [
    name,
    id,
    grants.join(' ') || 'none',
    note(id, expiry(expiresAt)),
  ])
  const issuerRows = issuers.map(({ name, kind, issuer = '', jwksUrl }) => [
    name,
    kind,
    issuer,
    note(name, jwksUrl === undefined ? '' : `keys from ${jwksUrl}`),
  ])
  const tableOf = (header: string[], rows: string[][]) =>
    rows.length === 0
      ? []
      : [
          table(
            header,
            rows.map((row) => row.map(printable)),
          ),
        ]
  return [
    ...tableOf(['API key', 'id', 'grants', ''], keyRows),
    ...tableOf(['issuer', 'kind', 'of', ''], issuerRows),
  ].join('\n\n')
}

interface RestoreResult {
  readonly topics: readonly RestoredTopic[]
  readonly until: string | undefined
  readonly isDryRun: boolean
  readonly failed: readonly unknown[]
  readonly leftOut: readonly SkippedItem[]
}

export function restoredText(
  { topics, until, isDryRun, failed, leftOut }: RestoreResult,
  access: SavedAccess,
  elapsedMs: number,
): string {
  const { keys, issuers } = access
  const contents = contentsText(topics, keys.length, issuers.length)
  const named = topics.map((each) =>
    each.name === each.formerName ? each : { ...each, name: `${each.name} (was ${each.formerName})` },
  )
  const lacking = [
    ...(failed.length === 0 ? [] : [plural(failed.length, 'topic')]),
    ...[...new Set(leftOut.map(({ kind }) => kind))].map((kind) =>
      plural(leftOut.filter((each) => each.kind === kind).length, kind),
    ),
  ]
  const sentences = [
    isDryRun
      ? `Would restore ${until === undefined ? '' : 'up to '}${contents}. Nothing was changed.`
      : `Restored ${contents} in ${elapsedText(elapsedMs)}.`,
    lacking.length > 0 && outColors.red(`NOT restored: ${lacking.join(', ')}.`),
    until !== undefined && `The records end before ${until}.`,
    until !== undefined &&
      isDryRun &&
      'These counts include the later ones, since a dry run reads no records.',
    !isDryRun && keys.length + issuers.length === 0 && 'No API key was restored.',
  ]
  return [
    topics.length > 0 &&
      `\n${topicsTable(named, 'replicas', ({ replicationFactor }) => String(replicationFactor))}`,
    accessText(access),
    sentences.filter(Boolean).join(' '),
  ]
    .filter(Boolean)
    .join('\n\n')
}
