import type { Schemas } from '../api/types.ts'

const WINDOWS_MS = [0.5, 0.75, 1, 1.5, 2, 3, 5, 10, 15].map((minutes) => minutes * 60_000)

/** The shortest time range of a chart that covers data of this age, so that a young cluster's first records fill the chart. */
export function windowFor(ageMs: number): number {
  return WINDOWS_MS.find((windowMs) => windowMs >= ageMs) ?? WINDOWS_MS.at(-1)!
}

/** The points of a rate chart, from the first activity to the present. Intervals with incomplete counts are left out. */
export function rateSeries(
  rates: Schemas['Rates'],
  nowMs: number,
  isDown: (name: string) => boolean = () => false,
) {
  const middleOf = (step: number): number => Date.parse(rates.from) + (step + 0.5) * rates.stepMs
  const firstKnown = (Date.parse(rates.completeFrom) - Date.parse(rates.from)) / rates.stepMs
  const steps = Array.from(rates.series[0]?.values ?? [], (_, step) => step).filter(
    (step) => step >= firstKnown,
  )
  const firstBusy = steps.find((step) => rates.series.some(({ values }) => values[step]! > 0))
  const ageMs = firstBusy === undefined ? 0 : nowMs - middleOf(Math.max(firstBusy - 1, firstKnown))
  const fromMs = nowMs - windowFor(ageMs)
  // The current rate includes the last full interval, so it is known only if that interval was counted completely.
  const isCurrentKnown = Date.parse(rates.completeFrom) <= Date.parse(rates.to) - rates.stepMs
  // Include one point before the chart's time range, so that the lines reach its left edge.
  const shown = steps.filter((step) => middleOf(step + 1) > fromMs)
  return {
    fromMs,
    toMs: nowMs,
    knownFromMs: firstKnown <= 0 ? fromMs : isCurrentKnown ? middleOf(Math.ceil(firstKnown)) : nowMs,
    timesMs: isCurrentKnown ? [...shown.map(middleOf), nowMs] : [],
    series: rates.series.map(({ name, values, current }) => ({
      name,
      // Show 0 for a dead broker, whose reported current rate still includes its last seconds.
      values: isCurrentKnown ? [...shown.map((step) => values[step]!), isDown(name) ? 0 : current] : [],
    })),
  }
}
