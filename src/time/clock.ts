import { performance } from 'node:perf_hooks'
import type { LoopClock } from '../partition/replica/loop.ts'

/** Node's timers fire at once when they are to wait for longer: 24.8 days. Records may be kept for years. */
const TIMER_MS_MAX = 2 ** 31 - 1

/** Real time. */
export const SYSTEM_CLOCK: LoopClock = {
  nowMs: () => performance.now(),
  random: () => Math.random(),
  moment: () => ({ nowMs: performance.now(), random: Math.random() }),
  soon: (run) => void setImmediate(run),
  later(run, delayMs) {
    let leftMs = delayMs
    let timer: NodeJS.Timeout
    const wait = (): void => {
      const stepMs = Math.min(leftMs, TIMER_MS_MAX)
      leftMs -= stepMs
      timer = setTimeout(leftMs > 0 ? wait : run, stepMs)
    }
    wait()
    return { cancel: () => clearTimeout(timer) }
  },
}
