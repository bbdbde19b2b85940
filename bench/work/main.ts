import { readFileSync, writeFileSync } from 'node:fs'
import { parseOrExit } from '../support/options.ts'
import { countWork, type Tally, type Work } from './count.ts'
import { WORKLOADS } from './workloads.ts'

/**
 * Counts the function calls and the allocated bytes that a record costs three brokers, and fails if a count has grown beyond
 * the one in figures.json. The counts do not depend on the speed or the load of the machine.
 * `npm run bench -- work [W1 W4 W5 queue kafka-produce kafka-fetch] [--top] [--record]`
 */
const FILE = 'bench/work/figures.json'
const GROWTH_PERCENT_MAX = 5
const ATTEMPTS = 3
const UNITS = ['calls', 'bytes'] as const

type Unit = (typeof UNITS)[number]
/** Per record, over all brokers. */
type Figures = Readonly<Record<Unit, number>>
type FiguresByWorkload = Readonly<Partial<Record<string, Figures>>>

const { values: options, positionals } = parseOrExit({
  options: { top: { type: 'boolean' }, record: { type: 'boolean' } },
  allowPositionals: true,
})
const node = `Node ${process.versions.node.split('.')[0]}`
const path = new URL(`../../../${FILE}`, import.meta.url)
const byNode = JSON.parse(readFileSync(path, 'utf8')) as Partial<Record<string, FiguresByWorkload>>
const recorded = byNode[node] ?? {}

function total(brokers: readonly Work[], unit: Unit): number {
  return Math.round(brokers.flatMap((work) => [...work[unit].values()]).reduce((sum, each) => sum + each, 0))
}

function growthPercent(name: string, brokers: readonly Work[], unit: Unit): number | undefined {
  const figure = recorded[name]?.[unit]
  return figure === undefined ? undefined : 100 * (total(brokers, unit) / figure - 1)
}

function printTop(title: string, tallies: readonly Tally[], count: number): void {
  const sums = new Map<string, number>()
  for (const [name, amount] of tallies.flatMap((tally) => [...tally]))
    sums.set(name, (sums.get(name) ?? 0) + amount)
  console.log(`\n${title}`)
  for (const [name, amount] of [...sums].sort((one, other) => other[1] - one[1]).slice(0, count))
    console.log(`${amount.toFixed(1).padStart(10)}  ${name}`)
}

async function measure(names: readonly string[]): Promise<Map<string, readonly Work[]>> {
  const results = await countWork(names)
  for (const [name, brokers] of results) {
    const columns = UNITS.map((unit) => {
      const percent = growthPercent(name, brokers, unit)
      const change = percent === undefined ? '' : `(${percent < 0 ? '' : '+'}${percent.toFixed(1)} %)`
      return `${total(brokers, unit).toLocaleString('en').padStart(8)} ${unit} ${change.padEnd(10)}`
    })
    console.log(`${name.padEnd(14)}${columns.join('')} per record`)
  }
  if (options.top) for (const [name, brokers] of results) printRoles(name, brokers)
  return results
}

function printRoles(name: string, brokers: readonly Work[]): void {
  for (const [role, work] of Object.entries({ leader: brokers[0]!, follower: brokers.at(-1)! }))
    for (const unit of UNITS)
      printTop(`${name}, ${role}: ${total([work], unit)} ${unit} per record`, [work[unit]], 30)
}

/** Records the median of several clusters, so that one odd run does not become the standard. */
async function record(names: readonly string[]): Promise<void> {
  const runs: Map<string, readonly Work[]>[] = []
  while (runs.length < ATTEMPTS) runs.push(await measure(names))
  const median = (name: string, unit: Unit): number =>
    runs.map((run) => total(run.get(name)!, unit)).sort((a, b) => a - b)[ATTEMPTS >> 1]!
  const figures = names.map((name) => [name, { calls: median(name, 'calls'), bytes: median(name, 'bytes') }])
  const updated = { ...byNode, [node]: { ...recorded, ...(Object.fromEntries(figures) as object) } }
  writeFileSync(path, `${JSON.stringify(updated, null, 2)}\n`)
  console.log(`Recorded the medians for ${node} in ${FILE}.`)
}

/** Real growth shows on every cluster, so a count fails only if it is too high in all attempts. */
async function check(names: readonly string[]): Promise<void> {
  const missing = names.filter((name) => recorded[name] === undefined)
  if (missing.length > 0)
    console.log(`${FILE} has no figures for ${missing.join(', ')} on ${node}, so these are not checked.`)
  let suspects = names.flatMap((name) => UNITS.map((unit) => ({ name, unit })))
  let results = new Map<string, readonly Work[]>()
  for (let attempt = 1; attempt <= ATTEMPTS && suspects.length > 0; attempt++) {
    if (attempt > 1) console.log('A count is too high. Measuring again on a new cluster.')
    // All workloads run again. One that ran alone would also pay for compiling the code that they share.
    const latest = (results = await measure(names))
    suspects = suspects.filter(
      ({ name, unit }) => (growthPercent(name, latest.get(name)!, unit) ?? 0) > GROWTH_PERCENT_MAX,
    )
  }
  if (suspects.length === 0) return
  for (const { name, unit } of suspects) {
    const brokers = results.get(name)!
    const growth = `${name} has grown from ${recorded[name]![unit]} to ${total(brokers, unit)} ${unit} per record.`
    const tallies = brokers.map((work) => work[unit])
    printTop(`${growth} These functions have the most:`, tallies, 15)
  }
  console.error(
    `\nA record costs over ${GROWTH_PERCENT_MAX} % more work than ${FILE} allows on ${node}, which makes brokers slower.\n` +
      'To find the cause, compare `npm run bench -- work --top` before and after your change.\n' +
      'Raising a figure is a decision: run `npm run bench -- work --record` on each version of Node in that file, and\n' +
      'explain in the commit why the work is worth it.',
  )
  process.exitCode = 1
}

const known = Object.keys(WORKLOADS)
const unknown = positionals.find((name) => !known.includes(name))
if (unknown !== undefined) {
  console.error(`There is no workload '${unknown}'. Known: ${known.join(', ')}.`)
  process.exitCode = 2
} else if (process.platform === 'linux') {
  await (options.record ? record : check)(positionals.length > 0 ? positionals : known)
} else console.log('Nothing is counted: this benchmark needs the /proc of Linux.')
