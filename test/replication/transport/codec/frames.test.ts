import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { crc32 } from 'node:zlib'
import fc from 'fast-check'
import { MalformedBytesError } from '../../../../src/base/codec/bytes.ts'
import { bool, toBytes } from '../../../../src/base/codec/layout.ts'
import { brokerId, groupId, slot, storeId } from '../../../../src/base/ids.ts'
import type { Message } from '../../../../src/consensus/paxos/messages.ts'
import { DIGEST_POSITIONS_MAX } from '../../../../src/replication/digest.ts'
import { BALLOT, CHECKPOINT, ENTRY } from '../../../../src/replication/paxos-codec.ts'
import {
  decodePayload,
  encodeFrame,
  encodeMessageFrame,
  FRAME,
} from '../../../../src/replication/transport/codec/frames.ts'
import {
  damagedEntryOf,
  formatOfKind,
  MESSAGE_FIELDS,
  MESSAGE_PARTS,
  type FrameFormat,
} from '../../../../src/replication/transport/codec/message-codec.ts'
import {
  arbitraryDigest,
  arbitraryHeartbeat,
  arbitraryMessage,
  comparable,
  MESSAGE_KINDS,
} from '../../../consensus/paxos/arbitrary-messages.ts'
import {
  SAMPLE_BALLOT,
  sampleAccept,
  sampleHeartbeat,
  sampleReport,
} from '../../../consensus/paxos/sample-messages.ts'

const GROUP = groupId(7)
const ACCEPT = formatOfKind('accept')
const POSITION = { group: GROUP, slot: slot(3), chain: 0xfedcba98, nextOffset: 12 }

function decode<Payload>(format: FrameFormat<Payload>, payload: Uint8Array): Payload {
  return decodePayload(format, {
    group: GROUP,
    type: format.type,
    payload: Buffer.from(payload.buffer, payload.byteOffset, payload.length),
  })
}

function testFormat<Payload>(
  name: string,
  format: FrameFormat<Payload>,
  payloads: fc.Arbitrary<Payload>,
): void {
  test(`${name} round-trips, also with the trailing fields of a later version`, () => {
    fc.assert(
      fc.property(payloads, fc.uint8Array({ maxLength: 3 }), (payload, added) => {
        const bytes = Buffer.concat([toBytes(format.layout, payload), added])
        assert.deepEqual(comparable(decode(format, bytes)), comparable(payload))
      }),
    )
  })

  test(`${name} that is cut is rejected`, () => {
    fc.assert(
      fc.property(payloads, fc.nat(), (payload, where) => {
        const bytes = toBytes(format.layout, payload)
        assert.throws(() => decode(format, bytes.subarray(0, where % bytes.length)), MalformedBytesError)
      }),
      { numRuns: 30 },
    )
  })

  test(`random bytes for ${name} are rejected with a typed error or decode to something`, () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        try {
          decode(format, bytes)
        } catch (error) {
          assert.ok(error instanceof MalformedBytesError, String(error))
        }
      }),
    )
  })
}

for (const kind of MESSAGE_KINDS)
  testFormat(`a message '${kind}'`, formatOfKind(kind), arbitraryMessage(kind))
testFormat('a heartbeat', FRAME.HEARTBEAT, arbitraryHeartbeat)
testFormat('a digest', FRAME.DIGEST, arbitraryDigest)

/** A value that depends on the field's name, so that two fields cannot change places unnoticed. */
function sampleField(name: string, layout: unknown): unknown {
  const number = crc32(name)
  const { entries } = sampleAccept(number, Buffer.from(name))
  const voters = [{ broker: 1, store: 'ab'.repeat(16) }]
  const configuration = { number: 2, fromSlot: 3, voters, learners: [] }
  const checkpoint = {
    slot: 4,
    offset: 5,
    lastAppendedAtMs: 6,
    logBytes: 7,
    chain: 8,
    partCount: 9,
    configuration,
  }
  const samples = new Map<unknown, unknown>([
    [bool, name === 'tooFar'],
    [BALLOT, { ...SAMPLE_BALLOT, round: number }],
    [ENTRY, entries[0]],
    [CHECKPOINT, checkpoint],
    [MESSAGE_PARTS.entries, entries],
    [MESSAGE_PARTS.rows, Buffer.from(name)],
  ])
  return samples.get(layout) ?? number
}

// A change would pass the round trips and break rolling upgrades.
test('the bytes of the frames do not change', () => {
  const messages = Object.entries(MESSAGE_FIELDS).map(([kind, [, fields]]) => {
    const values = Object.entries(fields).map(([name, layout]) => [name, sampleField(name, layout)])
    return { kind, ...Object.fromEntries(values) } as Message
  })
  const seen = [{ storeId: storeId('b'.repeat(32)), bootId: 'seen', lsn: 5 }]
  const store = sampleReport({ durableLsn: 3, isFenced: true, view: { bootId: 'view', lost: 4 }, seen })
  const body = Buffer.from('body')
  const frames = [
    ...messages.map((message) => encodeMessageFrame(GROUP, message)),
    encodeFrame(0, FRAME.HEARTBEAT, { ...sampleHeartbeat(1), heard: [brokerId(2)], draining: true, store }),
    encodeFrame(0, FRAME.HEARTBEAT, { ...sampleHeartbeat(1), stalled: true }),
    encodeFrame(0, FRAME.DIGEST, { kind: 'reply', positions: [POSITION] }),
    encodeFrame(GROUP, FRAME.REQUEST, { id: 1, deadlineMs: 2, kind: 'append', body }),
    encodeFrame(0, FRAME.RESPONSE, { id: 1, body }),
    encodeFrame(0, FRAME.CANCEL, { id: 1 }),
  ]
  const hash = createHash('sha256').update(Buffer.concat(frames.flatMap(({ chunks }) => chunks)))
  assert.equal(hash.digest('hex').slice(0, 16), '5736c8d7a6e1579e')
})

test(`more than ${DIGEST_POSITIONS_MAX} positions of a digest are neither written nor read`, () => {
  const positions = Array.from({ length: DIGEST_POSITIONS_MAX + 1 }, () => POSITION)
  const { layout } = FRAME.DIGEST
  assert.throws(() => toBytes(layout, { kind: 'probe', positions }), { name: 'InvariantError' })
  const full = toBytes(layout, { kind: 'probe', positions: positions.slice(1) })
  const longer = Buffer.concat([full, full.subarray(2)])
  longer[1] = DIGEST_POSITIONS_MAX + 1
  assert.throws(() => decode(FRAME.DIGEST, longer), MalformedBytesError)
})

test('a digest of an unknown kind is rejected', () => {
  assert.throws(() => decode(FRAME.DIGEST, Buffer.of(5, 0)), MalformedBytesError)
})

test('a body that fails its checksum is found in every message that has entries', () => {
  const accept = sampleAccept(7, Buffer.from('a record'))
  assert.equal(damagedEntryOf(accept), undefined)
  const damaged = { ...accept.entries[0]!, body: Buffer.from('a recorD') }
  for (const [kind, [, fields]] of Object.entries(MESSAGE_FIELDS))
    for (const [name, layout] of Object.entries(fields)) {
      if (layout !== ENTRY && layout !== MESSAGE_PARTS.entries) continue
      const message = { kind, [name]: layout === ENTRY ? damaged : [...accept.entries, damaged] }
      assert.equal(damagedEntryOf(message as unknown as Message), damaged, kind)
    }
})

test('large bodies are not copied, neither when they leave nor when they arrive', () => {
  const body = Buffer.alloc(100_000, 7)
  const { chunks } = encodeMessageFrame(GROUP, sampleAccept(7, body))
  assert.ok(chunks.some((chunk) => chunk.buffer === body.buffer && chunk.length === body.length))
  const bytes = toBytes(ACCEPT.layout, sampleAccept(7, body))
  const decoded = decode(ACCEPT, bytes)
  assert.ok(decoded.kind === 'accept')
  assert.equal(decoded.entries[0]?.body.buffer, bytes.buffer)
})

test('a count of entries that cannot fit is rejected before anything is made for it', () => {
  const bytes = toBytes(ACCEPT.layout, { ...sampleAccept(7, Buffer.alloc(0)), entries: [] })
  bytes.writeUInt32BE(0xffffffff, bytes.length - 12)
  assert.throws(() => decode(ACCEPT, bytes), MalformedBytesError)
})
