import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { latencyChart, type Curves } from './latency-chart.ts'
import { ratioOf, type Round, type Spread } from './table.ts'
import { RESULTS } from '../support/run.ts'

/**
 * Draws docs/pictures/speed.svg from the latest comparison with NATS on each version of Node, and bench/latency.svg from the latest
 * runs of `latency` with and without `--cloud`. `npm run bench -- chart`
 */
const PICTURE = new URL('../../../docs/pictures/speed.svg', import.meta.url)
const CURVES_PICTURE = new URL('../../../bench/latency.svg', import.meta.url)
const CURVES = {
  'On one machine': 'latency.json',
  'With 2 ms more per sync, and 1 ms between brokers': 'latency-cloud.json',
}
const ROWS = {
  W1: ['One record per request', '64 in flight (W1)'],
  W3: ['100 records per request', '16 in flight (W3)'],
  W4: ['One record at a time', 'until its receipt (W4)'],
  W5: ['One record at a time', 'until a subscriber has it (W5)'],
}
const COLORS = ['#9db8e8', '#2f62c4']
const LABEL_COLORS = ['#1f2328', '#fff']
const MUTED = '#59636e'
/** In pixels. */
const SIZE = { width: 760, top: 92, left: 220, right: 24, bar: 18, gap: 18 }

interface Run {
  readonly label: string
  readonly ratios: ReadonlyMap<string, Spread | undefined>
}

function readRuns(): Run[] {
  const versions = readdirSync(RESULTS).flatMap((name) => /^compare-node-(\d+)\.json$/.exec(name)?.[1] ?? [])
  return versions.slice(-COLORS.length).map((version) => {
    const text = readFileSync(new URL(`compare-node-${version}.json`, RESULTS), 'utf8')
    const results = JSON.parse(text) as { workload: string; systems: Record<string, Round[]> }[]
    const ratios = results.map(
      ({ workload, systems }) =>
        [workload, ratioOf(new Map(Object.entries(systems)), 'Synod', 'NATS')] as const,
    )
    return { label: `Node ${version}`, ratios: new Map(ratios) }
  })
}

function chartOf(runs: readonly Run[]): string {
  const { width, top, left, right, bar, gap } = SIZE
  const most = Math.max(
    1,
    ...runs.flatMap(({ ratios }) => [...ratios.values()].map((each) => each?.most ?? 0)),
  )
  const x = (ratio: number) => Math.round(left + (ratio / most) * (width - left - right))
  const rowHeight = Math.max(2, runs.length) * (bar + 2) + gap
  const bottom = top + Object.keys(ROWS).length * rowHeight - gap / 2
  const rows = Object.entries(ROWS).flatMap(([workload, [title, detail]], row) => {
    const rowY = top + row * rowHeight
    const bars = runs.map(({ label, ratios }, index) => {
      const ratio = ratios.get(workload)
      if (ratio === undefined) throw new Error(`The latest comparison on ${label} lacks ${workload} or NATS.`)
      const y = rowY + index * (bar + 2)
      return `<rect x="${left}" y="${y}" width="${x(ratio.median) - left}" height="${bar}" fill="${COLORS[index]}"/>
<path d="M${x(ratio.least)} ${y + 5}v8v-4H${x(ratio.most)}v-4v8" stroke="#1f2328" fill="none"/>
<text x="${left + 8}" y="${y + 14}" fill="${LABEL_COLORS[index]}" font-weight="600">${ratio.median.toFixed(2)}</text>`
    })
    return [
      `<text x="20" y="${rowY + 15}">${title}</text><text x="20" y="${rowY + 33}" fill="${MUTED}">${detail}</text>`,
      ...bars,
    ]
  })
  const legend = runs.map(
    ({ label }, index) =>
      `<rect x="${left + 100 * index}" y="67" width="12" height="12" fill="${COLORS[index]}"/>` +
      `<text x="${left + 100 * index + 18}" y="78">${label}</text>`,
  )
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${bottom + 34}" font-family="system-ui, sans-serif" font-size="13" fill="#1f2328">
<rect width="100%" height="100%" rx="6" fill="#fff"/>
<text x="20" y="30" font-size="16" font-weight="600">Records per second, relative to NATS JetStream with fsync</text>
<text x="20" y="50" fill="${MUTED}">Three nodes and records of 1 KiB. Bars show the median of the rounds, and lines their range.</text>
${[...legend, ...rows].join('\n')}
<path d="M${x(1)} ${top - 6}V${bottom}" stroke="#cf222e" stroke-dasharray="4 3"/>
<text x="${x(1)}" y="${bottom + 18}" text-anchor="middle" fill="#cf222e">NATS = 1</text>
</svg>
`
}

writeFileSync(PICTURE, chartOf(readRuns()))
const curves = Object.entries(CURVES).map(
  ([title, file]) => [title, JSON.parse(readFileSync(new URL(file, RESULTS), 'utf8')) as Curves] as const,
)
writeFileSync(CURVES_PICTURE, latencyChart(Object.fromEntries(curves)))
