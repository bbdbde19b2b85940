import { isMessage, type MessageTrace, type TraceEvent } from './event.ts'

/** One message. It has no `received` if it was lost, and no `sent` if its sender's events are gone. */
export type MessagePair =
  | { readonly sent: MessageTrace; received?: MessageTrace }
  | { readonly sent?: undefined; readonly received: MessageTrace }

/** A key that is equal for the send and receive events of a message, and for its retransmissions. */
export function messageKey(end: MessageTrace): string {
  const [from, to] = end.kind === 'sent' ? [end.broker, end.peer] : [end.peer, end.broker]
  return [from, to, end.message, end.ballot, end.firstSlot, end.lastSlot, end.commit].join()
}

/**
 * Pairs the send and receive events of each message. `events` are in time order. If a message was sent several times, an arrival belongs to
 * the latest copy, because a replica repeats a message when the earlier copy seems lost.
 */
export function pairMessages(events: readonly TraceEvent[]): MessagePair[] {
  const pairs: MessagePair[] = []
  const underWay = new Map<string, { sent: MessageTrace; received?: MessageTrace }[]>()
  for (const event of events) {
    if (!isMessage(event)) continue
    const key = messageKey(event)
    const copies = underWay.get(key) ?? []
    if (event.kind === 'sent') {
      const pair = { sent: event }
      pairs.push(pair)
      underWay.set(key, [...copies, pair])
    } else if (copies.length > 0) copies.pop()!.received = event
    else pairs.push({ received: event })
  }
  return pairs
}
