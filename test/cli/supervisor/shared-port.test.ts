import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { test } from 'node:test'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { SharedPort } from '../../../src/cli/supervisor/shared-port.ts'
import { eventually } from '../../support/eventually.ts'

const skip = process.platform === 'linux' ? false : 'Only Linux has several loopback addresses.'

test(
  'a flood from one address loses its own connections, and delays another address by one',
  { skip },
  async (t) => {
    const [port] = (await freePorts(1, '127.0.0.1', new Set())) as [number]
    const shared = new SharedPort(['1'], 16)
    await shared.listen({ host: '127.0.0.1', port }, assert.ifError)
    t.after(() => shared.close())
    const clients: Socket[] = []
    t.after(() => clients.forEach((socket) => socket.destroy()))
    const open = async (localAddress: string, count: number): Promise<void> => {
      for (let index = 0; index < count; index++) {
        const socket = connect({ host: '127.0.0.1', port, localAddress }).on('error', () => {})
        clients.push(socket.resume())
        await once(socket, 'connect')
      }
    }
    await open('127.0.0.2', 20)
    await open('127.0.0.1', 1)
    await open('127.0.0.2', 20)
    // An address may hold three quarters of the places.
    await eventually(() => assert.equal(clients.filter(({ destroyed }) => !destroyed).length, 12 + 1))

    const addresses: unknown[] = []
    const child = Object.assign(new EventEmitter(), {
      connected: true,
      send: (_message: unknown, socket?: Socket) => socket && addresses.push(socket.remoteAddress),
    })
    shared.add('1', child as unknown as ChildProcess)
    child.emit('message', { kind: 'report' })
    for (let count = 0; count < 13; count++) child.emit('message', { kind: 'receipt', isTaken: true })
    assert.deepEqual([addresses.length, addresses.indexOf('127.0.0.1')], [13, 1])
  },
)
