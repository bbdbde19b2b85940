// The two commands that keep a standby up to date, `backup create --every` and `backup restore --follow`. They run until they are stopped.
import { randomBytes } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { plural } from '../../../base/display/words.ts'
import { bytesText } from '../../../base/sizes.ts'
import { durationText } from '../../../base/time/duration.ts'
import { omissionText, type BackupSummary } from '../../backup/catalog.ts'
import { createBackup, type BackupOptions } from '../../backup/create.ts'
import { backupIds } from '../../backup/format.ts'
import type { RestoreSpec } from '../../backup/restore-plan.ts'
import {
  Follower,
  LEASE_RENEWAL_MS,
  LeaseLostError,
  type FollowedBackup,
} from '../../backup/standby/follower.ts'
import { PromotedTargetError } from '../../backup/switch.ts'
import { isWorthRetrying, withHint } from '../../client/errors.ts'
import { withRetries } from '../../client/retry.ts'
import { RETRY_MS } from '../../process/arguments.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { stopRequest } from '../../process/signals.ts'
import { namesText, printable } from '../../process/text.ts'
import type { BackupRun, ClusterRunOptions } from './run.ts'
import { elapsedText } from './text.ts'

export const FREQUENT_KEEP = 20
/** How often a frequent backup also does the work whose cost grows with the whole history. */
const THOROUGH_EVERY_MS = 10 * 60_000
const POLL_MS = 1_000
const PAUSE_AFTER_FAILURE_MS = 5_000
const RELEASE_MS = 3_000

/** Only a mistake in the first round ends the command, or a promotion. Any later failure may pass, and the standby's age reports it. */
export function backUpEvery(
  run: BackupRun,
  everyMs: number,
  options: BackupOptions & ClusterRunOptions,
): Promise<void> {
  const known = new Map<string, BackupSummary>()
  let thoroughAtMs: number | undefined
  return untilStopped(async (signal) => {
    const job = run.jobAt(options.cluster.with({ signal }))
    for (;;) {
      const startMs = performance.now()
      const isQuick = startMs - (thoroughAtMs ?? -Infinity) < THOROUGH_EVERY_MS
      try {
        const created = await run.withProgress(
          createBackup(job, { keep: FREQUENT_KEEP, ...options, frequent: { everyMs, isQuick, known } }),
        )
        if (!isQuick) thoroughAtMs = startMs
        if (created.omitted !== undefined) run.warn(omissionText(created.omitted))
        const { id, topics, writtenBytes } = created
        const elapsed = elapsedText(performance.now() - startMs)
        run.print(
          created,
          `Created the backup ${id} in ${elapsed}: ${plural(topics.length, 'topic')}, ${bytesText(writtenBytes)} new.`,
        )
      } catch (error) {
        if (error instanceof PromotedTargetError || (thoroughAtMs === undefined && !isWorthRetrying(error)))
          throw error
        noteFailure(run, 'No backup was taken.', error)
      }
      await sleep(Math.max(0, startMs + everyMs - performance.now()), undefined, { signal })
    }
  })
}

export async function followBackups(run: BackupRun, options: RestoreSpec & ClusterRunOptions): Promise<void> {
  const spec = {
    ...options,
    name: `${hostname()
      .replaceAll(/[^\w.-]/g, '')
      .slice(0, 32)}/${randomBytes(3).toString('hex')}`,
  }
  await awaitFirstBackup(run, options.retryFor ?? RETRY_MS)
  await untilStopped(async (signal) => {
    const pause = (ms: number) => sleep(ms, undefined, { signal })
    const follower = new Follower(run.jobAt(options.cluster.with({ signal })), spec)
    await follower.begin((holder) => {
      run.note(printable(`Waiting to see whether the follower ${holder} still runs.`))
      return pause(LEASE_RENEWAL_MS)
    })
    const repeat = async (everyMs: number, step: () => Promise<unknown>): Promise<never> => {
      for (; ; await pause(everyMs))
        await step().catch((error: unknown) => {
          if (error instanceof LeaseLostError) throw error
          noteFailure(run, 'The standby is falling behind.', error)
          return pause(PAUSE_AFTER_FAILURE_MS)
        })
    }
    await Promise.race([
      repeat(LEASE_RENEWAL_MS, () => follower.renew()),
      repeat(POLL_MS, async () => printFollowed(run, await run.withProgress(follower.follow()))),
    ])
  })
  // The next follower then need not wait for the lease. If this fails, it only starts later.
  const briefly = run.jobAt(options.cluster.with({ signal: AbortSignal.timeout(RELEASE_MS) }))
  await new Follower(briefly, spec).renew({ follower: undefined }).catch(() => undefined)
}

/** Both sides are often started together. */
function awaitFirstBackup(run: BackupRun, forMs: number): Promise<void> {
  const { store } = run
  return withRetries({ forMs, note() {} }, async () => {
    if ((await backupIds(store)).length > 0) return
    run.note(`Waiting for the first backup in ${store.target}.`)
    throw new CommandError(EXIT.tryAgain, `${store.target} holds no backup.`, {
      hint: 'Check the target, and that `synod backup create --every` runs beside the source.',
    })
  })
}

/** Throws the first error if a topic has failed. */
function printFollowed(run: BackupRun, followed: FollowedBackup | undefined): void {
  if (followed === undefined) return
  const { failed, ...result } = followed
  const { id, createdAt, topicCount, outdated } = result
  if (failed.length > 0) {
    const { exitCode, message, hint } = withHint(failed[0]!.error, {
      'archive-not-ready':
        'Give the brokers of the standby an --archive-target, or add --no-archive. Until then, a promotion may leave out the topics that have an archive.',
    }) as CommandError
    throw new CommandError(
      exitCode,
      `It cannot copy ${namesText(failed.map(({ name }) => name))}. ${message}`,
      { hint },
    )
  }
  const age = durationText(Math.max(0, Date.now() - Date.parse(createdAt)))
  const later =
    outdated.length === 0
      ? ''
      : ` Rewritten at the source, and copied again within an hour: ${namesText(outdated)}.`
  run.print(result, `Copied the backup ${id}, taken ${age} ago: ${plural(topicCount, 'topic')}.${later}`)
}

function noteFailure(run: BackupRun, consequence: string, error: unknown): void {
  if (!(error instanceof CommandError)) throw error
  run.warn([`${consequence} ${error.message}`, error.hint ?? []].flat().join('\n'))
}

/** A signal aborts the requests of `work`, and counts as success. */
async function untilStopped(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const stop = new AbortController()
  setMaxListeners(0, stop.signal)
  void stopRequest(() => process.exit(EXIT.interrupted)).then(() => stop.abort())
  try {
    await work(stop.signal)
  } catch (error) {
    if (!stop.signal.aborted) throw error
  } finally {
    stop.abort()
  }
}
