import { call, json } from '../../test/system/api.ts'
import { httpLoad, produceLoad } from '../support/http-load.ts'
import { OpenLoadRun, type OpenLoadResult } from '../support/open-load.ts'
import { benchOptions } from '../support/options.ts'
import { withCluster } from '../support/run.ts'

/**
 * Does a flood crowd out a modest caller? Measures a broker's peak, then three keys together offer `--times` that rate,
 * while a fourth asks for an eighth of the peak. It runs twice: first all four share one key, so the broker cannot
 * distinguish them, then each has its own. No key has limits.
 * `npm run bench -- fairness [--times 3 --records 100 --seconds 10 --connections 700]`
 */
const FLOODS = 3
const MODEST_SHARE = 1 / 8
const PEAK_MS = 4_000

async function main(): Promise<void> {
  const { counts } = benchOptions({ times: 3, records: 100, seconds: 10, connections: 700 })
  await withCluster(async (cluster) => {
    const { url } = cluster.broker('1')
    await call(url, '/v1/topics/shared', json('PUT', { partitions: 1 }))
    const load = produceLoad(`${url}/v1/topics/shared`, counts.records)
    const closed = { ...load, inFlight: 16, durationMs: PEAK_MS }
    await httpLoad(closed)
    const peak = (await httpLoad(closed)).perSecond
    console.log(`peak: ${round(peak)} requests/s of ${counts.records} records`)

    const admin = await createApiKey(url, ['admin'])
    const keys = await Promise.all(
      Array.from({ length: FLOODS + 1 }, () => createApiKey(url, ['produce:shared'], admin)),
    )
    const offer = async (title: string, keyOf: (caller: number) => string): Promise<void> => {
      const runs = keys.map((_, caller) => {
        const perSecond = peak * (caller === FLOODS ? MODEST_SHARE : counts.times / FLOODS)
        // The broker closes a connection that sends nothing for five seconds after it was opened.
        const connections = Math.min(counts.connections, perSecond * 4)
        return new OpenLoadRun({ ...load, ...counts, connections, key: keyOf(caller), perSecond }).run()
      })
      console.log(`\n${title}`)
      for (const [caller, result] of (await Promise.all(runs)).entries())
        console.log(`  ${caller === FLOODS ? 'modest ' : `flood ${caller + 1}`}  ${summaryOf(result)}`)
    }
    await offer('one key for all:', () => admin)
    await offer('a key for each:', (caller) => keys[caller]!)
  })
}

async function createApiKey(url: string, grants: string[], admin?: string): Promise<string> {
  const headers = admin === undefined ? {} : { authorization: `Bearer ${admin}` }
  const { body } = await call(url, '/v1/api-keys', json('POST', { name: 'bench', grants }, headers))
  return String(body['secret'])
}

function summaryOf({ byStatus, seconds, notSentCount }: OpenLoadResult): string {
  const sent = [...byStatus.values()].reduce((sum, { count }) => sum + count, 0)
  const stored = byStatus.get(201) ?? { count: 0, p50Ms: 0, p99Ms: 0 }
  const refused = ((100 * (sent - stored.count)) / sent).toFixed(1)
  const errors = [...byStatus].flatMap(([status, { count }]) =>
    status === 201 ? [] : [` (${count} × ${status})`],
  )
  return (
    `refused ${refused.padStart(5)} % of ${round(sent)}${errors.join('')}, stored ${round(stored.count / seconds)}/s, ` +
    `p50 ${round(stored.p50Ms)} ms, p99 ${round(stored.p99Ms)} ms, skipped for lack of a connection ${round(notSentCount)}`
  )
}

function round(value: number): string {
  return Math.round(value).toLocaleString('en')
}

await main()
