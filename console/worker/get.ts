import { problemOf, SynodProblem } from 'synod-client/internal/problem'
import { problemIn } from '../api/problem.ts'
import type { SocketTarget } from '../api/stream-protocol.ts'

const TIMEOUT_MS = 10_000

/** Sends a GET to the WebSocket's broker. It needs no failover: the socket detects a dead broker, and a retry gets the new target. */
export async function get(target: SocketTarget | undefined, path: string): Promise<string> {
  try {
    if (target !== undefined) {
      const headers = target.token === undefined ? {} : { Authorization: `Bearer ${target.token}` }
      const response = await fetch(target.url + path, { headers, signal: AbortSignal.timeout(TIMEOUT_MS) })
      if (response.ok) return await response.text()
      throw await problemOf(response)
    }
  } catch (error) {
    if (error instanceof SynodProblem) throw error
  }
  const texts = { title: 'The broker did not respond', hint: 'The console keeps trying.' }
  throw new SynodProblem({ ...problemIn(''), ...texts, code: 'unexpected-response', retryable: true })
}
