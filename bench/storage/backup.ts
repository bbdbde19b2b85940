import { randomBytes } from 'node:crypto'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { postBatch } from '../../src/cli/client/calls.ts'
import { mapConcurrently } from '../../src/base/collections.ts'
import { clusterAt } from '../../test/cli/run-command.ts'
import { MAIN } from '../../test/support/dev-cluster.ts'
import { upTo } from '../../test/support/lists.ts'
import { createTopic } from '../../test/system/api.ts'
import { quantities } from '../support/options.ts'
import { MemoryWatch, mib } from '../support/processes.ts'
import { withCluster } from '../support/run.ts'

/**
 * Takes a backup of three brokers into a folder, two incremental ones, and restores the last into three other brokers. Rates count the bytes
 * of the values, half of which are random. Times include the start of the command.
 * `npm run bench -- backup [--bytes 512MiB --value 1KiB --partitions 6]`
 */
const { bytes, value, partitions } = quantities({ bytes: '512MiB', value: '1KiB', partitions: '6' })
const PER_BATCH = Math.min(1_000, Math.ceil(2 ** 19 / value))

/** Returns the bytes of the values that it has stored. */
async function fill(url: string, wantedBytes: number): Promise<number> {
  const batchCount = Math.ceil(wantedBytes / value / PER_BATCH)
  const cluster = clusterAt(url)
  await mapConcurrently(upTo(batchCount), 4, (batch) => {
    const text = (): string =>
      randomBytes(Math.ceil(value / 4))
        .toString('hex')
        .padEnd(value, ' order')
    const records = upTo(PER_BATCH).map(() => JSON.stringify({ text: text(), partition: batch % partitions }))
    return postBatch(cluster, 'orders', records, {})
  })
  return batchCount * PER_BATCH * value
}

async function measure(title: string, movedBytes: number, args: readonly string[]): Promise<void> {
  const startMs = performance.now()
  const child = execFile(process.execPath, [MAIN, 'backup', ...args])
  child.stderr!.pipe(process.stderr)
  const watch = new MemoryWatch(child.pid!)
  const [code] = (await once(child, 'close')) as [number]
  const seconds = (performance.now() - startMs) / 1_000
  const { most } = watch.stop()
  if (code !== 0) throw new Error(`The command exited with ${code}.`)
  const rate = movedBytes === 0 ? '' : `${(movedBytes / 1e6 / seconds).toFixed(1)} MB/s`
  console.log(
    `${title.padEnd(24)}${seconds.toFixed(2).padStart(7)} s${rate.padStart(13)}   memory ${mib(most)}`,
  )
}

await withCluster(async (source, folder) => {
  const target = join(folder, 'backups')
  const { url } = source.brokers()[0]!
  const create = ['create', target, '--url', url]
  await createTopic(url, 'orders', { partitions })
  const firstBytes = await fill(url, bytes)
  await measure(`backup of ${mib(firstBytes)}`, firstBytes, create)
  await measure('again, unchanged', 0, create)
  const allBytes = firstBytes + (await fill(url, bytes / 100))
  await measure('again, with 1 % more', 0, create)
  await source.stop()
  await measure('verify', allBytes, ['verify', target])
  await withCluster((fresh) =>
    measure('restore', allBytes, ['restore', target, '--url', fresh.brokers()[0]!.url]),
  )
})
