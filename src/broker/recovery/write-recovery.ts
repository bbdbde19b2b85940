import { crc32 } from 'node:zlib'
import {
  CONTROLLER_GROUP,
  slot,
  type GroupId,
  type Replica as ReplicaId,
  type Slot,
} from '../../types/ids.ts'
import { invariant } from '../../types/invariant.ts'
import { encodeCommand } from '../../controller/metadata/command-codec.ts'
import { RECOVERED_GROUPS_MAX, type CommandOf } from '../../controller/metadata/commands.ts'
import { firstBallotBelow, type Ballot } from '../../paxos/ballot.ts'
import type { Write } from '../../paxos/effects.ts'
import { chainEntry } from '../../paxos/entry.ts'
import { ENTRY_KIND, type Entry, type EntryKind } from '../../paxos/state.ts'
import { encodeStopSign } from '../../paxos/membership/stop-sign.ts'
import type { LogStore, RecoveredGroup } from '../../storage/log-store.ts'

/** The audit record in the metadata. */
export interface RecoveryNote {
  readonly requestId: string
  readonly atMs: number
  readonly text: string
}

/**
 * The new configuration skips this many numbers. That puts it above any that the lost voters may have started, and
 * shows in the log that no leader created it.
 */
const NUMBERS_SKIPPED = 1_000

/** Durably appends to each group its command, if it has one, and a configuration with this replica as the only voter. */
export async function writeRecovery(
  store: LogStore,
  self: ReplicaId,
  lost: readonly RecoveredGroup[],
  note: RecoveryNote,
  commands: ReadonlyMap<GroupId, Uint8Array>,
): Promise<void> {
  // Write the metadata first, so that no partition is recovered without an audit record.
  const ordered = lost.toSorted((a, b) => a.group - b.group)
  invariant(ordered[0]?.group === CONTROLLER_GROUP, 'A recovery includes the metadata group.')
  for (const found of ordered) {
    const isMetadata = found.group === CONTROLLER_GROUP
    const bodies: Uint8Array[] = isMetadata ? recordsOf(self, ordered, note).map(encodeCommand) : []
    const command = commands.get(found.group)
    if (command !== undefined) bodies.push(command)
    await new Promise<void>((onDurable) =>
      store.append({ group: found.group, writes: soleVoterWrites(found, self, bodies), onDurable }),
    )
  }
}

/** The last stored slot of a group. Its state record may be much older. */
export function lastHeld({ tail, applied, state }: RecoveredGroup): Slot {
  const last = tail.at(-1)?.slot ?? applied.slot
  invariant(last >= state.lastSlot, 'The stored log reaches at least as far as the state record says.')
  return last
}

function numberAfter({ state }: RecoveredGroup): number {
  return state.configuration.number + NUMBERS_SKIPPED
}

function recordsOf(
  { broker, store }: ReplicaId,
  lost: readonly RecoveredGroup[],
  { requestId, atMs, text }: RecoveryNote,
): CommandOf<'recoverUnsafely'>[] {
  const groups = lost
    .filter(({ group }) => group !== CONTROLLER_GROUP)
    .map((found) => ({ group: found.group, configuration: numberAfter(found) }))
  const commands: CommandOf<'recoverUnsafely'>[] = []
  for (let at = 0; at === 0 || at < groups.length; at += RECOVERED_GROUPS_MAX)
    commands.push({
      kind: 'recoverUnsafely',
      requestId,
      broker,
      store,
      groups: groups.slice(at, at + RECOVERED_GROUPS_MAX),
      groupCount: groups.length,
      note: text,
      isLast: at + RECOVERED_GROUPS_MAX >= groups.length,
      atMs,
    })
  return commands
}

/** Appends `bodies` and a stop-sign. All earlier entries count as chosen, since no voter is left to disagree. */
function soleVoterWrites(found: RecoveredGroup, self: ReplicaId, bodies: readonly Uint8Array[]): Write[] {
  const { state } = found
  const number = numberAfter(found)
  const origin: Ballot = { config: number - 1, round: 1, broker: self.broker }
  const entries: Entry[] = []
  const lastSlot = lastHeld(found)
  let last = { slot: lastSlot, chain: found.tail.at(-1)?.chain ?? found.chainAtApplied }
  const append = (kind: EntryKind, body: Uint8Array) => {
    const facts = { slot: slot(last.slot + 1), origin, kind, recordCount: 0, crc: crc32(body) }
    last = chainEntry(last.chain, facts, body, (data, seed) => crc32(data, seed))
    entries.push(last as Entry)
  }
  for (const body of bodies) append(ENTRY_KIND.DATA, body)
  append(ENTRY_KIND.STOPSIGN, encodeStopSign({ number, voters: [self] }))
  const below = firstBallotBelow(number)
  const configuration = { number, voters: [self], learners: [], fromSlot: last.slot }
  // The state record truncates the log at `lastSlot`, so it comes first. All these writes are atomic.
  const after = { ...state, promised: below, acceptedBallot: below, configuration, lastSlot }
  return [{ kind: 'state', state: after }, ...entries.map((entry) => ({ kind: 'entry', entry }) as const)]
}
