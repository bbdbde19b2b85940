import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { runSynod } from '../../../cli/run-synod.ts'
import { within } from '../../../support/eventually.ts'
import { folderBytes } from '../../../support/folder-bytes.ts'
import { upTo } from '../../../support/lists.ts'
import { startLocalBroker } from '../../../support/local-broker.ts'
import type { Scope } from '../../../support/runner/scope.ts'
import { call, json } from '../../../system/api.ts'
import type { ChaosCluster } from '../../chaos/chaos-cluster.ts'
import { withCluster } from '../cluster.ts'
import type { CheckOutcome } from '../prepare.ts'
import { withMinio, type Minio } from '../s3/minio.ts'
import { installDuckdb, installSpark, type Engine } from './engines.ts'
import { assertSameRecords, Orders, PARTITIONS, PATIENCE_MS, TOPIC } from './orders.ts'

const MIB = 2 ** 20
const HASTY_BROKER = fileURLToPath(new URL('hasty-broker.js', import.meta.url))
/** Each step writes a quarter of the local limit, which starts an upload. */
const STEPS = 4 * 20
/** The S3 server is away from the first of these steps to the second. By then, the first records must have left the disks. */
const OUTAGE = [48, 53]
const TARGET = 's3://history/synod'
const SAMPLE_MS = 250
const ERASED = 'customer-42'

interface Size {
  /** The sum of `localRetentionBytes` over the partitions. Each broker has all of them. */
  readonly limitBytes: number
  /** The bound on a whole data folder. */
  readonly diskBytes: number
  /** A leader is killed at each of these steps, and is away for two. */
  readonly kills: readonly number[]
  /** With the real command, its real time limits, and Spark. */
  readonly isFull: boolean
}

export const FULL_SIZE: Size = {
  limitBytes: 20 * MIB,
  diskBytes: 40 * MIB,
  kills: [10, 30, 50, 60],
  isFull: true,
}
/** LevelDB's logs and the garbage that the store has yet to collect do not shrink with the limit. */
export const SMALL_SIZE: Size = {
  limitBytes: 2 * MIB,
  diskBytes: (4 + 12) * MIB,
  kills: [20, 50],
  isFull: false,
}

interface Scene extends Size {
  readonly minio: Minio
  readonly cluster: ChaosCluster
  readonly orders: Orders
  readonly folder: string
  readonly scope: Scope
}

export async function checkArchive(size: Size): Promise<CheckOutcome> {
  const engines = { duckdb: installDuckdb(), ...(size.isFull && { spark: installSpark() }) }
  const options = {
    isDirect: true,
    hasKafkaPort: true,
    flags: { '--archive-target': TARGET, '--archive-grace-ms': '5s' },
    ...(!size.isFull && { main: HASTY_BROKER }),
  }
  const sentence = await withMinio('history', (minio, scope) =>
    withCluster(async (cluster, folder) => {
      const orders = new Orders(cluster)
      try {
        return await checkScene({ ...size, minio, cluster, orders, folder, scope }, engines)
      } finally {
        orders.close()
      }
    }, options),
  )
  return { kind: 'passed', sentence }
}

async function checkScene(scene: Scene, engines: Record<string, Engine>): Promise<string> {
  const { cluster, orders, limitBytes } = scene
  const config = { archive: true, localRetentionBytes: limitBytes / PARTITIONS }
  await orders.call(TOPIC, json('PUT', { partitions: PARTITIONS, config }))
  await orders.abortTransaction()
  const peakBytes = await step('storing', () => storeWithKills(scene))
  const { receipts } = orders
  const copiedBytes = await step('replacing a broker', () => replaceBroker(scene, 3))
  await step('HTTP', async () =>
    assertSameRecords('HTTP', await orders.readPages(cluster.urlOf(3)), receipts),
  )
  await step('Kafka', async () => assertSameRecords('Kafka', await orders.readWithKafka(), receipts))
  await step('a group', async () => assertSameRecords('A group', await orders.readAsGroup(), receipts))
  await archiveAll(scene)
  for (const [name, engine] of Object.entries(engines))
    await step(name, () => checkEngine(scene, name, engine))
  const kept = await step('erasing', () => erase(scene, engines['duckdb']!))
  assert.deepEqual([cluster.unexpectedEnds, cluster.brokenInvariants], [[], []])
  await step('restoring', () => restoreFromArchive(scene, kept))
  const mib = (bytes: number) => `${Math.round(bytes / MIB)} MiB`
  return (
    `${receipts.length} records of over ${mib(orders.plainBytes)} with a local limit of ${mib(limitBytes)}. ` +
    `Data folders kept below ${mib(scene.diskBytes)} between steps, with a peak of ${mib(peakBytes)}. A new one copied ${mib(copiedBytes)}`
  )
}

async function step<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
  const startMs = performance.now()
  const result = await work()
  console.log(`  ${name}: ${Math.round((performance.now() - startMs) / 1_000)} s`)
  return result
}

/**
 * Returns the peak of a data folder, apart from the outage. Each step waits until the disks have room for the next one (../README.md).
 */
async function storeWithKills(scene: Scene): Promise<number> {
  const { cluster, orders, minio, limitBytes, diskBytes, kills } = scene
  const stepBytes = limitBytes / 4
  const largest = async () => {
    const running = cluster.ids.filter((id) => cluster.isRunning(id))
    return Math.max(...(await Promise.all(running.map((id) => folderBytes(cluster.dataFolderOf(id))))))
  }
  let peakBytes = 0
  for (const number of upTo(STEPS)) {
    const killed = kills.includes(number)
      ? await leaderOf(scene, kills.indexOf(number) % PARTITIONS)
      : undefined
    if (kills.includes(number - 2)) for (const id of cluster.ids) await cluster.launch(id)
    const writing = orders.fillTo((number + 1) * stepBytes)
    if (killed !== undefined) await cluster.end(killed, 'SIGKILL')
    if (number === OUTAGE[0]) await minio.kill()
    for (let isWritten = false; !isWritten;) {
      isWritten = await Promise.race([writing.then(() => true), sleep(SAMPLE_MS, false)])
      if (minio.isRunning) peakBytes = Math.max(peakBytes, await largest())
    }
    if (number === OUTAGE[1]) {
      await expectNoColdRead(scene)
      await minio.start()
    }
    if (!minio.isRunning) continue
    await within(PATIENCE_MS, async () => {
      const bytes = await largest()
      assert.ok(bytes + stepBytes < diskBytes, `After step ${number}, a data folder keeps ${bytes} bytes.`)
    })
  }
  return peakBytes
}

/** Waits until all replicas are in sync, so that the partition survives a kill. */
function leaderOf({ orders }: Scene, partition: number): Promise<number> {
  return within(PATIENCE_MS, async () => {
    const { partitions } = await orders.call<{ partitions: { leader: string; inSync: string[] }[] }>(TOPIC)
    for (const { inSync } of partitions) assert.equal(inSync.length, 3)
    assert.ok(partitions[partition]!.leader)
    return Number(partitions[partition]!.leader)
  })
}

async function expectNoColdRead({ cluster }: Scene): Promise<void> {
  const url = cluster.urlOf(cluster.ids.find((id) => cluster.isRunning(id))!)
  await within(PATIENCE_MS, async () => {
    const { body } = await call(url, `${TOPIC}/partitions/0/records?from=earliest&limit=1`)
    assert.equal(body['code'], 'archive-unavailable', JSON.stringify(body))
  })
}

/** Returns how much the broker has received until it votes again. */
async function replaceBroker(scene: Scene, id: number): Promise<number> {
  const { cluster, orders, limitBytes } = scene
  await leaderOf(scene, 0)
  const before = await sentBytes(scene, id)
  await cluster.end(id, 'SIGKILL')
  rmSync(cluster.dataFolderOf(id), { recursive: true })
  await cluster.launch(id)
  await within(PATIENCE_MS, async () => {
    const { items } = await orders.call<{ items: { kind: string; state: string }[] }>('/v1/operations')
    assert.equal(items.find(({ kind }) => kind === 'replace-store')?.state, 'done')
  })
  await leaderOf(scene, 0)
  const bytes = (await sentBytes(scene, id)) - before
  // A leader sends entries again if a slow broker does not confirm them in time.
  assert.ok(bytes > limitBytes / 2 && bytes < orders.plainBytes / 2, `The new broker has got ${bytes} bytes.`)
  return bytes
}

/** What all brokers but one have sent to other brokers. */
async function sentBytes({ cluster, orders }: Scene, except: number): Promise<number> {
  let bytes = 0
  for (const id of cluster.ids.filter((each) => each !== except)) {
    const { text } = await orders.call<{ text: string }>('/metrics', {}, cluster.urlOf(id))
    for (const [, count] of text.matchAll(/^synod_lane_\w+_bytes_sent_total (.+)$/gm)) bytes += Number(count)
  }
  return bytes
}

async function archiveAll({ orders }: Scene): Promise<void> {
  await orders.call(TOPIC, json('PATCH', { config: { archiveWithinMs: 1_000 } }))
  await within(PATIENCE_MS, async () => {
    const { items } = await orders.call<{ items: { recordCount: number }[] }>(`${TOPIC}/files?limit=1000`)
    assert.equal(
      items.reduce((sum, { recordCount }) => sum + recordCount, 0),
      orders.receipts.length,
    )
  })
}

async function queryOf({ cluster, minio }: Scene, engine: string): Promise<string> {
  const args = ['topic', 'files', 'orders', '--query', engine, '--url', cluster.urls.join()]
  return within(PATIENCE_MS, async () => {
    const { code, out, err } = await runSynod(args, minio.variables)
    assert.equal(code, 0, err)
    return out
  })
}

async function checkEngine(scene: Scene, name: string, engine: Engine): Promise<void> {
  const { lines, output } = await engine(await queryOf(scene, name), scene.folder)
  assertSameRecords(name, lines, scene.orders.receipts)
  for (const [country, count] of scene.orders.countByCountry)
    assert.match(output, new RegExp(`${country}\\W+${count}\\b`))
}

/** Returns the receipts of the remaining records. */
async function erase(scene: Scene, duckdb: Engine): Promise<string[]> {
  const { orders, folder, cluster } = scene
  const kept = orders.receipts.filter((line) => !line.includes(`,${ERASED},`))
  assert.ok(kept.length < orders.receipts.length)
  const { id } = await orders.call<{ id: string }>(`${TOPIC}/erase`, json('POST', { keys: [ERASED] }))
  await within(3 * PATIENCE_MS, async () => {
    const operation = await orders.call<{ state: string }>(`/v1/operations/${id}`)
    assert.equal(operation.state, 'done', JSON.stringify(operation))
  })
  // This reads every file in the bucket, so it also finds one that the list has forgotten.
  const everything = "read_parquet('s3://history/**/*.parquet', hive_partitioning = true);"
  const query = (await queryOf(scene, 'duckdb')).replace(/read_parquet[^;]+;/, everything)
  assert.ok(query.includes(everything), query)
  const { lines } = await duckdb(query, folder)
  assertSameRecords('The bucket', lines, kept)
  assertSameRecords('HTTP', await orders.readPages(cluster.urlOf(1)), kept)
  return kept
}

/** The cluster is lost, and only its bucket is left. The command may only read it. */
async function restoreFromArchive(
  { cluster, minio, orders, scope }: Scene,
  kept: readonly string[],
): Promise<void> {
  for (const id of cluster.ids) await cluster.end(id, 'SIGKILL')
  const { publicUrl: url } = await startLocalBroker(scope)
  const reader = { ...minio.variables, ...(await minio.variablesFor(['s3:GetObject', 's3:ListBucket'])) }
  const args = ['backup', 'restore', TARGET, '--no-archive', '--url', url]
  const { code, out, err } = await runSynod(args, reader)
  assert.equal(code, 0, out + err)
  assertSameRecords('The restored topic', await orders.readPages(url), kept)
}
