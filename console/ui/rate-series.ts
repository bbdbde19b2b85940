import type { Schemas } from '../api/types.ts'

const WINDOWS_MS = [0.5, 0.75, 1, 1.5, 2, 3, 5, 10, 15].map((minutes) => minutes * 60_000)

/** The shortest window that holds data of this age, so that the first records of a young cluster fill a chart. */
export function windowFor(ageMs: number): number {
  return WINDOWS_MS.find((windowMs) => windowMs >= ageMs) ?? WINDOWS_MS.at(-1)!
}

/** The points of a chart, from the first activity up to the present. Steps whose records were not all counted get none. */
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
  // The current rate reaches back over the last complete step.
  const isCurrentKnown = Date.parse(rates.completeFrom) <= Date.parse(rates.to) - rates.stepMs
  // One point lies left of the window, so that the lines reach its edge.
  const shown = steps.filter((step) => middleOf(step + 1) > fromMs)
  return {
    fromMs,
    toMs: nowMs,
    knownFromMs: firstKnown <= 0 ? fromMs : isCurrentKnown ? middleOf(Math.ceil(firstKnown)) : nowMs,
    timesMs: isCurrentKnown ? [...shown.map(middleOf), nowMs] : [],
    series: rates.series.map(({ name, values, current }) => ({
      name,
      // The current rate still covers the last seconds of a dead broker.
      values: isCurrentKnown ? [...shown.map((step) => values[step]!), isDown(name) ? 0 : current] : [],
    })),
  }
}
