import { durationText } from '../ui/format.ts'
import type { DiagramEvent } from './events.ts'
import { shortEntries } from './words.ts'

type Title = 'Accept' | 'Learn' | 'Fetch' | 'Silence' | 'Pre-vote' | 'Promise' | 'Synchronize'

export interface Phase {
  readonly title: Title
  readonly detail: string
  readonly fromMs: number
  readonly toMs: number
}

type Start = Omit<Phase, 'toMs'>
type Leads = readonly { readonly broker: number; readonly fromMs: number; readonly toMs: number }[]

const SILENCE_MIN_MS = 100
const CATCH_UP = new Set(['prepareRequest', 'syncRequired', 'syncRequest'])

/** Divides the time into the phases of the protocol. Each lasts until the next one begins. */
export function phasesOf(events: readonly DiagramEvent[], leads: Leads, toMs: number): Phase[] {
  const starts: Start[] = []
  const happenings = events.filter(({ kind }) => kind !== 'note')
  for (const [index, event] of happenings.entries()) {
    const begun = phaseBegunBy(event, events, leads)
    if (begun === undefined || event.atMs >= toMs) continue
    const [title, detail] = begun
    // A leader that is cut off causes no `down` event, so the Silence phase is inferred from the pause before the pre-vote.
    const pauseFromMs = happenings[index - 1]?.atMs ?? event.atMs
    if (
      title === 'Pre-vote' &&
      event.atMs - pauseFromMs > SILENCE_MIN_MS &&
      !/Silence|Pre-vote/.test(starts.at(-1)?.title ?? '')
    )
      starts.push({ title: 'Silence', detail: '', fromMs: pauseFromMs })
    if (starts.at(-1)?.fromMs === event.atMs && starts.at(-1)?.title !== title) starts.pop()
    const last = starts.at(-1)
    if (last?.title !== title) starts.push({ title, detail, fromMs: event.atMs })
    else if (event.kind === 'role' && title === 'Promise')
      starts[starts.length - 1] = { ...last, detail: 'competing ballots' }
    else if (title === 'Accept' && detail !== last.detail)
      starts[starts.length - 1] = { ...last, detail: 'several slots' }
  }
  return starts.map((start, index) => {
    const endMs = starts[index + 1]?.fromMs ?? toMs
    return { ...start, toMs: endMs, detail: start.detail || durationText(endMs - start.fromMs) }
  })
}

/** The title and subtitle of the phase that this event begins, if any. An empty subtitle is replaced by the phase's duration. */
function phaseBegunBy(
  event: DiagramEvent,
  events: readonly DiagramEvent[],
  leads: Leads,
): [Title, string] | undefined {
  const { atMs } = event
  const isLeading = leads.some(
    (lead) => lead.broker === event.broker && lead.fromMs <= atMs && atMs <= lead.toMs,
  )
  switch (event.kind) {
    case 'down':
      return isLeading ? ['Silence', ''] : undefined
    case 'role':
      if (event.role === 'candidate') return ['Promise', `ballot ${event.ballot}`]
      return event.role === 'leader' ? ['Synchronize', 'equal logs'] : undefined
    case 'syncing':
      return isLeading && event.ballot === '0' ? acceptOf(event) : undefined
    case 'sent':
    case 'received':
      if (event.message === 'accept')
        return event.kind === 'sent' || !isTraced(events, event.peer) ? acceptOf(event) : undefined
      if (event.kind === 'received') return undefined
      if (event.message === 'preVote') return ['Pre-vote', 'not binding']
      if (event.message === 'prepare' && isLeading) return ['Synchronize', 'equal logs']
      return CATCH_UP.has(event.message) ? ['Synchronize', 'equal logs'] : undefined
    default:
      return undefined
  }
}

function acceptOf(slots: Parameters<typeof shortEntries>[0]): [Title, string] {
  return ['Accept', `${slots.values ? 'record ' : ''}${shortEntries(slots)}`]
}

/** Whether the trace has any `sent` event of this broker. A former leader's events may be gone, as they were only in its memory. */
function isTraced(events: readonly DiagramEvent[], broker: number): boolean {
  return events.some((event) => event.kind === 'sent' && event.broker === broker)
}
