import {
  createServer,
  IncomingMessage,
  type RequestListener,
  type Server,
  type ServerOptions,
} from 'node:http'
import type { Socket } from 'node:net'
import { chargeParser, endPace, PARSER_WORK } from './read-pace.ts'

/** The parser spends more time on a smaller chunk than the broker spends on its bytes. */
const SMALL_CHUNK_BYTES = 256

/**
 * The class of requests for a server that chooses which upgrades it takes. Node 20 has no option for that: it takes every
 * request with an Upgrade header away from its parser, including the offer of HTTP/2 that some clients always send. But it asks
 * the request first, and serves it normally if `upgrade` is false. It then ignores further requests in the same socket
 * read, as newer versions do: a client must wait for the answer to its offer (RFC 9110, 7.8).
 *
 * Node also parses all requests of one socket read at once, up to 2,000, even if the first has ended the connection. It stops
 * only at an upgrade, so a request on a destroyed socket claims to be one. An `upgrade` listener must expect such sockets.
 */
export function requestClass(
  takesUpgrade: (request: IncomingMessage) => boolean,
  Base = IncomingMessage,
): typeof IncomingMessage {
  // The first two fields cannot be private: Node's constructor sets `upgrade` before they would exist.
  return class extends Base {
    declare isUpgradeOffered: boolean | null
    declare isUpgradeTaken: boolean | undefined
    #smallChunkCount = 0

    /** Node asks again after parsing, and must get the same answer. */
    get upgrade(): boolean {
      this.isUpgradeTaken ??= this.socket.destroyed || (this.isUpgradeOffered === true && takesUpgrade(this))
      if (this.isUpgradeTaken) endPace(this.socket)
      return this.isUpgradeTaken
    }

    set upgrade(isOffered: boolean | null) {
      this.isUpgradeOffered = isOffered
      this.isUpgradeTaken ??= undefined
    }

    override push(chunk: Buffer | null, encoding?: BufferEncoding): boolean {
      if (chunk !== null && chunk.byteLength < SMALL_CHUNK_BYTES && this.#smallChunkCount++ > 0)
        chargeParser(this.socket, PARSER_WORK.smallChunk)
      return super.push(chunk, encoding)
    }

    /** Node calls this to discard the rest of a body after its response. Its own version would bypass `push`. */
    _dump(): void {
      this.removeAllListeners('data').resume()
    }
  }
}

/**
 * Node pauses its parser while a client that pipelines does not read. TLS still delivers the rest of its read, which the parser
 * then drops with an error. A `data` listener makes Node pass the bytes through the socket's buffer instead.
 */
export function bufferEncryptedInput(server: Server): void {
  server.on('connection', (socket: Socket) => {
    if ('encrypted' in socket) socket.on('data', ignore).off('data', ignore)
  })
}

function ignore(): void {}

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
    response.shouldKeepAlive = false
    handle(request, response)
  })
  server.on('clientError', (_error, socket: Socket) => {
    // After a request has begun, these bytes could land in the middle of its response.
    if (socket.writable && socket.bytesWritten === 0) socket.write(BAD_REQUEST)
    socket.destroySoon()
  })
  return server
}
