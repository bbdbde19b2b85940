import { useState } from 'preact/hooks'
import type { Schemas } from '../api/types.ts'
import { BrokerMark, hueOf } from '../ui/brokers.tsx'
import { boundText, bytesText, countText, UNKNOWN } from '../ui/format.ts'
import { partitionLink } from '../ui/links.ts'
import { hasArchive, isFarBehind } from '../../src/base/display/archive-state.ts'
import { recordsIn } from '../../src/base/display/record-loss.ts'
import { PAGE_SIZE, Pager } from '../ui/pager.tsx'

export function Partitions({ topic }: { topic: Schemas['Topic'] }) {
  const { name, partitions } = topic
  const isArchived = hasArchive(topic)
  const [page, setPage] = useState(0)
  const recordsMax = Math.max(1, ...partitions.map((partition) => recordsIn(partition) ?? 0))
  return (
    <>
      <table class="partition-table">
        <thead>
          <tr>
            <th>Partition</th>
            <th>Leader</th>
            <th class="wide-only">Replicas</th>
            <th>In sync</th>
            <th class="number">Records</th>
            <td class="share wide-only" />
            <th class="number wide-only">First offset</th>
            <th class="number wide-only">Next offset</th>
            <th class="number">{isArchived ? 'On disk' : 'Size'}</th>
            {isArchived && (
              <>
                <th class="number wide-only">Archived</th>
                <th class="number wide-only">Backlog</th>
              </>
            )}
          </tr>
        </thead>
        <tbody>
          {partitions.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE).map((state) => (
            <Row
              key={state.partition}
              topic={name}
              state={state}
              recordsMax={recordsMax}
              isArchived={isArchived}
            />
          ))}
        </tbody>
      </table>
      <Pager page={page} total={partitions.length} onChange={setPage} />
    </>
  )
}

function Row({
  topic,
  state,
  recordsMax,
  isArchived,
}: {
  topic: string
  state: Schemas['Partition']
  recordsMax: number
  isArchived: boolean
}) {
  const { partition, leader, replicas, inSync, archive } = state
  const records = recordsIn(state)
  const behind = replicas.filter((broker) => inSync?.includes(broker) === false)
  return (
    <tr>
      <th scope="row">
        <a class="row-link" href={partitionLink(topic, partition)} aria-label={`Partition ${partition}`}>
          {partition}
        </a>
      </th>
      <td>{leader === undefined ? <span class="trouble">none</span> : <BrokerMark broker={leader} />}</td>
      <td class="wide-only">
        <div class="row">
          {replicas.map((broker) => (
            <BrokerMark broker={broker} isBehind={behind.includes(broker)} />
          ))}
        </div>
      </td>
      <td class={behind.length > 0 ? 'attention' : 'muted'}>
        {inSync === undefined ? UNKNOWN : `${replicas.length - behind.length} of ${replicas.length}`}
      </td>
      <td class="number">{boundText(records, state.hasGaps)}</td>
      <td class="share wide-only">
        <svg class={hueOf(leader)} aria-hidden="true">
          <rect width={`${(100 * (records ?? 0)) / recordsMax}%`} height="8" rx="2" />
        </svg>
      </td>
      <td class="number wide-only muted">{countText(state.logStart)}</td>
      <td class="number wide-only muted">{countText(state.highWatermark)}</td>
      <td class="number">{bytesText(state.sizeBytes)}</td>
      {isArchived && (
        <>
          <td class="number wide-only">{bytesText(archive?.archivedBytes)}</td>
          <td class={`number wide-only ${(archive?.problem ?? isFarBehind(state)) ? 'attention' : 'muted'}`}>
            {bytesText(archive?.backlogBytes)}
          </td>
        </>
      )}
    </tr>
  )
}
