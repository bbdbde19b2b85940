import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { test } from 'node:test'
import type { WebSocket } from 'ws'
import { FrameReader } from '../../../../src/api/http/ws/socket/frame-reader.ts'

test('a fragment that `ws` keeps does not keep its socket read in memory', () => {
  const pieces: Buffer[] = []
  const socket = new EventEmitter().on('data', (piece: Buffer) => pieces.push(piece))
  const options = { isHolding: () => false, onFrame() {} }
  const reader = new FrameReader(new EventEmitter() as WebSocket, socket as Socket, options)
  const [fragment, pong, last] = [0x01, 0x8a, 0x80].map((first) => [first, 0x81, 0, 0, 0, 0, 0x20])
  socket.emit('data', Buffer.from([...fragment!, ...pong!]))
  assert.deepEqual([pieces[0]!.buffer.byteLength, reader.isEmpty], [7, false])
  socket.emit('data', Buffer.from(last!))
  assert.equal(reader.isEmpty, true)
})
