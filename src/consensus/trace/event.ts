import type { MessageKind } from '../paxos/messages.ts'
import type { Role } from '../paxos/state.ts'

/** Something that one replica of a Paxos group did or noticed. It never contains the contents of a record. */
export type TraceEvent = MessageTrace | SyncTrace | RoleTrace | ChosenTrace | LivenessTrace

interface Occurrence {
  readonly atMs: number
  /** The broker at which the event happened. */
  readonly broker: number
}

/** The slots `firstSlot` to `lastSlot`, or none if `firstSlot` is the higher one. */
interface Slots {
  readonly firstSlot: number
  readonly lastSlot: number
}

/**
 * The sending or the receipt of a message. The slots are those whose entries it carries. If it carries none, `lastSlot` is the slot that it
 * reports, such as the end of the sender's log.
 */
export interface MessageTrace extends Occurrence, Slots {
  readonly kind: 'sent' | 'received'
  /** The broker at the other end. */
  readonly peer: number
  readonly message: MessageKind
  /** Such as '1.4.1', or '0' if the message has none. A rejection has the ballot that its sender has promised. */
  readonly ballot: string
  /** The sender knows that the log is chosen up to this slot. 0 if the message does not say. */
  readonly commit: number
  /** This event was not recorded, but inferred from the event at the message's other end. Its time is a guess. */
  readonly isInferred?: boolean
}

/** A write was handed to the disk, or has become durable. Both ends of a write have the same `id`. */
export type SyncTrace =
  | (Occurrence &
      Slots & {
        readonly kind: 'syncing'
        readonly id: number
        /** The promised ballot if the write includes the replica's state, otherwise '0'. */
        readonly ballot: string
      })
  | (Occurrence & { readonly kind: 'synced'; readonly id: number })

/** A change of role. The broker in `ballot` is the candidate or the leader; a follower with ballot '0' knows of neither. */
export interface RoleTrace extends Occurrence {
  readonly kind: 'role'
  readonly role: Role
  readonly ballot: string
}

/** The replica has learned that these slots are chosen. `ballot` is the one in which the last of them was proposed. */
export interface ChosenTrace extends Occurrence, Slots {
  readonly kind: 'chosen'
  readonly ballot: string
}

export function isMessage(event: TraceEvent): event is MessageTrace {
  return event.kind === 'sent' || event.kind === 'received'
}

/** The broker stopped or came back. The core does not know this, so its host adds these events. */
export interface LivenessTrace extends Occurrence {
  readonly kind: 'down' | 'up'
}

/** The events of all replicas that belong to one slot, election or catch-up, in chronological order. */
export interface Episode {
  /** A `slot` episode follows one slot from proposal to commit. */
  readonly kind: 'slot' | 'election' | 'catch-up'
  readonly ballot: string
  /** The slot that a `slot` episode follows, or the first slot that a catch-up fetched. */
  readonly slot?: number
  /** The broker that caught up. */
  readonly replica?: number
  readonly events: readonly TraceEvent[]
}
