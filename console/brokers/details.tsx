import type { ComponentChildren } from 'preact'
import { cluster } from '../api/cluster.ts'
import type { Schemas } from '../api/types.ts'
import { hueOf } from '../ui/brokers.tsx'
import { Meter } from '../ui/charts.tsx'
import { bytesText, durationText, UNKNOWN } from '../ui/format.ts'
import { Section } from '../ui/layout.tsx'
import { stateOf } from './verdict.ts'

/** The stages whose latency is measured, in the order in which a record passes them. */
const STAGES: Record<keyof Schemas['StageLatencies'], readonly [name: string, meaning: string]> = {
  append: ['Append', 'the whole way, from request to receipt'],
  queue: ['Queue', 'waiting to be proposed'],
  journal: ['Journal', 'writing and syncing to this disk'],
  replication: ['Replication', 'storing on a majority'],
  apply: ['Apply', 'making chosen entries readable'],
  fanOut: ['Fan-out', 'sending to subscribers'],
}

export function Details({ broker }: { broker: Schemas['Broker'] }) {
  const { id, url, version, failureDomain, disk, diskFreeBytes: free, diskSizeBytes: size } = broker
  const { title, tone } = stateOf(broker)
  const isVoter = cluster.value?.brokers.find((each) => each.id === id)?.voter
  const role = isVoter === undefined ? UNKNOWN : isVoter ? 'Voter' : 'Learner'
  const rows: [string, ComponentChildren][] = [
    ['State', <span class={tone}>{title}</span>],
    ['Address', url],
    ['Failure domain', failureDomain],
    ['Version', version],
    ['Metadata', cluster.value?.controller === id ? 'Controller' : role],
    [
      'Disk',
      free === undefined || size === undefined ? (
        UNKNOWN
      ) : (
        <div class="metered">
          <Meter share={1 - free / size} look={disk === 'full' ? 'trouble' : ''} />
          {bytesText(free)} of {bytesText(size)} free
        </div>
      ),
    ],
  ]
  return (
    <Section title="Details">
      <table class="broker-details">
        <tbody>
          {rows.map(([name, value]) => (
            <tr>
              <th scope="row" class="muted">
                {name}
              </th>
              <td>{value}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </Section>
  )
}

export function Latency({ broker: { id, latency = {} } }: { broker: Schemas['Broker'] }) {
  const slowestMs = Math.max(...Object.values(latency).map(({ p99Ms }) => p99Ms)) || 1
  return (
    <Section title="Latency" aside="In the last 30 to 60 seconds">
      <table class="latency-table">
        <thead>
          <tr>
            <th>Stage</th>
            <th class="number">Median</th>
            <th class="number">p99</th>
            <td class="share wide-only" />
          </tr>
        </thead>
        <tbody>
          {Object.entries(STAGES).map(([stage, [name, meaning]]) => {
            const measured = latency[stage as keyof typeof STAGES]
            return (
              <tr>
                <th scope="row">
                  {name} <span class="small faint">{meaning}</span>
                </th>
                <td class="number">{durationText(measured?.p50Ms)}</td>
                <td class="number">{durationText(measured?.p99Ms)}</td>
                <td class="wide-only">
                  {measured && <Meter share={measured.p99Ms / slowestMs} look={hueOf(id)} />}
                </td>
              </tr>
            )
          })}
        </tbody>
      </table>
    </Section>
  )
}
