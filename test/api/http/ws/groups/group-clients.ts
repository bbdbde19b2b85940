import assert from 'node:assert/strict'
import type { WebSocket } from 'ws'
import { within } from '../../../../support/eventually.ts'
import { SessionClient } from '../session-client.ts'

/** Long enough for a short lease to expire, and too short for the default one. */
export const PATIENCE_MS = 25_000

/** A session with one group subscription, whose sid is 'a'. */
export class GroupClient extends SessionClient {
  protected override timeoutMs = PATIENCE_MS
  #requestCount = 0

  /** Each record so far, with the lease fields of its frame. */
  get records() {
    return this.of('records').flatMap(({ records, delivery, fence, source }) =>
      records.map((record) => ({
        ...record,
        id: `${record.partition}@${record.offset}`,
        delivery,
        fence,
        source,
      })),
    )
  }

  /** Waits for exactly this many records in total. */
  async received(count: number) {
    await within(PATIENCE_MS, () =>
      assert.equal(this.records.length, count, JSON.stringify(this.frames.slice(-4)).slice(0, 2_000)),
    )
    return this.records
  }

  grant(records: number, bytes = 0): void {
    this.send({ type: 'credit', sid: 'a', records, bytes })
  }

  async ack(fields: object) {
    const response = await this.#request({ type: 'ack', ...fields })
    assert.ok(response.type === 'acked', JSON.stringify(response))
    return response
  }

  async unsubscribe(fields: object = {}): Promise<void> {
    assert.equal((await this.#request({ type: 'unsubscribe', ...fields })).type, 'end')
  }

  /** Sends a request that must fail, and returns the problem's code. */
  async rejected(frame: object): Promise<string> {
    const response = await this.#request(frame)
    assert.ok(response.type === 'error', JSON.stringify(response))
    return response.problem.code
  }

  /** No record comes outside its assignment, and a new fence always follows `revoked`. */
  assertFrameOrder(): void {
    const fences = new Map<number, number>()
    const reading = new Set<number>()
    for (const frame of this.frames) {
      if (frame.type === 'records' && frame.fence !== undefined)
        for (const { partition } of frame.records)
          assert.ok(reading.has(partition) && fences.get(partition) === frame.fence)
      if (!('partitions' in frame)) continue
      for (const { partition, fence } of frame.partitions) {
        if (frame.type === 'assigned' && !fences.has(partition)) fences.set(partition, fence)
        assert.equal(fences.get(partition), fence)
        if (frame.type === 'assigned') reading.add(partition)
        else reading.delete(partition)
        if (frame.type === 'revoked') fences.delete(partition)
      }
    }
  }

  #request(fields: object) {
    const id = `request ${this.#requestCount++}`
    this.send({ id, sid: 'a', ...fields })
    return within(PATIENCE_MS, () => {
      const response = this.frames.find((frame) => 'id' in frame && frame.id === id)
      assert.ok(response !== undefined, `a response to ${JSON.stringify(fields)}`)
      return response
    })
  }
}

/** A client of the simple WebSocket. */
export class SimpleClient {
  readonly socket: WebSocket
  readonly messages: string[] = []
  /** Each ping, with the number of messages before it. */
  readonly pings: { readonly data: Buffer; readonly after: number }[] = []
  readonly closed: Promise<number>

  constructor(socket: WebSocket) {
    this.socket = socket
    socket.on('error', () => undefined)
    socket.on('message', (data: Buffer) => this.messages.push(data.toString()))
    socket.on('ping', (data: Buffer) => this.pings.push({ data, after: this.messages.length }))
    this.closed = new Promise((resolve) => socket.once('close', resolve))
  }

  get records(): Record<string, unknown>[] {
    return this.messages.map((message) => JSON.parse(message) as Record<string, unknown>)
  }

  async received(count: number): Promise<this> {
    await within(PATIENCE_MS, () => assert.equal(this.messages.length, count))
    return this
  }

  /** Replies to the ping behind the first `count` messages. */
  async confirm(count: number): Promise<void> {
    await within(PATIENCE_MS, () => this.socket.pong(this.pings.find(({ after }) => after === count)!.data))
  }
}
