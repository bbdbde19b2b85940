import {
  createServer,
  IncomingMessage,
  type RequestListener,
  type Server,
  type ServerOptions,
} from 'node:http'
import type { Socket } from 'node:net'
import { withUpgradeChoice } from './node-internals.ts'
import { asPaced, socketOf } from './paced-socket.ts'

/**
 * Returns an `IncomingMessage` subclass with which `takesUpgrade` decides whether an `Upgrade` header is honoured. Some clients offer
 * HTTP/2 with every request, and must be served normally. After a declined upgrade, Node ignores further requests in the same socket read.
 * That is allowed, because a client must wait for the answer to its offer (RFC 9110, 7.8).
 *
 * Node also parses all requests of one socket read, up to 2,000, even if the first has closed the connection. Only an upgrade stops it, so
 * a request on a destroyed socket is reported as an upgrade. An `upgrade` listener must therefore expect destroyed sockets.
 */
export function requestClass(
  takesUpgrade: (request: IncomingMessage) => boolean,
  Base = IncomingMessage,
): typeof IncomingMessage {
  const isUpgrade = (request: IncomingMessage, isOffered: boolean): boolean =>
    request.socket.destroyed || (isOffered && takesUpgrade(request))
  return class extends withUpgradeChoice(Base, isUpgrade) {
    constructor(socket: Socket) {
      super(socket)
      asPaced(socket).noteRequest()
    }

    override push(chunk: Buffer | null, encoding?: BufferEncoding): boolean {
      if (chunk !== null) asPaced(this.socket).noteBody(chunk)
      return super.push(chunk, encoding)
    }
  }
}

const BAD_REQUEST = 'HTTP/1.1 400 Bad Request\r\nconnection: close\r\ncontent-length: 0\r\n\r\n'

/**
 * A server for one request per connection. A second request ends the connection, as do invalid HTTP and headers that time out.
 * It never waits for a client to close its side.
 */
export function createSingleRequestServer(options: ServerOptions, handle: RequestListener): Server {
  const used = new WeakSet<Socket>()
  class SingleRequest extends requestClass(() => false) {
    constructor(socket: Socket) {
      super(socket)
      if (used.has(socket)) socket.destroy()
      used.add(socket)
    }
  }
  const server = createServer({ ...options, IncomingMessage: SingleRequest }, (request, response) => {
    response.setHeader('Connection', 'close')
    handle(request, response)
  })
  server.on('clientError', (_error, socket: Socket) => {
    // After a request has begun, these bytes could land in the middle of its response.
    if (socket.writable && socketOf(socket).bytesWritten === 0) socket.write(BAD_REQUEST)
    socket.destroySoon()
  })
  return server
}
