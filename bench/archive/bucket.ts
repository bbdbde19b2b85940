import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

/** Stands in for S3, in memory. A real server would take CPU time from the brokers, which a remote one does not. */
export class Bucket {
  isDown = false
  requestCount = 0
  /** The bodies of all requests and responses. */
  bytes = 0
  readonly #files = new Map<string, Buffer>()
  readonly #delayMs: number

  private constructor(delayMs: number) {
    this.#delayMs = delayMs
  }

  /** Each request takes `delayMs`. The processes that this one starts afterwards use this server. */
  static async start(delayMs: number): Promise<Bucket> {
    const bucket = new Bucket(delayMs)
    const server = createServer((request, response) => {
      bucket.#respond(request, response).catch(() => response.destroy())
    })
    await once(server.listen(0, '127.0.0.1').unref(), 'listening')
    for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name]
    Object.assign(process.env, {
      AWS_ACCESS_KEY_ID: 'bench',
      AWS_SECRET_ACCESS_KEY: 'bench',
      AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    })
    return bucket
  }

  async #respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.requestCount++
    const body = Buffer.concat((await request.toArray()) as Buffer[])
    await sleep(this.#delayMs)
    const send = (status: number, bytes: string | Buffer = '', headers = {}) => {
      this.bytes += body.length + bytes.length
      response.writeHead(status, { ...headers, 'content-length': bytes.length }).end(bytes)
    }
    if (this.isDown) return send(503)
    const { pathname, searchParams } = new URL(request.url!, 'http://bucket')
    const name = decodeURIComponent(pathname).split('/').slice(2).join('/')
    if (name === '') return send(200, this.#listing(searchParams.get('prefix')))
    if (request.method === 'PUT') this.#files.set(name, body)
    if (request.method === 'DELETE') this.#files.delete(name)
    if (request.method !== 'GET') return send(200)
    const file = this.#files.get(name)
    if (file === undefined) return send(404, '<Code>NoSuchKey</Code>')
    if (request.headers.range === undefined) return send(200, file)
    const [first, last] = request.headers.range.match(/\d+/g)!.map(Number)
    send(206, file.subarray(first, last! + 1), { 'content-range': `bytes ${first}-${last}/${file.length}` })
  }

  #listing(prefix: string | null): string {
    const entries = [...this.#files]
      .filter(([name]) => prefix !== null && name.startsWith(prefix))
      .map(([name, { length }]) => `<Contents><Key>${name}</Key><Size>${length}</Size></Contents>`)
    return `<ListBucketResult>${entries.join('')}</ListBucketResult>`
  }
}
