// The rate of a saturated source with frequent backups, against its rate without.
import { upTo } from '../../test/support/lists.ts'
import { createTopic } from '../../test/system/api.ts'
import { spreadText } from '../compare/table.ts'
import { httpLoad } from '../support/http-load.ts'
import { cpuSeconds, pidsOf } from '../support/processes.ts'
import { withCluster } from '../support/run.ts'
import { warmUp } from '../support/warm-up.ts'
import { drawRecords, EVERY_MS, startBackups } from './source.ts'

const PARTITIONS = 3
/** A round ends this long before another backup would begin. */
const MARGIN_MS = 300

interface Round {
  readonly perSecond: number
  /** CPU time per record. */
  readonly brokerMicros: number
  readonly commandMicros: number
  /** How long each backup took that ended in this round. */
  readonly backupSeconds: readonly number[]
}

/**
 * The rounds without backups write to a topic that is not saved, while the command is frozen. When it wakes up, it at once saves the last
 * interval of its previous round. So each round saves as many intervals as it writes, and the command stays warm.
 */
export function measureRate(
  batchRecords: number,
  { rounds, backups: backupCount }: { readonly rounds: number; readonly backups: number },
): Promise<void> {
  return withCluster(async (cluster) => {
    const { url } = cluster.brokers()[0]!
    // Retention bounds the use of the disk, and takes no record before it is saved.
    const config = { retentionMs: (backupCount + 3) * EVERY_MS }
    for (const topic of ['saved', 'unsaved'])
      await createTopic(url, topic, { partitions: PARTITIONS, config })
    const backups = startBackups(url, `s3://bench/rate-${batchRecords}`, '--topics', 'saved')
    await backups.result()
    const freeze = () => backups.child.kill('SIGSTOP')
    freeze()
    const body = upTo(1_000 / batchRecords).map(() => {
      const records = drawRecords(batchRecords, 1).map(({ text }) => ({ text }))
      return Buffer.from(batchRecords === 1 ? records[0]!.text : JSON.stringify({ records }))
    })
    const cpuNow = () => [pidsOf(cluster), [backups.child.pid!]].map(cpuSeconds)
    const round = async (topic: 'saved' | 'unsaved', intervals: number): Promise<Round> => {
      const [before, earlierCount] = [cpuNow(), backups.results.length]
      const durationMs = intervals * EVERY_MS - MARGIN_MS
      if (topic === 'saved') {
        backups.child.kill('SIGCONT')
        setTimeout(freeze, durationMs)
      }
      const { perSecond, okCount, failedCount } = await httpLoad({
        url: `${url}/v1/topics/${topic}/${batchRecords === 1 ? 'records' : 'batches'}`,
        body,
        contentType: 'application/json',
        inFlight: batchRecords === 1 ? 64 : 8,
        durationMs,
      })
      if (failedCount > 0) throw new Error(`${failedCount} requests have failed.`)
      const micros = cpuNow().map(
        (seconds, index) => ((seconds - before[index]!) * 1e6) / okCount / batchRecords,
      )
      return {
        perSecond: perSecond * batchRecords,
        brokerMicros: micros[0]!,
        commandMicros: micros[1]!,
        backupSeconds: backups.results
          .slice(earlierCount)
          .map(({ createdAt, printedMs }) => (printedMs - Date.parse(createdAt)) / 1_000),
      }
    }
    await warmUp('The source', async () => (await round('unsaved', 0.25)).perSecond)
    // This leaves an interval for the first measured backup.
    await round('saved', 1)
    const pairs: [Round, Round][] = []
    for (const _ of upTo(rounds))
      pairs.push([await round('unsaved', backupCount), await round('saved', backupCount)])
    await backups.end('SIGKILL')
    process.stderr.write(backups.notes)
    console.log(`Producing records of 1 KiB, ${batchRecords} per request`)
    print(pairs, backupCount)
  })
}

function print(pairs: readonly (readonly [without: Round, saved: Round])[], backupCount: number): void {
  for (const [side, title] of ['without backups', 'with backups'].entries()) {
    const of = (name: Exclude<keyof Round, 'backupSeconds'>, digits: number) =>
      spreadText(
        pairs.map((pair) => pair[side]![name]),
        digits,
      )
    console.log(
      `  ${title.padEnd(17)}${of('perSecond', 0)} records/s. CPU µs per record: brokers ${of('brokerMicros', 1)}, command ${of('commandMicros', 1)}`,
    )
  }
  const rates = pairs.map(([without, saved]) => saved.perSecond / without.perSecond)
  const costs = pairs.map(([without, saved]) => without.brokerMicros / saved.brokerMicros)
  console.log(
    `  with ÷ without   ${spreadText(rates, 2)} (goal: 0.85). Per CPU second of the brokers alone: ${spreadText(costs, 2)}`,
  )
  const seconds = pairs.flatMap(([, saved]) => saved.backupSeconds)
  const dueCount = pairs.length * backupCount
  const timelyCount = seconds.filter((each) => each < EVERY_MS / 1_000).length
  console.log(
    timelyCount >= dueCount
      ? `  The backups kept up, and took ${spreadText(seconds, 1)} s.`
      : `  Only ${timelyCount} of ${dueCount} backups ended within their interval, so these ratios are NOT valid.`,
  )
}
