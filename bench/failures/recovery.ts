import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { recoveryRound } from '../../test/system/recovery-round.ts'
import { benchOptions } from '../support/options.ts'
import { folderUntilExit } from '../support/run.ts'

/**
 * Two of three, and two of five brokers lose their disks under load, and the commands of the manual recover the cluster.
 * Afterwards every partition must take writes and have its replicas, and only what the dry run named may be lost.
 * `npm run bench -- recovery [--times 20]`
 */
const { times } = benchOptions({ times: 20 }).counts
const seconds = (ms: number) => `${(ms / 1_000).toFixed(1)} s`

const root = folderUntilExit()
for (const brokerCount of [3, 5]) {
  let passedCount = 0
  for (let round = 1; round <= times; round++) {
    const name = `two of ${brokerCount}, round ${round}`
    const folder = join(root, `${brokerCount}-${round}`)
    await mkdir(folder)
    try {
      const { hitCount, keptCount, atRiskCount, writableMs, wholeMs } = await recoveryRound(
        folder,
        brokerCount,
        round,
      )
      passedCount++
      console.log(
        `${name}: ${hitCount} partitions recovered, writes after ${seconds(writableMs)}, all replicas after ${seconds(wholeMs)}; ` +
          `${keptCount} acknowledged records verified, ${atRiskCount} more named as at risk`,
      )
    } catch (error) {
      process.exitCode = 1
      console.log(`${name} failed:`, error)
    } finally {
      await rm(folder, { recursive: true, force: true })
    }
  }
  console.log(`two of ${brokerCount}: ${passedCount} of ${times} rounds passed`)
}
