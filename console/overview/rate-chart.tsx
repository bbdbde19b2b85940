import { listText } from '../../src/base/display/words.ts'
import { api, body } from '../api/client.ts'
import type { Cluster } from '../api/cluster-state.ts'
import { isBrokerDown } from '../api/cluster.ts'
import { useQuery } from '../api/hooks.ts'
import { BrokerMark, hueOf } from '../ui/brokers.tsx'
import { Omitted, TimeChart } from '../ui/charts.tsx'
import { decimalText } from '../ui/format.ts'
import { Section } from '../ui/layout.tsx'
import { Loaded } from '../ui/states.tsx'
import { pointedBroker } from './broker-table.tsx'
import { clusterNowMs } from '../ui/clock.ts'
import { rateSeries } from '../ui/rate-series.ts'

/** The most brokers for which the chart has a legend. With more, all are drawn in the same neutral colour. */
const LEGEND_MAX = 5

export function RateChart({ state, everyMs }: { state: Cluster; everyMs: number }) {
  const query = { by: 'broker' } as const
  const rates = useQuery(
    'rates',
    (signal) => body(api.GET('/v1/rates', { params: { query }, signal })),
    everyMs,
  )
  const failures = state.events.flatMap((event) =>
    event.type === 'broker' && event.state === 'dead'
      ? { atMs: Date.parse(event.time), text: `broker ${event.broker} down` }
      : [],
  )
  const legend = state.brokers.map(({ id }) => <BrokerMark broker={id} isDown={isBrokerDown(id)} />)
  const pointed = legend.length > LEGEND_MAX ? pointedBroker.value : undefined
  const bandHue = (broker: string) => (broker === pointed ? 'hue-1' : hueOf(broker))
  const nowMs = clusterNowMs()
  return (
    <Section title="Stored per second, by leading broker" aside={legend.length <= LEGEND_MAX && legend}>
      <div class="rate-chart">
        <Loaded query={rates}>
          {(data) => {
            const { series, ...frame } = rateSeries(data, nowMs, isBrokerDown)
            const words = series.map(({ name, values }) => `${decimalText(values.at(-1))} at broker ${name}`)
            return (
              <>
                <TimeChart
                  {...frame}
                  label={`Records per second, now ${frame.timesMs.length === 0 ? 'unknown' : listText(words) || '0'}`}
                  unit="records/s"
                  series={series.map(({ name, values }) => ({
                    hue: bandHue(name),
                    name: `Broker ${name}`,
                    values,
                  }))}
                  events={failures}
                />
                <Omitted partitions={data.missingPartitions} />
              </>
            )
          }}
        </Loaded>
      </div>
    </Section>
  )
}
