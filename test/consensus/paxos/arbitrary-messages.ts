import { crc32 } from 'node:zlib'
import type { Heartbeat } from '../../../src/consensus/detector/heartbeat.ts'
import type { Message, MessageKind } from '../../../src/consensus/paxos/messages.ts'
import { ENTRY_KIND } from '../../../src/consensus/paxos/state.ts'
import * as layouts from '../../../src/base/codec/layout.ts'
import { BALLOT, CHECKPOINT, ENTRY } from '../../../src/replication/paxos-codec.ts'
import { MESSAGE_FIELDS, MESSAGE_PARTS } from '../../../src/replication/transport/codec/message-codec.ts'
import { DIGEST_POSITIONS_MAX, type Digest } from '../../../src/replication/digest.ts'
import { groupId, slot, storeId, type BrokerId } from '../../../src/base/ids.ts'
import fc, { type Arbitrary } from 'fast-check'

const u32 = fc.oneof(fc.nat(100), fc.integer({ min: 0, max: 0xffffffff }), fc.constant(0xffffffff))
const count = fc.oneof(fc.nat(100), fc.maxSafeNat(), fc.constant(Number.MAX_SAFE_INTEGER))
const ballot = fc.record({
  config: u32,
  round: fc.oneof(fc.constant(1), u32),
  broker: fc.integer({ min: 0, max: 0xffff }),
})
const replica = fc.record({
  broker: fc.integer({ min: 1, max: 0xffff }),
  store: fc.uint8Array({ minLength: 16, maxLength: 16 }).map((id) => Buffer.from(id).toString('hex')),
})
const body = fc.oneof(
  fc.uint8Array({ maxLength: 64 }),
  fc.integer({ min: 4_000, max: 9_000 }).map((length) => new Uint8Array(length).fill(length % 251)),
)
const entry = fc
  .record({
    slot: count,
    kind: fc.constantFrom(...Object.values(ENTRY_KIND)),
    origin: ballot,
    recordCount: u32,
    chain: u32,
    body,
  })
  .map((facts) => ({ ...facts, crc: crc32(facts.body) }))

const checkpoint = fc.record({
  slot: count,
  chain: u32,
  configuration: fc.record({
    number: u32,
    voters: fc.array(replica, { maxLength: 7 }),
    learners: fc.array(replica, { maxLength: 3 }),
    fromSlot: count,
  }),
  partCount: u32,
  offset: count,
  lastAppendedAtMs: count,
  logBytes: count,
})

const BY_LAYOUT = new Map<unknown, Arbitrary<unknown>>([
  [layouts.u32, u32],
  [layouts.u64, count],
  [layouts.bool, fc.boolean()],
  [BALLOT, ballot],
  [ENTRY, entry],
  [CHECKPOINT, checkpoint],
  [MESSAGE_PARTS.entries, fc.array(entry, { maxLength: 5 })],
  [MESSAGE_PARTS.rows, body],
])

export const MESSAGE_KINDS = Object.keys(MESSAGE_FIELDS) as readonly MessageKind[]

/** A random message of this kind with valid checksums. */
export function arbitraryMessage(kind: MessageKind): Arbitrary<Message> {
  const fields = Object.entries(MESSAGE_FIELDS[kind][1]).map(
    ([name, layout]) => [name, BY_LAYOUT.get(layout)!] as const,
  )
  return fc.record({
    kind: fc.constant(kind),
    ...Object.fromEntries(fields),
  }) as unknown as Arbitrary<Message>
}

const bootId = fc.string({ unit: 'grapheme-ascii', maxLength: 40 })
/** Generates objects with the normal prototype, so that they compare equal to decoded ones. */
function plain<T>(fields: { [Name in keyof T]: Arbitrary<T[Name]> }): Arbitrary<T> {
  return fc.record(fields, { noNullPrototype: true }) as Arbitrary<T>
}

const store = fc
  .bigInt({ min: 0n, max: 2n ** 128n - 1n })
  .map((id) => storeId(id.toString(16).padStart(32, '0')))

export const arbitraryHeartbeat: Arbitrary<Heartbeat> = fc.record({
  bootId,
  sequence: count,
  acknowledged: count,
  wallMs: count,
  heard: fc.array(
    fc.integer({ min: 1, max: 0xffff }).map((id) => id as BrokerId),
    { maxLength: 10 },
  ),
  stalled: fc.boolean(),
  draining: fc.boolean(),
  full: fc.boolean(),
  store: plain({
    storeId: store,
    starts: fc.array(plain({ bootId, recovered: count }), { minLength: 1, maxLength: 8 }),
    durableLsn: count,
    isFenced: fc.boolean(),
    view: plain({ bootId, lost: count }),
    seen: fc.array(plain({ storeId: store, bootId, lsn: count }), { maxLength: 8 }),
  }),
})

export const arbitraryDigest: Arbitrary<Digest> = fc.record({
  kind: fc.constantFrom('probe', 'reply', 'ack', 'recheck', 'chain'),
  positions: fc.array(
    fc.record({
      group: u32.map(groupId),
      slot: count.map(slot),
      chain: u32,
      nextOffset: count,
      state: fc.option(fc.record({ slot: count.map(slot), level: fc.nat(0xffff), sum: u32 }), {
        nil: undefined,
      }),
    }),
    { maxLength: DIGEST_POSITIONS_MAX },
  ),
})

/** Converts bytes to text and sorts keys, so that a Buffer compares equal to a Uint8Array with the same contents. */
export function comparable(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex')
  if (Array.isArray(value)) return value.map(comparable)
  if (typeof value !== 'object' || value === null) return value
  const parts = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(parts.map(([name, part]) => [name, comparable(part)]))
}
