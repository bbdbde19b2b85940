import { once } from 'node:events'
import { createServer, request as send, type IncomingMessage } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import type { TestContext } from 'node:test'

export interface PrefixProxy {
  readonly origin: string
  /** The URL of the broker behind each prefix, such as `/eu`. */
  readonly routes: Map<string, string>
  /** The paths that were asked for outside all prefixes. */
  readonly strays: string[]
}

/** Removes a prefix and forwards the rest, WebSockets too. It tells the broker nothing, and rewrites no response. */
export async function startPrefixProxy(t: TestContext): Promise<PrefixProxy> {
  const routes = new Map<string, string>()
  const strays: string[] = []
  const routeOf = ({ url = '' }: IncomingMessage) => {
    const [prefix, target] = [...routes].find(([each]) => url.startsWith(`${each}/`)) ?? []
    if (prefix === undefined) return void strays.push(url)
    return { host: '127.0.0.1', port: Number(new URL(target!).port), path: url.slice(prefix.length) }
  }
  const server = createServer((request, response) => {
    const route = routeOf(request)
    if (route === undefined) return void response.writeHead(404).end()
    const { method, headers } = request
    const forwarded = send({ ...route, method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
    )
    request.pipe(forwarded).on('error', () => response.destroy())
  })
  server.on('upgrade', (request: IncomingMessage, socket) => {
    const route = routeOf(request)
    if (route === undefined) return void socket.destroy()
    const broker = connect(route.port, route.host)
    const lines = Object.entries(request.headers).map(([name, value]) => `${name}: ${String(value)}\r\n`)
    broker.write(`GET ${route.path} HTTP/1.1\r\n${lines.join('')}\r\n`)
    socket.pipe(broker).pipe(socket)
    for (const end of [socket, broker])
      end.on('error', () => {}).on('close', () => [socket, broker].forEach((each) => each.destroy()))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  return { origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, routes, strays }
}
