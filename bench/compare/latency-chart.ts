import type { LoadResult } from './system.ts'
import { spreadOf } from './table.ts'

/** For each system, the rounds at each rate in records per second. */
export type Curves = Record<string, { readonly rate: number; readonly rounds: LoadResult[] }[]>

export const PERCENTILES = { p50: 'p50Ms', p99: 'p99Ms', 'p99.9': 'p999Ms' } as const

const COLORS = ['#2f62c4', '#cf222e']
const MUTED = '#59636e'
/** The vertical axis is logarithmic. */
const TICKS_MS = [1, 3, 10, 30, 100, 300, 1_000]
/** In pixels. `width` and `height` are those of one panel's plot. */
const SIZE = { width: 200, height: 150, left: 62, top: 104, gapX: 36, gapY: 82 }

/** Draws one row of panels for each set of curves, with one panel for each percentile. */
export function latencyChart(rows: Readonly<Record<string, Curves>>): string {
  const { height, left, top, gapX, gapY, width } = SIZE
  const all = Object.values(rows)
  const rateMax = Math.max(
    ...all.flatMap((curves) => Object.values(curves).map((points) => points.at(-1)!.rate)),
  )
  const panels = Object.entries(rows).flatMap(([title, curves], row) => {
    const y = top + row * (height + gapY)
    return [
      `<text x="20" y="${y - 28}" font-weight="600">${title}</text>`,
      ...TICKS_MS.map(
        (ms) =>
          `<text x="${left - 6}" y="${y + yOf(ms) + 4}" text-anchor="end" font-size="11" fill="${MUTED}">${ms < 1_000 ? `${ms} ms` : '1 s'}</text>`,
      ),
      ...Object.entries(PERCENTILES).map(
        ([name, field], column) =>
          `<g transform="translate(${left + column * (width + gapX)} ${y})"><text y="-8">${name}</text>${panel(curves, field, rateMax)}</g>`,
      ),
    ]
  })
  const legend = Object.keys(all[0]!).map(
    (name, index) =>
      `<path d="M${590 + 80 * index} 25h18" stroke="${COLORS[index]}" stroke-width="2"/><text x="${613 + 80 * index}" y="30">${name}</text>`,
  )
  return `<svg xmlns="http://www.w3.org/2000/svg" width="760" height="${top + all.length * (height + gapY) - gapY + 40}" font-family="system-ui, sans-serif" font-size="13" fill="#1f2328">
<rect width="100%" height="100%" rx="6" fill="#fff"/>
<text x="20" y="30" font-size="16" font-weight="600">Time until the receipt, by records per second</text>
<text x="20" y="50" fill="${MUTED}">Single records of 1 KiB at fixed rates. Lines show the median of the rounds, and bands their range.</text>
${[...legend, ...panels].join('\n')}
</svg>
`
}

function yOf(ms: number): number {
  const share = Math.log(ms / TICKS_MS[0]!) / Math.log(TICKS_MS.at(-1)! / TICKS_MS[0]!)
  return Math.round(SIZE.height * (1 - Math.min(1, Math.max(0, share))))
}

function panel(curves: Curves, field: keyof LoadResult, rateMax: number): string {
  const { width, height } = SIZE
  const xOf = (rate: number) => Math.round((width * rate) / rateMax)
  const grid = `<path d="${TICKS_MS.map((ms) => `M0 ${yOf(ms)}H${width}`).join('')}" stroke="#d1d9e0"/>`
  const rates = [0, rateMax / 2, rateMax].map(
    (rate) =>
      `<text x="${xOf(rate)}" y="${height + 16}" text-anchor="middle" font-size="11" fill="${MUTED}">${rate.toLocaleString('en')}</text>`,
  )
  const lines = Object.values(curves).map((points, index) => {
    const line = (figure: 'least' | 'median' | 'most') =>
      points.map(
        ({ rate, rounds }) => `${xOf(rate)},${yOf(spreadOf(rounds.map((round) => round[field]))[figure])}`,
      )
    return `<polygon points="${[...line('least'), ...line('most').toReversed()].join(' ')}" fill="${COLORS[index]}" opacity="0.15"/>
<polyline points="${line('median').join(' ')}" fill="none" stroke="${COLORS[index]}" stroke-width="2"/>`
  })
  return [grid, ...rates, ...lines].join('\n')
}
