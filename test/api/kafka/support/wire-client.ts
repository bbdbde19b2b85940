import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { WireReader } from '../../../../src/api/kafka/wire/cursors.ts'
import { FrameSplitter } from '../../../../src/api/kafka/wire/frame-splitter.ts'
import { LAYOUTS } from '../../../../src/api/kafka/wire/generated/layouts.ts'
import {
  MessageCodec,
  type ApiName,
  type Decoded,
  type Request,
  type Sparse,
} from '../../../../src/api/kafka/wire/messages.ts'

export class ConnectionClosed extends Error {}

/** One connection that sends exactly the requests that a test gives it. Calls may overlap. */
export class WireClient {
  readonly socket: Socket
  readonly closed: Promise<unknown>
  readonly #waiting: { resolve(frame: Buffer): void; reject(error: Error): void }[] = []
  #correlationId = 0

  /** `address` is a port on this machine, or `host:port`. */
  static async connect(address: number | string): Promise<WireClient> {
    const socket = connect({
      host: '127.0.0.1',
      port: Number(String(address).split(':').at(-1)),
      noDelay: true,
    })
    await once(socket, 'connect')
    return new WireClient(socket)
  }

  constructor(socket: Socket) {
    this.socket = socket
    const input = new FrameSplitter()
    socket.on('error', () => {})
    socket.on('data', (chunk: Buffer) => {
      input.add(chunk)
      while (input.hasFrame) {
        const frame = input.take()
        this.#waiting.shift()?.resolve(frame)
      }
    })
    this.closed = new Promise((resolve) => socket.once('close', resolve))
    void this.closed.then(() =>
      this.#waiting.splice(0).forEach(({ reject }) => reject(new ConnectionClosed())),
    )
  }

  /** The default is the newest version. Rejects with `ConnectionClosed`. */
  async call<Name extends ApiName>(
    name: Name,
    request: Sparse<Request<Name>>,
    version = LAYOUTS[name].versions[1],
  ): Promise<Decoded<Name, 'response'>> {
    const correlationId = this.send(name, request, version)
    const reader = new WireReader(await this.nextFrame(), Infinity)
    if (reader.bytes.readInt32BE(reader.take(4)) !== correlationId)
      throw new Error('A response is out of order.')
    return MessageCodec.of(name, 'response', version).read(reader)
  }

  /** Expects no response. Returns the correlation id. */
  send<Name extends ApiName>(
    name: Name,
    request: Sparse<Request<Name>>,
    version = LAYOUTS[name].versions[1],
  ): number {
    this.socket.write(frameOf(name, request, version, ++this.#correlationId))
    return this.#correlationId
  }

  /** The next frame that no earlier call waits for, without its length. */
  nextFrame(): Promise<Buffer> {
    if (this.socket.closed) return Promise.reject(new ConnectionClosed())
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }))
  }

  close(): void {
    this.socket.destroy()
  }
}

export function frameOf<Name extends ApiName>(
  name: Name,
  request: Sparse<Request<Name>>,
  version = LAYOUTS[name].versions[1],
  correlationId = 0,
): Buffer {
  const head = { key: LAYOUTS[name].key, version, correlationId, clientId: 'test' }
  return Buffer.concat(MessageCodec.of(name, 'request', version).write(head, request))
}
