import { majority } from '../../base/majority.ts'
import { probeReadiness } from '../doctor/probe.ts'
import { CommandError, EXIT } from '../process/errors.ts'

interface Started {
  readonly id: string
  readonly url: string
}

/**
 * Resolves when all brokers are ready, or at the timeout if a majority is: a fenced broker stays unready until its next
 * start, and the cluster works without it. Otherwise rejects with the brokers' reasons.
 */
export async function untilReady(brokers: readonly Started[], timeoutMs: number): Promise<void> {
  const deadline = performance.now() + timeoutMs
  const reasons = await Promise.all(brokers.map((broker) => waitForBroker(broker, deadline)))
  const missing = reasons.filter((reason) => reason !== undefined)
  if (brokers.length - missing.length >= majority(brokers.length)) return
  throw new CommandError(
    EXIT.unavailable,
    `The cluster is not ready after ${timeoutMs / 1_000} s: ${missing.join(' ')}`,
  )
}

/** Undefined as soon as the broker is ready. */
async function waitForBroker({ id, url }: Started, deadline: number): Promise<string | undefined> {
  for (;;) {
    const why = await whyNotReady(url)
    if (why === undefined) return undefined
    if (performance.now() >= deadline) return `Broker ${id}: ${why}`
    await new Promise((retry) => setTimeout(retry, 50))
  }
}

/** Undefined if the broker is ready. */
export async function whyNotReady(url: string): Promise<string | undefined> {
  const { broker, isReady, reason } = await probeReadiness(url)
  if (isReady) return undefined
  return reason ?? (broker !== undefined ? 'It gives no reason.' : 'It does not respond.')
}
