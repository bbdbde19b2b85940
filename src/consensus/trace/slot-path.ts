import { isMessage, type MessageTrace, type TraceEvent } from './event.ts'
import { messageKey } from './pair-messages.ts'

/** The events that took one slot from its proposal to being chosen everywhere. `events` are in the order of time. */
export function slotPath(events: readonly TraceEvent[], slot: number): TraceEvent[] {
  const covering = events.filter(
    (event) => 'firstSlot' in event && event.firstSlot <= slot && slot <= event.lastSlot,
  )
  const offers = covering
    .filter(isMessage)
    .filter(({ message, commit }) => message === 'accept' && commit < slot)
  const ballot = offers.at(-1)?.ballot
  const accepts = firstOfEach(offers.filter((end) => end.ballot === ballot))
  const writes = covering.filter((event) => event.kind === 'syncing' && event.ballot === '0')
  const messages = events.filter(isMessage).filter((end) => end.ballot === ballot)
  const responses = messages.filter(
    (end) =>
      end.message === 'accepted' &&
      accepts.some((accept) => accept.lastSlot === end.lastSlot && receiverOf(accept) === senderOf(end)),
  )
  const chosen = covering.filter((event) => event.kind === 'chosen')
  // Find the message that first reported the slot as chosen to each broker. It is shown only if it is a Learn, because an Accept that
  // carries the commit index belongs to the trace of a later slot.
  const news = firstOfEach(messages.filter((end) => end.kind === 'received' && end.commit >= slot))
  const learns = new Set(
    news
      .filter(
        (end) =>
          end.message === 'learn' && chosen.some((one) => one.broker === end.broker && one.atMs >= end.atMs),
      )
      .map(messageKey),
  )
  const kept = new Set([
    ...accepts,
    ...writes,
    ...firstOfEach(responses),
    ...chosen,
    ...firstOfEach(messages.filter((end) => end.message === 'learn' && learns.has(messageKey(end)))),
  ])
  const isEndOfWrite = (event: TraceEvent) =>
    event.kind === 'synced' &&
    writes.some((write) => 'id' in write && write.id === event.id && write.broker === event.broker)
  return events.filter((event) => kept.has(event) || isEndOfWrite(event))
}

function senderOf(end: MessageTrace): number {
  return end.kind === 'sent' ? end.broker : end.peer
}

export function receiverOf(end: MessageTrace): number {
  return end.kind === 'sent' ? end.peer : end.broker
}

/** Keeps only the first event for each pair of broker and peer. */
function firstOfEach(ends: readonly MessageTrace[]): MessageTrace[] {
  return ends.filter(
    (end) => end === ends.find(({ broker, peer }) => broker === end.broker && peer === end.peer),
  )
}
