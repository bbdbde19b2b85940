import type { Meetings } from '../../workload/meetings.ts'
import { ANOMALIES } from '../../support/history/findings.ts'
import type { Verdict } from '../../support/history/check-history.ts'
import { GROUP_ANOMALIES, type GroupAnomalyName } from '../../support/history/groups/anomalies.ts'
import type { Outcome } from '../../support/history/operation.ts'
import type { Recovery } from './disk/damaged-disks.ts'
import type { Gap, GapKind } from './gaps.ts'
import type { GroupReport } from './groups/group-run.ts'
import type { TrimCounts } from './load/trimmer.ts'
import type { MemoryUse } from './memory.ts'
import type { FaultKind } from './schedule.ts'

export interface ChaosReport {
  readonly verdict: Verdict
  readonly historyPath: string
  /** Operation counts by producer and outcome. */
  readonly operations: ReadonlyMap<string, Readonly<Record<Outcome, number>>>
  readonly faults: ReadonlyMap<FaultKind, number>
  /** Start of the fault phase. */
  readonly startMs: number
  readonly gaps: ReadonlyMap<GapKind, Gap>
  /** Resident MiB of each broker when the load had begun, at the end, and the most seen. */
  readonly memory: ReadonlyMap<number, MemoryUse>
  /** Disks that were damaged and have recovered. */
  readonly recoveries: readonly Recovery[]
  readonly trims: TrimCounts
  readonly groups: readonly GroupReport[]
  readonly meetings: Meetings | undefined
  /** Failures other than anomalies in the history. */
  readonly wrongs: readonly string[]
}

export function isClean({ verdict, groups, wrongs }: ChaosReport): boolean {
  return [verdict, ...groups].every(({ anomalies }) => anomalies.size === 0) && wrongs.length === 0
}

/** Formats the report as text. */
export function showReport(report: ChaosReport): string {
  const { verdict, operations, faults, startMs, gaps, memory, recoveries, trims, meetings, wrongs } = report
  const sections = [
    table(
      ['operations', 'ok', 'unknown', 'failed'],
      [...operations].map(([name, counts]) => [name, counts.ok, counts.unknown, counts.failed]),
    ),
    showRecords('records', verdict),
    table(
      ['faults', 'times', 'longest gap ms', 'p50', 'of', 'from s', 'after healing ms'],
      [...new Set([...faults.keys(), ...gaps.keys()])].map((kind) => [
        kind,
        kind === 'quiet' || kind === 'two at once' ? '' : (faults.get(kind) ?? 0),
        Math.round(gaps.get(kind)?.longestMs ?? 0),
        kind === 'quiet' ? '' : Math.round(gaps.get(kind)?.medianMs ?? 0),
        gaps.get(kind)?.producer ?? '',
        seconds(gaps.get(kind)?.fromMs, startMs),
        Math.round(gaps.get(kind)?.afterHealingMs ?? 0),
      ]),
    ),
    `trims: ${trims.done} orders done, ${trims.unknown} without an answer; gone by ${[...trims.reasons].join(' and ') || 'nothing'}`,
    ...(recoveries.length === 0 ? [] : [showRecoveries(recoveries)]),
    table(
      ['memory MiB', 'first', 'last', 'most', 'MiB/h'],
      [...memory].map(([id, each]) => [
        `broker ${id}`,
        ...[each.firstMib, each.lastMib, each.mostMib].map(Math.round),
        each.slopeMibPerHour?.toFixed(1) ?? '',
      ]),
    ),
    table(
      ['anomalies', 'count'],
      (Object.keys(ANOMALIES) as (keyof typeof ANOMALIES)[]).map((name) => [
        name,
        verdict.anomalies.get(name)?.count ?? 0,
      ]),
    ),
    ...[...verdict.anomalies].map(([name, { examples }]) => `${name}:\n${examples.map(indented).join('\n')}`),
    ...(report.groups.length === 0 ? [] : showGroups(report.groups)),
    ...(meetings === undefined ? [] : [meetings.toString()]),
    ...(wrongs.length === 0 ? [] : [`also wrong:\n${wrongs.map(indented).join('\n')}`]),
  ]
  return sections.join('\n\n')
}

function showRecords(title: string, { produced, unknownStored, seen }: Verdict): string {
  return (
    `${title}: ${produced.ok} acknowledged, ${produced.unknown} unknown (${unknownStored} of them stored), ` +
    `${produced.failed} refused; ${seen} seen by all readers together`
  )
}

function showGroups(groups: readonly GroupReport[]): readonly string[] {
  const head = (title: string) => [title, ...groups.map(({ name }) => name)]
  const row = (title: string, cell: (group: GroupReport) => string | number) => [title, ...groups.map(cell)]
  const causes = [...new Set(groups.flatMap(({ work }) => [...work.repeats.keys()]))].sort()
  return [
    table(head('consumer groups'), [
      row('jobs', ({ work }) => work.records),
      row('outputs', ({ outputs }) => outputs ?? ''),
      row('parked', ({ parked }) => parked.all),
      row('  although harmless', ({ parked }) => parked.harmless),
      row('seeks', ({ seeks }) => seeks),
      ...(['killed', 'frozen'] as const).flatMap((fault) => [
        row(`consumers ${fault}`, ({ consumerFaults }) => consumerFaults[fault]),
        row(`coordinators ${fault}`, ({ coordinatorFaults }) => coordinatorFaults[fault]),
      ]),
    ]),
    table(head('repeated work, by cause'), [
      ...causes.map((cause) => row(cause, ({ work }) => work.repeats.get(cause) ?? 0)),
      row('total', ({ work }) => work.attempts - work.records),
      row('  per 100 jobs', ({ work }) => (100 * (work.attempts / work.records - 1)).toFixed(2)),
      row('  completed twice', ({ work }) => work.doneTwice),
    ]),
    table(
      head('group anomalies'),
      (Object.keys(GROUP_ANOMALIES) as GroupAnomalyName[]).map((name) =>
        row(name, ({ anomalies }) => anomalies.get(name)?.count ?? 0),
      ),
    ),
    ...groups.flatMap((group) =>
      [...group.anomalies].map(
        ([name, { examples }]) => `${name} in ${group.name}:\n${examples.map(indented).join('\n')}`,
      ),
    ),
  ]
}

function showRecoveries(recoveries: ChaosReport['recoveries']): string {
  const longestS = Math.max(...recoveries.map(({ healedMs }) => healedMs)) / 1_000
  const replaced = recoveries.filter(({ isReplaced }) => isReplaced).length
  return `disks: ${recoveries.length} damaged and recovered, ${replaced} of them with a new store; slowest recovery ${longestS.toFixed(1)} s`
}

function seconds(atMs: number | undefined, startMs: number): string {
  return atMs === undefined ? '' : ((atMs - startMs) / 1_000).toFixed(1)
}

function indented(sentence: string): string {
  return `  ${sentence}`
}

function table(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const lines = [head, ...rows.map((row) => row.map(String))]
  const widths = head.map((_, column) => Math.max(...lines.map((line) => line[column]!.length)))
  return lines
    .map((line) =>
      line
        .map((cell, column) => (column === 0 ? cell.padEnd(widths[0]!) : cell.padStart(widths[column]!)))
        .join('  '),
    )
    .join('\n')
}
