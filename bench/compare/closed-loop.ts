import { quantile } from '../support/http-load.ts'
import type { LoadResult, Work } from './system.ts'

/** Runs `inFlight` workers in this process. Each calls `send` again when its previous call has ended. A rejection counts as a failure. */
export async function closedLoop(
  { inFlight, seconds }: Pick<Work, 'inFlight' | 'seconds'>,
  send: (number: number) => Promise<unknown>,
): Promise<LoadResult> {
  const latencies: number[] = []
  let [sent, failed] = [0, 0]
  const startMs = performance.now()
  const work = async (): Promise<void> => {
    for (let beganMs = startMs; beganMs - startMs < seconds * 1000; beganMs = performance.now()) {
      try {
        await send(sent++)
        latencies.push(performance.now() - beganMs)
      } catch {
        failed++
      }
    }
  }
  await Promise.all(Array.from({ length: inFlight }, work))
  return resultOf(latencies, failed, startMs)
}

/** Sums up a load that began at `startMs` and has just ended. */
export function resultOf(latenciesMs: number[], failed: number, startMs: number): LoadResult {
  const seconds = (performance.now() - startMs) / 1000
  latenciesMs.sort((a, b) => a - b)
  const at = (share: number) => quantile(latenciesMs, share)
  return { ok: latenciesMs.length, failed, seconds, p50Ms: at(0.5), p99Ms: at(0.99), p999Ms: at(0.999) }
}
