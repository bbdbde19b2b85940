import {
  createServer,
  IncomingMessage,
  type RequestListener,
  type Server,
  type ServerOptions,
} from 'node:http'
import type { Socket } from 'node:net'
import { withParserHooks } from './node-internals.ts'
import { chargeParser, endPace, PARSER_WORK } from './read-pace.ts'

/** Body chunks below this size are charged as parser work, because parsing them takes longer than processing their bytes. */
const SMALL_CHUNK_BYTES = 256

/**
 * The class of requests for a server that chooses which upgrades it takes. Some clients offer HTTP/2 with every request, and must
 * be served normally. Node then ignores further requests in the same socket read: a client must wait for the answer to its offer
 * (RFC 9110, 7.8).
 *
 * Node also parses all requests of one socket read at once, up to 2,000, even if the first has ended the connection. It stops
 * only at an upgrade, so a request on a destroyed socket claims to be one. An `upgrade` listener must expect such sockets.
 */
export function requestClass(
  takesUpgrade: (request: IncomingMessage) => boolean,
  Base = IncomingMessage,
): typeof IncomingMessage {
  const isUpgrade = (request: IncomingMessage, isOffered: boolean): boolean => {
    const isTaken = request.socket.destroyed || (isOffered && takesUpgrade(request))
    if (isTaken) endPace(request.socket)
    return isTaken
  }
  return class extends withParserHooks(Base, isUpgrade) {
    #smallChunkCount = 0

    override push(chunk: Buffer | null, encoding?: BufferEncoding): boolean {
      if (chunk !== null && chunk.byteLength < SMALL_CHUNK_BYTES && this.#smallChunkCount++ > 0)
        chargeParser(this.socket, PARSER_WORK.smallChunk)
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
    // Send the 400 only if nothing was written yet. Otherwise it could land in the middle of another response.
    if (socket.writable && socket.bytesWritten === 0) socket.write(BAD_REQUEST)
    socket.destroySoon()
  })
  return server
}
