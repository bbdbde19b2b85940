import { createServer } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'

import { DEFAULT_GATEWAY_OPTIONS } from '../../../../src/api/http/options.ts'
import { WebSocketConnection } from '../../../../src/api/http/ws/socket/connection.ts'
import { accountOf } from '../../../api/http/support/accounts.ts'
import { checkHandshake, createWebSocketServer } from '../../../../src/api/http/ws/handshake.ts'

export interface EchoServer {
  readonly url: string
  close(): void
}

/** Sends back each message as it came, with the handshake, protocol, limits and connection of a broker's WebSockets. */
export async function startEchoServer(): Promise<EchoServer> {
  const webSockets = createWebSocketServer({
    messageBytesMax: DEFAULT_GATEWAY_OPTIONS.sessionFrameBytesMax,
    chooseProtocol: () => false,
  })
  const sockets = new Set<Socket>()
  const server = createServer()
  server.on('connection', (socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  server.on('upgrade', (request, duplex, head) => {
    const socket = duplex as Socket
    checkHandshake(request)
    webSockets.handleUpgrade(request, socket, head, (webSocket) => {
      const connection = new WebSocketConnection(webSocket, socket, performance.now(), accountOf(socket))
      connection.onMessage((data, isBinary) => {
        webSocket.send(data, { binary: isBinary })
        return 'small'
      })
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return {
    url: `ws://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () => {
      for (const socket of sockets) socket.destroy()
      server.close()
    },
  }
}
