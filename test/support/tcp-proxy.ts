import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import type { TestContext } from 'node:test'

export interface TcpProxy {
  readonly port: number
  /** Closes all open connections. */
  breakConnections(): void
  /** Sets `isOld` for all connections that are open now. */
  markOld(): void
}

/** Transforms the bytes that the client sends. Returning undefined stops reading from the connection. */
export type Meddler = (
  chunk: Buffer,
  connection: { readonly firstLine: string; readonly bytesBefore: number; readonly isOld: boolean },
) => Buffer | undefined

/**
 * Starts a proxy on a free port of 127.0.0.1. `meddle` can change or block the client's data, and `watch` gets both
 * sockets of each connection.
 */
export async function tcpProxy(
  t: TestContext,
  targetPort: number,
  meddle: Meddler,
  watch?: (socket: Socket) => void,
): Promise<TcpProxy> {
  const sockets = new Set<Socket>()
  let generation = 0
  const server = createServer((near) => {
    const far = connect(targetPort, '127.0.0.1')
    let firstLine: string | undefined
    let bytesBefore = 0
    const bornIn = generation
    for (const [socket, other] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(socket)
      watch?.(socket)
      socket.setNoDelay(true)
      socket.on('error', () => other.destroy())
      socket.on('close', () => {
        sockets.delete(socket)
        other.destroy()
      })
    }
    far.on('data', (chunk) => near.write(chunk))
    near.on('data', (chunk) => {
      firstLine ??= chunk.toString('latin1').split('\r\n', 1)[0] ?? ''
      const forward = meddle(chunk, { firstLine, bytesBefore, isOld: bornIn < generation })
      bytesBefore += chunk.length
      if (forward === undefined) near.pause()
      else far.write(forward)
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const breakConnections = (): void => {
    for (const socket of sockets) socket.destroy()
  }
  t.after(async () => {
    breakConnections()
    await new Promise((resolve) => server.close(resolve))
  })
  return { port: (server.address() as AddressInfo).port, breakConnections, markOld: () => void generation++ }
}
