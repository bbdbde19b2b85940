import type { Assignment, PartitionClaim } from '../../../../src/services/groups/port/groups.ts'
import type { Job } from './consumer.ts'
import { LEASE_MS } from './plan.ts'
import { WebSocket } from '../credentials.ts'

export type MemberFrame =
  | { readonly type: 'subscribed'; readonly member: string }
  | { readonly type: 'assigned'; readonly partitions: readonly Assignment[] }
  | { readonly type: 'revoking'; readonly partitions: readonly PartitionClaim[]; readonly inMs: number }
  | { readonly type: 'revoked'; readonly partitions: readonly PartitionClaim[] }
  | {
      readonly type: 'records'
      readonly fence: number
      readonly records: readonly Omit<Job, 'source' | 'fence'>[]
    }
  | { readonly type: 'acked'; readonly id: string; readonly lost: readonly string[] }
  | { readonly type: 'error'; readonly problem: { readonly status: number } }
  | { readonly type: 'welcome' | 'heartbeat' | 'goaway' | 'end' }

/** A member must stop working after this much silence (docs/reference/sessions.md). */
const SILENCE_MS_MAX = LEASE_MS / 2

/** One session with one subscription. It tracks how long the member may rely on its partitions. */
export class MemberSocket {
  readonly closed: Promise<void>
  /** Why the member no longer relies on this session. */
  endCause: string | undefined
  trustedUntilMs = performance.now() + SILENCE_MS_MAX
  readonly #socket: WebSocket
  readonly #acks = new Map<string, (isConfirmed: boolean) => void>()
  readonly #silence = setTimeout(() => this.#isFrozen || this.drop('broker silent'), SILENCE_MS_MAX)
  #isFrozen = false
  #lastId = 0

  constructor(url: string, onFrame: (frame: MemberFrame) => void) {
    this.#socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`)
    this.#socket.on('error', () => undefined)
    this.#socket.on('message', (data: Buffer) => {
      const frame = JSON.parse(data.toString()) as MemberFrame
      if (frame.type === 'acked') this.#acks.get(frame.id)?.(frame.lost.length === 0)
      if (!this.isTrusted) return
      this.trustedUntilMs = performance.now() + SILENCE_MS_MAX
      this.#silence.refresh()
      onFrame(frame)
    })
    this.closed = new Promise((resolve) => this.#socket.once('close', resolve)).then(() => {
      this.#distrust('connection lost')
      clearTimeout(this.#silence)
      for (const resolve of this.#acks.values()) resolve(false)
    })
  }

  get isTrusted(): boolean {
    return this.endCause === undefined && performance.now() < this.trustedUntilMs
  }

  send(frame: object): void {
    if (this.#socket.readyState === WebSocket.OPEN) this.#socket.send(JSON.stringify({ sid: 's', ...frame }))
  }

  /** Resolves with whether the broker confirmed that the ack counted. */
  async ack(fields: object): Promise<boolean> {
    if (this.#socket.readyState !== WebSocket.OPEN) return false
    const id = String(++this.#lastId)
    this.send({ type: 'ack', id, ...fields })
    return new Promise<boolean>((resolve) => this.#acks.set(id, resolve)).finally(() => this.#acks.delete(id))
  }

  /** Reads nothing during the outage, not even pings. The session then stays open briefly, for the member's late acks. */
  async freeze(outage: Promise<void>): Promise<void> {
    this.endCause ??= 'consumer frozen'
    this.#isFrozen = true
    this.#socket.pause()
    await outage
    this.#isFrozen = false
    this.#socket.resume()
    this.#silence.refresh()
  }

  /** Ends the session without a close frame, so the member keeps its partitions for a lease. */
  drop(cause: string): void {
    this.#distrust(cause)
    this.#socket.terminate()
  }

  leave(): void {
    this.#distrust('member left')
    this.#socket.close(1000)
  }

  #distrust(cause: string): void {
    this.endCause ??= cause
    this.trustedUntilMs = Math.min(this.trustedUntilMs, performance.now())
  }
}
