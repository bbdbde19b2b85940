import type { MessageTrace } from '../../src/consensus/trace/event.ts'
import { pairMessages } from '../../src/consensus/trace/pair-messages.ts'
import type { Annotated, DiagramEvent } from './events.ts'
import { phasesOf, type Phase } from './phases.ts'
import { withoutRoutine } from './routine.ts'
import { chosenWords, messageWords, shortEntries, syncSentence, type Words } from './words.ts'

export interface Span {
  readonly fromMs: number
  readonly toMs: number
}

export interface LaneSpan extends Span {
  readonly broker: number
}

export interface Arrow extends Span, Words {
  readonly kind: 'arrow'
  readonly from: number
  readonly to: number
  readonly message: MessageTrace['message']
  readonly isLost: boolean
}

/** A write on its way to the disk. */
export interface Sync extends LaneSpan, Words {
  readonly kind: 'sync'
}

/** A marker for an instantaneous event, so `fromMs` equals `toMs`. */
export interface Mark extends Span, Words {
  readonly kind: 'milestone' | 'down' | 'up' | 'note'
  readonly broker: number | undefined
}

export type Item = Arrow | Sync | Mark

/** What a diagram shows, without any geometry. */
export interface Scene extends Span {
  readonly brokers: readonly number[]
  /** The messages, disk writes and event markers, sorted by end time. */
  readonly items: readonly Item[]
  readonly leads: readonly LaneSpan[]
  readonly outages: readonly LaneSpan[]
  readonly phases: readonly Phase[]
  /** The periods in which a network split separates `broker` from the next broker in the diagram. Only simulations have them. */
  readonly splits?: readonly LaneSpan[]
  /** The time that is labelled 0. By default, the first item's. */
  readonly originMs?: number | undefined
}

const FROM_LEADER = new Set(['accept', 'acceptSync', 'learn', 'syncRequired', 'transferNow'])
const ORDER = { sync: 0, arrow: 1, milestone: 2, note: 3, down: 3, up: 3 }

/** Builds the diagram's contents from a trace sorted by time. Events before `fromMs` only show which brokers lead or are down. */
export function sceneOf(
  brokers: readonly number[],
  trace: readonly DiagramEvent[],
  fromMs = trace[0]?.atMs ?? 0,
): Scene {
  const leads = brokers.flatMap((broker) => leadsOf(broker, trace))
  const outages = brokers.flatMap((broker) => outagesOf(broker, trace))
  const events = withoutRoutine(trace, (broker, atMs) => covers(outages, broker, atMs))
  const shown = events.filter((event) => event.atMs >= fromMs)
  const items = [...arrowsOf(events, outages), ...syncsOf(events), ...marksOf(shown, leads)]
    .filter((item) => item.fromMs >= fromMs && lanesOf(item).every((broker) => brokers.includes(broker)))
    .sort((a, b) => a.toMs - b.toMs || ORDER[a.kind] - ORDER[b.kind])
  const toMs = items.at(-1)?.toMs ?? fromMs
  const phases = phasesOf(shown, leads, toMs)
  const visible = (span: LaneSpan): boolean => span.toMs > fromMs
  return {
    brokers,
    fromMs,
    toMs,
    items,
    leads: leads.filter(visible),
    outages: outages.filter(visible),
    phases,
  }
}

function lanesOf(item: Item): number[] {
  if (item.kind === 'arrow') return [item.from, item.to]
  return item.broker === undefined ? [] : [item.broker]
}

function covers(spans: readonly LaneSpan[], broker: number, atMs: number): boolean {
  return spans.some((span) => span.broker === broker && span.fromMs <= atMs && atMs <= span.toMs)
}

/** The periods in which a broker is in some state. `change` returns true if an event begins the state, and false if it ends it. */
function spansOf(
  broker: number,
  events: readonly DiagramEvent[],
  fromMs: number | undefined,
  change: (event: DiagramEvent) => boolean | undefined,
): LaneSpan[] {
  const spans: LaneSpan[] = []
  for (const event of events) {
    const holds = event.broker === broker ? change(event) : undefined
    if (holds === true) fromMs ??= event.atMs
    if (holds !== false || fromMs === undefined) continue
    spans.push({ broker, fromMs, toMs: event.atMs })
    fromMs = undefined
  }
  return fromMs === undefined ? spans : [...spans, { broker, fromMs, toMs: Infinity }]
}

function leadsOf(broker: number, events: readonly DiagramEvent[]): LaneSpan[] {
  // A trace can begin after the election. Then only its messages show that a broker leads.
  const first = events.find((event) =>
    event.kind === 'sent' || event.kind === 'received'
      ? FROM_LEADER.has(event.message) && (event.kind === 'sent' ? event.broker : event.peer) === broker
      : event.broker === broker && (event.kind === 'role' || event.kind === 'down'),
  )
  const ledBefore = first?.kind === 'sent' || first?.kind === 'received'
  return spansOf(broker, events, ledBefore ? -Infinity : undefined, (event) => {
    if (event.kind === 'role') return event.role === 'leader'
    return event.kind === 'down' ? false : undefined
  })
}

function outagesOf(broker: number, events: readonly DiagramEvent[]): LaneSpan[] {
  const first = events.find(
    (event) => event.broker === broker && (event.kind === 'up' || event.kind === 'down'),
  )
  return spansOf(broker, events, first?.kind === 'up' ? -Infinity : undefined, ({ kind }) =>
    kind === 'down' || kind === 'up' ? kind === 'down' : undefined,
  )
}

function arrowsOf(events: readonly DiagramEvent[], outages: readonly LaneSpan[]): Arrow[] {
  const traced = events.filter((event) => event.kind !== 'note')
  const pairs = pairMessages(traced)
  const delays = pairs.flatMap(({ sent, received }) => (sent && received ? [received.atMs - sent.atMs] : []))
  const usualMs = Math.max(0, delays.sort((a, b) => a - b)[delays.length >> 1] ?? 1)
  const lastSeenMs = new Map(
    traced.filter(({ kind }) => kind !== 'down' && kind !== 'up').map((event) => [event.broker, event.atMs]),
  )
  return pairs.flatMap(({ sent, received }): Arrow[] => {
    const end: Annotated<MessageTrace> = sent ?? received
    const [from, to] = sent ? [end.broker, end.peer] : [end.peer, end.broker]
    const fromMs = sent?.atMs ?? end.atMs - usualMs
    // The clocks of two brokers differ a little, but an arrow must not point into the past.
    const toMs = Math.max(fromMs, received?.atMs ?? fromMs + usualMs)
    // A message counts as lost only if its receiver was down or has later events. Otherwise the trace may just be incomplete.
    const isMissed = covers(outages, to, toMs) || (lastSeenMs.get(to) ?? -Infinity) > toMs
    const isLost = !received && (end.isLost ?? isMissed)
    return [
      {
        kind: 'arrow',
        from,
        to,
        fromMs,
        toMs,
        message: end.message,
        isLost,
        ...messageWords(end, from, to, isLost),
      },
    ]
  })
}

function syncsOf(events: readonly DiagramEvent[]): Sync[] {
  const promised = new Map<number, string>()
  return events.flatMap((write, index): Sync[] => {
    if (write.kind !== 'syncing') return []
    const { broker, atMs, ballot } = write
    // A replica writes its state twice per ballot: first the promise, then the leader's log.
    const isPromise = ballot !== '0' && promised.get(broker) !== ballot && write.firstSlot > write.lastSlot
    if (ballot !== '0') promised.set(broker, ballot)
    const end = events.find(
      (event, at) =>
        at > index &&
        event.broker === broker &&
        (event.kind === 'down' || (event.kind === 'synced' && event.id >= write.id)),
    )
    const toMs = end?.atMs ?? events.at(-1)!.atMs
    const sentence = syncSentence(write, end?.kind === 'synced' ? toMs - atMs : undefined, isPromise)
    return [
      {
        kind: 'sync',
        broker,
        fromMs: atMs,
        toMs,
        label: isPromise ? ballot : shortEntries(write) || 'log',
        sentence,
      },
    ]
  })
}

function marksOf(events: readonly DiagramEvent[], leads: readonly LaneSpan[]): Mark[] {
  return events.flatMap((event): Mark[] => {
    const { atMs, broker } = event
    const mark = (kind: Mark['kind'], { label, sentence }: Words): Mark[] => [
      { kind, broker, fromMs: atMs, toMs: atMs, label, sentence },
    ]
    switch (event.kind) {
      case 'note':
        return mark('note', event)
      case 'down':
        return mark('down', {
          label: 'down',
          sentence: `Broker ${broker} stops. It keeps only what is on its disk.`,
        })
      case 'up':
        return mark('up', { label: 'starts', sentence: `Broker ${broker} starts, with what is on its disk.` })
      case 'chosen':
        return covers(leads, event.broker, atMs) ? mark('milestone', chosenWords(event)) : []
      case 'role':
        if (event.role === 'leader') {
          const sentence = `Broker ${broker} has enough promises, counting its own, and leads with ballot ${event.ballot}.`
          return mark('milestone', { label: 'leads', sentence })
        }
        if (!leads.some((lead) => lead.broker === broker && lead.toMs === atMs)) return []
        return mark('note', { label: 'steps down', sentence: `Broker ${broker} stops leading.` })
      default:
        return []
    }
  })
}

/** The moments at which a replay pauses: the start, and whenever something ends. */
export function stepsOf({ fromMs, items }: Scene): number[] {
  return [...new Set([fromMs, ...items.map((item) => item.toMs)])]
}

/** The items that the caption explains at `atMs`: one message or disk write that ends then, and the event markers at that time. */
export function itemsAt({ items }: Scene, atMs: number): Item[] {
  const ending = items.filter((item) => item.toMs === atMs)
  const cause = ending.find((item) => item.kind === 'arrow') ?? ending.find((item) => item.kind === 'sync')
  return ending.filter((item) => item === cause || (item.kind !== 'arrow' && item.kind !== 'sync'))
}

/** Equal messages that travel at about the same time share one label. */
export function groupSiblings(arrows: readonly Arrow[]): [Arrow, ...Arrow[]][] {
  const groups: [Arrow, ...Arrow[]][] = []
  for (const arrow of arrows) {
    const group = groups.findLast(([first]) => isSibling(first, arrow))
    if (group === undefined) groups.push([arrow])
    else group.push(arrow)
  }
  return groups
}

function isSibling(a: Arrow, b: Arrow): boolean {
  const isTogether = b.fromMs <= a.toMs + (a.toMs - a.fromMs) / 2
  const isOpposite = a.from === b.to && a.to === b.from
  return a.label === b.label && a.isLost === b.isLost && isTogether && !isOpposite
}
