import { CONDITIONS, type Condition, type ConditionName } from './health.ts'
import type { BrokerId } from '../ids.ts'
import type { Logger } from './logger.ts'

interface Held {
  readonly name: ConditionName
  readonly peer: BrokerId | undefined
  readonly sinceMs: number
  message: string
  hasBegun: boolean
}

/**
 * The unhealthy states of a broker. Its parts report what they see, as often as they like. Each state is logged once
 * when it begins and once when it ends, and is shown in the metrics and to `synod doctor` in between.
 */
export class Conditions {
  readonly #logger: Pick<Logger, 'info' | 'warn' | 'error'>
  readonly #nowMs: () => number
  readonly #held = new Map<string, Held>()

  constructor(logger: Pick<Logger, 'info' | 'warn' | 'error'>, nowMs: () => number) {
    this.#logger = logger
    this.#nowMs = nowMs
  }

  /**
   * `message` describes the state, or is undefined if it does not hold. With `holdMs`, the state begins only when it has
   * been reported for that long, so that an ordinary election causes no warning.
   */
  set(
    name: ConditionName,
    message: string | undefined,
    { peer, holdMs = 0 }: { readonly peer?: BrokerId; readonly holdMs?: number } = {},
  ): void {
    if (message === undefined) return this.end(name, peer)
    const [key, nowMs, kind] = [`${name} ${peer}`, this.#nowMs(), CONDITIONS[name]]
    const held = this.#held.get(key) ?? { name, peer, sinceMs: nowMs, message, hasBegun: false }
    this.#held.set(key, held)
    const isNews = held.hasBegun
      ? 'logsEachMessage' in kind && message !== held.message
      : nowMs - held.sinceMs >= holdMs
    held.message = message
    if (!isNews) return
    held.hasBegun = true
    const facts = { condition: name, change: 'began', peer }
    this.#logger[name === 'fenced' ? 'error' : 'warn'](facts, `${message} ${kind.advice}`)
  }

  /** Pass a `message` if the state ends for some reason other than the fault being fixed. */
  end(name: ConditionName, peer?: BrokerId, message: string = CONDITIONS[name].ended): void {
    const key = `${name} ${peer}`
    const held = this.#held.get(key)
    this.#held.delete(key)
    if (held?.hasBegun !== true) return
    const lastedMs = Math.round(this.#nowMs() - held.sinceMs)
    this.#logger.info({ condition: name, change: 'ended', peer, lastedMs }, message)
  }

  /** The states that have begun and not ended. */
  current(): Condition[] {
    const nowMs = this.#nowMs()
    return [...this.#held.values()]
      .filter(({ hasBegun }) => hasBegun)
      .map(({ name, peer, message, sinceMs }) => ({
        name,
        peer,
        message,
        lastedMs: Math.round(nowMs - sinceMs),
      }))
  }
}
