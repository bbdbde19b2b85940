import { alsoSkipped } from '../../src/base/display/group-progress.ts'
import { listText, plural } from '../../src/base/display/words.ts'
import type { Schemas } from '../api/types.ts'
import { countText, durationText } from '../ui/format.ts'

type Group = Pick<Schemas['GroupStatus'], 'mode'> & {
  readonly partitions?: readonly Schemas['GroupPartition'][]
}

/** Whether the group has active workers. Recent progress counts too, because an HTTP worker is invisible between its requests. */
export function hasWorkers({ members, fetches, rates }: Schemas['GroupStatus']): boolean {
  return members.length + fetches + (rates?.done ?? 0) > 0
}

/** A receiver's URL without its path and query, which often contain a token. */
export function maskedUrl(url: string): string {
  const { origin } = new URL(url)
  return url === origin || url === `${origin}/` ? url : `${origin}/…`
}

/** Moves the rows of one Kafka group, which has a row for each of its topics, to the first of them. */
export function withKafkaTogether<Row extends Pick<Schemas['GroupSummary'], 'name' | 'kafka'>>(
  rows: readonly Row[],
): Row[][] {
  const sets = new Map<string | Row, Row[]>()
  for (const row of rows) {
    const id = row.kafka ? row.name : row
    sets.set(id, [...(sets.get(id) ?? []), row])
  }
  return [...sets.values()]
}

/** What a seek does. In a queue, a move forward also gives up the records that wait for a retry. */
export function seekText(
  moves: readonly Schemas['GroupSeekPosition'][],
  { mode, partitions = [] }: Group,
): string {
  const total = (sign: number) => moves.reduce((sum, { records }) => sum + Math.max(0, sign * records), 0)
  let delayed = 0
  for (const move of moves) {
    const status = partitions.find(({ partition }) => partition === move.partition)
    if (mode === 'queue' && move.records > 0 && status !== undefined) delayed += alsoSkipped(move, status)
  }
  const effects = [
    ...(total(1) > 0 ? [`skips ${plural(total(1), 'record')}`] : []),
    ...(delayed > 0
      ? [`gives up ${plural(delayed, 'record that waits', 'records that wait')} for a retry`]
      : []),
    ...(total(-1) > 0 ? [`delivers ${plural(total(-1), 'record')} again`] : []),
  ]
  return `The group ${listText(effects) || 'stays where it is'}.`
}

/** Stands in for the chart of a lag that has not changed. `sampledMs` is the age of the first sample, if there is one. */
export function steadyLagText(lag: number, sampledMs: number | undefined): string {
  return sampledMs === undefined
    ? `${plural(lag, 'record')}. There is no history, because it is sampled only while workers ask for records.`
    : `Steady at ${plural(lag, 'record')} for the last ${durationText(Math.max(1, Math.round(sampledMs / 1_000)) * 1_000)}.`
}

/** The moments at which the number of members changed. */
export function memberEvents(samples: readonly Pick<Schemas['GroupLagSample'], 'at' | 'members'>[]) {
  return samples.flatMap(({ at, members }, index) => {
    const change = members - (samples[index - 1]?.members ?? members)
    const text = `${Math.abs(change) === 1 ? 'A member' : `${Math.abs(change)} members`} ${change > 0 ? 'joined' : 'left'}`
    return change === 0 ? [] : [{ atMs: Date.parse(at), text }]
  })
}

/** A sentence on how many groups need attention, across all pages of a list. `noun` is, for example, "matching group". */
export function groupsText({ totals, incomplete }: Partial<Schemas['GroupList']>, noun = 'group'): string {
  const { groups = 0, problems = 0, warnings = 0 } = totals ?? {}
  const count = problems + warnings
  if (incomplete)
    return `The state of some groups is unknown.${count > 0 ? ` Of the others, ${plural(count, 'needs', 'need')} attention.` : ''}`
  if (groups === 1) return `The only ${noun} needs ${count === 0 ? 'no ' : ''}attention.`
  const share = count === 0 ? 'None of the' : count === groups ? 'All' : `${countText(count)} of`
  return `${share} ${plural(groups, noun)} ${count <= 1 ? 'needs' : 'need'} attention.`
}
