import type { AppliedPosition } from '../digest.ts'
import type { BrokerId, GroupId, Slot } from '../../base/ids.ts'

/** Two replicas of a group disagree about a chosen slot. */
export interface Difference {
  readonly group: GroupId
  readonly slot: Slot
  /** The offset is known only for the replica's current position. */
  readonly own: { readonly chain: number; readonly nextOffset: number | undefined }
  readonly theirs: AppliedPosition
  readonly broker: BrokerId
}

/** Both positions must be at the same slot of the same group. */
export function isSamePosition(a: AppliedPosition, b: AppliedPosition): boolean {
  return a.chain === b.chain && a.nextOffset === b.nextOffset
}

export function describeDifference({ group, slot, own, theirs, broker }: Difference): string {
  const rule = own.chain === theirs.chain ? 'I7' : 'I4'
  return `${rule}: group ${group} at slot ${slot} is ${describePosition(own)} here and ${describePosition(theirs)} at broker ${broker}.`
}

function describePosition({ chain, nextOffset }: Difference['own']): string {
  const end = nextOffset === undefined ? '' : ` up to offset ${nextOffset}`
  return `chain ${chain.toString(16).padStart(8, '0')}${end}`
}
