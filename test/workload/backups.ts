import { chooseBackup, readCatalog } from '../../src/cli/backup/catalog.ts'
import { createBackup, type BackupOptions } from '../../src/cli/backup/create.ts'
import type { RestoringJob } from '../../src/cli/backup/job.ts'
import { planRestore } from '../../src/cli/backup/restore-plan.ts'
import { restoreTopics, type FailedTopic } from '../../src/cli/backup/restore.ts'
import { verifyBackups } from '../../src/cli/backup/verify.ts'
import { ClusterClient } from '../../src/cli/client/cluster-client.ts'
import { isProblemWith } from '../../src/cli/client/errors.ts'
import { CommandError, EXIT } from '../../src/cli/process/errors.ts'
import { PARQUET } from '../../src/services/log/blocks/parquet.ts'
import { Violation } from '../sim/harness/judge.ts'
import { MemoryObjectStore } from '../support/memory/object-store.ts'
import { CREATION_OBSTACLES, isExplainedDamage, sleep, type Run } from './stage.ts'

/** The code of `synod backup`, with a target in memory. */
export class Backups {
  /** When the latest backup began. */
  savedAtMs: number | undefined
  id = ''
  readonly job: RestoringJob
  readonly #run: Run

  constructor(run: Run) {
    const { urls, key } = run.target
    const cluster = new ClusterClient(urls, { key: () => key, tls: () => undefined })
    this.#run = run
    this.job = {
      cluster: cluster.with({ retry: { forMs: 120_000, note() {} }, isRepeatable: true, tryMs: 5_000 }),
      store: new MemoryObjectStore(),
      codec: PARQUET,
      reporter: { begin() {}, advance() {}, warn() {}, leaveOut },
      keepsOwners: true,
    }
  }

  /** Each one builds on those before it. A backup may give up, if it says so. */
  async take(options: BackupOptions = {}): Promise<void> {
    const startMs = performance.now()
    try {
      const { id, omitted } = await createBackup(this.job, { ...options, topics: this.#run.topics })
      if (omitted !== undefined) return
      this.id = id
    } catch (error) {
      if (error instanceof CommandError && error.exitCode === EXIT.tryAgain) return
      if (isProblemWith(error, 'archive-damaged') && isExplainedDamage(this.#run.target, error.problem))
        return
      throw error
    }
    this.savedAtMs = startMs
    const [damage] = (await verifyBackups(this.job, [this.id]))[0]!.damage
    if (damage !== undefined) throw new Violation('backup', `a new backup is damaged: ${damage.problem}`)
  }

  restore(): Promise<void> {
    const { job } = this
    const { replicationFactor } = this.#run.target
    return despiteObstacles(async () => {
      const backup = await chooseBackup(job.store, await readCatalog(job.store), { backup: this.id })
      const plan = await planRestore(job, backup, { retention: 'keep', replicationFactor })
      throwFirst((await restoreTopics(job, plan)).failed)
    })
  }
}

/** Repeats work that creates topics, while the cluster can take none. */
export async function despiteObstacles<Result>(work: () => Promise<Result>): Promise<Result> {
  for (; ; await sleep(500)) {
    try {
      return await work()
    } catch (error) {
      // The plan refuses the replication factor while an operator replaces a broker.
      const lacksBrokers = error instanceof CommandError && error.code === 'not-enough-brokers'
      if (!lacksBrokers && !isProblemWith(error, ...CREATION_OBSTACLES)) throw error
    }
  }
}

export function throwFirst([failed]: readonly FailedTopic[]): void {
  if (failed !== undefined) throw failed.error
}

function leaveOut(item: object): never {
  throw new Violation('backup', `a restore leaves out ${JSON.stringify(item)}`)
}
