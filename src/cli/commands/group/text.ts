import { sh } from '../../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/api'
import { alsoSkipped } from '../../../base/display/group-progress.ts'
import { plural, withCommas } from '../../../base/display/words.ts'
import { durationText } from '../../../base/time/duration.ts'
import { GROUP_STATE_NAMES } from '../../../services/groups/port/status.ts'
import { groupStateText } from '../../client/calls.ts'
import { outColors } from '../../process/output.ts'
import { printable, settingsText, table } from '../../process/text.ts'

type GroupStatus = Schemas['GroupStatus']

const COLORS = { ok: (text: string) => text, warning: outColors.yellow, problem: outColors.red }

/** Formats a table of groups, sorted by state. The broker does not sort them so, since a change of state would break pagination. */
export function groupListText(groups: readonly Schemas['GroupSummary'][]): string {
  const rank = ({ verdict }: Schemas['GroupSummary']) => GROUP_STATE_NAMES.indexOf(verdict.state)
  const rows = groups
    .toSorted((a, b) => rank(a) - rank(b))
    .map((group) => [
      group.topic,
      group.name,
      group.mode,
      groupStateText(group.verdict).toLowerCase(),
      group.mode === 'queue' ? '-' : numberText(group.memberCount),
      group.unknownPartitions > 0 ? '?' : numberText(group.lag),
      group.lagMs === 0 ? '-' : durationText(group.lagMs),
      ...[group.running, group.delayed, group.parked].map(numberText),
      `${durationText(Math.max(0, Date.now() - Date.parse(group.usedAt)))} ago`,
    ])
  return table(
    [
      'topic',
      'group',
      'mode',
      'state',
      'members',
      'lag',
      'oldest',
      'running',
      'delayed',
      'parked',
      'last used',
    ],
    rows,
  )
}

export function statusText(group: GroupStatus, deadLetters = ''): string {
  const members = group.members.map(({ member, partitions, running, heardMs }) => [
    member,
    partitions.length === 0 ? 'none (standby)' : partitions.join(','),
    numberText(running),
    `${durationText(heardMs)} ago`,
  ])
  const sections = [
    `${outColors.bold(group.name)}  topic ${group.topic}  ${group.mode}  ${lagText(group)}\n${configText(group)}${selectionLine(group)}`,
    [...stateLines(group)].join('\n'),
    deadLetters,
    partitionTable(group),
    members.length === 0 ? '' : table(['member', 'partitions', 'running', 'last heard'], members),
  ]
  return sections.filter((section) => section !== '').join('\n\n')
}

/** Formats a group's settings. The setting `order` is shown only in queue mode, where it applies. */
export function configText({ mode, config }: Pick<GroupStatus, 'mode' | 'config'>): string {
  const { order: _, ...others } = config
  return settingsText(mode === 'queue' ? config : others)
}

export function selectionLine({ selection }: Pick<GroupStatus, 'selection'>): string {
  if (selection === undefined) return ''
  const { keys = [], keysBase64 = [], keyPrefixes = [], filter } = selection
  const quoted = (text: string) => printable(JSON.stringify(text))
  const ofKeys = [
    ...keys.map((key) => `the key ${quoted(key)}`),
    ...keysBase64.map((key) => `the key ${key} (base64)`),
    ...keyPrefixes.map((prefix) => `a key that begins with ${quoted(prefix)}`),
  ]
  if (ofKeys.length === 0) return `\nIt delivers only records that match ${quoted(filter!)}.`
  const condition = filter === undefined ? '' : `, if they match ${quoted(filter)}`
  return `\nIt delivers only records with ${ofKeys.join(' or ')}${condition}.`
}

function lagText({ lag, lagMs, partitions }: GroupStatus): string {
  if (partitions.some((each) => each.lag === undefined)) return 'lag unknown: some partitions do not respond'
  return lag === 0 ? 'no lag' : `${plural(lag, 'record')} and ${durationText(lagMs)} behind`
}

function partitionTable({ mode, partitions }: GroupStatus): string {
  const rows = partitions.map((each) => {
    const handover =
      each.releaseInMs === undefined ? '' : ` (hands over within ${durationText(each.releaseInMs)})`
    return [
      ...[each.partition, each.nextOffset, each.highWatermark ?? '?'].map(String),
      ...[each.lag, each.running, each.parked].map(numberText),
      mode === 'queue' ? numberText(each.delayed) : `${each.owner ?? '-'}${handover}`,
    ]
  })
  const last = mode === 'queue' ? 'delayed' : 'owner'
  return table(['partition', 'next offset', 'high watermark', 'lag', 'running', 'parked', last], rows)
}

export function verdictText(verdict: GroupStatus['verdict']): string {
  return `${COLORS[verdict.level](outColors.bold(`${groupStateText(verdict)}.`))} ${printable(verdict.message)}`
}

/** Yields lines on the group's health, its slow or stuck records, and the commands that help. */
function* stateLines(group: GroupStatus): Generator<string> {
  const { topic, name, verdict, longestRunning, paused, delayed, parked, partitions } = group
  yield verdictText(verdict)
  if (longestRunning !== undefined) {
    const { record, runningMs, holder } = longestRunning
    yield `Running longest: record ${record}, for ${durationText(runningMs)}${holder === undefined ? '' : ` at ${holder}`}.`
  }
  if (paused) yield sh`To continue: synod group resume ${topic} ${name}`
  for (const { partition, nextOffset, stuck } of partitions) {
    if (stuck === undefined) continue
    const why = stuck.reason === undefined ? '' : `: ${reasonText(stuck.reason)}`
    yield `Partition ${partition} is stuck at offset ${nextOffset} after ${plural(stuck.attempts, 'attempt')}${why}`
    yield sh`  To set the record aside: synod group park ${topic} ${name} ${partition}@${nextOffset}`
  }
  if (delayed + parked > 0)
    yield sh`To see why records wait or are parked: synod group errors ${topic} ${name}`
}

/** Makes a failure reason safe to print on one line. It comes from a worker, and may contain control characters. */
export function reasonText(reason: string): string {
  return printable(reason).replaceAll(/[\n\t]/g, ' ')
}

export function seekText(
  { positions, withinMs }: Schemas['GroupSeekResult'],
  { partitions }: GroupStatus,
  isDryRun: boolean,
): string {
  const rows = positions.map((move) => {
    const { partition, before, after, records } = move
    const status = partitions[partition]
    return [
      ...[partition, before, after].map(String),
      seekEffect(records, status && alsoSkipped(move, status)),
    ]
  })
  const moved =
    withinMs === 0
      ? 'Moved the group.'
      : `The group moves within ${durationText(withinMs)}, when its running leases have ended.`
  const result = isDryRun ? 'This was a dry run. Nothing has changed.' : moved
  return `${table(['partition', 'before', 'after', 'effect'], rows)}\n\n${result}`
}

function seekEffect(records: number, delayed = 0): string {
  if (records === 0) return 'same position'
  if (records < 0) return `repeats ${plural(-records, 'record')}`
  return `skips ${plural(records, 'record')}${delayed === 0 ? '' : ` and ${plural(delayed, 'delayed record')}`}`
}

export function numberText(count: number | undefined): string {
  return count === undefined ? '?' : withCommas(count)
}
