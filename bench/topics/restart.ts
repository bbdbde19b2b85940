import { join, resolve } from 'node:path'
import { launchDev, MAIN } from '../../test/support/dev-cluster.ts'
import { createIdleTopics, untilAllAreLed } from './idle-topics.ts'
import { benchOptions } from '../support/options.ts'
import { cpuSeconds, ownMiB, pidsOf } from '../support/processes.ts'
import { folderUntilExit } from '../support/run.ts'

/**
 * Restarts three brokers with many topics, and measures the time and CPU until every partition has a leader. With `--against`,
 * another built checkout takes turns with this one, on a folder of its own.
 * `npm run bench -- restart [--topics 10000 --rounds 3 --against CHECKOUT]`
 */
const { counts, paths } = benchOptions({ topics: 10_000, rounds: 3 }, [], ['against'])
const root = folderUntilExit()
const versions = [{ name: 'this checkout', main: MAIN, folder: join(root, 'this') }]
if (paths.against !== undefined) {
  const main = resolve(paths.against, 'dist/synod/main.js')
  versions.push({ name: 'other checkout', main, folder: join(root, 'other') })
}
for (let round = 0; round <= counts.rounds; round++) {
  for (const version of versions) {
    const startMs = performance.now()
    const cluster = await launchDev(version)
    try {
      if (round === 0) await createIdleTopics(cluster, counts.topics)
      await untilAllAreLed(cluster, counts.topics)
      const seconds = ((performance.now() - startMs) / 1_000).toFixed(1)
      const [cpu, mib] = [cpuSeconds(pidsOf(cluster)).toFixed(1), Math.round(ownMiB(pidsOf(cluster)))]
      const step = round === 0 ? 'creation' : `restart ${round}`
      console.log(`${step}, ${version.name}: ${seconds} s, ${cpu} s of CPU, ${mib} MiB`)
    } finally {
      await cluster.stop()
    }
  }
}
