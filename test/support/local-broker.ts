import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startBroker, type RunningBroker } from '../../src/broker/broker.ts'
import { loadConfig } from '../../src/broker/config/config.ts'
import { freePorts } from '../../src/cli/dev/ports.ts'
import { cleanUpAfter, type Scope } from './runner/scope.ts'

/** Settings by their dotted names, as on the command line. */
export type BrokerFlags = Readonly<Record<string, string | boolean>>

/** The same settings for all brokers, or those of each id. */
export type ClusterFlags = BrokerFlags | ((id: number) => BrokerFlags)

export const flagsOf = (flags: ClusterFlags, id: number): BrokerFlags =>
  typeof flags === 'function' ? flags(id) : flags

/** A ready broker in this process, with LevelDB in a temporary folder. It costs about 40 ms of CPU time. */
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
