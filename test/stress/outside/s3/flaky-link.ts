import { once } from 'node:events'
import { connect, createServer, type AddressInfo } from 'node:net'
import type { Scope } from '../../../support/runner/scope.ts'

/** The link breaks instead of passing on the last bytes of these pieces of responses. */
const BROKEN_PIECES = new Set([1, 4, 9, 15])

/** Forwards connections to a local port, and breaks a few of them. Returns its own port. */
export async function startFlakyLink(scope: Scope, port: number): Promise<number> {
  let pieceCount = 0
  const server = createServer((client) => {
    const upstream = connect(port, '127.0.0.1')
    for (const [one, other] of [
      [client, upstream],
      [upstream, client],
    ] as const)
      one.on('error', () => {}).on('close', () => other.destroy())
    client.pipe(upstream)
    upstream.on('data', (piece) => {
      if (BROKEN_PIECES.has(++pieceCount)) client.write(piece.subarray(0, -5), () => client.destroy())
      else client.write(piece)
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  scope.after(() => server.close())
  return (server.address() as AddressInfo).port
}
