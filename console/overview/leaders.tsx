import { plural } from '../../src/base/display/words.ts'
import { api, body } from '../api/client.ts'
import type { Cluster } from '../api/cluster-state.ts'
import { isBrokerDown } from '../api/cluster.ts'
import { useQuery } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { LeaderCells } from '../ui/brokers.tsx'
import { Spark } from '../ui/charts.tsx'
import { brokersText, countText, decimalText, durationText } from '../ui/format.ts'
import { Section } from '../ui/layout.tsx'
import { ROOT, topicLink } from '../ui/links.ts'
import { pointedBroker } from './broker-table.tsx'
import { clusterNowMs } from '../ui/clock.ts'
import { rateSeries } from '../ui/rate-series.ts'
import { RECENT_MS } from './status.ts'
import { isFailover } from './words.ts'

export const TOPICS_MAX = 10
const REFRESH_MS = 5_000

/** A table of partition leaders, for all topics of a small cluster or else the busiest. The leaders come from the live snapshot. */
export function Leaders({ state, busiest }: { state: Cluster; busiest: readonly Schemas['TopicSummary'][] }) {
  const listed = state.topicCount <= TOPICS_MAX ? state.topics : undefined
  const names = (listed ?? busiest).map(({ name }) => name)
  const query = { by: 'topic', topics: names.join() } as const
  const load = (signal: AbortSignal) => body(api.GET('/v1/rates', { params: { query }, signal }))
  const rates = useQuery(names.toSorted().join() || undefined, load, REFRESH_MS).data
  const history = rates && rateSeries(rates, Date.parse(rates.to) + rates.stepMs)
  const moved = movedPartitions(state)
  const formerLeaders = [...new Set(moved.values())].sort()
  const aside =
    state.topics && formerLeaders.length > 0 && `framed: taken over from ${brokersText(formerLeaders)}`
  return (
    <Section title={state.topics ? 'Partition leaders' : 'Partitions'} aside={aside}>
      {state.topics === undefined && <CopiesBar {...state} />}
      <table class="leader-table">
        <thead>
          <tr>
            <th>{listed ? 'Topic' : 'Busiest topics'}</th>
            <th>{state.topics ? 'Leader of partition 0, 1, …' : 'Partitions'}</th>
            <th class="wide-only">
              {history ? `Last ${durationText(history.toMs - history.fromMs)}` : 'Recently'}
            </th>
            <th class="number">Records/s</th>
          </tr>
        </thead>
        <tbody>
          {names.map((name) => {
            const { stats, partitionCount } = busiest.find((topic) => topic.name === name) ?? {}
            const partitions = state.topics?.find((topic) => topic.name === name)?.partitions
            const values = history?.series.find((series) => series.name === name)?.values
            return (
              <tr key={name}>
                <th scope="row">
                  <a href={topicLink(name)}>{name}</a>
                </th>
                <td>
                  {partitions ? (
                    <LeaderCells
                      topic={name}
                      leaders={partitions.map(({ leader }) => leader)}
                      isMoved={(partition) => moved.has(`${name}/${partition}`)}
                      pointed={pointedBroker.value}
                    />
                  ) : (
                    countText(partitionCount)
                  )}
                </td>
                <td class="wide-only">{values && <Spark values={values} frame={history} />}</td>
                <td class={stats?.recordsPerSecond ? 'number' : 'number faint'}>
                  {decimalText(stats?.recordsPerSecond)}
                </td>
              </tr>
            )
          })}
        </tbody>
      </table>
      {state.topicCount > TOPICS_MAX && (
        <p class="more small muted">
          <a href={`${ROOT}topics`}>All {plural(state.topicCount, 'topic')}</a>
        </p>
      )}
    </Section>
  )
}

/** The former leader of each partition whose last election followed a current or recent failure. */
function movedPartitions({ events, majority: hasMajority }: Cluster): Map<string, string> {
  const moved = new Map<string, string>()
  const recentMs = clusterNowMs() - RECENT_MS
  for (const event of hasMajority ? events : []) {
    if (event.type !== 'leader') continue
    const { topic, partition, leader, previous = leader, time } = event
    const isMoved =
      isFailover(event) && previous !== leader && (isBrokerDown(previous) || Date.parse(time) > recentMs)
    if (isMoved) moved.set(`${topic}/${partition}`, previous)
    else moved.delete(`${topic}/${partition}`)
  }
  return moved
}

/** The share of the partitions with all, enough, or too few replicas in sync. */
function CopiesBar({ copies, partitionCount: total }: Pick<Cluster, 'copies' | 'partitionCount'>) {
  const shares = copies.toReversed().map(({ replicaCount, inSyncCount, inSyncNeeded, partitionCount }) => ({
    partitionCount,
    look: inSyncCount >= replicaCount ? 'muted' : inSyncCount >= inSyncNeeded ? 'attention' : 'trouble',
    text: inSyncCount === 0 ? 'without a leader' : `with ${inSyncCount} of ${replicaCount} replicas in sync`,
  }))
  const unknownCount = shares.reduce((left, { partitionCount }) => left - partitionCount, total)
  if (unknownCount > 0)
    shares.push({ partitionCount: unknownCount, look: 'attention', text: 'in an unknown state' })
  return (
    <div class="copies">
      <div class="bar" aria-hidden="true">
        {shares.map(({ look, partitionCount }) => (
          <i class={look} style={{ flexGrow: partitionCount }} />
        ))}
      </div>
      <p class="row">
        {shares.map(({ look, partitionCount, text }) => (
          <span class={look}>
            <b>{countText(partitionCount)}</b> {text}
          </span>
        ))}
      </p>
    </div>
  )
}
