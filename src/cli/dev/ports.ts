import { createSocket } from 'node:dgram'
import { once, type EventEmitter } from 'node:events'
import { createServer } from 'node:net'
import { codeOf } from '../../base/errors.ts'

/**
 * The lowest port to pick. The range stays below the ephemeral ports, where an outgoing connection could take the port of a broker that is
 * down. A peer that dials that broker could even connect to itself.
 */
const LOWEST = 15_000
const HIGHEST = 32_000
const TRIES_MAX = 1_000

/** Distinct ports that are free now, and that `reservePort` has reserved. */
export async function freePorts(count: number, host: string, except: ReadonlySet<number>): Promise<number[]> {
  const ports: number[] = []
  for (let tries = 0; ports.length < count; tries++) {
    if (tries > TRIES_MAX)
      throw new Error(`No free port between ${LOWEST} and ${HIGHEST} was found on ${host}.`)
    const port = LOWEST + Math.floor(Math.random() * (HIGHEST - LOWEST))
    if (!except.has(port) && (await reservePort(port, host))) ports.push(port)
  }
  return ports
}

/**
 * Reserves a free TCP port until this process ends, so that no other cluster of this machine picks it while its broker starts or is
 * down. The reservation is the UDP port of the same number, because the broker must be able to bind the TCP port. Other programs
 * do not know this rule. Returns false if the port is taken or reserved.
 */
export async function reservePort(port: number, host: string): Promise<boolean> {
  const lock = createSocket('udp4').unref()
  const isLocked = await isBound(lock.bind({ port, address: '127.0.0.1', exclusive: true }))
  if (isLocked && (await isPortFree(port, host))) return true
  lock.close()
  return false
}

export async function isPortFree(port: number, host: string): Promise<boolean> {
  const server = createServer().listen({ port, host, exclusive: true })
  if (!(await isBound(server))) return false
  await once(server.close(), 'close')
  return true
}

/** False when the port is taken or may not be used. */
async function isBound(listener: EventEmitter): Promise<boolean> {
  try {
    await once(listener, 'listening')
    return true
  } catch (error) {
    if (['EADDRINUSE', 'EACCES'].includes(codeOf(error))) return false
    throw error
  }
}
