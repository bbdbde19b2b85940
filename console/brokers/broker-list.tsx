import { sh } from '../../src/base/codec/shell-word.ts'
import { plural } from '../../src/base/display/words.ts'
import { cluster } from '../api/cluster.ts'
import { currentBroker } from '../api/connection.ts'
import type { Schemas } from '../api/types.ts'
import { BrokerMark, hueOf } from '../ui/brokers.tsx'
import { Meter } from '../ui/charts.tsx'
import { CodeLine } from '../ui/controls.tsx'
import { bytesText, countText, decimalText, durationText, UNKNOWN } from '../ui/format.ts'
import { PageHead, Section } from '../ui/layout.tsx'
import { brokerLink, docsLink } from '../ui/links.ts'
import { Loaded } from '../ui/states.tsx'
import { Operations, useOperations } from './operations.tsx'
import { useBrokers } from './use-brokers.ts'
import { listSummary, stateOf } from './verdict.ts'

export function BrokerList() {
  const query = useBrokers()
  const operations = useOperations()
  const brokers = query.data
  return (
    <>
      <PageHead
        title={brokers ? plural(brokers.length, 'broker') : 'Brokers'}
        lead={
          brokers && (
            <>
              <b role="status">{query.problem ? 'Their present state is unknown.' : listSummary(brokers)}</b>{' '}
              Open a broker to see whether you can stop it.
            </>
          )
        }
      />
      <Loaded query={query}>{(loaded) => <BrokerTable brokers={loaded} />}</Loaded>
      <Operations query={operations} />
      <Section title="Backups">
        <div class="stack">
          <p class="muted">
            Replicas do not protect against a mistake: a deleted topic is deleted on every broker. This
            command takes <a href={docsLink('backup')}>a backup</a> while the cluster runs. The cluster does
            not know whether you have one.
          </p>
          <CodeLine code={sh`synod backup create ./backups --url ${currentBroker.value.url}`} />
        </div>
      </Section>
    </>
  )
}

function BrokerTable({ brokers }: { brokers: readonly Schemas['Broker'][] }) {
  const replicasMax = Math.max(1, ...brokers.map(({ replicaCount }) => replicaCount))
  return (
    <>
      <table class="broker-list">
        <thead>
          <tr>
            <th>Broker</th>
            <th class="state">State</th>
            <th class="wide-only domain">Failure domain</th>
            <th class="wide-only replicas">Replicas</th>
            <th class="number">Leads</th>
            <th class="number wide-only">Records/s</th>
            <th class="number wide-only">Store, p99</th>
            <th class="number wide-only">Disk free</th>
            <th class="number wide-only">Version</th>
          </tr>
        </thead>
        <tbody>
          {brokers.map((broker) => {
            const { id, url, state, failureDomain, replicaCount, leaderCount, latency, disk } = broker
            const { title, tone } = stateOf(broker)
            return (
              <tr key={id}>
                <th scope="row">
                  <div class="name">
                    <BrokerMark broker={id} isDown={state === 'dead'} isBehind={state === 'fenced'} isLarge />
                    <div>
                      <a class="row-link" href={brokerLink(id)}>
                        Broker {id}
                      </a>
                      {cluster.value?.controller === id && <span class="small faint"> controller</span>}
                      <p class="small faint">{url.replace(/^https?:\/\//, '')}</p>
                    </div>
                  </div>
                </th>
                <td class={tone}>{title}</td>
                <td class="wide-only muted domain">{failureDomain}</td>
                <td class="wide-only">
                  <div class="metered">
                    <Meter share={replicaCount / replicasMax} look={hueOf(id)} />
                    {countText(replicaCount)}
                  </div>
                </td>
                <td class="number">{countText(leaderCount)}</td>
                <td class="number wide-only">{decimalText(broker.recordsPerSecond)}</td>
                <td class="number wide-only">{durationText(latency?.replication?.p99Ms)}</td>
                <td class={`number wide-only ${disk === 'full' ? 'trouble' : ''}`}>
                  {bytesText(broker.diskFreeBytes)}
                </td>
                <td class="number wide-only muted">{broker.version || UNKNOWN}</td>
              </tr>
            )
          })}
        </tbody>
      </table>
      <p class="small faint wide-only">
        Replicas and leads include the internal topics, which store consumer groups and the audit log.
      </p>
    </>
  )
}
