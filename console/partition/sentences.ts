import { plural } from '../../src/base/display/words.ts'
import { isMessage } from '../../src/consensus/trace/event.ts'
import { majority } from '../../src/base/majority.ts'
import { brokersText, countText, decimalText, durationText, upperFirst } from '../ui/format.ts'
import { leaderOf, slotFacts, type Leadership, type Paxos, type Story } from './story.ts'

export function quorumText({ voters }: Paxos): string {
  return `${majority(voters.length)} of ${voters.length}`
}

/** Describes a partition without a leader. `down` lists the voters whose brokers are down. */
export function leaderlessText(state: Paxos, down: readonly string[]): string {
  const missing = majority(state.voters.length) - (state.voters.length - down.length)
  if (missing <= 0)
    return 'The replicas are electing one. Writes wait for it, usually for less than a second.'
  const remedy =
    missing === down.length ? (missing === 1 ? 'it' : 'them') : `${missing === 1 ? 'one' : missing} of them`
  return `Writes have stopped, because an election needs ${quorumText(state)} replicas and ${brokersText(down)} ${down.length === 1 ? 'is' : 'are'} down. Start ${remedy}. Stored records can still be read.`
}

export function reasonText({ reason, previous }: Leadership): string {
  return {
    created: 'The topic was created',
    failure: `Broker ${previous} stopped responding`,
    shutdown: `Broker ${previous} was shut down`,
    transfer: `Broker ${previous} handed over`,
    'stepped-down': `Broker ${previous} stepped down`,
    reconfiguration: 'The replicas were changed',
    restart: 'The brokers were restarted',
  }[reason]
}

/** One or two sentences on what the diagram shows. */
export function storyText(story: Story, { leaderships, voters }: Paxos): string {
  if (story.type === 'slot') return slotText(story, voters.length)
  if (story.type === 'catch-up') return catchUpText(story)
  return electionText(story, leaderships)
}

/** Says which parts of the diagram were measured. */
export function sourceText({ events }: Story): string {
  const gone = [
    ...new Set(events.filter(isMessage).flatMap(({ broker, isInferred }) => (isInferred ? broker : []))),
  ]
  const inferred = ` Those of ${brokersText(gone)} are known only from their other end.`
  return `These are the real messages of this partition.${gone.length > 0 ? inferred : ''}`
}

function slotText(story: Story, voterCount: number): string {
  const slot = `slot ${countText(story.slot)}`
  const facts = slotFacts(story, voterCount)
  if (facts === undefined)
    return `Broker ${leaderOf(story.ballot)} proposed ${slot}. Its own trace is gone, so this is what its followers saw.`
  const { fromMs, chosenAtMs, counted, late } = facts
  const chosen = `${upperFirst(slot)} was chosen in ${durationText(chosenAtMs - fromMs)}, as soon as ${brokersText(counted)} had it on disk.`
  if (late === undefined) return chosen
  return `${chosen} Broker ${late.broker} followed ${durationText(late.ms)} later, and the producer did not wait for it.`
}

function electionText({ ballot, events }: Story, leaderships: readonly Leadership[]): string {
  const leadership = leaderships.find((each) => each.ballot === ballot)
  const leader = leaderOf(ballot)
  const won = events.find((event) => event.kind === 'role' && event.role === 'leader')
  const promises = events
    .filter(isMessage)
    .filter((end) => end.kind === 'received' && end.message === 'promise' && end.ballot === ballot)
  const voters = [
    ...new Set(promises.flatMap(({ peer, atMs }) => (atMs <= (won?.atMs ?? Infinity) ? peer : []))),
  ]
  const support =
    voters.length === 0
      ? ''
      : `, with the ${voters.length === 1 ? 'promise' : 'promises'} of ${brokersText(voters.sort((a, b) => a - b))}`
  if (leadership === undefined) return `Broker ${leader} was elected in ballot ${ballot}${support}.`
  const { leaderlessMs, previous } = leadership
  const when = leaderlessMs === undefined ? '' : ` ${durationText(leaderlessMs)} later`
  // Claim that no record was lost only if this election cannot have been a recovery from a lost majority. A recovery begins a new
  // configuration, whose number is the first part of the ballot.
  const configuration = ballot.slice(0, ballot.indexOf('.') + 1)
  const isContinued =
    configuration === '1.' ||
    leaderships.some((each) => each.ballot.startsWith(configuration) && each.since < leadership.since)
  const kept = previous === undefined || !isContinued ? '' : ' No acknowledged record was lost.'
  return `${reasonText(leadership)}, and broker ${leader} was elected${when}${support}.${kept}`
}

function catchUpText({ replica, slot = 1, events }: Story): string {
  const received = events
    .filter(isMessage)
    .filter((end) => end.kind === 'received' && String(end.broker) === replica)
  const count =
    Math.max(...received.map(({ lastSlot, message }) => (message === 'prepare' ? 0 : lastSlot))) + 1 - slot
  const took = durationText(events.at(-1)!.atMs - events[0]!.atMs)
  if (received.some(({ message }) => message === 'syncReset'))
    return `The entries that broker ${replica} lacked were already deleted, so it started from a checkpoint. That took ${took}.`
  if (count <= 0) return `Broker ${replica} joined the current ballot in ${took}. It had missed no entries.`
  return `Broker ${replica} was ${plural(count, 'slot')} behind, and caught up in ${took}.`
}

export interface PhaseCard {
  readonly title: string
  readonly text: string
  readonly isActive: boolean
}

/** What each phase of the protocol is doing now. `refusal` says why the leader accepts no records, if it does not. */
export function phaseCards(state: Paxos, slotsPerSecond: number | undefined, refusal?: string): PhaseCard[] {
  const { leader, ballot, replicas, voters } = state
  const card = (title: string, text: string, isActive = false) => ({ title, text, isActive })
  if (leader === undefined) {
    return [
      card(
        'Promise',
        `A candidate needs the promises of ${quorumText(state)} replicas, counting its own.`,
        true,
      ),
      card('Accept', 'Paused until there is a leader. Every chosen slot stays chosen.'),
      card('Synchronize', 'The next leader will first make all logs equal to its own.'),
    ]
  }
  if (state.role !== 'leader') {
    const unknown = `Unknown: broker ${leader} did not respond, and only the leader knows.`
    return [
      card('Promise', `Ran when broker ${leader} was elected.`),
      card('Accept', unknown),
      card('Synchronize', unknown),
    ]
  }
  const down = replicas.filter((replica) => replica.state === 'unreachable').map(({ broker }) => broker)
  const behind = replicas
    .filter(({ broker, inSync }) => !inSync && !down.includes(broker))
    .map(({ broker }) => broker)
  const inSync = replicas.filter((replica) => replica.inSync && voters.includes(replica.broker)).length
  const pace = !slotsPerSecond
    ? 'Runs once per batch of records.'
    : `Runs once per batch, now ${decimalText(slotsPerSecond)} times a second.`
  const accept =
    inSync < state.inSyncNeeded
      ? `Stopped: writes need ${state.inSyncNeeded} replicas in sync, and there ${inSync === 1 ? 'is' : 'are'} ${inSync}.`
      : inSync < voters.length && inSync === state.inSyncNeeded
        ? `Continues with ${inSync} of ${voters.length} replicas. Writes would stop if one more failed.`
        : `${pace} A batch is chosen when ${quorumText(state)} disks have it.`
  const synchronize = [
    behind.length > 0 &&
      `${upperFirst(brokersText(behind))} ${behind.length === 1 ? 'is' : 'are'} catching up.`,
    down.length > 0 && `Waits for ${brokersText(down)}, which will get the missing slots on return.`,
  ].filter(Boolean)
  return [
    card(
      'Promise',
      `Ran once, when broker ${leader} was elected. A majority promised to ignore every ballot below ${ballot}, so no earlier leader can get anything chosen.`,
    ),
    card('Accept', refusal ?? accept, refusal === undefined && inSync >= state.inSyncNeeded),
    card(
      'Synchronize',
      synchronize.join(' ') || 'Nothing to do: all replicas are in sync.',
      behind.length > 0,
    ),
  ]
}
