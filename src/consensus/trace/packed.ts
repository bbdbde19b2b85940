import type { MessageKind } from '../paxos/messages.ts'
import type { Role } from '../paxos/state.ts'
import type { TraceEvent } from './event.ts'

/** How many numbers encode one trace event. Brokers exchange events in this form, so only append to the lists below. */
export const EVENT_NUMBERS = 6

const KINDS = ['sent', 'received', 'syncing', 'synced', 'role', 'chosen'] as const
export const ROLES = ['follower', 'candidate', 'leader', 'retired'] as const satisfies Role[]
export const TRACED_MESSAGES = [
  'preVote',
  'preVoteGranted',
  'preVoteRejected',
  'prepare',
  'promise',
  'prepareRequest',
  'acceptSync',
  'accept',
  'accepted',
  'nack',
  'learn',
  'syncRequired',
  'syncRequest',
  'syncChunk',
  'syncReset',
  'resign',
  'transferNow',
  'repairRequest',
  'repairResponse',
  'repairTrimmed',
] as const satisfies MessageKind[]

const BROKERS = 2 ** 16
const NAMES = 2 ** 5
const SLOTS = 2 ** 24

/**
 * The numbers are: the time, the last slot, the commit index or the id of a write, the ballot's configuration, its round
 * and broker, and one number for the count of slots, the peer, the message or role, and the kind.
 */
export function pack(event: TraceEvent): number[] {
  const [config = 0, round = 0, owner = 0] = 'ballot' in event ? event.ballot.split('.').map(Number) : []
  const lastSlot = 'lastSlot' in event ? event.lastSlot : 0
  const count = 'firstSlot' in event ? Math.min(lastSlot + 1 - event.firstSlot, SLOTS - 1) : 0
  const detail = 'commit' in event ? event.commit : 'id' in event ? event.id : 0
  const peer = 'peer' in event ? event.peer : 0
  const name =
    'message' in event
      ? indexIn(TRACED_MESSAGES, event.message)
      : 'role' in event
        ? indexIn(ROLES, event.role)
        : 0
  const code = ((count * BROKERS + peer) * NAMES + name) * NAMES + indexIn(KINDS, event.kind)
  return [event.atMs, lastSlot, detail, config, round * BROKERS + owner, code]
}

/** Decodes packed trace events, adding `shiftMs` to each time. Skips events that only a newer version knows. */
export function unpack(numbers: readonly number[], broker: number, shiftMs: number): TraceEvent[] {
  const events: TraceEvent[] = []
  for (let at = 0; at < numbers.length; at += EVENT_NUMBERS) {
    const event = unpackOne(numbers.slice(at, at + EVENT_NUMBERS), broker, shiftMs)
    if (event !== undefined) events.push(event)
  }
  return events
}

function unpackOne(numbers: readonly number[], broker: number, shiftMs: number): TraceEvent | undefined {
  const [time = 0, lastSlot = 0, detail = 0, config = 0, attempt = 0, code = 0] = numbers
  const atMs = time + shiftMs
  const kind = KINDS[code % NAMES]
  const name = Math.floor(code / NAMES) % NAMES
  const peer = Math.floor(code / NAMES ** 2) % BROKERS
  const firstSlot = lastSlot + 1 - Math.floor(code / NAMES ** 2 / BROKERS)
  const ballot = attempt === 0 ? '0' : `${config}.${Math.floor(attempt / BROKERS)}.${attempt % BROKERS}`
  switch (kind) {
    case 'sent':
    case 'received': {
      const message = TRACED_MESSAGES[name]
      return message && { kind, atMs, broker, peer, message, ballot, firstSlot, lastSlot, commit: detail }
    }
    case 'syncing':
      return { kind, atMs, broker, id: detail, ballot, firstSlot, lastSlot }
    case 'synced':
      return { kind, atMs, broker, id: detail }
    case 'role':
      return ROLES[name] && { kind, atMs, broker, role: ROLES[name], ballot }
    case 'chosen':
      return { kind, atMs, broker, ballot, firstSlot, lastSlot }
    default:
      return undefined
  }
}

function indexIn(names: readonly string[], name: string): number {
  return names.indexOf(name)
}
