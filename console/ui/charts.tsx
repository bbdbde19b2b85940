import { useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { ageTicks, labelWidth, placeLabels, valueTicks } from './chart-scale.ts'
import { countText, decimalText } from './format.ts'
import { shortTimeText } from './time.ts'
import { useWidth } from './use-width.ts'

const TOP = 26
const AXIS = 22
/** The tooltip includes an event if the pointer is within this many pixels of it. */
const NEAR = 12
const READOUT_ROWS_MAX = 6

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

interface Frame {
  fromMs: number
  toMs: number
  timesMs: readonly number[]
}

/** A small curve without axes, for a table row that also shows the current value. */
export function Spark({
  values,
  frame,
  width = 96,
  height = 22,
}: {
  values: readonly number[]
  /** The times of the values. Without it, they fill the width. */
  frame?: Frame | undefined
  width?: number
  height?: number
}) {
  const max = Math.max(...values) || 1
  const shareOf = (at: number): number =>
    frame ? (frame.timesMs[at]! - frame.fromMs) / (frame.toMs - frame.fromMs) : at / (values.length - 1)
  const points = values.map(
    (value, at) => [Math.max(0, shareOf(at)) * width, height - 2 - (value / max) * (height - 4)] as const,
  )
  return (
    <svg class="spark" width={width} height={height} aria-hidden="true">
      {values.length > 1 && <path d={`M${pathOf(points)}`} />}
    </svg>
  )
}

interface TimeChartProps extends Frame {
  /** The picture in words, for screen readers. */
  label: string
  unit: string
  /** Stacked, the first on top. Each has one value per time. `hue` is a class from `hueOf`. */
  series: readonly { readonly hue: string; readonly name?: string; readonly values: readonly number[] }[]
  events?: readonly { readonly atMs: number; readonly text: string }[]
  /** Nothing is known of the time before this. It is shaded, because an empty chart would mean zero. */
  knownFromMs?: number | undefined
  height?: number
}

/** Stacked areas from zero, ending at the present. It shows the values under the pointer. */
export function TimeChart(props: TimeChartProps) {
  const { label, unit, fromMs, toMs, timesMs, series, events = [], height = 180 } = props
  const [ref, width] = useWidth()
  const [pointerX, setPointerX] = useState<number>()
  const bottom = height - AXIS
  const sumsFrom = (first: number) =>
    timesMs.map((_, at) => series.slice(first).reduce((sum, { values }) => sum + (values[at] ?? 0), 0))
  const ticks = valueTicks(Math.max(0, ...sumsFrom(0)))
  const max = ticks.at(-1)!
  const left = Math.ceil(labelWidth(countText(max))) + 8
  const x = (ms: number): number =>
    left + Math.max(0, Math.min(1, (ms - fromMs) / (toMs - fromMs))) * Math.max(0, width - left)
  const y = (value: number): number => bottom - (value / max) * (bottom - TOP)
  const lineOf = (first: number) => sumsFrom(first).map((sum, at) => [x(timesMs[at] ?? 0), y(sum)] as const)
  const marks = events.filter(({ atMs }) => atMs >= fromMs).map(({ atMs, text }) => ({ x: x(atMs), text }))
  const point = ({ clientX }: PointerEvent) =>
    setPointerX(clientX - ref.current!.getBoundingClientRect().left)
  return (
    <div
      class="time-chart"
      ref={ref}
      onPointerMove={point}
      onPointerDown={point}
      // Hide the tooltip only for a mouse. A touch fires this event as soon as the finger is lifted.
      onPointerLeave={({ pointerType }) => pointerType === 'mouse' && setPointerX(undefined)}
    >
      <svg width="100%" height={height} role="img" aria-label={label}>
        <Axes {...props} {...{ x, y, ticks, width }} />
        {timesMs.length > 0 &&
          series.map(({ hue }, index) => (
            <g class={hue}>
              <path class="area" d={`M${pathOf([...lineOf(index), ...lineOf(index + 1).reverse()])}Z`} />
              <path class="line" d={`M${pathOf(lineOf(index))}`} />
            </g>
          ))}
        <g class="event">
          {marks.map((mark) => (
            <path d={`M${mark.x} 15V${bottom}`} />
          ))}
          {placeLabels(marks, labelWidth(unit) + NEAR, width).map((placed) => (
            <text x={placed.x + labelWidth(placed.text) / 2} y={10} text-anchor="middle">
              {placed.text}
            </text>
          ))}
        </g>
      </svg>
      {pointerX !== undefined && (
        <Readout
          {...props}
          {...{ x, pointerX, width }}
          near={marks.filter((mark) => Math.abs(mark.x - pointerX) < NEAR)}
        />
      )}
    </div>
  )
}

interface AxesProps extends TimeChartProps {
  x: (ms: number) => number
  y: (value: number) => number
  ticks: readonly number[]
  width: number
}

function Axes({ unit, fromMs, toMs, knownFromMs = fromMs, x, y, ticks, width }: AxesProps) {
  const [left, bottom] = [x(fromMs), y(0)]
  const unknownWidth = x(knownFromMs) - left
  return (
    <>
      <rect class="unknown" x={left} y={TOP} width={unknownWidth} height={bottom - TOP} />
      {unknownWidth > labelWidth('not recorded') && (
        <text x={left + unknownWidth / 2} y={bottom - 8} text-anchor="middle">
          not recorded
        </text>
      )}
      <text y={10}>{unit}</text>
      {ticks.map((tick) => (
        <>
          <path class="grid" d={`M${left} ${y(tick)}H${width}`} />
          <text x={left - 8} y={y(tick) + 4} text-anchor="end">
            {countText(tick)}
          </text>
        </>
      ))}
      {ageTicks(toMs - fromMs, width - left).map(({ ageMs, text }) => (
        <text
          x={Math.max(labelWidth(text) / 2, x(toMs - ageMs))}
          y={bottom + AXIS - 3}
          text-anchor={ageMs === 0 ? 'end' : 'middle'}
        >
          {text}
        </text>
      ))}
    </>
  )
}

/** Goes below a chart whose sums lack some partitions. */
export function Omitted({ partitions }: { partitions: number }) {
  if (partitions === 0) return null
  return (
    <p class="small attention">This omits {plural(partitions, 'partition')} whose brokers do not respond.</p>
  )
}

interface ReadoutProps extends TimeChartProps {
  x: (ms: number) => number
  pointerX: number
  width: number
  near: readonly { readonly text: string }[]
}

function Readout({ fromMs, timesMs, series, unit, x, pointerX, width, near }: ReadoutProps) {
  const distances = timesMs.map((ms) => (ms < fromMs ? Infinity : Math.abs(x(ms) - pointerX)))
  const at = distances.indexOf(Math.min(...distances))
  const atMs = timesMs[at]
  // Show no tooltip left of the first data point, where the nearest value would mislead.
  if (atMs === undefined || pointerX < x(timesMs[0]!) - NEAR) return null
  const rows = series.map((each) => ({ ...each, value: each.values[at] ?? 0 }))
  const largest = rows.toSorted((a, b) => b.value - a.value).slice(0, READOUT_ROWS_MAX)
  return (
    <div class={x(atMs) > width / 2 ? 'readout leftwards' : 'readout'} style={{ left: `${x(atMs)}px` }}>
      <div class="panel small" role="tooltip">
        <p class="faint">{shortTimeText(atMs)}</p>
        <b>
          {decimalText(rows.reduce((sum, { value }) => sum + value, 0))} {unit}
        </b>
        {rows.length > 1 &&
          rows
            .filter((row) => largest.includes(row))
            .map(({ hue, name, value }) => (
              <p class={`part ${hue}`}>
                {name} <span>{decimalText(value)}</span>
              </p>
            ))}
        {near.slice(-READOUT_ROWS_MAX).map(({ text }) => (
          <p class="trouble">{text}</p>
        ))}
      </div>
    </div>
  )
}
