import { plural } from '../../src/base/display/words.ts'
import type { ClusterEvent } from '../api/cluster-state.ts'
import type { Schemas } from '../api/types.ts'
import { brokersText, durationText, upperFirst } from '../ui/format.ts'
import { partitionLink, topicLink } from '../ui/links.ts'
import { operationText } from '../ui/operation-text.ts'

/** Similar events that follow each other within this time are merged into one line of the history. */
const GROUP_MS = 3_000
const NAMES_MAX = 4
/** A broker keeps at most this many partition events. If the history has that many, its counts are shown as "at least". */
const KEPT_MAX = 1_000

/** Text, or a link. */
export type Part = string | { readonly text: string; readonly href: string }

export interface Line {
  readonly time: string
  readonly broker?: string | undefined
  readonly isDown?: boolean
  readonly text: readonly Part[]
  readonly note?: Part | undefined
}

type Group<Event> = readonly [Event, ...Event[]]
type Election = Schemas['LeaderEvent' | 'ControllerEvent']

const REASONS: Readonly<Record<Election['reason'], string>> = {
  created: 'first election',
  failure: 'after a failure',
  shutdown: 'handed over at shutdown',
  transfer: 'handed over',
  'stepped-down': 'the leader stepped down',
  reconfiguration: 'the replicas changed',
  restart: 'after a restart',
}
const BROKER_STATES = {
  alive: ['is reachable again', 'are reachable again'],
  started: ['has started', 'have started'],
  draining: ['is shutting down', 'are shutting down'],
  dead: ['is down', 'are down'],
  fenced: ['is fenced', 'are fenced'],
  removed: ['has left the cluster', 'have left the cluster'],
} as const
const CAUSES = { started: undefined, 'process-ended': 'its process ended', silent: 'it does not respond' }

/** The events in words, newest first. */
export function historyOf(events: readonly ClusterEvent[]): Line[] {
  const groups: [ClusterEvent, ...ClusterEvent[]][] = []
  const open = new Map<string, ClusterEvent[]>()
  for (const event of events) {
    // Skip a new partition's first election. The line about the topic's creation covers it.
    if (event.type === 'leader' && event.reason === 'created') continue
    const key = keyOf(event)
    const group = open.get(key)
    if (group !== undefined && Date.parse(event.time) - Date.parse(group.at(-1)!.time) <= GROUP_MS)
      group.push(event)
    else open.set(key, groups[groups.push([event]) - 1]!)
  }
  const isCut = events.filter((event) => 'partition' in event).length >= KEPT_MAX
  return groups
    .map((group) => ({
      time: group.at(group[0].type === 'broker' ? 0 : -1)!.time,
      ...lineOf(distinct(group), isCut),
    }))
    .reverse()
    .sort((one, other) => Date.parse(other.time) - Date.parse(one.time))
}

/** Keeps only the latest event of each topic or partition, so that a line of the history names each once. */
function distinct(group: Group<ClusterEvent>): Group<ClusterEvent> {
  const subjectOf = (event: ClusterEvent) =>
    'topic' in event ? `${event.topic}/${'partition' in event ? event.partition : ''}` : event
  const [first, ...others] = new Map(group.map((event) => [subjectOf(event), event])).values()
  return [first!, ...others]
}

/** The grouping key of an event. Events with the same key can be merged into one line of the history. */
function keyOf(event: ClusterEvent): string {
  if (event.type === 'leader') return `leader ${event.leader} ${event.reason}`
  if (event.type === 'replica') return `replica ${event.broker} ${event.state}`
  if (event.type === 'topic') return `topic ${event.change}`
  return event.type === 'broker' && event.cause === 'started' ? 'started' : JSON.stringify(event)
}

function lineOf(group: Group<ClusterEvent>, isCut: boolean): Omit<Line, 'time'> {
  const [first] = group
  const names = (noun: string, partOf: (event: never) => Part): Part[] =>
    group.length > NAMES_MAX
      ? [`${isCut && noun === 'partition' ? 'at least ' : ''}${plural(group.length, noun)}`]
      : joined(group.map(partOf as (event: ClusterEvent) => Part))
  switch (first.type) {
    case 'broker':
      return brokerLine(group as Group<typeof first>)
    case 'controller':
      return { broker: first.leader, text: [`Broker ${first.leader} is the controller`], note: noteOf(first) }
    case 'leader': {
      const slowest = (group as Group<typeof first>).reduce((one, other) =>
        (other.leaderlessMs ?? 0) > (one.leaderlessMs ?? 0) ? other : one,
      )
      const isHandedOn = first.previous !== undefined && first.previous !== first.leader
      const text = [
        `Broker ${first.leader} ${isHandedOn ? 'took over' : 'was elected to lead'} `,
        ...names('partition', partitionPart),
      ]
      return { broker: first.leader, text, note: { ...partitionPart(slowest), text: noteOf(slowest) } }
    }
    case 'replica': {
      const isLagging = first.state === 'lagging'
      const start = `Broker ${first.broker} ${isLagging ? 'is behind' : 'has caught up'} in `
      const note = isLagging ? 'beyond MaxLag' : 'in sync again'
      return { broker: first.broker, text: [start, ...names('partition', partitionPart)], note }
    }
    case 'topic': {
      const topicPart = ({ topic, change }: typeof first) =>
        change === 'deleted' ? topic : { text: topic, href: topicLink(topic) }
      const isOne = group.length === 1
      const start = group.length > NAMES_MAX ? '' : isOne ? 'Topic ' : 'Topics '
      const text = [start, ...names('topic', topicPart), ` ${isOne ? 'was' : 'were'} ${first.change}`]
      const count = (group as Group<typeof first>).reduce(
        (sum, { partitionCount }) => sum + partitionCount,
        0,
      )
      return { text, note: first.change === 'altered' ? undefined : plural(count, 'partition') }
    }
    case 'operation': {
      const { operation } = first
      const note = operation.state === 'running' ? 'started' : operation.state
      return { broker: operation.broker, text: [operationText(operation)], note }
    }
  }
}

function brokerLine(group: Group<Schemas['BrokerEvent']>): Omit<Line, 'time'> {
  const [{ broker, state, cause }] = group
  const ids = [...new Set(group.map((event) => event.broker))].sort(
    (one, other) => Number(one) - Number(other),
  )
  const isOne = ids.length === 1
  const verb = BROKER_STATES[cause === 'started' ? cause : state][isOne ? 0 : 1]
  return {
    broker: isOne ? broker : undefined,
    isDown: state === 'dead',
    text: [`${upperFirst(brokersText(ids))} ${verb}`],
    note: cause && CAUSES[cause],
  }
}

function noteOf({ reason, leaderlessMs }: Election): string {
  if (leaderlessMs === undefined) return REASONS[reason]
  const time = durationText(leaderlessMs)
  return reason === 'transfer' || reason === 'shutdown'
    ? `${REASONS[reason]} in ${time}`
    : `${time} without a leader`
}

function partitionPart(event: Schemas['LeaderEvent' | 'ReplicaEvent']) {
  const { topic, partition } = event
  return {
    text: `${topic}/${partition}`,
    href: partitionLink(topic, partition, 'ballot' in event ? { ballot: event.ballot } : {}),
  }
}

/** Joins the parts as an English list: "a, b and c". */
function joined(parts: readonly Part[]): Part[] {
  return parts.flatMap((part, at) => (at === 0 ? [part] : [at === parts.length - 1 ? ' and ' : ', ', part]))
}
