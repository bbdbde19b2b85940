import type { Slot } from '../../base/ids.ts'
import { compareBallots, type Ballot } from './ballot.ts'
import type { Checksum, Entry, EntryKind } from './state.ts'

/** The chain value before slot 1. */
export const FIRST_CHAIN = 0

/** The fields of an entry that its chain value covers. */
export interface ChainedFields {
  readonly slot: Slot
  readonly origin: Ballot
  readonly kind: EntryKind
  readonly recordCount: number
  readonly crc: number
}

const scratch = new Uint8Array(31)
const view = new DataView(scratch.buffer)

/** crc32 over (chain before, slot, origin, kind, recordCount, crc of the body), big-endian, 31 bytes (docs/explanation/protocol.md#ballots). */
export function chainOf(chainBefore: number, facts: ChainedFields, checksum: Checksum): number {
  view.setUint32(0, chainBefore)
  view.setUint32(4, Math.floor(facts.slot / 2 ** 32))
  view.setUint32(8, facts.slot >>> 0)
  view.setUint32(12, facts.origin.config)
  view.setUint32(16, facts.origin.round)
  view.setUint16(20, facts.origin.broker)
  view.setUint8(22, facts.kind)
  view.setUint32(23, facts.recordCount)
  view.setUint32(27, facts.crc)
  return checksum(scratch, 0)
}

export function chainEntry(
  chainBefore: number,
  facts: ChainedFields,
  body: Uint8Array,
  checksum: Checksum,
): Entry {
  const { slot, origin, kind, recordCount, crc } = facts
  return { slot, origin, kind, recordCount, crc, body, chain: chainOf(chainBefore, facts, checksum) }
}

/** Whether `entry` may follow `before`: the chain matches, and the origin does not decrease (I8). */
export function continues(before: Entry, entry: Entry, checksum: Checksum): boolean {
  return (
    entry.slot === before.slot + 1 &&
    compareBallots(before.origin, entry.origin) <= 0 &&
    chainOf(before.chain, entry, checksum) === entry.chain
  )
}
