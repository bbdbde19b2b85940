import type { TestContext } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { createSynodClient, type ClientOptions, type GroupMode, type GroupRecord } from 'synod-client'
import { encodeFrame } from 'synod-client/internal/frames'

export const LEASE_MS = 6_000

/** Runs `work` in virtual time. The test plays the broker, and decides when each handler returns. */
export async function scriptedGroup(
  t: TestContext,
  mode: GroupMode,
  options: ClientOptions = {},
  concurrency = 2,
) {
  let nowMs = 0
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] })
  t.mock.method(performance, 'now', () => nowMs)
  const sockets: Socket[] = []
  class Socket {
    binaryType = ''
    onopen: (() => void) | null = null
    onmessage: ((event: object) => void) | null = null
    onclose = null
    onerror = null
    readonly sent: Record<string, unknown>[] = []
    closeCode: number | undefined
    constructor() {
      sockets.push(this)
    }
    send(data: Uint8Array): void {
      this.sent.push(JSON.parse(new TextDecoder().decode(data.subarray(4))) as Record<string, unknown>)
    }
    close(code?: number): void {
      this.closeCode = code
    }
  }
  const warnings: string[] = []
  const client = createSynodClient('http://broker', {
    ...options,
    WebSocket: Socket,
    onWarning: (text) => warnings.push(text),
  })
  const stop = new AbortController()
  const started: GroupRecord[] = []
  const returns: (() => void)[] = []
  const ended = client.work('t', { group: 'g', concurrency, signal: stop.signal }, (record) => {
    started.push(record)
    return new Promise<void>((resolve) => returns.push(resolve))
  })
  const group = {
    client,
    started,
    warnings,
    ended,
    stop,
    socket: () => sockets.at(-1)!,
    offsets: () => started.map(({ offset }) => offset),
    /** The values of one field in all frames of a type that the newest socket has sent. */
    sent: (type: string, field: string) =>
      group.socket().sent.flatMap((frame) => (frame['type'] === type ? (frame[field] ?? []) : [])),
    async receive(frame: object) {
      group.socket().onmessage?.({ data: encodeFrame(frame as never).buffer })
      await turn()
    },
    assign: (fence: number, fields: object = {}) =>
      group.receive({
        type: 'assigned',
        partitions: [{ partition: 0, fence, source: 's', nextOffset: 0, attempt: 1, ...fields }],
      }),
    /** Replies to all acks with an id that the newest socket has sent. */
    async confirm() {
      for (const id of group.sent('ack', 'id')) await group.receive({ type: 'acked', id, lost: [] })
    },
    records: (offsets: readonly number[], fields: object) =>
      group.receive({
        type: 'records',
        source: 's',
        records: offsets.map((offset) => ({ partition: 0, offset })),
        ...fields,
      }),
    /** Lets the oldest running handlers return. */
    async finish(count = 1) {
      for (const resolve of returns.splice(0, count)) resolve()
      await turn()
    },
    /** Time passes, but no timer runs. */
    freeze: (durationMs: number) => void (nowMs += durationMs),
    async pass(durationMs: number, broker: 'alive' | 'silent' = 'alive') {
      for (let passedMs = 0; passedMs < durationMs; passedMs += 100) {
        nowMs += 100
        t.mock.timers.tick(100)
        await (broker === 'alive' ? group.receive({ type: 'heartbeat', subs: [] }) : turn())
      }
    },
    async accept() {
      await group.pass(200, 'silent')
      group.socket().onopen?.()
      await group.receive({ type: 'subscribed', mode, member: '_m', groupId: '7', leaseMs: LEASE_MS })
    },
  }
  await group.accept()
  return group
}
