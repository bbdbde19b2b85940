import { isMessage, type MessageTrace, type TraceEvent } from './event.ts'
import { messageKey } from './pair-messages.ts'

/** The shortest transit time that is shown for a message. */
export const FLIGHT_MS_MIN = 0.02

/** Maps the receive event of each message to its send event. */
type Flights = ReadonlyMap<TraceEvent, TraceEvent>

/** The sort is stable, so the events of one broker keep their order. */
export function byTime(events: TraceEvent[]): TraceEvent[] {
  return events.sort((a, b) => a.atMs - b.atMs)
}

/**
 * Puts the events of several brokers on one clock, on which no message arrives before it left. Their clocks must agree to
 * within `toleranceMs`. Maps each event to its corrected copy, in the order of the corrected times.
 */
export function align(events: readonly TraceEvent[], toleranceMs: number): Map<TraceEvent, TraceEvent> {
  const sorted = byTime([...events])
  const flights = flightsOf(sorted, toleranceMs)
  const brokers = [...new Set(sorted.map(({ broker }) => broker))]
  const shifts = clockShifts(brokers, flights)
  const lanes = brokers.map((broker) => ({
    waiting: sorted.filter((event) => event.broker === broker).reverse(),
    atMs: -Infinity,
  }))
  const aligned = new Map<TraceEvent, TraceEvent>()
  // Merge the brokers' events by time. If clock drift still puts an arrival before its sending, delay it and its broker's later events.
  while (aligned.size < sorted.length) {
    const heads = lanes.flatMap((lane) => {
      const event = lane.waiting.at(-1)
      if (event === undefined) return []
      const sent = flights.get(event)
      const arrivalMs = sent === undefined ? -Infinity : (aligned.get(sent)?.atMs ?? Infinity) + FLIGHT_MS_MIN
      const ownMs = Math.max(lane.atMs, event.atMs + shifts.get(event.broker)!)
      return { lane, ownMs, atMs: Math.max(ownMs, arrivalMs) }
    })
    const { lane, ownMs, atMs } = heads.reduce((first, head) => (head.atMs < first.atMs ? head : first))
    const event = lane.waiting.pop()!
    lane.atMs = atMs === Infinity ? ownMs : atMs
    aligned.set(event, { ...event, atMs: lane.atMs })
  }
  return aligned
}

/** Pairs receive events with send events. Skips a message whose sends and receipts differ in number, or whose times are implausible. */
function flightsOf(events: readonly TraceEvent[], toleranceMs: number): Flights {
  const ends = new Map<string, Record<MessageTrace['kind'], MessageTrace[]>>()
  for (const end of events.filter(isMessage)) {
    const key = messageKey(end)
    if (!ends.has(key)) ends.set(key, { sent: [], received: [] })
    ends.get(key)![end.kind].push(end)
  }
  const pairs = [...ends.values()]
    .filter(({ sent, received }) => sent.length === received.length)
    .flatMap(({ sent, received }) => received.map((arrival, index) => [arrival, sent[index]!] as const))
  return new Map(pairs.filter(([arrival, sent]) => arrival.atMs - sent.atMs >= -toleranceMs))
}

/** The smallest shift of each broker's clock such that no message arrives before it left (Bellman-Ford). Durations stay as measured. */
function clockShifts(brokers: readonly number[], flights: Flights): Map<number, number> {
  const shifts = new Map(brokers.map((broker) => [broker, 0]))
  for (let round = 1; round < brokers.length; round++) {
    for (const [arrival, sent] of flights) {
      const needed = sent.atMs + shifts.get(sent.broker)! - arrival.atMs
      if (needed > shifts.get(arrival.broker)!) shifts.set(arrival.broker, needed)
    }
  }
  return shifts
}
