import assert from 'node:assert/strict'
import { once } from 'node:events'
import { WebSocket } from 'ws'
import { SessionClient, type AnyServerFrame } from '../api/http/ws/session-client.ts'
import type { StoredValue } from './read-all.ts'

const SID = 'a'
/** Small, so that the reader must grant credit constantly. */
const CREDIT = { records: 50, bytes: 100_000 }

/**
 * Reads a topic over a session, and resumes on the next broker with the last cursor when the session ends. Keeps every
 * received record, including duplicates.
 */
export class SessionReader {
  readonly places: StoredValue[] = []
  /** Frames that should not occur if no record was lost. */
  readonly surprises: unknown[] = []
  readonly closeCodes: number[] = []
  goawayCount = 0
  readonly #urls: () => readonly string[]
  readonly #topic: string
  readonly #protocol: string
  #cursor: string | undefined
  #isStopped = false
  #socket: WebSocket | undefined
  readonly #done: Promise<void>

  /** Tries `urls` in order. */
  constructor(options: {
    readonly urls: () => readonly string[]
    readonly topic: string
    readonly protocol: 'synod.v1.json' | 'synod.v1.bin'
  }) {
    this.#urls = options.urls
    this.#topic = options.topic
    this.#protocol = options.protocol
    this.#done = this.#run()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#socket?.terminate()
    await this.#done
  }

  async #run(): Promise<void> {
    for (let turn = 0; !this.#isStopped; turn++) {
      const urls = this.#urls()
      const url = urls[turn % urls.length]!.replace('http:', 'ws:')
      const socket = new WebSocket(`${url}/v1/ws`, [this.#protocol])
      this.#socket = socket
      const client = new SessionClient(socket)
      const isOpen = await once(socket, 'open').then(
        () => true,
        () => false,
      )
      if (isOpen) {
        this.#read(client)
        this.closeCodes.push(await client.closed)
        assert.deepEqual(client.faults, [])
      } else await new Promise((done) => setTimeout(done, 50))
    }
  }

  #read(client: SessionClient): void {
    const start = this.#cursor === undefined ? { from: 'earliest' } : { cursor: this.#cursor }
    client.send({ type: 'subscribe', id: 's', sid: SID, topic: this.#topic, credit: CREDIT, ...start })
    let hasBegun = false
    let takenCount = 0
    client.socket.on('message', () => {
      for (const frame of client.frames.slice(takenCount)) {
        takenCount++
        if (frame.type === 'subscribed') hasBegun = true
        // If the start position cannot be resolved, try the next broker.
        else if (frame.type === 'error' && !hasBegun && frame.problem.retryable) client.socket.terminate()
        else this.#on(client, frame)
      }
    })
  }

  #on(client: SessionClient, frame: AnyServerFrame): void {
    if (frame.type === 'goaway') this.goawayCount++
    else if (frame.type === 'records') this.#take(client, frame)
    else if (['error', 'reset', 'end'].includes(frame.type)) this.surprises.push(frame)
  }

  #take(client: SessionClient, { records, cursor }: Extract<AnyServerFrame, { type: 'records' }>): void {
    this.#cursor = cursor
    for (const { partition, offset, text = '' } of records)
      this.places.push({ partition, offset, value: text })
    const bytes = records.reduce((sum, { text = '' }) => sum + Buffer.byteLength(text), 0)
    client.send({ type: 'credit', sid: SID, records: records.length, bytes })
  }
}
