import { listText } from '../../../src/base/display/words.ts'
import type { Note } from '../../diagram/events.ts'
import type { Action } from './actions.ts'
import { leadersIn, type Snapshot } from './snapshot.ts'

/** The diagram's notes for a user action. Killing or starting a broker needs none, because the trace has events for those. */
export function notesOf(action: Action, before: Snapshot, leader: number | undefined): Note[] {
  const note = (broker: number | undefined, label: string, sentence: string): Note[] => [
    { kind: 'note', atMs: action.atMs, label, sentence, ...(broker && { broker }) },
  ]
  switch (action.kind) {
    case 'propose': {
      const { value, broker = leader } = action
      if (leadersIn(before).some(({ id }) => id === broker))
        return note(
          broker,
          `${value} arrives`,
          `The producer sends the record “${value}” to broker ${broker}.`,
        )
      return note(
        broker,
        `${value} refused`,
        `The producer sends “${value}”, but finds no leader that takes it.`,
      )
    }
    case 'slow':
    case 'fast':
      return note(
        action.broker,
        `${action.kind} disk`,
        `The disk of broker ${action.broker} becomes ${action.kind}.`,
      )
    case 'lose':
      return note(undefined, 'lose next', 'The network will lose the next message.')
    case 'cut':
    case 'restore': {
      const [one, other] = action.sides.map(
        (side) => `broker${side.length > 1 ? 's' : ''} ${listText(side.map(String))}`,
      )
      if (action.kind === 'restore' && one === other)
        return note(undefined, 'links restored', 'All links work again.')
      const [first, second] = action.sides
      const what = first.length + second.length === 2 ? `link ${first[0]}–${second[0]}` : 'links'
      const label = `${what} ${action.kind === 'cut' ? 'cut' : 'restored'}`
      return note(
        undefined,
        label,
        `The network ${action.kind === 'cut' ? 'no longer connects' : 'again connects'} ${one} with ${other}.`,
      )
    }
    default:
      return []
  }
}
