import { hostname } from 'node:os'
import { join } from 'node:path'
import { isLoopback } from '../../base/loopback.ts'
import { parseSize } from '../../base/sizes.ts'
import {
  budgetWithin,
  DEFAULT_MEMORY,
  MEMORY_BYTES_MIN,
  memoryLimitBytes,
} from '../../broker/config/memory.ts'
import { localUrl } from '../client/probe.ts'
import { brokerProcess } from '../process/broker-process.ts'
import type { BrokerSpec } from '../supervisor/supervisor.ts'
import type { DevClusterFile } from './cluster-file.ts'

/** The path of the running `synod` script. */
const [, MAIN = ''] = process.argv

/** Options that `synod dev` passes to its brokers. Lists are comma-separated. */
export interface BrokerOptions {
  readonly host: string
  readonly memory?: string
  readonly allowedOrigins?: string
  readonly anyOriginTopics: string
  readonly webhooksAllow?: string
}

/** The `synod serve` command of each broker. */
export function brokerSpecs(
  folder: string,
  cluster: DevClusterFile,
  { host, memory, allowedOrigins, anyOriginTopics, webhooksAllow }: BrokerOptions,
  restartDelayMs: number | undefined,
): BrokerSpec[] {
  const seeds = cluster.brokers.map(({ id, internalPort }) => `${id}=127.0.0.1:${internalPort}`).join(',')
  // The brokers themselves report a `memory` that is invalid or too small.
  const wantedBytes = Math.min(parseSize(memory ?? DEFAULT_MEMORY) ?? 0, budgetWithin(memoryLimitBytes()))
  const given = { execArgv: [], env: brokerEnvironment(cluster.clusterSecret) }
  const { execArgv, env } = brokerProcess(given, Math.max(wantedBytes, MEMORY_BYTES_MIN))
  return cluster.brokers.map(({ id, publicPort, internalPort, kafkaPort = 0 }) => {
    const dataFolder = join(folder, `broker-${id}`)
    const settings = {
      '--broker-id': String(id),
      '--data-folder': dataFolder,
      '--public-host': host,
      '--public-port': String(publicPort),
      '--kafka-port': String(kafkaPort),
      '--internal-host': '127.0.0.1',
      '--internal-port': String(internalPort),
      '--seeds': seeds,
      '--dev-restart': String(restartDelayMs ?? 'never'),
      '--allowed-origins': allowedOrigins === undefined ? 'loopback' : `loopback,${allowedOrigins}`,
      '--webhooks-allow': webhooksAllow === undefined ? 'loopback' : `loopback,${webhooksAllow}`,
      '--archive-target': cluster.archiveTarget ?? join(folder, 'archive'),
      '--any-origin-topics': anyOriginTopics,
      ...(memory === undefined ? {} : { '--memory': memory }),
      ...(isLoopback(host) ? {} : { '--public-url': localUrl({ host: publicName(host), port: publicPort }) }),
    }
    const flags = [
      '--ready-json',
      '--auto-create-topics',
      ...(isLoopback(host) ? [] : ['--insecure-plaintext']),
    ]
    return {
      id: String(id),
      command: process.execPath,
      args: [...execArgv, MAIN, 'serve', ...flags, ...Object.entries(settings).flat()],
      env,
      logFile: join(folder, `broker-${id}.log`),
    }
  })
}

/** Drops inherited SYNOD_ settings, which are meant for a single broker. Keeps the secret out of the process list. */
function brokerEnvironment(clusterSecret: string): Record<string, string | undefined> {
  const others = Object.entries(process.env).filter(([name]) => !name.startsWith('SYNOD_'))
  return { ...Object.fromEntries(others), SYNOD_CLUSTER_SECRET: clusterSecret }
}

function publicName(host: string): string {
  return host === '0.0.0.0' || host === '::' ? hostname() : host
}
