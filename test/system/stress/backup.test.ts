import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { MAIN } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { checkHistory } from '../../support/history/check-history.ts'
import type { Operation } from '../../support/history/operation.ts'
import { Random } from '../../support/random.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { busiestLeader, call, json } from '../api.ts'
import { ChaosCluster } from '../../stress/chaos/chaos-cluster.ts'
import { compareBrokers, untilInSync } from '../../stress/chaos/final-state.ts'
import { LoggingWorker } from '../../stress/chaos/groups/logging-worker.ts'
import { startProducers } from '../../stress/chaos/load/clients.ts'
import { KeyProducer } from '../../stress/chaos/load/producers.ts'
import { change, createTopic } from '../../stress/chaos/load/topic.ts'

const TOPIC = 'chaos'
const PARTITIONS = 3
const PATIENCE_MS = 90_000
const MODES = ['queue', 'ordered']

async function startCluster(t: TestContext, brokers: number): Promise<ChaosCluster> {
  const started: ChaosCluster[] = []
  // The brokers stop before their folder is removed.
  t.after(() => started[0]?.stop())
  started.push(await ChaosCluster.start({ folder: tempDir(t), brokers, isDirect: true }))
  return started[0]!
}

function synod({ urls }: ChaosCluster, ...words: string[]) {
  return promisify(execFile)(process.execPath, [
    MAIN,
    ...words,
    '--url',
    urls.join(','),
    '--retry-for',
    '90s',
    '--json',
  ])
}

/** Producers of all kinds, whose operations go into `history`. */
function load({ urls }: ChaosCluster, history: Operation[], kinds?: Parameters<typeof startProducers>[1]) {
  const unexpected: string[] = []
  const options = {
    urls,
    topic: TOPIC,
    partitions: PARTITIONS,
    random: new Random(1),
    pauseMs: 30,
    trimmed: () => {},
  }
  const producers = startProducers(
    {
      ...options,
      record: (operation) => history.push(operation),
      unexpected: (sentence) => unexpected.push(sentence),
    },
    kinds,
  )
  return {
    storeMore(count: number) {
      const stored = () => history.filter((each) => each.type === 'produce' && each.outcome === 'ok').length
      const goal = stored() + count
      return within(PATIENCE_MS, () => assert.ok(stored() >= goal))
    },
    async stop() {
      await Promise.all(producers.map((producer) => producer.stop()))
      assert.deepEqual(unexpected, [])
    },
  }
}

/** Reads everything at every broker. The brokers must agree. */
async function finalReads({ urls }: ChaosCluster, name: string): Promise<Operation[]> {
  const highWatermarks = await untilInSync(urls, TOPIC, { replicas: 3, timeoutMs: PATIENCE_MS })
  const reads: Operation[] = []
  const record = (read: Operation) =>
    reads.push('reader' in read ? { ...read, reader: `${name} ${read.reader}` } : read)
  assert.deepEqual(
    await compareBrokers(urls, TOPIC, { highWatermarks, begins: new Map(), timeoutMs: PATIENCE_MS, record }),
    [],
  )
  return reads
}

/** Kills the busiest leader as soon as the backup has written a file. Returns that broker. */
async function backUpUnderKill(cluster: ChaosCluster, target: string) {
  const victim = Number(await busiestLeader(cluster.urls[0]!, TOPIC))
  const fileCount = () => readdirSync(target, { recursive: true }).length
  const before = fileCount()
  await Promise.all([
    synod(cluster, 'backup', 'create', target),
    within(PATIENCE_MS, () => assert.ok(fileCount() > before)).then(() => cluster.end(victim, 'SIGKILL')),
  ])
  return victim
}

test('a backup under load and kills restores into a larger cluster, where workers continue', async (t) => {
  const source = await startCluster(t, 3)
  const target = join(tempDir(t), 'backups')
  mkdirSync(target)
  await createTopic(source.urls, TOPIC, {
    partitions: PARTITIONS,
    replicationFactor: 3,
    config: { retentionMs: null },
  })
  for (const mode of MODES)
    await change(
      source.urls,
      `/v1/topics/${TOPIC}/groups/${mode}`,
      json('PUT', { mode, config: { leaseMs: 5_000 } }),
    )
  const history: Operation[] = []
  const producing = load(source, history)
  const before = MODES.map((mode) => new LoggingWorker(source.urls, TOPIC, mode))
  t.after(() => Promise.allSettled([producing, ...before].map((each) => each.stop())))
  await producing.storeMore(100)
  await within(PATIENCE_MS, () => assert.ok(before.every(({ parkedAtMs }) => parkedAtMs.size > 0)))
  await source.launch(await backUpUnderKill(source, target))
  await untilInSync(source.urls, TOPIC, { replicas: 3, timeoutMs: PATIENCE_MS })
  await producing.storeMore(50)
  // The second backup builds on the first, and begins while a leader is missing.
  const victim = Number(await busiestLeader(source.urls[0]!, TOPIC))
  await source.end(victim, 'SIGKILL')
  const startMs = performance.now()
  await synod(source, 'backup', 'create', target)
  const endMs = performance.now()
  await source.launch(victim)
  await producing.storeMore(20)
  await Promise.all([producing, ...before].map((each) => each.stop()))
  const sourceReads = await finalReads(source, 'source')
  await source.stop()

  const restored = await startCluster(t, 4)
  await synod(restored, 'backup', 'restore', target)
  const copied = await finalReads(restored, 'restored')
  // One history: the restored cluster shows a prefix of the source's log.
  const both = checkHistory([...history, ...sourceReads, ...copied.filter(({ type }) => type !== 'end')])
  assert.deepEqual(both.anomalies, new Map())

  // Another: it has all that was acknowledged before the backup began, and goes on from there.
  const continued = history.map((each): Operation =>
    each.type === 'produce' && each.outcome === 'ok' && each.endMs >= startMs
      ? {
          ...each,
          outcome: 'unknown',
          records: each.records.map((record) => ({ ...record, offset: undefined })),
        }
      : each,
  )
  const producingAgain = load(restored, continued, { later: { Producer: KeyProducer, count: 2 } })
  t.after(() => producingAgain.stop())
  await producingAgain.storeMore(20)
  await producingAgain.stop()
  const reads = await finalReads(restored, 'continued')
  const verdict = checkHistory([...continued, ...reads])
  assert.deepEqual(verdict.anomalies, new Map())
  assert.ok(verdict.produced.unknown > verdict.unknownStored, 'The backup ends before the source does.')

  const ids = new Set(
    reads.flatMap((read) =>
      read.type === 'poll' ? read.records.map(([partition, offset]) => `${partition}@${offset}`) : [],
    ),
  )
  for (const earlier of before) await checkContinues(restored, earlier, { ids, startMs, endMs })
  assert.deepEqual(
    [source, restored].flatMap((each) => [...each.unexpectedEnds, ...each.brokenInvariants]),
    [],
  )
  t.diagnostic(`${verdict.produced.ok} acknowledged records, ${ids.size} in the restored cluster`)
})

/** A new worker must get each record that the earlier one had not handled when the backup ended, and none that was settled when it began. */
async function checkContinues(
  { urls }: ChaosCluster,
  earlier: LoggingWorker,
  { ids, startMs, endMs }: { ids: ReadonlySet<string>; startMs: number; endMs: number },
): Promise<void> {
  const settled = (times: ReadonlyMap<string, number>) =>
    [...times].filter(([, atMs]) => atMs < startMs).map(([id]) => id)
  const path = `/v1/topics/${TOPIC}/groups/${earlier.group}`
  const { body } = await call(urls[0]!, `${path}/records?state=parked&limit=1000`)
  const parked = new Set(
    (body['items'] as { partition: number; offset: number }[]).map(
      ({ partition, offset }) => `${partition}@${offset}`,
    ),
  )
  assert.deepEqual(
    settled(earlier.parkedAtMs).filter((id) => !parked.has(id)),
    [],
  )
  const worker = new LoggingWorker(urls, TOPIC, earlier.group)
  try {
    await within(PATIENCE_MS, async () => assert.equal((await call(urls[0]!, path)).body['lag'], 0))
  } finally {
    await worker.stop()
  }
  const isHandled = (id: string) =>
    worker.receivedAtMs.has(id) || (earlier.receivedAtMs.get(id) ?? Infinity) < endMs
  assert.deepEqual(
    [...ids].filter((id) => !isHandled(id)),
    [],
  )
  const finished = [...settled(earlier.doneAtMs), ...settled(earlier.parkedAtMs)]
  assert.ok(finished.length > 0)
  assert.deepEqual(
    finished.filter((id) => worker.receivedAtMs.has(id)),
    [],
  )
}
