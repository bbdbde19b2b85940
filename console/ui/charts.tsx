import { countText, durationText } from './format.ts'
import { useWidth } from './use-width.ts'

const TOP = 16
const AXIS = 22
/** The room that the label of an event needs. */
const LABEL_WIDTH = 110

const pathOf = (points: readonly (readonly [number, number])[]): string =>
  points.map(([x, y]) => `${x.toFixed(1)},${y.toFixed(1)}`).join('L')

/** A bar for a share from 0 to 1, next to its number. `look` is a hue, `trouble` or `attention`. */
export function Meter({ share, look = '' }: { share: number; look?: string }) {
  return (
    <svg class={`meter ${look}`} aria-hidden="true">
      <rect width={`${share * 100}%`} height="100%" rx="3" />
    </svg>
  )
}

/** A small curve without axes, for a table row that also shows the current value. */
export function Spark({
  values,
  width = 96,
  height = 22,
}: {
  values: readonly number[]
  width?: number
  height?: number
}) {
  const max = Math.max(...values) || 1
  const shown = values.length < 2 ? [0, 0] : values
  const points = shown.map(
    (value, at) => [(at / (shown.length - 1)) * width, height - 2 - (value / max) * (height - 4)] as const,
  )
  return (
    <svg class="spark" width={width} height={height} aria-hidden="true">
      <path d={`M${pathOf(points)}`} />
    </svg>
  )
}

interface TimeChartProps {
  /** The picture in words, for screen readers. */
  label: string
  unit: string
  fromMs: number
  toMs: number
  timesMs: readonly number[]
  /** Stacked, the first on top. Each has one value per time. `hue` is a class from `hueOf`. */
  series: readonly { readonly hue: string; readonly values: readonly number[] }[]
  events?: readonly { readonly atMs: number; readonly text: string }[]
  height?: number
}

/** Stacked areas from zero, ending at the present. */
export function TimeChart({
  label,
  unit,
  fromMs,
  toMs,
  timesMs,
  series,
  events = [],
  height = 180,
}: TimeChartProps) {
  const [ref, width] = useWidth()
  const bottom = height - AXIS
  const sumsFrom = (first: number) =>
    timesMs.map((_, at) => series.slice(first).reduce((sum, { values }) => sum + (values[at] ?? 0), 0))
  const max = roundUp(Math.max(1, ...sumsFrom(0)))
  const x = (ms: number): number => Math.max(0, Math.min(1, (ms - fromMs) / (toMs - fromMs))) * width
  const lineOf = (first: number) =>
    sumsFrom(first).map((sum, at) => [x(timesMs[at] ?? 0), bottom - (sum / max) * (bottom - TOP)] as const)
  const steps = width < 600 ? 3 : 5
  const shownEvents = events.filter(({ atMs }) => atMs >= fromMs).toSorted((a, b) => a.atMs - b.atMs)
  return (
    <div class="time-chart" ref={ref}>
      <svg width="100%" height={height} role="img" aria-label={label}>
        <path class="grid" d={`M0 ${TOP}H${width}M0 ${bottom}H${width}`} />
        <text y={TOP - 6}>
          {countText(max)} {max === 1 ? unit.replace(/s\b/, '') : unit}
        </text>
        {timesMs.length > 0 &&
          series.map(({ hue }, index) => (
            <g class={hue}>
              <path class="area" d={`M${pathOf([...lineOf(index), ...lineOf(index + 1).reverse()])}Z`} />
              <path class="line" d={`M${pathOf(lineOf(index))}`} />
            </g>
          ))}
        {shownEvents.map(({ atMs, text }, index) => (
          <g class="event">
            <path d={`M${x(atMs)} 2V${bottom}`} />
            {/* The label is left of its line, so it needs room after the previous line and the unit. */}
            {x(atMs) - Math.max(LABEL_WIDTH, x(shownEvents[index - 1]?.atMs ?? fromMs)) > LABEL_WIDTH ||
            (index === shownEvents.length - 1 && x(atMs) > 2 * LABEL_WIDTH) ? (
              <text x={x(atMs) - 6} y={TOP - 6} text-anchor="end">
                {text}
              </text>
            ) : (
              <title>{text}</title>
            )}
          </g>
        ))}
        {Array.from({ length: steps + 1 }, (_, step) => (
          <text
            x={(step / steps) * width}
            y={height - 4}
            text-anchor={step === 0 ? 'start' : step === steps ? 'end' : 'middle'}
          >
            {step === steps ? 'now' : `${durationText((toMs - fromMs) * (1 - step / steps))} ago`}
          </text>
        ))}
      </svg>
    </div>
  )
}

/** The next of 1, 2, 3, 5, 8 and their multiples of ten. */
function roundUp(value: number): number {
  const scale = 10 ** Math.floor(Math.log10(value))
  return ([1, 2, 3, 5, 8].find((step) => step * scale >= value) ?? 10) * scale
}
