import { quantile } from '../support/http-load.ts'

/** One system under one workload in one round. */
export interface Round {
  readonly recordsPerSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** The sum over all processes of the system. */
  readonly cpuSecondsPer1000: number
  /** The memory of all processes, excluding mapped files. */
  readonly ownMiB: number
  readonly failed: number
}

/** The rounds of each system in order. Rounds with the same index ran back to back. */
export type Rounds = ReadonlyMap<string, readonly Round[]>

export interface Spread {
  readonly median: number
  readonly least: number
  readonly most: number
}

export function spreadOf(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b)
  return { median: quantile(sorted, 0.5), least: sorted[0] ?? NaN, most: sorted.at(-1) ?? NaN }
}

/** For example '1.20 (1.10–1.40)': the median, the lowest and the highest. */
export function spreadText(values: readonly number[], digits = 0): string {
  const { median, least, most } = spreadOf(values)
  return `${median.toFixed(digits)} (${least.toFixed(digits)}–${most.toFixed(digits)})`
}

/**
 * The throughput ratio of `name` to `other`, per round. Noise affects both systems of a round alike, so this is more
 * reliable than a ratio of medians.
 */
export function ratioOf(rounds: Rounds, name: string, other: string): Spread | undefined {
  const [own, others] = [rounds.get(name), rounds.get(other)]
  if (own === undefined || others === undefined) return undefined
  return spreadOf(own.map((round, index) => round.recordsPerSecond / others[index]!.recordsPerSecond))
}

const HEADER = ['', 'records/s', 'p50 ms', 'p99 ms', 'CPU s/1,000', 'MiB', 'failed']

/** Lines of text: a row for each system, and the ratio of each pair, first to second. */
export function tableOf(
  rounds: Rounds,
  pairs: readonly (readonly [name: string, other: string])[],
): readonly string[] {
  const rows = [...rounds].map(([system, each]) => {
    const rate = spreadOf(each.map((round) => round.recordsPerSecond))
    const median = (of: (round: Round) => number): number => spreadOf(each.map(of)).median
    return [
      system,
      `${whole(rate.median)} (${whole(rate.least)}–${whole(rate.most)})`,
      median((round) => round.p50Ms).toFixed(2),
      median((round) => round.p99Ms).toFixed(2),
      median((round) => round.cpuSecondsPer1000).toFixed(3),
      whole(median((round) => round.ownMiB)),
      String(each.reduce((sum, round) => sum + round.failed, 0)),
    ]
  })
  const ratios = pairs.flatMap(([name, other]) => {
    const ratio = ratioOf(rounds, name, other)
    return ratio === undefined
      ? []
      : [
          `${name} / ${other}: ${ratio.median.toFixed(2)} (${ratio.least.toFixed(2)}–${ratio.most.toFixed(2)})`,
        ]
  })
  return [...aligned([HEADER, ...rows]), ...ratios]
}

function whole(value: number): string {
  return Math.round(value).toLocaleString('en')
}

export function aligned(rows: readonly (readonly string[])[]): string[] {
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)))
  return rows.map((row) =>
    row
      .map((cell, column) => (column === 0 ? cell.padEnd(widths[0]!) : cell.padStart(widths[column]!)))
      .join('  ')
      .trimEnd(),
  )
}
