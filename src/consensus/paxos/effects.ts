import type { BrokerId, ReplicaId, Slot, StoreId } from '../../base/ids.ts'
import type { Ballot } from './ballot.ts'
import type { Message } from './messages.ts'
import type {
  Checkpoint,
  Configuration,
  DamagedEntry,
  Entry,
  EntryKind,
  MachineFacts,
  Role,
  StateRecord,
} from './state.ts'
import type { LinkView } from './link-view.ts'
import type { StoreStatus } from './may-vote.ts'

/** The core's only source of time and randomness. `nowMs` is monotonic; `random` is uniform in [0, 1). */
export interface Moment {
  readonly nowMs: number
  readonly random: number
}

/** A value to be chosen. The host picks `token` to match the resulting effect. */
export interface Proposal {
  readonly token: number
  readonly kind: EntryKind
  readonly recordCount: number
  readonly body: Uint8Array
  /** crc32 of the body. */
  readonly crc: number
}

/** The inputs of a replica. The host passes one at a time. */
export type PaxosEvent =
  | { readonly kind: 'tick' }
  | { readonly kind: 'message'; readonly from: BrokerId; readonly message: Message }
  /** All proposals of one event become one persist and one Accept. */
  | { readonly kind: 'propose'; readonly proposals: readonly Proposal[] }
  /** The persist with this id, and so every earlier one of this group, is durable. */
  | { readonly kind: 'persisted'; readonly id: number }
  /** The failure detector's view changed for some broker of this group. */
  | { readonly kind: 'links'; readonly links: LinkView }
  /** A peer has confirmed that this store lost no writes, or the store was fenced. No vote is cast before the first such event. */
  | { readonly kind: 'storeStatus'; readonly storeStatus: StoreStatus }
  /** The other voters' answers to one survey of a store in doubt. A survey must begin after the one before it has ended. */
  | { readonly kind: 'surveyed'; readonly answers: ReadonlyMap<BrokerId, VoteSummary> }
  | { readonly kind: 'readIndex'; readonly token: number }
  /** Another broker reports that the log is chosen up to `commit`. An idle replica that is behind pulls the rest. */
  | { readonly kind: 'commitHint'; readonly from: BrokerId; readonly commit: Slot }
  /** Asks the leader to step down, for example because its broker is draining. */
  | { readonly kind: 'resign' }
  /** Asks the leader to hand over to another voter (docs/explanation/protocol-leaders.md#leader-transfer). */
  | { readonly kind: 'transfer'; readonly token: number; readonly to: BrokerId }
  /** The store found these entries corrupt, or its journal has lost the newest `StateRecord` (ballots and configuration). */
  | { readonly kind: 'damaged'; readonly entries: readonly DamagedEntry[]; readonly isStateLost: boolean }
  /**
   * Requests a configuration with these voters (docs/explanation/protocol-leaders.md#reconfiguration). With `after`, the request is valid only in the
   * configuration of that number. It then starts a new one even if the voters stay the same, which invalidates earlier requests.
   */
  | {
      readonly kind: 'reconfigure'
      readonly token: number
      readonly voters: readonly ReplicaId[]
      readonly after?: number | undefined
    }
  /**
   * An unsafe recovery makes this replica the only voter of configuration `number`. `body` becomes the last DATA entry
   * of the old configuration. A replica that has reached `number`, or whose log is not intact, ignores it.
   */
  | { readonly kind: 'takeOver'; readonly number: number; readonly body?: Uint8Array | undefined }
  /** The first half of an unsafe recovery: treats the undecided local entries as chosen. `takeOver` then changes the voters. */
  | { readonly kind: 'chooseTail' }
  /**
   * Names the learners, possibly including this replica; at most LEARNERS_MAX. They are not replicated state, so the
   * host sends this after each start and each change. `since` is the configuration that the list refers to.
   */
  | {
      readonly kind: 'learners'
      readonly replicas: readonly ReplicaId[]
      readonly since?: number | undefined
    }
  /**
   * The state of the state machine right after the TRIM entry at `slot` (docs/explanation/protocol-leaders.md#trimming). The host should
   * report this for each TRIM entry. Skipping one only keeps the log longer.
   */
  | {
      readonly kind: 'checkpointed'
      readonly slot: Slot
      readonly machine: MachineFacts
      /** The state machine stores no records and decides itself when to checkpoint, so keep this one even if the log hardly grew. */
      readonly hasOnlyRows?: boolean
      readonly parts: readonly Uint8Array[]
    }
  /** The host has built a checkpoint by replaying the log up to an applied slot. The log may be trimmed to that checkpoint. */
  | { readonly kind: 'replayed'; readonly checkpoint: Checkpoint; readonly parts: readonly Uint8Array[] }

/** How far one replica has promised and accepted, including writes that are still pending. */
export interface VoteSummary {
  readonly store: StoreId
  readonly configuration: number
  readonly promised: Ballot
  readonly accepted: Ballot
  readonly lastSlot: Slot
  readonly commit: Slot
  readonly endsWithStopSign: boolean
}

/** One write of a persist. A `state` write, if there is one, comes first. */
export type Write =
  | { readonly kind: 'state'; readonly state: StateRecord }
  /** An entry at its slot; drops every entry above that slot. */
  | { readonly kind: 'entry'; readonly entry: Entry }
  /** Replaces a damaged entry with an intact copy, without truncating. Always alone in its persist. */
  | { readonly kind: 'repair'; readonly entry: Entry }
  /** One part of a checkpoint's data. It is alone in its persist, and precedes the `state` write that lists the checkpoint. */
  | RowsWrite

export interface RowsWrite {
  readonly kind: 'rows'
  readonly slot: Slot
  readonly part: number
  readonly bytes: Uint8Array
}

/** Why a proposal was rejected. After `transferring` or `reconfiguring`, it can be retried as soon as the next leader is known. */
export type RefusalReason =
  | 'not-leader'
  | 'not-enough-in-sync'
  | 'full'
  | 'transferring'
  | 'reconfiguring'
  | 'stopping'

/** `target-not-ready`: the target is out of sync, unreachable or draining, or its disk is stalled or nearly full. */
export type TransferRefusal = 'not-leader' | 'under-way' | 'target-not-ready'

/**
 * - `outdated`: the request names a configuration that is not the current one.
 * - `under-way`: a transfer or another reconfiguration is in progress.
 * - `learner-behind`: a new voter is not a learner, or lags by more than half of MaxLag.
 * - `not-enough-in-sync`: the old or the new voters lack a majority in sync.
 * - `invalid`: the voters are not one to seven distinct brokers and stores.
 */
export type ReconfigureRefusal =
  | 'not-leader'
  | 'outdated'
  | 'under-way'
  | 'learner-behind'
  | 'not-enough-in-sync'
  | 'invalid'

/** What the host must do, in order. docs/explanation/protocol.md#effects lists the host's duties, on which safety depends. */
export type Effect =
  /**
   * Write atomically, and sync. Ids count from 1 per group after each start. With these writes, the log is chosen up to `known`. The host
   * stores `known` with them, so that it need not be learned again after a restart.
   */
  | { readonly kind: 'persist'; readonly id: number; readonly writes: readonly Write[]; readonly known: Slot }
  | { readonly kind: 'send'; readonly to: BrokerId; readonly message: Message; readonly after: number }
  /** Chosen entries in slot order, without gaps. Each slot is applied once per start. */
  | { readonly kind: 'apply'; readonly entries: readonly Entry[] }
  /** The proposal is at this slot. It is chosen if the entry that is applied there has the current ballot as origin. */
  | { readonly kind: 'appended'; readonly token: number; readonly slot: Slot }
  /** The proposal was definitely not appended. */
  | { readonly kind: 'refused'; readonly token: number; readonly reason: RefusalReason }
  /** Everything up to `slot` was chosen before the read arrived; answer when it is applied. */
  | { readonly kind: 'readReady'; readonly token: number; readonly slot: Slot }
  | { readonly kind: 'readRefused'; readonly token: number }
  /** Proposals are rejected until the transfer ends, for at most `transferMs`. */
  | { readonly kind: 'transferStarted'; readonly token: number }
  | { readonly kind: 'transferRefused'; readonly token: number; readonly reason: TransferRefusal }
  /**
   * The requested voters are in force. If a leader without the stop-sign takes over, the request may get no response at
   * all, so the host needs a timeout.
   */
  | { readonly kind: 'reconfigured'; readonly token: number; readonly number: number }
  /** The reconfiguration request was rejected, and has no effect. */
  | { readonly kind: 'reconfigureRefused'; readonly token: number; readonly reason: ReconfigureRefusal }
  /** A configuration was activated. The replica may now need the links of different brokers. */
  | { readonly kind: 'configured'; readonly configuration: Configuration }
  /**
   * Read chosen entries from `fromSlot` to at most `commit`, and send them as a SyncChunk. Wait until the persist
   * `after` is durable: before that, the store may still hold unchosen entries in these slots.
   */
  | {
      readonly kind: 'serve'
      readonly to: BrokerId
      readonly fromSlot: Slot
      readonly commit: Slot
      readonly after: number
    }
  /** Read this entry from the store and send it as a RepairResponse, if its origin and chain value match. */
  | {
      readonly kind: 'serveRepair'
      readonly to: BrokerId
      readonly slot: Slot
      readonly origin: Ballot
      readonly chain: number
    }
  /** Like `serve`, but sends one part of a checkpoint as a SyncReset. A checkpoint without parts needs one empty message. */
  | {
      readonly kind: 'serveReset'
      readonly to: BrokerId
      readonly checkpoint: Checkpoint
      readonly part: number
      readonly after: number
    }
  /** Restore the state machine from this checkpoint. Applying continues at its slot. */
  | { readonly kind: 'reset'; readonly checkpoint: Checkpoint; readonly parts: readonly Uint8Array[] }
  | {
      readonly kind: 'role'
      readonly role: Role
      readonly ballot: Ballot
      readonly leader: BrokerId | undefined
    }
