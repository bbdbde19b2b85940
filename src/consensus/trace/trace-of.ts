import { formatBallot, NO_BALLOT, type Ballot } from '../paxos/ballot.ts'
import type { Effect, PaxosEvent, Write } from '../paxos/effects.ts'
import type { Message } from '../paxos/messages.ts'
import type { Entry } from '../paxos/state.ts'
import type { MessageTrace, TraceEvent } from './event.ts'

/**
 * The trace event for one input or effect of the core at `broker`, if it has one. The host passes an input when it
 * steps the core, and an effect when it carries it out. So it passes a `send` only when the message really leaves.
 */
export function traceOf(step: PaxosEvent | Effect, broker: number, atMs: number): TraceEvent | undefined {
  switch (step.kind) {
    case 'message':
      return messageTrace({ kind: 'received', atMs, broker, peer: step.from }, step.message)
    case 'send':
      return messageTrace({ kind: 'sent', atMs, broker, peer: step.to }, step.message)
    case 'persist': {
      const ballot = formatBallot(promisedIn(step.writes))
      const entries = step.writes.flatMap((write) => ('entry' in write ? [write.entry] : []))
      return { kind: 'syncing', atMs, broker, id: step.id, ballot, ...slotsOf(entries, 0) }
    }
    case 'persisted':
      return { kind: 'synced', atMs, broker, id: step.id }
    case 'role':
      return { kind: 'role', atMs, broker, role: step.role, ballot: formatBallot(step.ballot) }
    case 'apply': {
      const ballot = formatBallot(step.entries.at(-1)?.origin ?? NO_BALLOT)
      return { kind: 'chosen', atMs, broker, ballot, ...slotsOf(step.entries, 0) }
    }
    default:
      return undefined
  }
}

function messageTrace(
  { kind, atMs, broker, peer }: Pick<MessageTrace, 'kind' | 'atMs' | 'broker' | 'peer'>,
  message: Message,
): MessageTrace {
  const { firstSlot, lastSlot } = slotsOf(entriesIn(message), reportedSlot(message))
  const ballot = formatBallot(ballotIn(message))
  const commit = 'commit' in message ? message.commit : 0
  return { kind, atMs, broker, peer, message: message.kind, ballot, firstSlot, lastSlot, commit }
}

function slotsOf(entries: readonly Entry[], otherwise: number) {
  return { firstSlot: entries[0]?.slot ?? otherwise + 1, lastSlot: entries.at(-1)?.slot ?? otherwise }
}

function promisedIn([first]: readonly Write[]): Ballot {
  return first?.kind === 'state' ? first.state.promised : NO_BALLOT
}

function ballotIn(message: Message): Ballot {
  if ('ballot' in message) return message.ballot
  return 'promised' in message ? message.promised : NO_BALLOT
}

function entriesIn(message: Message): readonly Entry[] {
  if ('entries' in message) return message.entries
  if ('suffix' in message) return message.suffix
  return 'entry' in message ? [message.entry] : []
}

function reportedSlot(message: Message): number {
  if ('lastSlot' in message) return message.lastSlot
  if ('base' in message) return message.base
  if ('previous' in message) return message.previous
  if ('fromSlot' in message) return message.fromSlot - 1
  if ('checkpoint' in message) return message.checkpoint.slot - 1
  return 'slot' in message ? message.slot : 0
}
