import { pages } from 'synod-client/api'
import { sh } from '../../../base/codec/shell-word.ts'
import { groupBy } from '../../../base/collections.ts'
import { NO_ACCESS, restoreAccess } from '../../backup/access.ts'
import {
  backupSummary,
  chooseBackup,
  isTopicChosen,
  omissionText,
  readCatalog,
  type BackupQuery,
  type BackupSummary,
} from '../../backup/catalog.ts'
import { readManifest, type Manifest, type SavedAccess, type SavedTopic } from '../../backup/format.ts'
import type { BackupJob } from '../../backup/job.ts'
import { isSameSeries } from '../../backup/prune.ts'
import { planRestore, type RestorePlan, type RestoreSpec } from '../../backup/restore-plan.ts'
import {
  expectedOutcome,
  restoreTopics,
  type FailedTopic,
  type RestoreOutcome,
} from '../../backup/restore.ts'
import { Promotion } from '../../backup/standby/promotion.ts'
import { isFinalBackup } from '../../backup/switch.ts'
import { dataOf } from '../../client/cluster-client.ts'
import { isProblemWith, isWorthRetrying } from '../../client/errors.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { namesText } from '../../process/text.ts'
import { chosenArchive } from './archives.ts'
import type { BackupRun, ClusterRunOptions } from './run.ts'
import { accessText, backupTitle, restoredText } from './text.ts'

export interface RestoreOptions extends ClusterRunOptions, BackupQuery, RestoreSpec {
  readonly apiKeys?: readonly string[]
  readonly onlyApiKeys?: boolean
  readonly dryRun?: boolean
  readonly follow?: boolean
}

export async function restoreBackup(run: BackupRun, options: RestoreOptions): Promise<void> {
  const job = run.jobAt(options.cluster)
  const { backup, series, promotion } = await chooseSource(run, job, options)
  const plan = await (promotion?.plan() ??
    planRestore(job, backup, options.onlyApiKeys === true ? { topics: [] } : options))
  if (backup.omitted !== undefined) run.warn(omissionText(backup.omitted))
  const wanted = chosenAccess(run, backup, series.at(-1)!, options)
  const caller = await dataOf(job.cluster.api.GET('/v1/whoami'))
  if (wanted.keys.length + wanted.issuers.length > 0) checkAdministrator(caller)
  await warnOfLaterLosses(run, series, backup, options)
  const finished = plan.topics.filter(({ state }) => state === 'finished').map(({ name }) => name)
  if (plan.topics.some(({ state }) => state === 'created' || state === 'finished'))
    run.note(
      `Continuing an interrupted restore${finished.length === 0 ? '' : `, which has finished ${namesText(finished)}`}.`,
    )
  const print = ({ restored: topics, failed }: RestoreOutcome, access: SavedAccess): void => {
    const result = {
      id: backup.id,
      until: plan.until,
      isDryRun: options.dryRun === true,
      topics,
      failed: failed.map(({ name, error }) => ({ name, reason: error.message })),
      omitted: backup.omitted,
      leftOut: run.leftOut,
      keys: access.keys.map(({ id, name, grants, expiresAt }) => ({ id, name, grants, expiresAt })),
      issuers: access.issuers.map(({ name }) => name),
    }
    run.print(result, restoredText(result, access, run.elapsedMs))
    if (failed.length > 0) throw failureOf(failed, plan, options)
    checkOmitted(backup, options)
  }
  if (options.dryRun !== true && (await promotion?.pin()) === false) {
    run.note('A newer backup has just arrived.')
    return restoreBackup(run, options)
  }
  if (promotion !== undefined) await tellWhatIsLost(run, backup)
  if (options.dryRun === true) return print(expectedOutcome(plan), promotion?.dueAccess(wanted) ?? wanted)
  const keepsOwners = caller.grants.includes('admin') && (await knowsOwners(job, backup, wanted))
  const restoring = { ...job, reporter: run, keepsOwners }
  const outcome = await run.withProgress(
    promotion?.restore(restoring, plan) ?? restoreTopics(restoring, plan),
  )
  // Do not restore API keys if a topic failed temporarily, so that the user can rerun the same command. Once the cluster has a key, it
  // requires credentials, and would reject the rerun.
  if (outcome.failed.some(({ error }) => isWorthRetrying(error))) return print(outcome, NO_ACCESS)
  const finishing = promotion?.finish(restoring, plan, outcome, wanted) ?? restoreAccess(restoring, wanted)
  const access = await finishing.catch((error: unknown) => {
    const again = sh`synod backup restore ${run.store.target} --backup ${backup.id} --only-api-keys`
    const advice =
      promotion === undefined
        ? `For the API keys, run this with --config if need be: ${again}`
        : 'To finish the promotion, run the command again, with --config if need be.'
    const failed = namesText(outcome.failed.map(({ name }) => name))
    throw withAdvice(
      error,
      `The topics are restored${outcome.failed.length === 0 ? '' : `, except ${failed}`}. ${advice}`,
    )
  })
  print(outcome, access)
  if (promotion !== undefined)
    run.note('This cluster is promoted, and its topics are open. Point all clients at it.')
}

/** Chooses and announces the backup or the archive to restore. `series` has the related backups, the oldest first. */
async function chooseSource(run: BackupRun, job: BackupJob, options: RestoreOptions) {
  const promotion = options.promote === true ? await Promotion.choose(job, options) : undefined
  const archive = promotion === undefined ? await chosenArchive(run, options, job.cluster) : undefined
  if (archive !== undefined) return { backup: archive, series: [backupSummary(archive)], promotion }
  // A promotion is urgent, and normally needs only the newest manifest.
  const catalog =
    promotion !== undefined && options.backup === undefined
      ? { backups: [backupSummary(promotion.backup)], damaged: [] }
      : await readCatalog(job.store)
  const backup = promotion?.backup ?? (await chooseBackup(job.store, catalog, options))
  run.note(backupTitle(backup))
  return { backup, series: catalog.backups.filter((each) => isSameSeries(each, backup)), promotion }
}

async function tellWhatIsLost(run: BackupRun, backup: Manifest): Promise<void> {
  if ((await isFinalBackup(run.store, backup)) === true)
    run.note('The source was closed before this backup, so no record is lost.')
  else
    run.warn(
      `The source was not closed before this backup, so what it has stored after ${backup.createdAt} may be lost. Keep clients away from it, also if it comes back.`,
    )
}

/** Fails with exit code `refused` if the user wants a topic that the backup could not save. */
function checkOmitted({ omitted = [] }: Manifest, { topics, onlyApiKeys }: RestoreOptions): void {
  const names = omitted.map(({ name }) => name).filter((name) => isTopicChosen(name, topics))
  if (names.length > 0 && onlyApiKeys !== true)
    throw new CommandError(
      EXIT.refused,
      `The backup lacks ${namesText(names)}, so the restore is incomplete.`,
      {
        hint: 'With --topics and the name of a topic, and without --backup, a restore uses the newest backup that has it.',
      },
    )
}

/**
 * Whether this cluster uses the API keys of the backup: it is the cluster that was backed up, it already has
 * one of those keys, or this restore adds one.
 * - If so, a restored schedule can keep the key that owned it. Should that key be missing, an operator has
 *   revoked it or left it out, and the schedule rightly does not fire.
 * - If not, no schedule could fire with its former key, so they all go to the user who runs the restore.
 */
async function knowsOwners({ cluster }: BackupJob, backup: Manifest, wanted: SavedAccess): Promise<boolean> {
  if (wanted.keys.length > 0 || (await dataOf(cluster.api.GET('/v1/cluster'))).id === backup.cluster.id)
    return true
  const saved = new Set(backup.keys.flatMap(({ id, hash }) => (hash === undefined ? [] : id)))
  const load = (query: object) => dataOf(cluster.api.GET('/v1/api-keys', { params: { query } }))
  for await (const { items } of pages(load)) if (items.some(({ id }) => saved.has(id))) return true
  return false
}

/** Combines the errors of the failed topics. The exit code says "try again" only if all of them are temporary. */
function failureOf(failed: readonly FailedTopic[], plan: RestorePlan, options: RestoreOptions): CommandError {
  const lines = [...groupBy(failed, ({ error }) => error.message)].map(([reason, topics]) => {
    const names = namesText(topics.map(({ name }) => name))
    return `${names} ${topics.length === 1 ? 'is' : 'are'} NOT restored. ${reason.replaceAll('\n', ' ')}`
  })
  const errors = failed.map(({ error }) => error)
  const hints = new Set(errors.flatMap(({ hint }) => hint ?? []))
  if (errors.some((error) => isProblemWith(error, 'archive-not-ready')))
    hints.add('To keep all records on the disks instead, add --no-archive.')
  const takenCount = plan.topics.filter(({ state }) => state === 'taken').length
  if (options.dryRun !== true && failed.length > takenCount)
    hints.add(
      options.promote === true
        ? 'Remove the cause, and run the command again. To settle for the records that the standby has, first run `synod topic set TOPIC origin=null`, or create the topic if it is missing.'
        : `An unfinished topic takes no writes and no workers. Delete it, or remove the cause and run the command again with ${plan.options}${options.schedules === false ? ' --no-schedules' : ''}${options.archive === false ? ' --no-archive' : ''}`,
    )
  const cause = errors.find((error): boolean => !isWorthRetrying(error)) ?? errors[0]!
  return new CommandError(cause.exitCode, lines.join('\n'), {
    hint: [...hints].join('\n') || undefined,
    cause,
  })
}

function accessNames({ keys, issuers }: SavedAccess): (readonly [id: string, name: string])[] {
  return [
    ...keys.map(({ id, name }) => [id, name] as const),
    ...issuers.map(({ name }) => [name, name] as const),
  ]
}

/** The keys and issuers that --api-keys selects. The user must choose, so that a key revoked since the backup cannot return unnoticed. */
function chosenAccess(
  run: BackupRun,
  backup: Manifest,
  newest: BackupSummary,
  options: RestoreOptions,
): SavedAccess {
  const all = accessNames(backup)
  const remaining = new Set([...newest.keys.map(({ id }) => id), ...newest.issuers])
  const words = options.apiKeys ?? (options.topics === undefined && all.length > 0 ? undefined : ['none'])
  const unknown = words?.find((word) => !all.some((names) => names.includes(word)))
  if (String(words) === 'none') return NO_ACCESS
  if (words === undefined || (unknown !== undefined && String(words) !== 'all')) {
    if (all.length > 0) run.note(`\n${accessText(backup, (id) => !remaining.has(id))}\n`)
    throw new CommandError(
      EXIT.usage,
      unknown === undefined
        ? 'Choose which of these may work again. Some may have been revoked since the backup.'
        : `The backup has no API key or issuer ${unknown}.`,
      { hint: 'Nothing was restored. Add --api-keys all, --api-keys none, or --api-keys NAME,NAME.' },
    )
  }
  const isChosen = (...names: string[]) =>
    String(words) === 'all' || names.some((name) => words.includes(name))
  const chosen = {
    keys: backup.keys.filter(({ id, name }) => isChosen(id, name)),
    issuers: backup.issuers.filter(({ name }) => isChosen(name)),
  }
  const revoked = accessNames(chosen).flatMap(([id, name]) => (remaining.has(id) ? [] : name))
  if (revoked.length > 0) run.warn(`This brings back ${revoked.join(', ')}, revoked after this backup.`)
  return chosen
}

function checkAdministrator({ grants }: { readonly grants: readonly string[] }): void {
  if (!grants.includes('admin'))
    throw new CommandError(
      EXIT.refused,
      'Restoring API keys needs the grant admin, so nothing was restored.',
      {
        hint: 'Use another API key or --config, or add --api-keys none.',
      },
    )
}

/** `--until` restores from the first backup after that time. This warns if it lacks records that the backup before that time still has. */
async function warnOfLaterLosses(
  run: BackupRun,
  backups: readonly BackupSummary[],
  backup: Manifest,
  { until, topics: patterns }: RestoreOptions,
): Promise<void> {
  if (until === undefined) return
  const id = backups.findLast(({ createdAt }) => createdAt < until && createdAt < backup.createdAt)?.id
  const earlier = id === undefined ? undefined : await readManifest(run.store, id)
  const later = new Map(backup.topics.map((topic) => [topic.id, topic]))
  const names = earlier?.topics
    .filter((topic) => isTopicChosen(topic.name, patterns) && hasLost(topic, later.get(topic.id)))
    .map(({ name }) => name)
  if (names !== undefined && names.length > 0)
    run.warn(
      `This backup lacks records of ${namesText(names)}, deleted after the backup before it. To get those: ${sh`--backup ${id!}`}`,
    )
}

/** Whether a topic lost records between two backups. With retention, that counts only if a partition lost all that the first one saved. */
function hasLost({ partitions }: SavedTopic, later: SavedTopic | undefined): boolean {
  if (later === undefined) return true
  const expires = (later.config.retentionMs ?? later.config.retentionBytes) !== null
  return partitions.some(({ start, end }, index) => {
    const laterStart = later.partitions[index]!.start
    return start < end && (expires ? laterStart >= end : laterStart > start)
  })
}

export function withAdvice(error: unknown, advice: string): unknown {
  if (!(error instanceof CommandError)) return error
  const hint = error.hint === undefined ? advice : `${error.hint}\n${advice}`
  return new CommandError(error.exitCode, error.message, { hint, cause: error })
}
