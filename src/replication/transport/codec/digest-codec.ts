import { MalformedBytesError, type ByteReader, type ByteWriter } from '../../../base/codec/bytes.ts'
import { DIGEST_POSITIONS_MAX, type Digest, type DigestKind, type AppliedPosition } from '../../digest.ts'
import { groupId, type Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'

/** The index is the kind's number on the wire, so do not reorder. */
const KINDS: readonly DigestKind[] = ['probe', 'reply', 'ack']

/** `u8 kind | u8 count | (u32 group, u64 slot, u32 chain, u64 next offset) …` */
export function encodeDigest(writer: ByteWriter, digest: Digest): void {
  const { kind, positions } = digest
  invariant(
    positions.length <= DIGEST_POSITIONS_MAX,
    'A digest has a bounded number of positions.',
    positions.length,
  )
  writer.u8(KINDS.indexOf(kind))
  writer.u8(positions.length)
  for (const { group, slot, chain, nextOffset } of positions) {
    writer.u32(group)
    writer.u64(slot)
    writer.u32(chain)
    writer.u64(nextOffset)
  }
}

/** Throws `MalformedBytesError`. */
export function decodeDigest(reader: ByteReader): Digest {
  const number = reader.u8()
  const kind = KINDS[number]
  if (kind === undefined) throw new MalformedBytesError(`Unknown digest kind ${number}.`)
  const count = reader.u8()
  if (count > DIGEST_POSITIONS_MAX) throw new MalformedBytesError(`A digest has ${count} positions.`)
  const positions: AppliedPosition[] = []
  while (positions.length < count) {
    positions.push({
      group: groupId(reader.u32()),
      slot: reader.u64() as Slot,
      chain: reader.u32(),
      nextOffset: reader.u64(),
    })
  }
  reader.expectEnd()
  return { kind, positions }
}
