import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteReader, MalformedBytesError, ByteWriter } from '../../../../src/base/codec/bytes.ts'
import { decodeDigest, encodeDigest } from '../../../../src/replication/transport/codec/digest-codec.ts'
import { DIGEST_POSITIONS_MAX, type Digest } from '../../../../src/replication/digest.ts'
import { groupId, slot } from '../../../../src/base/ids.ts'
import { arbitraryDigest, comparable } from '../../../support/arbitrary-messages.ts'
import fc from 'fast-check'

const PLACE = { group: groupId(7), slot: slot(3), chain: 0xfedcba98, nextOffset: 12 }

function bytesOf(digest: Digest): Buffer {
  const writer = new ByteWriter()
  encodeDigest(writer, digest)
  return Buffer.concat(writer.finish())
}

test('a digest round-trips', () => {
  fc.assert(
    fc.property(arbitraryDigest, (digest) => {
      assert.deepEqual(comparable(decodeDigest(new ByteReader(bytesOf(digest)))), comparable(digest))
    }),
  )
})

test(`more than ${DIGEST_POSITIONS_MAX} positions are neither written nor read`, () => {
  const positions = Array.from({ length: DIGEST_POSITIONS_MAX + 1 }, () => PLACE)
  assert.throws(() => bytesOf({ kind: 'probe', positions }), /bounded number of positions\. Found: 65\.$/)
  const full = bytesOf({ kind: 'probe', positions: positions.slice(1) })
  const longer = Buffer.concat([full, bytesOf({ kind: 'probe', positions: [PLACE] }).subarray(2)])
  longer[1] = DIGEST_POSITIONS_MAX + 1
  assert.throws(() => decodeDigest(new ByteReader(longer)), MalformedBytesError)
})

test('bytes that are no digest are rejected with a typed error, or decode to something', () => {
  assert.throws(() => decodeDigest(new ByteReader(Buffer.from([3, 0]))), MalformedBytesError)
  const whole = bytesOf({ kind: 'reply', positions: [PLACE] })
  for (let end = 0; end < whole.length; end++)
    assert.throws(() => decodeDigest(new ByteReader(whole.subarray(0, end))), MalformedBytesError)
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => {
      try {
        decodeDigest(new ByteReader(Buffer.from(bytes)))
      } catch (error) {
        assert.ok(error instanceof MalformedBytesError, String(error))
      }
    }),
  )
})
