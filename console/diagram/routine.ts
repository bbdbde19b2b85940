import type { MessageTrace } from '../../src/consensus/trace/event.ts'
import { pairMessages } from '../../src/consensus/trace/pair-messages.ts'
import type { Annotated, DiagramEvent } from './events.ts'

/**
 * Leaves out the messages that change nothing and would hide the others: those to a broker that is down, a Learn
 * that repeats what its receiver has heard already, and a request for entries that finds none.
 */
export function withoutRoutine(
  events: readonly DiagramEvent[],
  isDown: (broker: number, atMs: number) => boolean,
): DiagramEvent[] {
  const routine = new Set<DiagramEvent | undefined>()
  const heardCommits = new Map<string, number>()
  const openRequests = new Map<string, (MessageTrace | undefined)[]>()
  for (const { sent, received } of pairMessages(events.filter((event) => event.kind !== 'note'))) {
    const end: Annotated<MessageTrace> = sent ?? received
    const [from, to] = sent ? [end.broker, end.peer] : [end.peer, end.broker]
    const [link, back] = [`${from}>${to}`, `${to}>${from}`]
    if (!received && isDown(to, end.atMs)) routine.add(sent)
    if (end.isLost === true) continue
    if (end.message === 'learn' && end.commit <= (heardCommits.get(link) ?? 0))
      routine.add(sent).add(received)
    if (received) heardCommits.set(link, end.commit)
    // Keep the Learn with which a leader answers a pre-vote, even if it repeats a commit index that the receiver knows.
    if (end.message === 'preVote') heardCommits.set(back, -1)
    if (end.message === 'syncRequest') openRequests.set(link, [sent, received])
    if (end.message === 'syncChunk' && end.firstSlot > end.lastSlot)
      for (const each of [sent, received, ...(openRequests.get(back) ?? [])]) routine.add(each)
  }
  return events.filter((event) => !routine.has(event))
}
