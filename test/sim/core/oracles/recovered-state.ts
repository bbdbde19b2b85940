import { formatBallot, sameBallot, type Ballot } from '../../../../src/consensus/paxos/ballot.ts'
import type { RecoveredGroup } from '../../../../src/replication/storage/log-store.ts'
import type { BrokerId } from '../../../../src/base/ids.ts'
import type { ProtocolOracle } from './protocol-oracle.ts'
import { ShadowLog } from './shadow-log.ts'

function checkpointSlots({ state }: RecoveredGroup): readonly number[] {
  return [state.logStart, ...state.checkpoints].map(({ slot }) => slot)
}

export function isFound(found: RecoveredGroup, expected: ShadowLog): boolean {
  const { state } = found
  if (!sameBallot(state.promised, expected.promised) || !sameBallot(state.acceptedBallot, expected.accepted))
    return false
  if (expected.configuration !== undefined && state.configuration.number !== expected.configuration)
    return false
  if (lastSlotOf(found) !== expected.lastSlot) return false
  if (checkpointSlots(found).join() !== expected.checkpoints.join()) return false
  if (found.chainAtApplied !== expected.chainAt(found.applied.slot)) return false
  return [...found.tail, ...found.damaged].every(({ slot, chain }) => expected.chainAt(slot) === chain)
}

function lastSlotOf({ applied, tail, damaged }: RecoveredGroup): number {
  return applied.slot + tail.length + damaged.filter(({ slot }) => slot > applied.slot).length
}

/** Converts a recovered group into a shadow log. Applied slots are taken from the chosen log. */
export function shadowOf(found: RecoveredGroup, protocol: ProtocolOracle): ShadowLog {
  const { state, applied, tail } = found
  const shadow = new ShadowLog()
  shadow.promised = state.promised
  shadow.accepted = state.acceptedBallot
  for (let slot = 1; slot <= applied.slot; slot++) shadow.entries.push(protocol.chosen[slot]?.entry)
  shadow.entries.push(...tail)
  shadow.checkpoints = checkpointSlots(found)
  return shadow
}

export function describeRecovery(
  broker: BrokerId,
  found: RecoveredGroup,
  durable: ShadowLog,
  pendingCount: number,
): string {
  const shape = (promised: Ballot, accepted: Ballot, lastSlot: number): string =>
    `promised ${formatBallot(promised)}, accepted ${formatBallot(accepted)}, through ${lastSlot}`
  const { state } = found
  return (
    `broker ${broker} finds ${shape(state.promised, state.acceptedBallot, lastSlotOf(found))}; ` +
    `durable was ${shape(durable.promised, durable.accepted, durable.lastSlot)}, ${pendingCount} persists were in flight`
  )
}
