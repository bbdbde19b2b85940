import { setFlagsFromString } from 'node:v8'

/**
 * Each broker of the benchmark loads this file before its own code. It replaces the process's time with a clock that the
 * benchmark can stop, so that no count depends on how long something takes. Node still creates and cancels a timer for
 * each of the broker's, because that work must count, but only this clock fires them. It does not support `refresh()`.
 */

const TICK_MS = 5
/** Added to the delay of Node's timers, so that they never fire. */
const DAY_MS = 86_400_000
/** Optimized code allocates less, and appears whenever a compiler thread is done. So everything stays interpreted. */
const V8_FLAGS = ['--no-turbofan', '--no-maglev', '--no-sparkplug', '--no-flush-bytecode']

interface Alarm {
  readonly run: () => void
  readonly delayMs: number
  readonly repeats: boolean
  dueMs: number
}

const real = { setTimeout, setInterval, clearTimeout, nowMs: performance.now.bind(performance) }
const alarms = new Map<NodeJS.Timeout, Alarm>()
let nowMs = real.nowMs()

function set(repeats: boolean) {
  return (run: (...args: unknown[]) => void, givenMs = 1, ...args: unknown[]): NodeJS.Timeout => {
    const delayMs = Math.max(1, givenMs)
    const timer = real.setTimeout(run, DAY_MS + (delayMs % DAY_MS))
    alarms.set(timer, { run: () => run(...args), delayMs, repeats, dueMs: nowMs + delayMs })
    return timer
  }
}

function clear(timer: NodeJS.Timeout): void {
  alarms.delete(timer)
  real.clearTimeout(timer)
}

function advanceTo(atMs: number): void {
  nowMs = atMs
  for (const [timer, alarm] of alarms) {
    if (alarm.dueMs > nowMs) continue
    if (alarm.repeats) alarm.dueMs = nowMs + alarm.delayMs
    else clear(timer)
    alarm.run()
  }
}

function install(): void {
  for (const flag of V8_FLAGS) setFlagsFromString(flag)
  const ticks = real.setInterval(() => advanceTo(real.nowMs()), TICK_MS).unref()
  performance.now = () => nowMs
  Date.now = () => Math.floor(performance.timeOrigin + nowMs)
  const brokerClock = {
    /** Lets `afterMs` pass first. Pending timers then never fire, which ends heartbeats and all other periodic work. */
    stop: (afterMs: number) =>
      new Promise<void>((resolve) => {
        setTimeout(() => {
          real.clearTimeout(ticks)
          alarms.clear()
          resolve()
        }, afterMs)
      }),
    /** Fires the timers that were set after `stop` and are due within `ms`. */
    advance: (ms: number) => new Promise((resolve) => setImmediate(() => resolve(advanceTo(nowMs + ms)))),
  }
  const timers = { setTimeout: set(false), setInterval: set(true), clearTimeout: clear, clearInterval: clear }
  Object.assign(globalThis, timers, { brokerClock })
}

// The supervisor of `synod dev` loads this file too.
if (process.argv.includes('serve')) install()
