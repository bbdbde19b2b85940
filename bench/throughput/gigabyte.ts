import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { call, topicOf } from '../../test/system/api.ts'
import { MAIN, type DevCluster } from '../../test/support/dev-cluster.ts'
import { eventually } from '../../test/support/eventually.ts'
import type { Transfer } from './gigabyte-client.ts'
import { MemoryWatch, mib } from '../support/processes.ts'
import { quantities } from '../support/options.ts'
import { withCluster } from '../support/run.ts'

/**
 * Writes much data through `ingest`, and reads it back through `stream`, a binary session and `synod topic export`. The
 * data must match, and memory must not grow with its size. Files that LevelDB maps are reported separately.
 * `npm run bench -- gigabyte [--bytes 1GiB --value 16KiB]`
 */
const TOPIC = 'bytes'
const CLIENT = fileURLToPath(new URL('gigabyte-client.js', import.meta.url))

async function main(): Promise<void> {
  const { bytes, value } = quantities({ bytes: '1GiB', value: '16KiB' })
  const count = Math.ceil(bytes / value)
  await withCluster(async (cluster) => {
    const { url } = cluster.brokers()[0]!
    const topicUrl = `${url}/v1/topics/${TOPIC}`
    const created = await call(url, `/v1/topics/${TOPIC}`, { method: 'PUT' })
    if (created.status !== 201) throw new Error(JSON.stringify(created.body))
    const client = (method: string): ChildProcess =>
      start([CLIENT, method, topicUrl, String(count), String(value)])
    const sent = await pass(cluster, 'ingest', client('ingest'))
    await caughtUp(cluster, count)
    for (const method of ['stream', 'ws binary', 'export']) {
      const lines = client(method === 'export' ? 'lines' : method)
      const source = method === 'export' ? exporting(url, lines) : undefined
      const got = await pass(cluster, method, lines, source)
      const isEqual = got.hash === sent.hash && got.count === count
      console.log(`   ${isEqual ? 'equal, by SHA-256 of all values in order' : 'NOT what was sent'}`)
      if (!isEqual) process.exitCode = 1
    }
  })
}

function start(args: readonly string[]): ChildProcess {
  return spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
}

/** Pipes `synod topic export` into the process that counts its lines. */
function exporting(url: string, lines: ChildProcess): ChildProcess {
  const source = start([MAIN, 'topic', 'export', TOPIC, '--url', url])
  source.stdout!.pipe(lines.stdin!)
  // That process may exit before the last newline arrives.
  lines.stdin!.on('error', () => source.stdout!.resume())
  return source
}

/** Waits for the client, and prints its throughput and memory (that of `source`, if given). */
async function pass(
  cluster: DevCluster,
  method: string,
  client: ChildProcess,
  source?: ChildProcess,
): Promise<Transfer> {
  const startMs = performance.now()
  const brokers = cluster
    .brokers()
    .map(({ id, pid }) => ({ name: `broker ${id}`, watch: new MemoryWatch(pid) }))
  // Take the first sample after the program has loaded its code.
  const watched = setTimeout(() => {
    brokers.push({
      name: source === undefined ? 'client' : 'synod topic export',
      watch: new MemoryWatch((source ?? client).pid!),
    })
  }, 1_000)
  let said = ''
  client.stdout!.on('data', (data: Buffer) => (said += data.toString()))
  await once(client, 'close')
  clearTimeout(watched)
  const seconds = (performance.now() - startMs) / 1000
  const memory = brokers.map(({ name, watch }) => ({ name, ...watch.stop() }))
  if (said.trim() === '') throw new Error(`The client of ${method} failed.`)
  const transfer = JSON.parse(said) as Transfer
  const rate = transfer.bytes / 2 ** 20 / seconds
  console.log(
    `${method}: ${transfer.count} records, ${mib(transfer.bytes)} in ${seconds.toFixed(1)} s, ${rate.toFixed(1)} MiB/s`,
  )
  for (const { name, first, last, most, mapped } of memory)
    console.log(
      `   ${name}: ${mib(first)} first, ${mib(last)} last, ${mib(most)} at most; mapped files ${mib(mapped)}`,
    )
  return transfer
}

async function caughtUp(cluster: DevCluster, count: number): Promise<void> {
  for (const { url } of cluster.brokers())
    await eventually(
      async () => {
        const { highWatermark, inSync } = (await topicOf(url, TOPIC)).partitions[0]!
        if (highWatermark !== count || inSync?.length !== 3)
          throw new Error(`${url} knows ${highWatermark} of ${count} records; in sync: ${inSync?.join()}`)
      },
      { timeoutMs: 120_000 },
    )
}

await main()
