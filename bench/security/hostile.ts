import { setTimeout as sleep } from 'node:timers/promises'
import { ATTACKS } from '../../test/system/abuse/attacks.ts'
import { Siege } from '../../test/system/abuse/siege.ts'
import { benchOptions } from '../support/options.ts'
import { MemoryWatch, mib } from '../support/processes.ts'
import { withCluster } from '../support/run.ts'

/**
 * Can hostile connections harm a modest caller? They send, hold and stall at one of three brokers in every way of attacks.ts, as
 * strangers and with three keys that have no limits, and return when they are disconnected. Meanwhile a fourth key produces and
 * reads. It exits with 1 if one of that key's requests fails, or the broker's memory exceeds its setting.
 * `npm run bench -- hostile [--connections 2000 --seconds 60 --memory 1024]`, with the memory in MiB. ONLY=words selects attacks.
 * With NEIGHBOURS=1, an eighth of the attackers use the modest key's address.
 */
const { counts } = benchOptions({ connections: 2_000, seconds: 60, memory: 1_024 })
const attacks = Object.entries(ATTACKS).filter(([name]) => name.includes(process.env['ONLY'] ?? ''))

await withCluster(
  async (cluster) => {
    const siege = await Siege.prepare(cluster)
    siege.sharesAddress = process.env['NEIGHBOURS'] === '1'
    const requests = Object.entries(siege.modestRequests())
    for (const [, request] of requests) await request()
    const memory = new MemoryWatch(cluster.broker('1').pid)
    const endMs = performance.now() + counts.seconds * 1_000
    const modest = requests.map(async ([name, request]) => {
      const [timesMs, failures] = [[] as number[], [] as string[]]
      for (
        let startMs = performance.now();
        startMs < endMs;
        startMs = await sleep(100).then(() => performance.now())
      ) {
        await request().catch((error: Error) =>
          failures.push(`${error.message} ${error.cause instanceof Error ? error.cause.message : ''}`),
        )
        timesMs.push(Math.round(performance.now() - startMs))
      }
      timesMs.sort((a, b) => a - b)
      return {
        name,
        failures,
        count: timesMs.length,
        medianMs: timesMs[timesMs.length >> 1],
        slowestMs: timesMs.at(-1),
      }
    })
    for (let index = 0; index < counts.connections; index++) {
      siege.add(attacks[index % attacks.length]![1])
      if (index % 50 === 0) await sleep(20)
    }
    const results = await Promise.all(modest)
    const { first, most } = memory.stop()
    const [capacity, used, evicted, refused] = await Promise.all(
      (['capacity', 'used', 'evictions_total', 'refusals_total'] as const).map((name) => siege.pools(name)),
    )
    siege.lift()
    console.table(
      [...capacity!].map(([pool, size]) => ({
        pool,
        capacity: size,
        used: used!.get(pool),
        evicted: evicted!.get(pool),
        refused: refused!.get(pool),
      })),
    )
    console.table(results.map(({ failures, ...rest }) => ({ ...rest, failed: failures.length })))
    const failures = new Set(results.flatMap((result) => result.failures))
    for (const failure of [...failures].slice(0, 10)) console.log(failure)
    console.log(
      `${counts.connections} attackers opened ${siege.connectionCount} connections in ${counts.seconds} s.`,
    )
    console.log(
      `The broker's memory went from ${mib(first)} to at most ${mib(most)}, of ${counts.memory} MiB.`,
    )
    if (failures.size > 0 || most > counts.memory * 2 ** 20) process.exitCode = 1
  },
  ['--memory', `${counts.memory}MiB`],
)
