import type { Schemas } from '../api/types.ts'
import { countText, decimalText, durationText, listText, plural } from '../ui/format.ts'

/** A group whose oldest unfinished record is younger than this is only working on what has just arrived. */
const FRESH_MS = 5_000
/** Rates that differ by less than this share count as equal, so that noise does not flip the state. */
const RATE_NOISE = 0.05

export type Group = Schemas['GroupSummary'] & { readonly partitions?: readonly Schemas['GroupPartition'][] }

export interface GroupState {
  readonly name: string
  readonly tone: 'trouble' | 'attention' | ''
  /** How far behind the group is, why, and what to do. */
  readonly text: string
}

interface Rule extends Omit<GroupState, 'text'> {
  readonly applies: (group: Group) => boolean
  readonly text: (group: Group) => string
}

const BLOCKS = {
  parked: 'Too many records are parked, so it starts no new ones. Replay or dismiss them, or raise openMax.',
  waiting: 'Too many records wait for a retry, so it starts no new ones. Fix what fails, or raise openMax.',
  key: 'Too many records wait for an earlier one with the same key, so it starts no new ones. Raise openMax.',
  shard: 'The groups in its shard have too many unfinished or parked records, so it starts no new ones.',
}

/** The first rule that applies names the state. */
const RULES: readonly Rule[] = [
  {
    name: 'Lag unknown',
    tone: 'trouble',
    applies: ({ unknownPartitions }) => unknownPartitions > 0,
    text: ({ unknownPartitions, topic }) =>
      `No replica responds for ${plural(unknownPartitions, 'partition')} of ${topic}. Start the missing brokers.`,
  },
  {
    name: 'Paused',
    tone: 'attention',
    applies: ({ paused }) => paused,
    text: (group) => `${behind(group)} It delivers no records until it is resumed.`,
  },
  {
    name: 'Up to date',
    tone: '',
    applies: (group) => group.lag === 0 || (group.lagMs > 0 && group.lagMs < FRESH_MS && hasWorkers(group)),
    text: (group) =>
      group.rates?.done
        ? `It finishes ${perSecond(group.rates.done)} from ${group.topic}, within seconds of their arrival.`
        : `${behind(group)}${hasWorkers(group) ? '' : ' No worker is asking for records.'}`,
  },
  {
    name: 'Blocked',
    tone: 'trouble',
    // Workers that hold all the records that they may are merely busy.
    applies: ({ blockedBy = 'leased' }) => blockedBy !== 'leased',
    text: (group) => `${behind(group)} ${BLOCKS[group.blockedBy as keyof typeof BLOCKS]}`,
  },
  {
    name: 'No workers',
    tone: 'attention',
    applies: (group) => !hasWorkers(group) && group.stuckPartitions === 0,
    text: (group) => `${behind(group)} No worker is asking for records.`,
  },
  {
    name: 'Stuck',
    tone: 'trouble',
    applies: ({ stuckPartitions }) => stuckPartitions > 0,
    text: (group) => `${behind(group)} ${stuckText(group)}`,
  },
  {
    name: 'Behind',
    tone: '',
    applies: ({ rates }) => rates === undefined,
    text: (group) => `${behind(group)} Its pace has not been measured yet.`,
  },
  {
    name: 'Stalled',
    tone: 'trouble',
    applies: ({ rates }) => rates?.done === 0,
    text: (group) => `${behind(group)} Its workers have not finished a record lately. Check their logs.`,
  },
  {
    name: 'Falling behind',
    tone: 'attention',
    applies: (group) => gainOf(group) < 0,
    text: (group) => `${behind(group)} ${paceText(group)} ${remedy(group)}`,
  },
  {
    name: 'Catching up',
    tone: '',
    applies: (group) => gainOf(group) > 0,
    text: (group) => `${behind(group)} At this pace, it will be up to date in about ${catchUpText(group)}.`,
  },
  {
    name: 'Keeping pace',
    tone: '',
    applies: () => true,
    text: (group) =>
      `${behind(group)} It finishes records as fast as they arrive, so the lag stays the same.`,
  },
]

export function stateOf(group: Group): GroupState {
  const { name, tone, text } = RULES.find(({ applies }) => applies(group))!
  return { name, tone, text: text(group) }
}

export function summaryOf(status: Schemas['GroupStatus']): Group {
  return { ...status, members: status.members.length }
}

/** An HTTP worker is invisible between two requests, so recent progress also counts. */
export function hasWorkers({ members, fetches, rates }: Group): boolean {
  return members + fetches + (rates?.done ?? 0) > 0
}

export function catchUpText(group: Group): string {
  return durationText(Math.ceil(group.lag / gainOf(group)) * 1_000)
}

/** By how many records per second the lag shrinks. */
function gainOf({ rates: { done, appended } = { done: 0, appended: 0 } }: Group): number {
  return Math.abs(done - appended) <= appended * RATE_NOISE ? 0 : done - appended
}

function behind({ lag, topic }: Group): string {
  return lag === 0 ? `No record of ${topic} is waiting.` : `${plural(lag, 'record')} behind in ${topic}.`
}

function perSecond(rate: number): string {
  return `${decimalText(rate)} records per second`
}

function paceText({ rates }: Group): string {
  return `It finishes ${perSecond(rates!.done)}, but ${decimalText(rates!.appended)} arrive.`
}

function remedy({ mode, members, partitions, blockedBy }: Group): string {
  if (blockedBy === 'leased') return 'Its workers hold as many records as openMax allows.'
  return mode === 'ordered' && members >= (partitions?.length ?? Infinity)
    ? 'Each partition already has its own member, so more members would not help.'
    : 'Add workers, or make them faster.'
}

function stuckText({ partitions, stuckPartitions }: Group): string {
  const first = partitions?.find(({ stuck }) => stuck !== undefined)
  if (first === undefined || stuckPartitions > 1)
    return `A failing record holds up ${stuckPartitions > 1 ? `each of ${countText(stuckPartitions)} partitions` : 'a partition'}.`
  const { attempts } = first.stuck!
  const times = attempts === 1 ? 'once' : `${countText(attempts)} times`
  return `Partition ${first.partition} waits for the record at offset ${countText(first.nextOffset)}, whose delivery has failed ${times}.`
}

/** What a seek does. In a queue, a move forward also gives up the records that wait for a retry. */
export function seekText(
  moves: readonly Pick<Schemas['GroupSeekPosition'], 'partition' | 'records'>[],
  { mode, partitions = [] }: Pick<Group, 'mode' | 'partitions'>,
): string {
  const total = (sign: number) => moves.reduce((sum, { records }) => sum + Math.max(0, sign * records), 0)
  const forward = new Set(moves.flatMap(({ partition, records }) => (records > 0 ? partition : [])))
  const waiting = partitions.reduce(
    (sum, each) => sum + (mode === 'queue' && forward.has(each.partition) ? each.waiting : 0),
    0,
  )
  const effects = [
    ...(total(1) > 0 ? [`skips ${plural(total(1), 'record')}`] : []),
    ...(waiting > 0
      ? [`gives up ${plural(waiting, 'record that waits', 'records that wait')} for a retry`]
      : []),
    ...(total(-1) > 0 ? [`delivers ${plural(total(-1), 'record')} again`] : []),
  ]
  return `The group ${listText(effects) || 'stays where it is'}.`
}

/** The moments at which the number of members changed. */
export function memberEvents(samples: readonly Schemas['GroupLagSample'][]) {
  return samples.flatMap(({ at, members }, index) => {
    const change = members - (samples[index - 1]?.members ?? members)
    const text = `${Math.abs(change) === 1 ? 'A member' : `${Math.abs(change)} members`} ${change > 0 ? 'joined' : 'left'}`
    return change === 0 ? [] : [{ atMs: Date.parse(at), text }]
  })
}

/** Sums up a list. `isWhole` is false if it is a page or the result of a search. */
export function groupsText(groups: readonly Group[], isWhole: boolean): string {
  const states = groups.map(stateOf)
  const troubled = states.filter(({ tone }, index) => tone !== '' || groups[index]!.parked > 0).length
  const current = states.filter(({ name }) => name === 'Up to date').length
  const where = isWhole ? '' : ' on this page'
  const share = (count: number, verb: string, verbs: string) =>
    groups.length === 1
      ? `The only group${where} ${verb}`
      : `${count === groups.length ? 'All' : `${countText(count)} of`} ${plural(groups.length, 'group')}${where} ${count === 1 ? verb : verbs}`
  if (troubled > 0) return `${share(troubled, 'needs', 'need')} attention.`
  return current === groups.length
    ? `${share(current, 'is', 'are')} up to date.`
    : `${share(groups.length - current, 'is', 'are')} behind.`
}
