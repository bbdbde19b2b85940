import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { api, body } from '../api/client.ts'
import type { Cluster } from '../api/cluster-state.ts'
import { cluster, clusterProblem } from '../api/cluster.ts'
import { isOffline } from '../api/connection.ts'
import { useQuery } from '../api/hooks.ts'
import { isSocketDown } from '../api/streams.ts'
import type { Schemas } from '../api/types.ts'
import { countText, decimalText, durationText } from '../ui/format.ts'
import { Figures, PageHead } from '../ui/layout.tsx'
import { brokerLink } from '../ui/links.ts'
import { ProblemNote, Waiting } from '../ui/states.tsx'
import { BrokerTable } from './broker-table.tsx'
import { clusterNowMs } from '../ui/clock.ts'
import { FirstSteps } from './first-steps.tsx'
import { HistoryList } from './history-list.tsx'
import { Leaders, TOPICS_MAX } from './leaders.tsx'
import { RateChart } from './rate-chart.tsx'
import { hasDoubts, statusOf, unwritable, type Situation, type Status } from './status.ts'
import { TroubledGroups } from './troubled-groups.tsx'

const REFRESH_MS = 2_500
/** How long a problem must last before the overview reports it. An ordinary election is over well before this. */
const STUCK_MS = 2_500
const GROUPS_SHOWN = 3
/** The page waits up to this long for the consumer groups, so that its status headline does not change right after it appears. */
const GROUPS_WAIT_MS = 500

/** The status shown while no broker responds. Keeping the last one, such as "Everything is up", would mislead. */
const OFFLINE: Status = {
  title: 'The state of the cluster is unknown.',
  lead: [
    'Either all brokers are down, or this browser cannot reach them. `synod doctor` looks for the cause.',
  ],
}

const NO_FEED: Status = {
  title: OFFLINE.title,
  lead: ['The broker responds, but this page gets no news from it. `synod doctor` checks the cluster.'],
}

export function Overview() {
  const query = { stats: 'true', sort: 'activity', limit: TOPICS_MAX } as const
  const topics = useQuery(
    'topics',
    (signal) => body(api.GET('/v1/topics', { params: { query }, signal })),
    REFRESH_MS,
  )
  const brokers = useQuery('brokers', (signal) => body(api.GET('/v1/brokers', { signal })), 2 * REFRESH_MS)
  const about = useQuery('cluster', (signal) => body(api.GET('/v1/cluster', { signal }))).data
  const groups = useQuery(
    'groups',
    (signal) =>
      body(api.GET('/v1/groups', { params: { query: { sort: 'state', limit: GROUPS_SHOWN } }, signal })),
    REFRESH_MS,
  )
  const hasWaited = useLasting(true, GROUPS_WAIT_MS)
  const isLoading = about === undefined || !(groups.data || groups.problem || hasWaited)
  const state = cluster.value
  if (state === undefined || (isLoading && !isOffline.value))
    return (
      <>
        <h1 class="visually-hidden">Overview</h1>
        {clusterProblem.value ? <ProblemNote problem={clusterProblem.value} /> : <Waiting lines={8} />}
      </>
    )
  const { totals, items = [] } = topics.data ?? {}
  return (
    <div class="overview">
      <StatusHead
        state={state}
        dev={about?.dev}
        groups={groups.problem?.retryable ? 'unavailable' : groups.data}
      >
        {state.topicCount > 0 && (
          <Figures
            items={[
              [decimalText(totals?.recordsPerSecond), 'records/s'],
              [durationText(medianStoreMs(brokers.data?.items ?? [])), 'to store, median'],
              [countText(state.topicCount), state.topicCount === 1 ? 'topic' : 'topics'],
              [
                countText(totals?.records),
                `${totals?.records === 1 ? 'record' : 'records'}${totals?.missingPartitions ? ' or more' : ''}`,
              ],
            ]}
          />
        )}
      </StatusHead>
      <ProblemNote problem={clusterProblem.value?.retryable === false ? clusterProblem.value : undefined} />
      {groups.data && !groups.problem && <TroubledGroups list={groups.data} />}
      <FirstSteps
        state={state}
        isDev={about?.dev !== undefined}
        onStored={() => [topics, brokers].forEach((each) => each.reload())}
      />
      {state.topicCount > 0 && <RateChart state={state} everyMs={REFRESH_MS} />}
      <div class="columns">
        <BrokerTable state={state} details={brokers.data?.items ?? []} canKill={about?.dev !== undefined} />
        {state.topicCount > 0 ? <Leaders state={state} busiest={items} /> : <HistoryList state={state} />}
      </div>
      {state.topicCount > 0 && <HistoryList state={state} />}
    </div>
  )
}

interface StatusHeadProps {
  state: Cluster
  dev: Schemas['Cluster']['dev']
  groups: Situation['groups']
  children: ComponentChildren
}

function StatusHead({ state, dev, groups, children }: StatusHeadProps) {
  const isStuck = useLasting(unwritable(state).length > 0, STUCK_MS)
  const isInDoubt = useLasting(hasDoubts(state), STUCK_MS)
  const isFeedDown = useLasting(clusterProblem.value !== undefined, STUCK_MS) || isSocketDown.value
  const situation = { ...state, nowMs: clusterNowMs(), isStuck, isInDoubt, dev, groups }
  const { title, lead, isStopped, broker } = isOffline.value
    ? OFFLINE
    : isFeedDown
      ? NO_FEED
      : statusOf(situation)
  const parts = lead.filter(Boolean).join(' ').split('`')
  const text = (
    <>
      {parts.map((part, at) => (at % 2 === 0 ? part : <code>{part}</code>))}{' '}
      {broker && <a href={brokerLink(broker)}>Show broker {broker}</a>}
    </>
  )
  return (
    <div class={isStopped && 'stopped'}>
      <PageHead title={title} lead={text}>
        {children}
      </PageHead>
      <p class="visually-hidden" role="status">
        {title}
      </p>
    </div>
  )
}

/** Whether the condition has held for this long. */
function useLasting(holds: boolean, ms: number): boolean {
  const [hasLasted, setLasted] = useState(false)
  useEffect(() => {
    setLasted(false)
    const timer = holds ? setTimeout(() => setLasted(true), ms) : undefined
    return () => clearTimeout(timer)
  }, [holds, ms])
  return holds && hasLasted
}

/** Estimates the cluster's median replication latency as the median of the brokers' medians, weighted by their sample counts. */
function medianStoreMs(brokers: readonly Schemas['Broker'][]): number | undefined {
  const all = brokers.flatMap(({ latency }) => latency?.replication ?? []).sort((a, b) => a.p50Ms - b.p50Ms)
  let left = all.reduce((sum, { count }) => sum + count, 0) / 2
  return all.find(({ count }) => (left -= count) <= 0)?.p50Ms
}
