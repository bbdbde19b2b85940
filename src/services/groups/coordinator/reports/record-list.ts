// Lists the unfinished records of a group, sums them up by error, and acts on those that an operator selects.
import { ignoreExpected } from '../../../../base/errors.ts'
import { yieldTurn } from '../../../../base/time/clock.ts'
import type { RecordQuery, RecordSelection } from '../../port/groups.ts'
import {
  BEHIND_KEY,
  type ErrorCount,
  type ErrorSummary,
  type RecordId,
  type RecordPage,
  type RecordPosition,
  type UnfinishedRecord,
} from '../../port/status.ts'
import type { ActCommand } from '../../machine/commands.ts'
import type { OpenRecord } from '../../machine/open-records.ts'
import { visitRecords } from '../../machine/record-views.ts'
import { toRuns } from '../../machine/runs.ts'
import type { ConsumerGroup } from '../../machine/state.ts'
import type { Coordinator } from '../coordinator.ts'
import type { GroupKey, ShardLeadership } from '../leadership.ts'
import { CALL_SCAN_BYTES } from '../lookahead.ts'
import { momentOf, waitingAmong } from './job-status.ts'

const ERRORS_MAX = 50
/** Failure reasons are grouped by this many characters, after masking ids. Their ends can differ merely because they were truncated. */
const PATTERN_CHARS_MAX = 120
const NO_REASON = '(no reason)'
/** How many error patterns are derived before yielding to the event loop. That takes a few milliseconds. */
const PATTERNS_PER_TURN = 1_000

/** Matches a status code: a number after a word like "status", or any 4xx or 5xx. Mistaking an id such as 404 for one is harmless. */
const STATUS =
  /(?:\b(?:status|code|http|smtp|err(?:no|or)|sqlstate|exit|signal)[ :=]{1,3}\d{1,5}|(?<![\w./#@+-]|\d[:,])[45]\d\d)\b(?![.@:,-]\w)/iu
const WORD = /[\p{L}\p{N}_@+-]+(?:\.[\p{L}\p{N}_@+-]+)*/u
const STATUS_OR_WORD = new RegExp(`(${STATUS.source})|${WORD.source}`, 'giu')
/** Matches words that look like ids: anything with a digit, an email address, a hex hash, or the form `cus_NffrFeUfNVxHib`. */
const ID = /\d|.@.|^[a-f]{8,}$|^[a-z]{2,5}_(?=.*[a-z])(?=.*[A-Z])[A-Za-z]{8,}$/

/** The libraries end a reason with its place in the code. An error stays the same error when that code moves. */
const PLACE = / \(at [^()]+:\d+\)$/

const patterns = new WeakMap<OpenRecord, string>()

/** Replaces ids and numbers with `*`, so that similar errors are equal. A status code stays, because it names the error. */
export function errorPattern(reason = ''): string {
  const pattern = reason
    .replace(PLACE, '')
    .replaceAll(STATUS_OR_WORD, (word, status?: string) =>
      status === undefined && ID.test(word) ? '*' : word,
    )
    .replaceAll(/\*(?:[:,/ ]{0,2}\*)+/g, '*')
    .replaceAll(/\s+/g, ' ')
    .trim()
  if (pattern.length <= PATTERN_CHARS_MAX) return pattern || NO_REASON
  return `${pattern.slice(0, PATTERN_CHARS_MAX).replace(/[\ud800-\udbff]$/, '')}…`
}

/** Lists a page of unfinished records. Leased ones are sorted longest-running first, and others by partition and offset. */
export async function listRecords(
  coordinator: Coordinator,
  key: GroupKey,
  { after, limit, ...selection }: RecordQuery,
): Promise<RecordPage> {
  const { leadership } = coordinator
  const group = await currentGroup(coordinator, key, 'look')
  if (selection.error !== undefined) await derivePatterns(leadership, group)
  let records: UnfinishedRecord[] = []
  let last: RecordPosition | undefined
  let total = 0
  const cut = () => (records = records.sort(byPosition).slice(0, limit))
  visitSelected(leadership, group, selection, (record) => {
    total++
    if ((after && byPosition(record, after) <= 0) || (last && byPosition(record, last) > 0)) return
    // Cut the list back to `limit` whenever it doubles. Sorting all records at once would block the event loop for too long.
    if (records.push(record) === 2 * limit) last = cut().at(-1)
  })
  return { records: cut(), total, open: group.open }
}

export async function summarizeErrors(
  coordinator: Coordinator,
  key: GroupKey,
  state: RecordSelection['state'],
): Promise<ErrorSummary> {
  const { leadership } = coordinator
  const group = await currentGroup(coordinator, key, 'look')
  await derivePatterns(leadership, group)
  const counts = new Map<string, { -readonly [Field in keyof ErrorCount]: ErrorCount[Field] }>()
  let total = 0
  visitRecords(group, [state], momentOf(leadership, group), (record, stored) => {
    const [{ reason }, error] = [record, errorOf(record, stored)]
    const known = counts.get(error) ?? { error, count: 0, reason, varies: false }
    if (known.count++ === 0) counts.set(error, known)
    known.varies ||= reason !== known.reason
    total++
  })
  const errors = [...counts.values()].sort((a, b) => b.count - a.count).slice(0, ERRORS_MAX)
  // Records behind their key have not failed, so they come last however many they are.
  errors.sort((a, b) => Number(a.error === BEHIND_KEY) - Number(b.error === BEHIND_KEY))
  return { errors, total, open: group.open }
}

export interface ActRequest extends Pick<ActCommand, 'request' | 'action'> {
  readonly key: GroupKey
  readonly records: readonly RecordId[] | RecordSelection
}

/** Applies an operator's action. A filter by error is resolved to offsets here, so replicas need not agree on which errors match. */
export async function act(coordinator: Coordinator, { key, request, action, records: chosen }: ActRequest) {
  const { leadership } = coordinator
  const group = await currentGroup(coordinator, key, 'change')
  if ('state' in chosen && chosen.error !== undefined) await derivePatterns(leadership, group)
  const records: RecordId[] = []
  if ('state' in chosen) visitSelected(leadership, group, chosen, (record) => records.push(record))
  else {
    // Do not park offsets beyond the log end in an ordered group. The state machine cannot tell that no record exists there yet.
    const { endOf } = momentOf(leadership, group)
    const isDoubtful = action === 'park' && group.mode === 'ordered'
    records.push(...chosen.filter(({ partition, offset }) => !isDoubtful || offset < (endOf(partition) ?? 0)))
  }
  const isNamed = !('state' in chosen)
  const mayCancel = isNamed && action === 'park' && group.mode === 'queue'
  const waiting = mayCancel ? await waitingAmong(leadership, group, records) : undefined
  const runs = toRuns(records)
  return leadership.submit({ kind: 'act', group: group.id, request, action, runs, waiting, isNamed })
}

/** The group after all confirmed changes, without the records that retention or compaction has removed. */
async function currentGroup(
  { leadership, lookahead, removals }: Coordinator,
  key: GroupKey,
  purpose: 'look' | 'change',
) {
  await leadership.confirm()
  const { group } = await (purpose === 'look' ? leadership.view(key) : leadership.reach(key))
  const ranges = leadership.host.ends.of(key.topicId)
  await (group.mode === 'ordered' ? ranges.refresh() : ranges.refreshIfStale())
  if (purpose === 'look') await removals.awaited(group)
  else {
    await removals.record(group).catch(ignoreExpected)
    if (lookahead.isNeeded(group)) await lookahead.catchUp(group, CALL_SCAN_BYTES)
  }
  return group
}

/** Caches the error pattern of each failed record. It yields regularly, because 100,000 patterns at once would delay heartbeats. */
async function derivePatterns({ clock }: ShardLeadership, group: ConsumerGroup): Promise<void> {
  let count = 0
  for (const { records } of group.partitions) {
    for (const stored of records?.byOffset.values() ?? []) {
      if (stored.reason === undefined || patterns.has(stored)) continue
      // Bound the loop by the number of unfinished records, because new failures can keep arriving while it yields.
      if (++count > group.open) return
      patternOf(stored.reason, stored)
      if (count % PATTERNS_PER_TURN === 0) await yieldTurn(clock)
    }
  }
}

function errorOf(
  { reason, state, attempts, dueAtMs }: UnfinishedRecord,
  stored: OpenRecord | undefined,
): string {
  if (reason !== undefined) return patternOf(reason, stored)
  return state === 'delayed' && attempts === 0 && dueAtMs === undefined ? BEHIND_KEY : NO_REASON
}

function patternOf(reason: string, stored: OpenRecord | undefined): string {
  let pattern = stored && patterns.get(stored)
  if (pattern !== undefined) return pattern
  pattern = errorPattern(reason)
  if (stored !== undefined) patterns.set(stored, pattern)
  return pattern
}

function visitSelected(
  leadership: ShardLeadership,
  group: ConsumerGroup,
  { state, error }: RecordSelection,
  visit: (record: UnfinishedRecord) => void,
): void {
  const wanted = error === undefined ? undefined : [error, errorPattern(error)]
  visitRecords(group, [state], momentOf(leadership, group), (record, stored) => {
    if (wanted?.includes(errorOf(record, stored)) ?? true) visit(record)
  })
}

function byPosition(a: RecordPosition, b: RecordPosition): number {
  return (a.delivery ?? 0) - (b.delivery ?? 0) || a.partition - b.partition || a.offset - b.offset
}
