import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { FolderStore } from '../../../src/base/object-store/folder-store.ts'
import type { CreatedBackup } from '../../../src/cli/backup/create.ts'
import { readManifest } from '../../../src/cli/backup/format.ts'
import { COPY } from '../../../src/cli/backup/records.ts'
import { postBatch } from '../../../src/cli/client/calls.ts'
import { dataOf } from '../../../src/cli/client/cluster-client.ts'
import { eventually } from '../../support/eventually.ts'
import { upTo } from '../../support/lists.ts'
import { startLocalCluster, type BrokerFlags } from '../../support/local-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { startFaultyProxy } from '../faulty-proxy.ts'
import { clusterAt, commandsAt } from '../run-command.ts'

/** The present time, after all earlier records and before all later ones. */
export async function timeBetween(): Promise<string> {
  const timeMs = Date.now() + 50
  await eventually(() => assert.ok(Date.now() > timeMs + 50))
  return new Date(timeMs).toISOString()
}

/** Real brokers. `run` goes through the proxy, and `direct` does not. */
export async function startSite(t: TestContext, size = 1, flags: BrokerFlags = {}) {
  const broker = (await startLocalCluster(t, size, flags))[0]!
  const url = broker.publicUrl
  const cluster = clusterAt(url).with({ retry: { forMs: 30_000, note: () => {} } })
  const proxy = await startFaultyProxy(t, url)
  const direct = commandsAt(url)
  const put = (topic: string, ...records: readonly object[]) =>
    postBatch(
      cluster,
      topic,
      records.map((record) => JSON.stringify(record)),
      {},
    )
  return {
    broker,
    url,
    cluster,
    api: cluster.api,
    proxy,
    direct,
    run: commandsAt(proxy.url),
    put,
    bounds: (topic: string) =>
      dataOf(cluster.api.GET(`${COPY}/bounds`, { params: { path: { topic, partition: 0 } } })),
    /** Creates a topic with the texts v0, v1 … in partition 0. */
    async topic(name: string, count: number, options = '') {
      await direct(`topic create ${name} ${options}`.trim())
      if (count > 0) await put(name, ...upTo(count).map((offset) => ({ partition: 0, text: `v${offset}` })))
    },
    /** Adds records of half a MiB to partition 0. */
    async putLarge(topic: string, count: number) {
      for (const _ of upTo(count))
        await put(topic, { partition: 0, text: randomBytes(2 ** 18).toString('hex') })
    },
    /** Everything that a reader sees, except the topic's name. */
    exported: async (topic: string) =>
      (await direct(`topic export ${topic}`)).replaceAll(`"topic":"${topic}",`, ''),
  }
}

export type Site = Awaited<ReturnType<typeof startSite>>

/** A cluster to back up, a folder, and a new cluster. */
export async function startBackupScene(
  t: TestContext,
  { sourceSize = 1, flags = {}, sourceFlags = {} } = {},
) {
  const [source, fresh] = await Promise.all([
    startSite(t, sourceSize, { ...flags, ...sourceFlags }),
    startSite(t, 1, flags),
  ])
  const folder = join(tempDir(t), 'backups')
  return {
    source,
    fresh,
    folder,
    async backUp(options = '', site = source): Promise<CreatedBackup & { warnings: string[] }> {
      const text = await site.run(`backup create ${folder} --json ${options}`.trim())
      return JSON.parse(text.split('\n')[0]!) as CreatedBackup & { warnings: string[] }
    },
    restore: (options = '', site = fresh) => site.run(`backup restore ${folder} ${options}`.trim()),
    manifest: async (id: string) => (await readManifest(new FolderStore(folder), id)) ?? assert.fail(id),
    blockFiles: () =>
      readdirSync(folder, { recursive: true, encoding: 'utf8' })
        .filter((name) => /\.(?:parquet|gz)$/.test(name))
        .toSorted(),
    /** A second call repairs the file. */
    flipBit(file: string): void {
      const bytes = readFileSync(join(folder, file))
      bytes[bytes.length >> 1]! ^= 1
      writeFileSync(join(folder, file), bytes)
    },
  }
}
