import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { programOf } from '../compare/programs.ts'

const SYNC_US = 2_000
const ROUND_TRIP_US = 1_000
/** Set in the process that already runs with the delays. */
const MARK = 'SYNOD_BENCH_CLOUD'

/**
 * Starts this benchmark again under [cloud.c](../peers/cloud.c), which slows down the syncs of all systems, and the links between their
 * brokers. Only the new process returns from this call.
 */
export async function enterCloud(): Promise<void> {
  if (MARK in process.env) return
  const cloud = programOf('cloud')
  if (cloud === undefined) throw new Error('The program for --cloud is missing: sh bench/peers/install.sh')
  const delays = [SYNC_US, ROUND_TRIP_US].map(String)
  const env = { ...process.env, [MARK]: '1' }
  const child = spawn(cloud, [...delays, ...process.argv], { env, stdio: 'inherit' })
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal))
  const [code] = (await once(child, 'close')) as [number | null]
  process.exit(code ?? 1)
}
