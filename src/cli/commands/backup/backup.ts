import { InvalidArgumentError, Option, type Command } from 'commander'
import { sh } from '../../../base/codec/shell-word.ts'
import { plural } from '../../../base/display/words.ts'
import { A_PAST_TIME, parsePastTime, timeText } from '../../../base/time/timestamp.ts'
import { REPLICATION_FACTOR_MAX } from '../../../base/topic.ts'
import { chooseBackup, noBackupError, omissionText, readCatalog } from '../../backup/catalog.ts'
import { createBackup, type BackupOptions, type CreatedBackup } from '../../backup/create.ts'
import { backupIds } from '../../backup/format.ts'
import type { BackupJob } from '../../backup/job.ts'
import { readRole } from '../../backup/role.ts'
import { closeSource, reopenCluster, requireSource } from '../../backup/switch.ts'
import { verifyBackups } from '../../backup/verify.ts'
import { countUpTo, durationArgument, RETRY_MS, retryForOption } from '../../process/arguments.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import type { Output } from '../../process/output.ts'
import { withAdminOptions } from '../options.ts'
import { listArchives, verifyArchives } from './archives.ts'
import { restoreBackup, withAdvice, type RestoreOptions } from './restore.ts'
import { BackupRun, type ClusterRunOptions, type RunOptions } from './run.ts'
import { backUpEvery, followBackups, FREQUENT_KEEP } from './standby.ts'
import { backupsText, createdText, detailsText, integrityText } from './text.ts'

const TARGET = ['<target>', 'a folder, or s3://bucket/prefix'] as const
const WHICH = 'an id, a day such as 2026-01-31 (UTC), or yesterday'
/** A standby has all topics of its backups, as they are. */
const PARTIAL = ['topics', 'rename', 'until', 'onlyApiKeys', 'allowGaps']

const HELP = `
Examples:
  synod backup create ./backups --keep 30
  synod backup list ./backups
  synod backup restore ./backups --backup yesterday

Variables for S3:
  AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, or AWS_PROFILE; none with a role
  AWS_REGION
  AWS_ENDPOINT_URL for another provider than Amazon`

const CREATE_HELP = `
A backup has the records, the settings of topics, the groups, the schedules,
the webhooks, and the API keys and issuers. It lacks the brokers' settings and
secrets, the audit log, open transactions, what brokers remember to detect a
producer's retries, and the secrets and header values of webhooks.`

const RESTORE_HELP = `
Examples:
  Yesterday's backup, into a new cluster:
    synod backup restore ./backups --backup yesterday --api-keys all
  One topic as it was two hours ago, next to the present one:
    synod backup restore ./backups --topics orders --until 2h \\
      --rename orders=orders-before --no-schedules
  A standby in a second region, and its promotion:
    synod backup restore s3://standby/eu --follow
    synod backup restore s3://standby/eu --promote --api-keys all
  The records of a lost cluster, from its --archive-target:
    synod backup restore s3://acme-archive/synod

A restore never overwrites a topic. If it is interrupted, run it again.`

export function addBackup(program: Command, output: Output): void {
  const backup = program
    .command('backup')
    .description('back up a running cluster to a folder or to S3, and restore it')
    .addHelpText('after', HELP)
  const subcommand = (name: string, description: string) =>
    backup
      .command(name)
      .description(description)
      .argument(...TARGET)

  withAdminOptions(
    subcommand('create', 'take a backup; it writes only what the target lacks')
      .option('--topics <patterns>', "only these topics, such as 'orders*,users', and no API keys", commaList)
      .option('--keep <count>', 'then delete all but this many backups of this cluster', countUpTo(Infinity))
      .option('--full', 'write all records again, even those that the target has')
      .addOption(
        new Option(
          '--every <duration>',
          `keep running, and take a backup this often; --keep is then ${FREQUENT_KEEP}`,
        )
          .argParser(interval)
          .conflicts('full'),
      )
      .addOption(
        new Option('--close', 'close the topics first, for a planned switch to a standby').conflicts('every'),
      )
      .addOption(
        new Option(
          '--reopen',
          'call off that switch, or give up a standby that has no copies left',
        ).conflicts(['every', 'close']),
      ),
  )
    .addOption(retryForOption())
    .addHelpText('after', CREATE_HELP)
    .action((target: string, options: CreateOptions) => takeBackup(target, options, output))
  subcommand('list', 'list the backups, or the contents of one')
    .option('--backup <which>', `show this one: ${WHICH}`)
    .option('--json', 'print JSON')
    .action((target: string, options: RunOptions & { backup?: string }) => list(target, options, output))
  subcommand('verify', 'read a backup, and check that it is complete and undamaged')
    .option('--backup <which>', `${WHICH} (default: the newest)`)
    .addOption(new Option('--all', 'all backups').conflicts('backup'))
    .option('--json', 'print JSON')
    .action((target: string, options: VerifyOptions) => verify(target, options, output))
  addRestore(subcommand('restore', 'bring back topics with their offsets and groups, and API keys'), output)
}

function addRestore(restore: Command, output: Output): void {
  withAdminOptions(
    restore
      .option('--backup <which>', `${WHICH} (default: the newest)`)
      .option(
        '--api-keys <which>',
        'all, none, or names and ids of API keys and issuers; without it, they are listed',
        commaList,
      )
      .option('--topics <patterns>', "only these topics, such as 'orders*,users'", commaList)
      .addOption(
        new Option('--only-api-keys', 'restore the chosen API keys, and no topics').conflicts([
          'topics',
          'rename',
          'until',
        ]),
      )
      .option('--rename <old=new>', 'restore a topic under another name; can be repeated', renaming)
      .option(
        '--until <time>',
        'only the records stored before a time (2026-01-31T12:00:00Z) or an age (2h)',
        pastTime,
      )
      .option(
        '--replication-factor <count>',
        'copies of each partition (default: as many as fit this cluster)',
        countUpTo(REPLICATION_FACTOR_MAX),
      )
      .addOption(
        new Option('--retention <choice>', 'off removes retentionMs, so that old records stay').choices([
          'keep',
          'off',
        ]),
      )
      .option('--allow-gaps', 'from an archive: restore a topic even if some of its files are missing')
      .option('--no-schedules', 'leave out the schedules, so that they append nothing')
      .option('--no-archive', 'turn the archive of the topics off, and keep all their records on the disks')
      .addOption(
        new Option(
          '--follow',
          'keep running, and make this cluster a standby that copies each new backup',
        ).conflicts([...PARTIAL, 'backup', 'apiKeys', 'retention', 'schedules', 'dryRun']),
      )
      .addOption(
        new Option('--promote', 'complete a standby from the newest backup, and open it').conflicts([
          ...PARTIAL,
          'follow',
        ]),
      )
      .option('--dry-run', 'show what would be restored, and change nothing'),
  )
    .addOption(retryForOption())
    .addHelpText('after', RESTORE_HELP)
    .action((target: string, options: RestoreOptions) =>
      (options.follow === true ? followBackups : restoreBackup)(
        new BackupRun(target, options, output),
        options,
      ),
    )
}

interface CreateOptions extends BackupOptions, ClusterRunOptions {
  readonly every?: number
  readonly close?: boolean
  readonly reopen?: boolean
}

async function takeBackup(target: string, options: CreateOptions, output: Output): Promise<void> {
  const run = new BackupRun(target, options, output)
  if (options.every !== undefined) return backUpEvery(run, options.every, options)
  const job = run.jobAt(options.cluster)
  if (options.reopen === true) return run.print({}, await reopenCluster(job))
  if (options.close === true) requireSource(await readRole(job.cluster))
  // With --close, this first backup shortens the pause, and finds most problems while producers can still write.
  const first = await run.withProgress(createBackup(job, options))
  const closes = options.close === true && first.omitted === undefined
  const created = closes ? await run.withProgress(takeLastBackup(job, options, first)) : first
  run.print(created, createdText(created, target, run.elapsedMs))
  if (closes)
    run.note(
      sh`The topics are closed. Beside the standby, run: synod backup restore ${target} --promote --api-keys all`,
    )
  else if (options.close === true) run.note('No topic was closed, because the backup is incomplete.')
  if (created.omitted !== undefined)
    throw new CommandError(EXIT.refused, omissionText(created.omitted), {
      hint: 'The other topics are saved, and --keep spares the last backup of a missing one. `synod doctor` shows why a topic cannot be read. If compaction overtakes each backup of a topic, raise its compactAfterMs and tombstoneMs, or save it by itself with --topics.',
    })
}

async function takeLastBackup(
  job: BackupJob,
  options: CreateOptions,
  first: CreatedBackup,
): Promise<CreatedBackup> {
  try {
    const spec = { chosen: options.topics, waitMs: options.retryFor ?? RETRY_MS }
    const last = await closeSource(job, spec, () => createBackup(job, { ...options, full: false }))
    return { ...last, writtenBytes: first.writtenBytes + last.writtenBytes }
  } catch (error) {
    throw withAdvice(
      error,
      'Topics may be closed, but do not promote yet. Run the command again, or call off the switch with --reopen.',
    )
  }
}

async function list(
  target: string,
  options: RunOptions & { backup?: string },
  output: Output,
): Promise<void> {
  const run = new BackupRun(target, options, output)
  if (await listArchives(run, options)) return
  const catalog = await readCatalog(run.store)
  if (options.backup !== undefined) {
    const { id } = await chooseBackup(run.store, catalog, options)
    const backup = catalog.backups.find((each) => each.id === id)!
    return run.print(backup, detailsText(backup))
  }
  for (const id of catalog.damaged)
    run.warn(`The manifest of ${id} is damaged, so that backup cannot be restored.`)
  if (catalog.backups.length === 0) throw noBackupError(run.store)
  run.print(catalog, backupsText(catalog.backups))
}

interface VerifyOptions extends RunOptions {
  readonly backup?: string
  readonly all?: boolean
}

async function verify(target: string, options: VerifyOptions, output: Output): Promise<void> {
  const run = new BackupRun(target, options, output)
  if (await verifyArchives(run, options)) return
  const { store } = run
  const ids =
    options.all === true
      ? await backupIds(store)
      : [(await chooseBackup(store, await readCatalog(store), options)).id]
  if (ids.length === 0) throw noBackupError(store)
  const backups = await run.withProgress(verifyBackups({ store, codec: run.codec, reporter: run }, ids))
  run.print({ backups }, backups.map(integrityText).join('\n'))
  const damaged = backups.filter(({ damage }) => damage.length > 0)
  if (damaged.length > 0)
    throw new CommandError(
      EXIT.dataFolder,
      `${plural(damaged.length, 'backup is', 'backups are')} damaged.`,
      {
        hint: 'Later backups would share the damaged blocks, so take the next one with --full. Other topics can still be restored with --topics.',
      },
    )
  const incomplete = backups.filter(({ omitted }) => omitted !== undefined)
  if (incomplete.length > 0)
    throw new CommandError(
      EXIT.refused,
      `${plural(incomplete.length, 'backup is', 'backups are')} incomplete.`,
      {
        hint: 'The saved topics are intact, and can be restored.',
      },
    )
}

function interval(text: string): number {
  const ms = durationArgument(text)
  if (ms < 1_000 || ms > 86_400_000) throw new InvalidArgumentError('Expected 1s to 24h.')
  return ms
}

function commaList(text: string, before: readonly string[] = []): string[] {
  const words = text.split(',').map((word) => word.trim())
  if (words.includes('')) throw new InvalidArgumentError('A name is empty.')
  return [...before, ...words]
}

function renaming(text: string, before: ReadonlyMap<string, string> = new Map()): Map<string, string> {
  const [, old, name] = /^([^=]+)=([^=]+)$/.exec(text) ?? []
  if (old === undefined || name === undefined)
    throw new InvalidArgumentError('Expected two names, such as orders=orders-before.')
  return new Map(before).set(old, name)
}

/** Parses an age such as 2h, or a time. The time must have a zone, or it would mean different things on different machines. */
function pastTime(text: string): string {
  const timeMs = parsePastTime(text, Date.now())
  if (timeMs === undefined) throw new InvalidArgumentError(`Expected ${A_PAST_TIME}.`)
  return timeText(timeMs)
}
