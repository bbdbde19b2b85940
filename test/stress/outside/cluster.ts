import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ChaosCluster, type ChaosClusterOptions } from '../chaos/chaos-cluster.ts'

/** Three brokers that accept requests from local pages. If `use` fails, the logs are kept and their path is printed. */
export async function withCluster<T>(
  use: (cluster: ChaosCluster, folder: string) => Promise<T>,
  options: Partial<ChaosClusterOptions> = {},
): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'synod-outside-'))
  const cluster = await ChaosCluster.start({ folder, brokers: 3, flags: PAGES_MAY_CALL, ...options })
  try {
    const result = await use(cluster, folder)
    await cluster.stop()
    rmSync(folder, { recursive: true, force: true })
    return result
  } catch (error) {
    await cluster.stop()
    console.log(`The brokers' logs and data are in ${folder}.`)
    throw error
  }
}

export const PAGES_MAY_CALL = { '--allowed-origins': 'loopback' }
