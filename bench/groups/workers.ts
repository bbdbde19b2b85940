import { connect, type Socket } from 'node:net'
import { call, json } from '../../test/system/api.ts'
import { parseResponse } from '../support/http-load.ts'

export async function put(url: string, path: string, body: object): Promise<void> {
  const response = await call(url, path, json('PUT', body))
  if (response.status >= 300) throw new Error(JSON.stringify(response.body))
}

/** One keep-alive connection with one request at a time. It costs far less than `fetch`, which would compete for the CPU. */
export class Connection {
  readonly opened: Promise<void>
  readonly #socket: Socket
  #received: Buffer = Buffer.alloc(0)
  #pending: { resolve(body: Buffer): void; reject(error: Error): void } | undefined

  constructor(url: string) {
    const { hostname, port } = new URL(url)
    this.#socket = connect({ host: hostname, port: Number(port), noDelay: true })
    this.opened = new Promise((resolve) => this.#socket.once('connect', resolve))
    this.#socket.on('data', (data: Buffer) => this.#read(data))
    this.#socket.on('error', (error) => this.#pending?.reject(error))
  }

  /** Rejects unless the status is 2xx. */
  post(path: string, body = ''): Promise<Buffer> {
    return this.send(
      `POST ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
    )
  }

  /** Like `post`, for a whole request. */
  send(request: string | Buffer): Promise<Buffer> {
    this.#socket.write(request)
    return new Promise((resolve, reject) => (this.#pending = { resolve, reject }))
  }

  close(): void {
    this.#socket.destroy()
  }

  #read(data: Buffer): void {
    const bytes = this.#received.length === 0 ? data : Buffer.concat([this.#received, data])
    const response = parseResponse(bytes)
    this.#received = bytes.subarray(response?.byteLength ?? 0)
    if (response === undefined) return
    const body = bytes.subarray(bytes.indexOf('\r\n\r\n') + 4)
    if (response.status < 300) this.#pending?.resolve(body)
    else this.#pending?.reject(new Error(body.toString()))
  }
}

/** The id of the delivery in the response to a fetch, found without parsing its records. */
export function deliveryOf(body: Buffer): string | undefined {
  return /"delivery":"([^"]+)"/.exec(body.toString('latin1', 0, 300))?.[1]
}

/** Creates a topic with `count` records of `bytes` each, spread over six partitions. */
export async function fillTopic(url: string, path: string, count: number, bytes: number): Promise<void> {
  await put(url, path, { partitions: 6 })
  const text = 'x'.repeat(bytes)
  for (let batch = 0; batch * 100 < count; batch++) {
    const length = Math.min(100, count - batch * 100)
    const records = Array.from({ length }, () => ({ text, partition: batch % 6 }))
    const response = await call(url, `${path}/batches`, json('POST', { records }))
    if (response.status >= 300) throw new Error(JSON.stringify(response.body))
  }
}
