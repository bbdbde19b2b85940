import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import { codeOf } from '../../base/errors.ts'

/**
 * The lowest port to pick. The range stays below the ephemeral ports, where an outgoing connection could take the port of a broker that is
 * down. A peer that dials that broker could even connect to itself.
 */
const LOWEST = 15_000
const HIGHEST = 32_000
const TRIES_MAX = 1_000

/** Distinct ports that are free now. They are not reserved, so another process can still take one. */
export async function freePorts(count: number, host: string, except: ReadonlySet<number>): Promise<number[]> {
  const held: Server[] = []
  const ports: number[] = []
  try {
    for (let tries = 0; ports.length < count; tries++) {
      if (tries > TRIES_MAX)
        throw new Error(`No free port between ${LOWEST} and ${HIGHEST} was found on ${host}.`)
      const port = LOWEST + Math.floor(Math.random() * (HIGHEST - LOWEST))
      if (except.has(port)) continue
      const server = await tryListen(port, host)
      if (server === undefined) continue
      held.push(server)
      ports.push(port)
    }
  } finally {
    await Promise.all(held.map((server) => once(server.close(), 'close')))
  }
  return ports
}

export async function isPortFree(port: number, host: string): Promise<boolean> {
  const server = await tryListen(port, host)
  if (server === undefined) return false
  await once(server.close(), 'close')
  return true
}

/** Undefined when the port is taken or may not be used. */
async function tryListen(port: number, host: string): Promise<Server | undefined> {
  const server = createServer()
  server.listen({ port, host, exclusive: true })
  try {
    await once(server, 'listening')
    return server
  } catch (error) {
    if (['EADDRINUSE', 'EACCES'].includes(codeOf(error))) return undefined
    throw error
  }
}
