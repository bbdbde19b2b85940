import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteReader, MalformedBytesError, ByteWriter } from '../../../../src/base/codec/bytes.ts'
import {
  decodeHeartbeat,
  encodeHeartbeat,
} from '../../../../src/replication/transport/codec/heartbeat-codec.ts'
import { arbitraryHeartbeat } from '../../../support/arbitrary-messages.ts'
import fc from 'fast-check'

test('a heartbeat round-trips', () => {
  fc.assert(
    fc.property(arbitraryHeartbeat, (heartbeat) => {
      const writer = new ByteWriter()
      encodeHeartbeat(writer, heartbeat)
      assert.deepEqual(decodeHeartbeat(new ByteReader(Buffer.concat(writer.finish()))), { ...heartbeat })
    }),
  )
})

test('random bytes for a heartbeat are rejected with a typed error or decode to something', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => {
      try {
        decodeHeartbeat(new ByteReader(Buffer.from(bytes)))
      } catch (error) {
        assert.ok(error instanceof MalformedBytesError, String(error))
      }
    }),
  )
})
