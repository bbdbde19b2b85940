import { setTimeout as sleep } from 'node:timers/promises'
import { call } from '../../test/system/api.ts'
import { spreadOf } from '../compare/table.ts'
import { FrameSocket } from '../support/frame-socket.ts'
import { httpLoad, produceLoad } from '../support/http-load.ts'
import { benchOptions } from '../support/options.ts'
import { cpuSeconds, pidsOf } from '../support/processes.ts'
import { withCluster } from '../support/run.ts'

/**
 * W1 with keys, on a topic whose leader also serves live readers with a key each, against the same load without readers. In
 * `idle`, no record has a reader's key. In `busy`, each record goes to exactly one reader. Each round has new topics.
 * `npm run bench -- key-readers [--readers 10000 --seconds 5 --rounds 5]`
 */
const { counts } = benchOptions({ readers: 10_000, seconds: 5, rounds: 5 })
const OPENING_AT_ONCE = 100
const CATCH_UP_MS_MAX = 30_000

type Variant = 'none' | 'idle' | 'busy'

async function openReaders(topicUrl: string, deliver: () => void): Promise<FrameSocket[]> {
  const sockets: FrameSocket[] = []
  while (sockets.length < counts.readers) {
    const some = Array.from(
      { length: Math.min(OPENING_AT_ONCE, counts.readers - sockets.length) },
      (_, index) => {
        const number = sockets.length + index
        // One address has too few ports for the sockets of several rounds.
        return new FrameSocket(
          `${topicUrl}/subscribe?key=customer-${number}`,
          `127.0.0.${2 + (number % 8)}`,
          deliver,
        )
      },
    )
    await Promise.all(some.map(({ opened }) => opened))
    sockets.push(...some)
  }
  return sockets
}

await withCluster(async (cluster) => {
  const brokers = cluster.brokers()

  async function measure(name: string, variant: Variant, seconds = counts.seconds): Promise<number> {
    const path = `/v1/topics/${name}`
    await call(brokers[0]!.url, path, { method: 'PUT' })
    // The first record waits for the election.
    await fetch(`${brokers[0]!.url}${path}/records`, { method: 'POST', body: 'x' })
    const { body } = await call(brokers[0]!.url, `${path}/partitions/0/paxos`)
    const leader = cluster.broker((body as { leader: string }).leader)
    let delivered = 0
    const sockets = variant === 'none' ? [] : await openReaders(`${leader.url}${path}`, () => delivered++)
    const load = produceLoad(`${leader.url}${path}`, 1)
    const prefix = variant === 'idle' ? 'stranger' : 'customer'
    const urls = Array.from({ length: counts.readers }, (_, number) => `${load.url}?key=${prefix}-${number}`)
    const cpuBefore = cpuSeconds(pidsOf(cluster))
    const { okCount, failedCount, perSecond, p99Ms } = await httpLoad({
      ...load,
      urls,
      inFlight: 64,
      durationMs: seconds * 1000,
    })
    const due = variant === 'busy' ? okCount : 0
    for (let waitedMs = 0; delivered < due && waitedMs < CATCH_UP_MS_MAX; waitedMs += 20) await sleep(20)
    const microseconds = ((cpuSeconds(pidsOf(cluster)) - cpuBefore) / okCount) * 1e6
    console.log(
      `${name.padEnd(8)} ${perSecond.toFixed(0).padStart(6)} records/s, p99 ${p99Ms.toFixed(1)} ms, ` +
        `${microseconds.toFixed(0)} µs of CPU per record, ${delivered} of ${due} delivered, ${failedCount} failed`,
    )
    if (delivered !== due || sockets.some(({ isClosed }) => isClosed)) process.exitCode = 1
    for (const socket of sockets) socket.end()
    await call(leader.url, path, { method: 'DELETE' })
    return perSecond
  }

  await measure('warm-up', 'busy', 2)
  const ratios = { idle: [] as number[], busy: [] as number[] }
  for (let round = 1; round <= counts.rounds; round++) {
    const without = await measure(`none-${round}`, 'none')
    for (const variant of ['idle', 'busy'] as const)
      ratios[variant].push((await measure(`${variant}-${round}`, variant)) / without)
  }
  for (const [variant, values] of Object.entries(ratios)) {
    const { median, least, most } = spreadOf(values)
    console.log(
      `${counts.readers} ${variant} readers: ${median.toFixed(2)} (${least.toFixed(2)}–${most.toFixed(2)}) of W1 without readers`,
    )
  }
})
