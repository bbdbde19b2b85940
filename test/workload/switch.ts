// The source's side of a planned switch, while all clients are at work.
import type { ObjectStore } from '../../src/base/object-store/store.ts'
import { backupSummary } from '../../src/cli/backup/catalog.ts'
import { readManifest } from '../../src/cli/backup/format.ts'
import { replaceRole } from '../../src/cli/backup/role.ts'
import { closeSource } from '../../src/cli/backup/switch.ts'
import { Backups } from './backups.ts'
import type { Entry, Model } from './model.ts'
import { LATE_MS_MAX, sleep, type Run } from './stage.ts'

export interface PlannedSwitch {
  readonly store: ObjectStore
  /** The records that a promotion from `store` must have. */
  readonly receipts: readonly Entry[]
}

/** Does what `backup create --close` does. It then opens the topics without telling the target, because the clients have no other cluster. */
export async function closeUnderLoad(run: Run, model: Model): Promise<PlannedSwitch> {
  const backups = new Backups(run)
  const { job } = backups
  run.target.crashSoon?.()
  await closeSource(job, { chosen: run.topics, waitMs: 120_000 }, async () => {
    for (await backups.take(); backups.id === ''; await backups.take()) await sleep(500)
    return backupSummary((await readManifest(job.store, backups.id))!)
  })
  const savedAtMs = performance.now()
  // Late appends get time to be acknowledged.
  await sleep(2 * LATE_MS_MAX)
  const receipts = [...model.entries.values()]
    .filter((entry) => entry.fate === 'stored' && entry.offset !== undefined)
    .filter((entry) => model.removalOf(entry, savedAtMs) === undefined)
    .map((entry) => ({ ...entry }))
  await replaceRole(job.cluster, () => ({}))
  return { store: job.store, receipts }
}
