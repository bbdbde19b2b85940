import type { VNode } from 'preact'
import { useRef } from 'preact/hooks'
import { api, body } from '../api/client.ts'
import { fullBrokers } from '../api/cluster.ts'
import { useQuery, type Query } from '../api/hooks.ts'
import { HeldBackNote } from '../records/held-back.tsx'
import { countText, UNKNOWN } from '../ui/format.ts'
import { Figures, PageHead, Section } from '../ui/layout.tsx'
import { partitionLink, ROOT, topicLink } from '../ui/links.ts'
import { go, type ScreenProps } from '../ui/router.ts'
import { useShortcut } from '../ui/shortcuts.ts'
import { Loaded } from '../ui/states.tsx'
import { Changes } from './changes.tsx'
import { Leaderships } from './leaderships.tsx'
import { LagScale, LogEnd } from './replicas.tsx'
import { leaderlessText, phaseCards, quorumText, storyText } from './sentences.ts'
import { StoryView } from './story-view.tsx'
import { useShown } from './use-stories.ts'
import type { Paxos } from './story.ts'

const POLL_MS = 1_000
const TOPIC_POLL_MS = 5_000
const RATE_SAMPLES = 6

export function Partition({ params: [topic = '', number = ''] }: ScreenProps) {
  const partition = Number(number)
  const load = (signal: AbortSignal) =>
    body(api.GET('/v1/topics/{topic}', { params: { path: { topic } }, signal }))
  const partitions = useQuery(topic, load, TOPIC_POLL_MS).data?.partitions ?? []
  const count = partitions.length
  const step = (by: number) => count > 1 && go(partitionLink(topic, (partition + by + count) % count))
  useShortcut('[', 'Previous partition', () => step(-1))
  useShortcut(']', 'Next partition', () => step(1))
  const note = <HeldBackNote topic={topic} partitions={partitions.slice(partition, partition + 1)} />
  return <OnePartition key={`${topic}/${partition}`} topic={topic} partition={partition} note={note} />
}

function OnePartition({ topic, partition, note }: { topic: string; partition: number; note: VNode }) {
  const path = { topic, partition }
  const query = useQuery(
    'paxos',
    (signal) =>
      body(api.GET('/v1/topics/{topic}/partitions/{partition}/paxos', { params: { path }, signal })),
    POLL_MS,
  )
  const state = query.data
  const shown = useShown(topic, partition)
  const down = useDownVoters(state)
  const slotsPerSecond = useSlotRate(query)
  const lead =
    state?.leader === undefined ? (
      state && (
        <>
          <b class="trouble">This partition has no leader.</b> {leaderlessText(state, down)}
        </>
      )
    ) : (
      <>
        <b>Broker {state.leader} leads.</b> {shown.story && storyText(shown.story, state)}
      </>
    )
  return (
    <div class="partition">
      <PageHead
        title={`partition ${partition}`}
        trail={[
          ['Topics', `${ROOT}topics`],
          [topic, topicLink(topic)],
        ]}
        lead={lead}
      >
        {state && (
          <Figures
            items={[
              [<span class="ballot">{state.leader === undefined ? UNKNOWN : state.ballot}</span>, 'ballot'],
              [countText(Math.max(state.chosen, shown.feed.latestSlot?.slot ?? 0)), 'slots chosen'],
              [quorumText(state), 'needed to decide'],
            ]}
          />
        )}
      </PageHead>
      {note}
      <Loaded query={query} lines={10}>
        {(paxos) => (
          <>
            <StoryView shown={shown} state={paxos} down={down} />
            <PhaseCards state={paxos} slotsPerSecond={slotsPerSecond} />
            <div class="columns">
              <LagScale state={paxos} down={down} />
              <LogEnd state={paxos} down={down} />
            </div>
            <Section title="Leaderships" aside={<Changes state={paxos} />}>
              <Leaderships
                state={paxos}
                shown={shown.story?.type === 'election' ? shown.story.ballot : undefined}
              />
            </Section>
          </>
        )}
      </Loaded>
    </div>
  )
}

function PhaseCards({ state, slotsPerSecond }: { state: Paxos; slotsPerSecond: number | undefined }) {
  const isFull = state.leader !== undefined && fullBrokers().includes(state.leader)
  const refusal = isFull
    ? `Stopped: the disk of broker ${state.leader} is nearly full, so it accepts no records.`
    : undefined
  return (
    <ol class="phase-cards panel">
      {phaseCards(state, slotsPerSecond, refusal).map(({ title, text, isActive }) => (
        <li class={isActive ? 'active' : ''}>
          <h2>
            {title}
            {isActive && <span class="small faint"> now</span>}
          </h2>
          <p class="muted">{text}</p>
        </li>
      ))}
    </ol>
  )
}

/** The voters that are down. The partition's leader reports them; without a leader, they come from the list of brokers. */
function useDownVoters(state: Paxos | undefined): string[] {
  const isNeeded = state !== undefined && state.role !== 'leader'
  const { data } = useQuery(
    isNeeded ? 'brokers' : undefined,
    (signal) => body(api.GET('/v1/brokers', { signal })),
    POLL_MS,
  )
  return isNeeded
    ? state.voters.filter((voter) =>
        data?.items.some(({ id, state: health }) => id === voter && health === 'dead'),
      )
    : (state?.replicas.flatMap((replica) => (replica.state === 'unreachable' ? replica.broker : [])) ?? [])
}

function useSlotRate({ data, loadedAtMs }: Query<Paxos>): number | undefined {
  const samples = useRef<{ chosen: number; atMs: number }[]>([]).current
  if (data && loadedAtMs !== undefined && loadedAtMs !== samples.at(-1)?.atMs)
    samples.push({ chosen: data.chosen, atMs: loadedAtMs })
  if (samples.length > RATE_SAMPLES) samples.shift()
  const [first, last] = [samples[0], samples.at(-1)]
  return first && last && first !== last
    ? (1_000 * Math.max(0, last.chosen - first.chosen)) / (last.atMs - first.atMs)
    : undefined
}
