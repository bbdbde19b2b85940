// The time of `backup restore --promote` on a standby that lacks only the last backup. It includes the start of the command.
import assert from 'node:assert/strict'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { PROMOTED_FILE } from '../../src/cli/backup/switch.ts'
import { RunningSynod } from '../../test/cli/running-synod.ts'
import { upTo } from '../../test/support/lists.ts'
import { call, createTopic, topicOf } from '../../test/system/api.ts'
import { spreadText } from '../compare/table.ts'
import { withCluster } from '../support/run.ts'
import { addRecords, RECORD_BYTES, startBackups } from './source.ts'

const PARTITIONS = 6
const TAIL_RECORDS = 2_048

interface History {
  readonly topic: string
  readonly recordCount: number
  /** The target, and a copy of it from before the last backup. */
  readonly target: string
  readonly earlierTarget: string
  readonly seconds: number[]
}

export function measurePromotion(rounds: number, mib: number): Promise<void> {
  return withCluster(async (source, folder) => {
    const short = await saveHistory(source.brokers()[0]!.url, folder, mib)
    const long = await saveHistory(source.brokers()[0]!.url, folder, 10 * mib)
    await source.stop()
    // All rounds share one standby, because a new one would be warmer after the longer copy.
    await withCluster(async (standby) => {
      const { url } = standby.brokers()[0]!
      await promote(url, short)
      for (const round of upTo(rounds))
        for (const history of round % 2 === 0 ? [long, short] : [short, long])
          history.seconds.push(await promote(url, history))
    })
    const ratios = long.seconds.map((seconds, round) => seconds / short.seconds[round]!)
    console.log(`A promotion that has ${TAIL_RECORDS} records of 1 KiB left to copy`)
    console.log(`  after ${mib} MiB: ${spreadText(short.seconds, 2)} s`)
    console.log(`  after ${10 * mib} MiB: ${spreadText(long.seconds, 2)} s`)
    console.log(`  long ÷ short: ${spreadText(ratios, 2)} (goal: 1)`)
  })
}

async function saveHistory(url: string, folder: string, mib: number): Promise<History> {
  const topic = `orders-${mib}`
  const [target, earlierTarget] = [join(folder, topic), join(folder, `${topic}-earlier`)]
  const addAndSave = async (count: number) => {
    await addRecords(url, topic, count, PARTITIONS)
    const backups = startBackups(url, target, '--topics', topic)
    await backups.result()
    await backups.end('SIGTERM')
  }
  const historyCount = (mib * 2 ** 20) / RECORD_BYTES
  await createTopic(url, topic, { partitions: PARTITIONS })
  await addAndSave(historyCount)
  cpSync(target, earlierTarget, { recursive: true })
  await addAndSave(TAIL_RECORDS)
  return { topic, recordCount: historyCount + TAIL_RECORDS, target, earlierTarget, seconds: [] }
}

/** Returns the seconds, and leaves the cluster and the target as they were. */
async function promote(url: string, { topic, recordCount, target, earlierTarget }: History): Promise<number> {
  const restore = (...args: string[]) => new RunningSynod<object>([url], 'backup', 'restore', ...args)
  const follower = restore(earlierTarget, '--follow')
  await follower.result()
  await follower.end('SIGTERM')
  const startMs = Date.now()
  const { results } = await restore(target, '--promote').exitsWith(0)
  const { partitions } = await topicOf(url, topic)
  assert.equal(
    partitions.reduce((sum, { highWatermark }) => sum + highWatermark, 0),
    recordCount,
  )
  await call(url, `/v1/topics/${topic}`, { method: 'DELETE' })
  rmSync(join(target, PROMOTED_FILE))
  return (results[0]!.printedMs - startMs) / 1_000
}
