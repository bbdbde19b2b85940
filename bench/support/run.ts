import { mkdtempSync, rmSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { launchDev, type DevCluster } from '../../test/support/dev-cluster.ts'

/** Creates a temporary folder that is removed when this process exits, also at a signal. */
export function folderUntilExit(): string {
  // By default, a signal skips the handlers of 'exit', which also end the servers that a benchmark has started.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))
  const folder = mkdtempSync(join(tmpdir(), 'synod-bench-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  return folder
}

/** Runs a benchmark against three new brokers in a temporary folder, and removes both afterwards. */
export async function withCluster(
  run: (cluster: DevCluster, folder: string) => Promise<void>,
  args: readonly string[] = [],
): Promise<void> {
  const folder = folderUntilExit()
  const cluster = await launchDev({ folder: join(folder, 'data'), args })
  try {
    await run(cluster, folder)
  } finally {
    await cluster.stop()
    await rm(folder, { recursive: true, force: true })
  }
}

export const RESULTS = new URL('../../../bench/results/', import.meta.url)

/** Writes JSON to `bench/results`. */
export async function saveResult(name: string, result: unknown): Promise<void> {
  await mkdir(RESULTS, { recursive: true })
  await writeFile(new URL(name, RESULTS), `${JSON.stringify(result, null, 2)}\n`)
}
