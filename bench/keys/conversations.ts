import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createSynodClient } from 'synod-client'
import { WebSocket } from 'ws'
import { launchDev } from '../../test/support/dev-cluster.ts'
import { Inspector } from '../support/inspector.ts'
import { benchOptions } from '../support/options.ts'
import { memoryOf, mib } from '../support/processes.ts'
import { folderUntilExit } from '../support/run.ts'

/**
 * Short conversations on a topic with retention. Each has a key, a writer, and a reader that ends at the tombstone. The first half of the
 * run fills the broker's caches. The run fails if the heap grows during the second half.
 * `npm run bench -- conversations [--conversations 100000 --concurrent 64 --brokers 1 --retention-seconds 30]`
 */
const { counts } = benchOptions({
  conversations: 100_000,
  concurrent: 64,
  brokers: 1,
  'retention-seconds': 30,
})
const TOKENS = ['A ', 'short ', 'answer ', 'of ', 'six ', 'tokens.']
const SAMPLES = 10
/** Retention frees a third of the log at a time, so the heap varies by about this much. */
const GROWTH_BYTES_MAX = 4 * 2 ** 20

const folder = folderUntilExit()
Inspector.allow(folder)
const cluster = await launchDev({ folder: join(folder, 'data'), brokers: counts.brokers })
const { url, pid } = cluster.brokers()[0]!
const client = createSynodClient(url, { WebSocket })

async function write(key: string): Promise<void> {
  const writer = client.writer('answers', key)
  for (const text of TOKENS) {
    void writer.write({ text })
    await nextTurn()
  }
  await writer.close()
}

async function read(key: string): Promise<void> {
  const texts = []
  for await (const { text } of client.subscribe('answers', { key, until: 'tombstone' })) texts.push(text)
  assert.deepEqual(texts, TOKENS)
}

let startedCount = 0
async function converseUpTo(count: number): Promise<void> {
  while (startedCount < count) {
    const key = `answer-${startedCount++}`
    await Promise.all([read(key), write(key)])
  }
}

try {
  const config = { keyIndex: true, retentionMs: counts['retention-seconds'] * 1_000 }
  await client.createTopic('answers', { partitions: 1, config })
  const inspector = await Inspector.open(folder, pid)
  const heaps: number[] = []
  for (let sample = 1; sample <= SAMPLES; sample++) {
    const count = (counts.conversations * sample) / SAMPLES
    await Promise.all(Array.from({ length: counts.concurrent }, () => converseUpTo(count)))
    await inspector.ask('HeapProfiler.collectGarbage')
    const { usedSize } = (await inspector.ask('Runtime.getHeapUsage')) as { usedSize: number }
    heaps.push(usedSize)
    console.log(
      `${startedCount} conversations in ${process.uptime().toFixed(0)} s: heap ${mib(usedSize)}, resident ${mib(memoryOf(pid).own)}`,
    )
  }
  inspector.close()
  const growth = Math.min(...heaps.slice(-2)) - Math.max(...heaps.slice(0, SAMPLES / 2))
  console.log(
    `The heap ends ${mib(Math.abs(growth))} ${growth > 0 ? 'above' : 'below'} its peak of the first half.`,
  )
  if (growth > GROWTH_BYTES_MAX) process.exitCode = 1
} finally {
  await cluster.stop()
}
