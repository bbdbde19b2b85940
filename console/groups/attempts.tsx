import { plural } from '../../src/base/display/words.ts'
import type { Schemas } from '../api/types.ts'
import { TimeChart } from '../ui/charts.tsx'
import { clusterNowMs } from '../ui/clock.ts'
import { countText } from '../ui/format.ts'
import { Section } from '../ui/layout.tsx'
import { windowFor } from '../ui/rate-series.ts'

/** The chart of done and failed attempts. It appears once the samples contain an attempt. */
export function Attempts({ samples }: { samples: readonly Schemas['GroupLagSample'][] }) {
  const totalOf = (outcome: 'done' | 'failed') =>
    (samples.at(-1)?.[outcome] ?? 0) - (samples[0]?.[outcome] ?? 0)
  const [done, failed] = [totalOf('done'), totalOf('failed')]
  if (done + failed === 0) return null
  const timesMs = samples.map(({ at }) => Date.parse(at))
  const perMinute = (outcome: 'done' | 'failed') =>
    samples.map((_, index) => {
      // The first sample has none before it, and shares the rate of the second.
      const end = Math.max(1, index)
      const count = samples[end]![outcome] - samples[end - 1]![outcome]
      return Math.round((count * 60_000) / Math.max(1, timesMs[end]! - timesMs[end - 1]!))
    })
  const percent = (100 * failed) / (done + failed)
  const toMs = clusterNowMs()
  return (
    <Section
      title="Attempts"
      aside={
        <>
          <span class="series-name hue-0">{countText(done)} done</span>
          <span class="series-name hue-failed">
            {countText(failed)} failed{failed > 0 && ` (${percent < 1 ? 'under 1' : Math.floor(percent)}%)`}
          </span>
        </>
      }
    >
      <TimeChart
        label={`${countText(failed)} of ${plural(done + failed, 'attempt')} have failed.`}
        unit="per minute"
        fromMs={toMs - windowFor(toMs - timesMs[0]!)}
        toMs={toMs}
        timesMs={timesMs}
        series={[
          { hue: 'hue-failed', name: 'Failed', values: perMinute('failed') },
          { hue: 'hue-0', name: 'Done', values: perMinute('done') },
        ]}
      />
    </Section>
  )
}
