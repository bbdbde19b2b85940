import { useRef } from 'preact/hooks'
import { webhookNameOf } from '../../src/services/groups/port/name.ts'
import { api, body } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { LeaderCells } from '../ui/brokers.tsx'
import { Spark } from '../ui/charts.tsx'
import { boundText, bytesText, decimalText, durationText } from '../ui/format.ts'
import { groupLink, topicLink } from '../ui/links.ts'
import { rateSeries } from '../ui/rate-series.ts'
import { StateName } from '../ui/verdict.tsx'
import { retentionText } from './sentences.ts'
import { isStandbyCopy } from '../../src/base/standby.ts'

const REFRESH_MS = 5_000
/** The longest list of topic names in one URL. Proxies limit the length of a request line, often to 8 KiB. */
const QUERY_LENGTH_MAX = 6_000

export function TopicTable({ topics }: { topics: readonly Schemas['TopicSummary'][] }) {
  const history = useHistory(topics.map(({ name }) => name).sort())
  const troubled = useTroubledGroups()
  const hasArchives = topics.some(({ config }) => config.archive)
  return (
    <table class="topic-table">
      <thead>
        <tr>
          <th>Topic</th>
          <th class="leaders">Leaders</th>
          <th class="wide-only">
            {history ? `Last ${durationText(history.toMs - history.fromMs)}` : 'Recently'}
          </th>
          <th class="number">Records/s</th>
          <th class="number count">Records</th>
          <th class="number wide-only">{hasArchives ? 'On disk' : 'Size'}</th>
          <th class="number wide-only">Retention</th>
        </tr>
      </thead>
      <tbody>
        {topics.map(({ name, config, stats }) => {
          const values = history?.series.find((series) => series.name === name)?.values
          return (
            <tr key={name}>
              <th scope="row">
                <a class="row-link" href={topicLink(name)}>
                  {name}
                </a>
                {config.closed && <span class="small faint"> closed</span>}
                {config.origin !== null && (
                  <span class="small attention">
                    {' '}
                    {isStandbyCopy({ config }) ? 'standby' : 'being restored'}
                  </span>
                )}
                <GroupMark groups={troubled.filter(({ topic }) => topic === name)} />
              </th>
              <td class="leaders">
                <LeaderCells topic={name} leaders={stats?.leaders ?? []} cellsMax={10} />
              </td>
              <td class="wide-only">{values && <Spark values={values} frame={history} width={120} />}</td>
              <td class={stats?.recordsPerSecond ? 'number' : 'number faint'}>
                {decimalText(stats?.recordsPerSecond)}
              </td>
              <td class="number">{boundText(stats?.records, stats?.hasGaps)}</td>
              <td class="number wide-only">{bytesText(stats?.sizeBytes)}</td>
              <td class="number wide-only muted">
                {retentionText(config)}
                {stats?.archivedBytes && <div class="small">{bytesText(stats.archivedBytes)} archived</div>}
              </td>
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}

/** The groups that need attention, worst first, as far as one page has them. */
function useTroubledGroups() {
  const load = (signal: AbortSignal) =>
    body(api.GET('/v1/groups', { params: { query: { sort: 'state' } }, signal }))
  return (
    useQuery('groups', load, REFRESH_MS).data?.items.filter(({ verdict }) => verdict.level !== 'ok') ?? []
  )
}

function GroupMark({ groups: [worst, ...others] }: { groups: readonly Schemas['GroupSummary'][] }) {
  if (worst === undefined) return null
  const { topic, name, verdict } = worst
  return (
    <a class="group-mark small muted" href={groupLink(topic, name)} title={verdict.message}>
      <b>
        <StateName verdict={verdict} end=":" />
      </b>{' '}
      <span class="name">{webhookNameOf(name) ?? name}</span>{' '}
      {others.length > 0 && <span class="faint">and {others.length} more</span>}
    </a>
  )
}

/** Loads the recent record rates of these topics. That takes one request, or several if the names do not fit in one URL. */
function useHistory(names: readonly string[]) {
  const load = async (signal: AbortSignal) => {
    // The number of topic names per request. Each needs three more characters for its encoded comma.
    const size = Math.floor(QUERY_LENGTH_MAX / Math.max(...names.map(({ length }) => length + 3)))
    const calls = Array.from({ length: Math.ceil(names.length / size) }, (_, index) => {
      const topics = names.slice(index * size, (index + 1) * size).join()
      return body(api.GET('/v1/rates', { params: { query: { by: 'topic', topics } }, signal }))
    })
    const all = await Promise.all(calls)
    const completeFrom = all
      .map((each) => each.completeFrom)
      .sort()
      .at(-1)!
    const rates = { ...all[0]!, completeFrom, series: all.flatMap(({ series }) => series) }
    return rateSeries(rates, Date.parse(rates.to) + rates.stepMs)
  }
  const { data } = useQuery(names.join(), load, REFRESH_MS)
  const last = useRef(data)
  return (last.current = data ?? last.current)
}
