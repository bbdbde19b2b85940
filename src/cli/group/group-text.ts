import { countText, durationText, outColors, printable, settingsText, table } from '../output.ts'
import type { GroupInfoJson, GroupName, GroupStatusJson, GroupSummaryJson, SeekJson } from './group-api.ts'

const BLOCKED_BY = {
  leased: 'workers hold openMax records. Settle them sooner, or raise openMax',
  waiting: 'records that wait for a retry have filled openMax. Find out why they fail, or raise openMax',
  parked: 'parked records have filled openMax. Replay or dismiss them',
  key: 'records of a busy key have filled openMax. Process that key faster, or raise openMax',
  shard: 'this and other groups have too many open records together. Dismiss parked records',
} as const

export function listText(groups: readonly GroupSummaryJson[]): string {
  const rows = groups.map((group) => [
    group.topic,
    group.name,
    modeText(group),
    group.mode === 'queue' ? '-' : numberText(group.members),
    numberText(group.lag),
    group.lag === 0 ? '-' : durationText(group.lagMs),
    numberText(group.parked),
    `${durationText(Math.max(0, Date.now() - Date.parse(group.usedAt)))} ago`,
  ])
  return table(['topic', 'group', 'mode', 'members', 'lag', 'oldest', 'parked', 'last used'], rows)
}

export function statusText(group: GroupStatusJson): string {
  const members = group.members.map(({ member, partitions, leased, heardMs }) => [
    member,
    partitions.length === 0 ? 'none (standby)' : partitions.join(','),
    numberText(leased),
    `${durationText(heardMs)} ago`,
  ])
  const sections = [
    `${outColors.bold(group.name)}  topic ${group.topic}  ${modeText(group)}  ${lagText(group)}\n${configText(group)}`,
    partitionTable(group),
    members.length === 0 ? '' : table(['member', 'partitions', 'leased', 'last heard'], members),
    [...warnings(group)].map(outColors.yellow).join('\n'),
  ]
  return sections.filter((section) => section !== '').join('\n\n')
}

/** `order` applies only to queues. */
export function configText({ mode, config }: GroupInfoJson): string {
  const { order: _, ...others } = config
  return settingsText(mode === 'queue' ? config : others)
}

export function pausedText({ topic, name }: GroupName): string {
  return `The group is paused. To continue: synod group resume ${topic} ${name}`
}

function lagText({ lag, lagMs, partitions }: GroupStatusJson): string {
  if (partitions.some((each) => each.lag === undefined)) return 'lag unknown: some partitions do not respond'
  return lag === 0 ? 'up to date' : `${countText(lag, 'record')} and ${durationText(lagMs)} behind`
}

function partitionTable({ mode, partitions }: GroupStatusJson): string {
  const rows = partitions.map((each) => {
    const handover =
      each.releaseInMs === undefined ? '' : ` (hands over within ${durationText(each.releaseInMs)})`
    return [
      ...[each.partition, each.nextOffset, each.highWatermark ?? '?'].map(String),
      ...[each.lag, each.leased, each.parked].map(numberText),
      mode === 'queue' ? numberText(each.waiting) : `${each.owner ?? '-'}${handover}`,
    ]
  })
  const last = mode === 'queue' ? 'waiting' : 'owner'
  return table(['partition', 'next offset', 'high watermark', 'lag', 'leased', 'parked', last], rows)
}

/** What needs attention, and what to do about it. */
function* warnings({
  topic,
  name,
  paused,
  blockedBy,
  parked,
  lost,
  partitions,
}: GroupStatusJson): Generator<string> {
  if (paused) yield pausedText({ topic, name })
  if (blockedBy !== undefined) yield `The group starts no new records: ${BLOCKED_BY[blockedBy]}.`
  for (const { partition, nextOffset, stuck } of partitions) {
    if (stuck === undefined) continue
    yield `Partition ${partition} is stuck at offset ${nextOffset} ${failureText(stuck)}`
    yield `  To park such records: synod group set ${topic} ${name} attemptsMax=${Math.min(stuck.attempts, 5)}`
  }
  if (parked > 0)
    yield `${countText(parked, 'record is', 'records are')} parked. See: synod group parked ${topic} ${name}`
  if (lost > 0)
    yield `${countText(lost, 'record was', 'records were')} trimmed before being processed. Check the topic’s retention.`
}

export function failureText({
  attempts,
  reason,
}: {
  readonly attempts: number
  readonly reason: string | undefined
}): string {
  const why = reason === undefined ? '' : `: ${printable(reason).replaceAll('\n', ' ')}`
  return `after ${countText(attempts, 'attempt')}${why}`
}

export function seekText(
  { positions, withinMs }: SeekJson,
  { partitions }: GroupStatusJson,
  isDryRun: boolean,
): string {
  const rows = positions.map(({ partition, before, after, records }) => [
    ...[partition, before, after].map(String),
    seekEffect(records, partitions[partition]),
  ])
  const moved =
    withinMs === 0
      ? 'Moved the group.'
      : `The group moves within ${durationText(withinMs)}, when its running leases have ended.`
  const result = isDryRun ? 'This was a dry run. Nothing has changed.' : moved
  return `${table(['partition', 'before', 'after', 'effect'], rows)}\n\n${result}`
}

function seekEffect(records: number, { waiting } = { waiting: 0 }): string {
  if (records === 0) return 'same position'
  if (records < 0) return `repeats ${countText(-records, 'record')}`
  return `skips ${countText(records, 'record')}${waiting === 0 ? '' : ` and ${countText(waiting, 'waiting record')}`}`
}

function modeText({ mode, paused }: Pick<GroupSummaryJson, 'mode' | 'paused'>): string {
  return paused ? `${mode} (paused)` : mode
}

function numberText(count: number | undefined): string {
  return count?.toLocaleString('en') ?? '?'
}
