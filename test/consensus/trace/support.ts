import assert from 'node:assert/strict'
import { isMessage, type TraceEvent } from '../../../src/consensus/trace/event.ts'
import { pairMessages } from '../../../src/consensus/trace/pair-messages.ts'

/** One line per message, such as '1>2 prepare', in the order of sending. */
export function arrowsOf(events: readonly TraceEvent[]): string[] {
  return events
    .filter(isMessage)
    .flatMap((end) => (end.kind === 'sent' ? `${end.broker}>${end.peer} ${end.message}` : []))
}

export function assertInOrder(lines: readonly string[], expected: readonly string[]): void {
  let at = -1
  for (const line of expected) {
    at = lines.indexOf(line, at + 1)
    assert.ok(at >= 0, `'${line}' is missing or out of order in: ${lines.join(', ')}`)
  }
}

/** Time never goes back, and each message has both ends. */
export function assertCausal(events: readonly TraceEvent[]): void {
  for (const [at, event] of events.entries()) assert.ok(event.atMs >= (events[at - 1]?.atMs ?? -Infinity))
  for (const pair of pairMessages(events)) assert.ok(pair.sent && pair.received, JSON.stringify(pair))
}
