import { majority } from '../../types/majority.ts'
import { askItself } from '../doctor/look.ts'
import { CommandError, EXIT } from '../exit-codes.ts'

interface Started {
  readonly id: string
  readonly url: string
}

/**
 * Resolves when all brokers are ready, or when a majority is and the others were waited for: one whose disk has forgotten something
 * takes part in no vote before its next start, and the cluster works without it. Rejects with the reasons of those that are not.
 */
export async function untilReady(brokers: readonly Started[], timeoutMs: number): Promise<void> {
  const deadline = performance.now() + timeoutMs
  const reasons = await Promise.all(brokers.map((broker) => reasonAgainst(broker, deadline)))
  const missing = reasons.filter((reason) => reason !== undefined)
  if (brokers.length - missing.length >= majority(brokers.length)) return
  throw new CommandError(
    EXIT.unavailable,
    `The cluster is not ready after ${timeoutMs / 1_000} s: ${missing.join(' ')}`,
  )
}

/** Undefined as soon as the broker is ready. */
async function reasonAgainst({ id, url }: Started, deadline: number): Promise<string | undefined> {
  for (;;) {
    const why = await whyNotReady(url)
    if (why === undefined) return undefined
    if (performance.now() >= deadline) return `Broker ${id}: ${why}`
    await new Promise((retry) => setTimeout(retry, 50))
  }
}

/** A sentence; undefined when the broker there is ready. */
export async function whyNotReady(url: string): Promise<string | undefined> {
  const { hasAnswered, isReady, reason } = await askItself(url)
  if (isReady) return undefined
  return reason ?? (hasAnswered ? 'It does not say why.' : 'It does not answer.')
}
