import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteReader, MalformedBytesError, ByteWriter } from '../../../../src/base/codec/bytes.ts'
import type { Message } from '../../../../src/consensus/paxos/messages.ts'
import {
  DamagedBodyError,
  decodeMessage,
  encodeMessage,
} from '../../../../src/replication/transport/codec/message-codec.ts'
import { arbitraryMessage, comparable, MESSAGE_KINDS } from '../../../support/arbitrary-messages.ts'
import { sampleAccept } from '../../../support/sample-messages.ts'
import fc from 'fast-check'

function encode(message: Message): Buffer {
  const writer = new ByteWriter()
  encodeMessage(writer, message)
  const byteLength = writer.byteLength
  const bytes = Buffer.concat(writer.finish())
  assert.equal(bytes.length, byteLength)
  return bytes
}

for (const kind of MESSAGE_KINDS) {
  test(`a message '${kind}' round-trips`, () => {
    fc.assert(
      fc.property(arbitraryMessage(kind), (message) => {
        const decoded = decodeMessage(kind, new ByteReader(encode(message)))
        assert.deepEqual(comparable(decoded), comparable(message))
      }),
    )
  })

  test(`random bytes for a message '${kind}' are rejected with a typed error or decode to something`, () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        try {
          decodeMessage(kind, new ByteReader(Buffer.from(bytes)))
        } catch (error) {
          assert.ok(error instanceof MalformedBytesError || error instanceof DamagedBodyError, String(error))
        }
      }),
    )
  })

  test(`a message '${kind}' that is cut or too long is rejected`, () => {
    fc.assert(
      fc.property(arbitraryMessage(kind), fc.double({ min: 0, max: 1, noNaN: true }), (message, where) => {
        const bytes = encode(message)
        const cut = bytes.subarray(0, Math.floor(where * (bytes.length - 1)))
        assert.throws(() => decodeMessage(kind, new ByteReader(cut)), MalformedBytesError)
        const long = Buffer.concat([bytes, Buffer.alloc(1)])
        assert.throws(() => decodeMessage(kind, new ByteReader(long)), MalformedBytesError)
      }),
      { numRuns: 30 },
    )
  })
}

test('a body that fails its checksum is called damaged', () => {
  const bytes = encode(sampleAccept(7, Buffer.from('a record')))
  const at = bytes.indexOf('a record')
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at)
  assert.throws(() => decodeMessage('accept', new ByteReader(bytes)), DamagedBodyError)
})

test('large bodies are not copied, neither when they leave nor when they arrive', () => {
  const body = Buffer.alloc(100_000, 7)
  const writer = new ByteWriter()
  encodeMessage(writer, sampleAccept(7, body))
  const chunks = writer.finish()
  assert.ok(chunks.some((chunk) => chunk.buffer === body.buffer && chunk.length === body.length))
  const bytes = Buffer.concat(chunks)
  const decoded = decodeMessage('accept', new ByteReader(bytes))
  assert.ok(decoded.kind === 'accept')
  assert.equal(decoded.entries[0]?.body.buffer, bytes.buffer)
})

test('a count of entries that cannot fit is rejected before anything is made for it', () => {
  const bytes = encode({ ...sampleAccept(7, Buffer.alloc(0)), entries: [] })
  bytes.writeUInt32BE(0xffffffff, bytes.length - 12)
  assert.throws(() => decodeMessage('accept', new ByteReader(bytes)), /entries do not fit/)
})
