import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { appendFileSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startBroker, type RunningBroker } from '../../src/broker/broker.ts'
import { loadConfig } from '../../src/broker/config/config.ts'
import { freePorts } from '../../src/cli/dev/ports.ts'
import type { ClusterAddresses } from './dev-cluster.ts'
import { eventually } from './eventually.ts'
import { cleanUpAfter, type Scope } from './runner/scope.ts'
import { tempDir } from './temp-dir.ts'

/** Settings by their dotted names, as on the command line. */
export type BrokerFlags = Readonly<Record<string, string | boolean>>

/** The same settings for all brokers, or those of each id. */
export type ClusterFlags = BrokerFlags | ((id: number) => BrokerFlags)

export const flagsOf = (flags: ClusterFlags, id: number): BrokerFlags =>
  typeof flags === 'function' ? flags(id) : flags

/** A ready broker in this process, with LevelDB in a temporary folder. */
export async function startLocalBroker(t: Scope, flags: BrokerFlags = {}): Promise<RunningBroker> {
  const dataFolder = mkdtempSync(join(tmpdir(), 'synod-test-'))
  const defaults = { brokerId: '1', dataFolder, 'public.port': '0', 'internal.port': '0', logLevel: 'error' }
  const starting = startBroker(
    loadConfig({ file: undefined, env: {}, flags: { ...defaults, ...flags } }).config,
  )
  cleanUpAfter(t, async () => {
    await (await starting.catch(() => undefined))?.stop()
    rmSync(dataFolder, { recursive: true, force: true })
  })
  const broker = await starting
  await broker.ready
  return broker
}

/** Such brokers as a cluster, in the order of their ids. */
export async function startLocalCluster(
  t: Scope,
  size: number,
  flags: ClusterFlags = {},
): Promise<RunningBroker[]> {
  if (size === 1) return [await startLocalBroker(t, flagsOf(flags, 1))]
  const ports = await freePorts(size, '127.0.0.1', new Set())
  const seeds = ports.map((port, index) => `${index + 1}=127.0.0.1:${port}`).join()
  return Promise.all(
    ports.map((port, index) =>
      startLocalBroker(t, {
        brokerId: String(index + 1),
        'internal.port': String(port),
        seeds,
        ...flagsOf(flags, index + 1),
      }),
    ),
  )
}

export interface LocalDevCluster extends ClusterAddresses {
  /** Stops a broker, and returns the function that starts it again. */
  stopBroker(id: string): Promise<() => Promise<void>>
}

export interface LocalDevOptions {
  readonly brokers?: number
  readonly flags?: BrokerFlags
}

const DEV_FLAGS = {
  autoCreateTopics: true,
  allowedOrigins: 'loopback',
  anyOriginTopics: 'demo',
  'webhooks.allow': 'loopback',
  'kafka.port': '0',
}

/** Brokers in this process, with the settings, the secret and the log files of `synod dev`. They need a fraction of its CPU time. */
export async function startLocalDev(
  t: Scope,
  { brokers = 3, flags }: LocalDevOptions = {},
): Promise<LocalDevCluster> {
  const running = new Map<string, RunningBroker>()
  // This hook comes first, so that the brokers stop before their folder is removed.
  cleanUpAfter(t, () => Promise.all([...running.values()].map((each) => each.stop())))
  const folder = tempDir(t)
  const clusterSecret = randomBytes(32).toString('hex')
  writeFileSync(join(folder, 'cluster.json'), JSON.stringify({ clusterSecret }))
  const ids = Array.from({ length: brokers }, (_, index) => String(index + 1))
  const ports = await freePorts(2 * brokers, '127.0.0.1', new Set())
  const start = async (id: string) => {
    const own = {
      brokerId: id,
      dataFolder: join(folder, `broker-${id}`),
      'archive.target': join(folder, 'archive'),
      'internal.port': String(ports[ids.indexOf(id)]),
      'public.port': String(ports[brokers + ids.indexOf(id)]),
      seeds: ids.map((each, index) => `${each}=127.0.0.1:${ports[index]}`).join(),
    }
    const env = { SYNOD_CLUSTER_SECRET: clusterSecret }
    const { config } = loadConfig({ file: undefined, env, flags: { ...DEV_FLAGS, ...own, ...flags } })
    // The file stays open, because a stopped broker may log once more after its folder is gone.
    const log = openSync(`${own.dataFolder}.log`, 'a')
    running.set(id, await startBroker(config, { log: { write: (line) => appendFileSync(log, line) } }))
  }
  await Promise.all(ids.map(start))
  for (const each of running.values()) await each.ready
  for (const {
    ports: { cluster },
  } of running.values())
    await eventually(() => assert.equal(cluster.brokers().length, brokers))
  const broker = (id: string) => ({
    id,
    url: running.get(id)!.publicUrl,
    kafka: running.get(id)!.kafkaAddress!,
  })
  const stopBroker = (id: string) =>
    running
      .get(id)!
      .stop()
      .then(() => () => start(id))
  return { folder, broker, brokers: () => ids.map(broker), stopBroker }
}
