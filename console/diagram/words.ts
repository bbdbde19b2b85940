import { listText } from '../../src/base/display/words.ts'
import type { ChosenTrace, MessageTrace, SyncTrace } from '../../src/consensus/trace/event.ts'
import { durationText } from '../ui/format.ts'
import type { Annotated } from './events.ts'

type Slots = Annotated<Pick<ChosenTrace, 'firstSlot' | 'lastSlot'>>

export interface Words {
  readonly label: string
  readonly sentence: string
}

/** Names log entries briefly for a label, such as "slots 3–5". Returns '' if there are none. */
export function shortEntries({ firstSlot, lastSlot, values }: Slots): string {
  if (firstSlot > lastSlot) return ''
  if (values === undefined)
    return firstSlot === lastSlot ? `slot ${lastSlot}` : `slots ${firstSlot}–${lastSlot}`
  return values.length > 3 ? `${values[0]} … ${values.at(-1)}` : values.join(' ')
}

/** Names log entries for use in a sentence, by their quoted values or their slots. Returns '' if there are none. */
function entriesOf(slots: Slots): string {
  return slots.values === undefined
    ? shortEntries(slots)
    : listText(slots.values.map((value) => `“${value}”`))
}

interface Facts extends Pick<MessageTrace, 'ballot' | 'lastSlot' | 'commit'> {
  readonly entries: string
}

/** For each message: its label, and what its sender says with it. */
const MESSAGES: Record<MessageTrace['message'], readonly [string, (facts: Facts) => string]> = {
  preVote: ['pre-vote', () => 'I have no leader. Would you vote for me? Your answer does not bind you.'],
  preVoteGranted: ['yes', () => 'Yes, I have no leader either.'],
  preVoteRejected: ['no', () => 'No. I still have a leader, or you are too far behind.'],
  prepare: [
    'prepare',
    ({ ballot }) => `Promise to ignore all ballots below ${ballot}, and show me what your log has.`,
  ],
  promise: [
    'promise',
    ({ ballot, entries }) =>
      `I promise to ignore all ballots below ${ballot}.${entries && ` My log has ${entries}, which you may lack.`}`,
  ],
  prepareRequest: [
    'prepare me',
    ({ ballot }) => `I do not have the log of ballot ${ballot} yet. Send me a prepare.`,
  ],
  acceptSync: [
    'synchronize',
    ({ ballot, entries, lastSlot }) =>
      `I lead with ballot ${ballot}. Make your log equal to mine, which ${
        lastSlot === 0 ? 'is empty' : `ends with ${entries || `slot ${lastSlot}`}`
      }.`,
  ],
  accept: [
    'accept',
    ({ ballot, entries }) => `Write ${entries} to your disk, unless you promised a ballot above ${ballot}.`,
  ],
  accepted: [
    'accepted',
    ({ lastSlot }) =>
      lastSlot === 0 ? 'My log now equals yours.' : `Your log is on my disk, up to slot ${lastSlot}.`,
  ],
  nack: ['rejected', ({ ballot }) => `Your ballot is too low. I have promised ballot ${ballot}.`],
  learn: ['chosen', ({ commit }) => `The log is chosen up to slot ${commit}. Readers may see it.`],
  syncRequired: [
    'catch up',
    ({ commit }) => `You are behind. Fetch the chosen entries up to slot ${commit}.`,
  ],
  syncRequest: ['fetch', ({ lastSlot }) => `Send me the chosen entries from slot ${lastSlot + 1} on.`],
  syncChunk: [
    'records',
    ({ entries }) => (entries ? `Here is what was chosen: ${entries}.` : 'I have nothing newer.'),
  ],
  syncReset: [
    'checkpoint',
    ({ lastSlot }) => `Those entries are trimmed. Start from my checkpoint at slot ${lastSlot}.`,
  ],
  resign: ['resign', ({ ballot }) => `I no longer lead with ballot ${ballot}.`],
  readProbe: [
    'still leader?',
    ({ ballot }) => `A reader is waiting. Is ${ballot} still your highest ballot?`,
  ],
  readAck: ['yes', ({ ballot }) => `Yes, I have promised no ballot above ${ballot}.`],
  transferNow: ['take over', () => 'You have my whole log. Run for leader now.'],
  repairRequest: ['repair', ({ lastSlot }) => `My copy of slot ${lastSlot} is damaged. Send me yours.`],
  repairResponse: ['copy', ({ entries }) => `Here is my copy of ${entries}.`],
  repairTrimmed: ['trimmed', () => 'I have already trimmed that entry.'],
}

export function messageWords(end: Annotated<MessageTrace>, from: number, to: number, isLost: boolean): Words {
  const [name, say] = MESSAGES[end.message]
  const hasEntriesInLabel =
    end.values !== undefined || end.message === 'accept' || end.message === 'syncChunk'
  const entries = hasEntriesInLabel ? shortEntries(end) : ''
  const speech = say({ ...end, entries: entriesOf(end) })
  return {
    label: entries ? `${name}${end.message === 'accept' ? '' : ':'} ${entries}` : name,
    sentence: `Broker ${from} to broker ${to}${isLost ? ', lost on the way' : ''}: ${speech}`,
  }
}

/** `ms` is undefined if the broker stopped before the write was durable. */
export function syncSentence(
  write: Annotated<Extract<SyncTrace, { kind: 'syncing' }>>,
  ms: number | undefined,
  isPromise: boolean,
): string {
  const { broker, ballot } = write
  let what = entriesOf(write) || `the log of ballot ${ballot}`
  if (isPromise)
    what = ballot.endsWith(`.${broker}`)
      ? `its own new ballot, ${ballot},`
      : `its promise for ballot ${ballot}`
  if (ms === undefined) return `Broker ${broker} starts to write ${what} to its disk.`
  return `Broker ${broker} has written ${what} to its disk, where it survives a crash. That took ${durationText(ms)}.`
}

export function chosenWords(chosen: Annotated<ChosenTrace>): Words {
  const verb = chosen.firstSlot === chosen.lastSlot ? 'is' : 'are'
  return {
    label: chosen.values === undefined ? 'chosen' : `${shortEntries(chosen)} chosen`,
    sentence: `Broker ${chosen.broker} has counted enough copies on disk, so ${entriesOf(chosen)} ${verb} chosen.${chosen.isAnswered ? ' The producer hears “stored”.' : ''}`,
  }
}
