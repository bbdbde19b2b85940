import { plural } from '../../src/base/display/words.ts'
import { may } from '../api/caller.ts'
import { api, body } from '../api/client.ts'
import { cluster, isBrokerDown } from '../api/cluster.ts'
import { useQuery, type Query } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { hueOf } from '../ui/brokers.tsx'
import { Omitted, TimeChart } from '../ui/charts.tsx'
import { clusterNowMs } from '../ui/clock.ts'
import { countText, decimalText, durationText } from '../ui/format.ts'
import { Figures, PageHead, Section } from '../ui/layout.tsx'
import { docsLink, partitionLink, ROOT } from '../ui/links.ts'
import { rateSeries } from '../ui/rate-series.ts'
import type { ScreenProps } from '../ui/router.ts'
import { Empty, Loaded } from '../ui/states.tsx'
import { nowMs } from '../ui/time.ts'
import { Details, Latency } from './details.tsx'
import { Maintenance } from './maintenance.tsx'
import { Operations, useOperations } from './operations.tsx'
import { REFRESH_MS, useBrokers } from './use-brokers.ts'
import { verdictOn } from './verdict.ts'

const RATES_REFRESH_MS = 5_000

type Member = Schemas['Broker']

export function Broker({ params: [id = ''] }: ScreenProps) {
  const query = useBrokers()
  const operations = useOperations()
  const broker = query.data?.find((each) => each.id === id)
  const params = { path: { broker: id } }
  // The brokers' states are part of the query key, so that the safe-to-stop result is dropped when any state changes.
  const states = cluster.value?.brokers.map(({ state }) => state).join()
  const check = useQuery(
    broker && may('observe') ? `${id} ${states}` : undefined,
    (signal) => body(api.GET('/v1/brokers/{broker}/stop-check', { params, signal })),
    REFRESH_MS,
  )
  const onChanged = (): void => [query, operations, check].forEach((each) => each.reload())
  return (
    <div class="broker">
      <PageHead
        title={`Broker ${id}`}
        trail={[['Brokers', `${ROOT}brokers`]]}
        lead={broker && <Lead broker={broker} all={query.data!} check={check} />}
      >
        {broker && (
          <Figures
            items={[
              [countText(broker.leaderCount), 'partitions led'],
              [countText(broker.replicaCount), 'replicas'],
              [decimalText(broker.recordsPerSecond), 'records/s'],
            ]}
          />
        )}
      </PageHead>
      <Loaded query={query} lines={8}>
        {() =>
          broker === undefined ? (
            <Empty title={`Broker ${id} is not a member of this cluster`}>
              <p class="muted">If it was removed, you can delete its data folder.</p>
            </Empty>
          ) : (
            <>
              <Notes broker={broker} check={freshResult(check)} />
              <Rates id={id} />
              <div class="columns">
                <Details broker={broker} />
                <Latency broker={broker} />
              </div>
            </>
          )
        }
      </Loaded>
      {broker && <Maintenance broker={broker} operations={operations.data ?? []} onChanged={onChanged} />}
      <Operations query={operations} broker={id} />
    </div>
  )
}

function Lead({
  broker,
  all,
  check,
}: {
  broker: Member
  all: readonly Member[]
  check: Query<Schemas['StopCheck']>
}) {
  const result = freshResult(check)
  const { title, tone, text } = verdictOn(broker, result, all, cluster.value?.controller !== undefined)
  const unchecked = !may('observe')
    ? 'To see whether you can stop it, you need the grant observe.'
    : check.problem
      ? `Whether you can stop it is unknown: ${check.problem.title}.`
      : 'Checking whether you can stop it…'
  return (
    <>
      <b role="status">
        <span class={tone}>{title}</span>
      </b>{' '}
      {text || unchecked}
    </>
  )
}

function Notes({
  broker: { reason, disk },
  check,
}: {
  broker: Member
  check: Schemas['StopCheck'] | undefined
}) {
  const { examples = [], partitions } = check ?? {}
  const moreCount = partitions ? partitions.stops + partitions.unknown - examples.length : 0
  return (
    <>
      {reason && (
        <p class="note trouble">
          <span>
            {reason} See <a href={docsLink('recovery#replacing-a-disk')}>Replacing a disk</a>.
          </span>
        </p>
      )}
      {disk === 'full' && (
        <p class="note trouble">Its disk is nearly full. Add space, or lower the retention of a topic.</p>
      )}
      {disk === 'stalled' && (
        <p class="note trouble">Its disk does not complete writes. Check the disk and its mount.</p>
      )}
      {examples.length > 0 && (
        <div class="note attention">
          <b>Partitions that need this broker</b>
          <p class="row examples">
            {examples.map(({ topic, partition }) => (
              <a href={partitionLink(topic, partition)}>
                {topic} / {partition}
              </a>
            ))}
            {moreCount > 0 && `and ${plural(moreCount, 'other')}`}
          </p>
        </div>
      )}
    </>
  )
}

function Rates({ id }: { id: string }) {
  const query = useQuery('rates', (signal) => body(api.GET('/v1/rates', { signal })), RATES_REFRESH_MS)
  return (
    <Section title="Records stored as leader">
      <Loaded query={query}>
        {(rates) => {
          const { series, ...frame } = rateSeries(rates, clusterNowMs(), isBrokerDown)
          const values = series.find(({ name }) => name === id)?.values ?? []
          return (
            <>
              <TimeChart
                label={
                  frame.timesMs.length === 0
                    ? `The rate of broker ${id} is unknown.`
                    : `In the last ${durationText(frame.toMs - Math.max(frame.fromMs, frame.knownFromMs))}, broker ${id} stored up to ${decimalText(Math.max(0, ...values))} records per second.`
                }
                unit="records/s"
                {...frame}
                series={[{ hue: hueOf(id), values }]}
                height={150}
              />
              <Omitted partitions={rates.missingPartitions} />
            </>
          )
        }}
      </Loaded>
    </Section>
  )
}

/** Returns the result of the stop check only if it is recent. An old result could say that a stop is safe when it no longer is. */
function freshResult({ data, problem, loadedAtMs = 0 }: Query<Schemas['StopCheck']>) {
  const ageMs = Math.max(nowMs.value, Date.now()) - loadedAtMs
  return problem === undefined && ageMs < 3 * REFRESH_MS ? data : undefined
}
