import { byTime, FLIGHT_MS_MIN } from './align.ts'
import { isMessage, type MessageTrace, type TraceEvent } from './event.ts'
import { messageKey, pairMessages } from './pair-messages.ts'

/** The transit time assumed for a message whose send or receive event is missing, if no other message gives a measurement. */
const FLIGHT_MS_GUESS = 0.5

/** Infers or drops events, so that each message has a send and a receive, and each write a start and an end. Call `align` first. */
export function complete(events: readonly TraceEvent[]): TraceEvent[] {
  const ends = wholeMessages(events)
  const kept = events.filter((event) => (isMessage(event) ? ends.has(event) : isWhole(event, events)))
  return byTime([...kept, ...[...ends].filter((end) => end.isInferred)])
}

/**
 * The send and receive events of all messages that have both. A missing send is inferred. A missing receive is inferred if the receiver's
 * events are gone but it sent something afterwards. Other sends are dropped: the message may be lost, or just untraced.
 */
function wholeMessages(events: readonly TraceEvent[]): Set<MessageTrace> {
  const pairs = pairMessages(events)
  const traced = new Set(events.map(({ broker }) => broker))
  const flights = pairs.flatMap(({ sent, received }) => (sent && received ? received.atMs - sent.atMs : []))
  const flightMs = flights.length > 0 ? Math.min(...flights) : FLIGHT_MS_GUESS
  const ends = new Set<MessageTrace>()
  for (const { sent, received } of pairs) {
    if (received !== undefined) {
      ends
        .add(sent ?? otherEnd(received, firstArrivalMs(received, events) - Math.max(flightMs, FLIGHT_MS_MIN)))
        .add(received)
    } else if (sent !== undefined && !traced.has(sent.peer)) {
      const nextMs = events
        .filter(isMessage)
        .filter((end) => end.kind === 'received' && end.peer === sent.peer)
        .map((end) => firstArrivalMs(end, events))
        .find((atMs) => atMs > sent.atMs)
      if (nextMs !== undefined)
        ends.add(sent).add(otherEnd(sent, sent.atMs + Math.min(flightMs, (nextMs - sent.atMs) / 2)))
    }
  }
  return ends
}

/** When a broadcast message reached its first receiver. All copies left at once, so they were all sent before this time. */
function firstArrivalMs(received: MessageTrace, events: readonly TraceEvent[]): number {
  const copies = events
    .filter(isMessage)
    .filter((end) => messageKey({ ...end, broker: received.broker }) === messageKey(received))
  const isRepeated = new Set(copies.map(({ broker }) => broker)).size < copies.length
  return isRepeated ? received.atMs : copies[0]!.atMs
}

function otherEnd(end: MessageTrace, atMs: number): MessageTrace {
  const kind = end.kind === 'sent' ? 'received' : 'sent'
  return { ...end, kind, atMs, broker: end.peer, peer: end.broker, isInferred: true }
}

function isWhole(event: TraceEvent, events: readonly TraceEvent[]): boolean {
  if (!('id' in event)) return true
  return events.some(
    (other) =>
      'id' in other && other.id === event.id && other.broker === event.broker && other.kind !== event.kind,
  )
}
