import { useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { api, body } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { setView } from '../ui/router.ts'
import { spanTexts } from '../ui/time.ts'
import { timePosition } from './address.ts'
import type { TailControl } from './use-tail.ts'
import { timeIn } from './tail/messages.ts'

const BUCKETS = 120
const REFRESH_MS = 5_000
const HEIGHT = 32

/** The number of records over time. The bars of the listed rows, or of the chosen range, are dark. */
export function TimeBar({ tail }: { tail: TailControl }) {
  const { topic, partition } = tail.query
  const params = {
    path: { topic },
    query: { buckets: BUCKETS, ...(partition !== undefined && { partition }) },
  }
  const { data } = useQuery(
    JSON.stringify(params),
    (signal) => body(api.GET('/v1/topics/{topic}/histogram', { params, signal })),
    REFRESH_MS,
  )
  if (data === undefined || data.counts.length === 0) return <div class="time-bar wide-only" />
  return <Bars histogram={data} tail={tail} />
}

function Bars({
  histogram,
  tail: { query, snapshot },
}: {
  histogram: Schemas['Histogram']
  tail: TailControl
}) {
  /** The pointer's position and the start of a drag. They are stored as times, because the buckets may change during a drag. */
  const [pointed, setPointed] = useState<{ atMs: number; pressedMs: number | undefined }>()
  const { counts, bucketMs, missingPartitions } = histogram
  const startMs = Date.parse(histogram.from)
  const endMs = startMs + counts.length * bucketMs
  const bucketAt = (timeMs: number) =>
    Math.max(0, Math.min(counts.length - 1, Math.floor((timeMs - startMs) / bucketMs)))
  // Leave space for at least half of the usual bars. A young topic's few bars would otherwise be very wide.
  const slots = Math.max(counts.length, BUCKETS / 2)
  const timeAt = ({ clientX, currentTarget }: PointerEvent): number => {
    const { left, width } = (currentTarget as Element).getBoundingClientRect()
    return startMs + ((clientX - left) / width) * slots * bucketMs
  }
  const spanOf = (times: readonly number[]) =>
    [bucketAt(Math.min(...times)), bucketAt(Math.max(...times)) + 1] as const
  const [fromMs, toMs] = query.clock === 'stored' ? [timeIn(query.from), timeIn(query.to)] : []
  const listed = snapshot?.rows.flatMap((row) => ('gap' in row ? [] : row.storedMs)) ?? []
  const chosen = fromMs !== undefined && toMs !== undefined ? [fromMs, toMs - 1] : listed
  const isOutside = chosen.every((timeMs) => timeMs < startMs) || chosen.every((timeMs) => timeMs >= endMs)
  const [first, end] = pointed
    ? spanOf([pointed.atMs, pointed.pressedMs ?? pointed.atMs])
    : isOutside && toMs !== undefined
      ? [0, 0]
      : spanOf(chosen)
  const range = [startMs + first * bucketMs, startMs + end * bucketMs] as const
  const release = (): void => {
    if (pointed?.pressedMs !== undefined)
      setView({ from: timePosition(range[0]), to: timePosition(range[1]), clock: undefined })
    setPointed(undefined)
  }
  const [startText, endText] = spanTexts(startMs, startMs + slots * bucketMs)
  const hint =
    missingPartitions.length > 0
      ? `${plural(missingPartitions.length, 'partition')} could not be counted`
      : 'Records by the time they were stored. Drag to read a range'
  return (
    <div class="time-bar wide-only small faint">
      <svg
        viewBox={`0 0 ${slots} ${HEIGHT}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`${sumText(counts)} from ${spanTexts(startMs, endMs).join(' to ')}. Use From to read a time range.`}
        onPointerDown={(event) => {
          event.currentTarget.setPointerCapture(event.pointerId)
          setPointed({ atMs: timeAt(event), pressedMs: timeAt(event) })
        }}
        onPointerMove={(event) => setPointed({ atMs: timeAt(event), pressedMs: pointed?.pressedMs })}
        onPointerUp={release}
        onPointerLeave={() => setPointed(undefined)}
      >
        {(pointed ?? toMs) !== undefined && <rect x={first} width={end - first} height={HEIGHT} />}
        <path d={pathOf(counts)} />
        <path class="dark" d={pathOf(counts, first, end)} />
      </svg>
      <span>{startText}</span>
      <span>
        {pointed ? `${sumText(counts.slice(first, end))} from ${spanTexts(...range).join(' to ')}` : hint}
      </span>
      <span>{slots * bucketMs >= 1_000 && endText}</span>
    </div>
  )
}

/** The bars from `first` to before `end`. A bucket with a single record is still visible. */
function pathOf(counts: readonly number[], first = 0, end = counts.length): string {
  const most = Math.max(...counts)
  const barOf = (count: number, index: number) =>
    `M${first + index + 0.08} ${HEIGHT}h.84v-${count && Math.max(2, (count / most) * HEIGHT)}h-.84z`
  return counts.slice(first, end).map(barOf).join('')
}

function sumText(counts: readonly number[]): string {
  const sum = counts.reduce((total, count) => total + count, 0)
  return plural(sum, 'record')
}
