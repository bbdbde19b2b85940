// Derives a group's health state and the message that explains it (its verdict). The API, CLI and console only display the result.
import { sh } from '../../../../base/codec/shell-word.ts'
import { HELD_BACK_HINT } from '../../../../base/topic.ts'
import { plural } from '../../../../base/display/words.ts'
import { roughDurationText } from '../../../../base/time/duration.ts'
import {
  heldBackText,
  transactionName,
  type HeldBack,
  type TransactionRef,
} from '../../../log/port/transaction.ts'
import { FAILURES_MIN, TELLING_ATTEMPTS, type FailureTrend } from '../../machine/recent-attempts.ts'
import { isWebhookGroup } from '../../port/name.ts'
import type { GroupConfig } from '../../port/settings.ts'
import {
  GROUP_STATES,
  progressCommand,
  type GroupState,
  type GroupSummary,
  type GroupVerdict,
  type RecordId,
  type UnfinishedRecord,
} from '../../port/status.ts'
import type { DeadLetterBlocker } from '../dead-letters.ts'
import type { KafkaUse } from '../kafka/status.ts'

/** Records that have waited for less than this count as just arrived, and do not make the group count as behind. */
const FRESH_MS = 5_000
/** A group counts as stalled after this long. It exceeds the period over which rates are averaged, so new workers have time. */
const STALLED_MS = 60_000
const LONG_RUNNING_MS = 600_000
/** Once no record awaits a retry, a high share of failures counts for this long after the last one. */
const FAILING_MS = 60_000
/** Rates that differ by less than this share count as equal, so that noise does not flip the state. */
const RATE_NOISE = 0.05

export interface Facts extends Omit<GroupSummary, 'verdict' | 'kafka'> {
  readonly config: GroupConfig
  readonly hasSelection?: boolean
  /** The time that is left of a hold by `holdGroup`. */
  readonly heldMs?: number | undefined
  /** `ratePerSecond` allows no attempt at this moment. */
  readonly waitsForRate?: boolean
  /** Set if Kafka's consumers use the group. They commit only periodically, so that delay is subtracted from the ages of records. */
  readonly kafka?: (Omit<KafkaUse, 'commitDelayMs'> & { readonly uncommittedMs: number }) | undefined
  /** A record awaits its retry after a response of 410 Gone. Only meaningful for a webhook. */
  readonly isReceiverGone?: boolean
  /** Partitions with records, in which Kafka's consumers have never committed. */
  readonly undecidedPartitions?: number
  /** The partitions whose last records an open transaction hides, oldest first. `lag` does not count those records. */
  readonly heldBack?: readonly (HeldBack & { readonly partition: number })[]
  /** A record that the group is waiting for, and why it cannot be read. */
  readonly unreadable?: (RecordId & { readonly reason: string }) | undefined
  /** An open transaction that acknowledges records of the group. */
  readonly transaction?: TransactionRef | undefined
  /** Whether an open transaction has kept offsets of the group staged for at least `HELD_BACK_MS`. */
  readonly hasHeldOffsets?: boolean
  readonly partitionCount: number
  readonly lost: number
  /** Retention has deleted unfinished records since the last success. */
  readonly isLosing: boolean
  /** The failures since the last success. Unlike `lately`, this survives slow retries and a change of the coordinator. */
  readonly failedInARow: number
  readonly failures?: FailureTrend | undefined
  /** Compaction or an erasure has removed records of the topic. */
  readonly isRewritten?: boolean
  readonly deadLetterBlocker: DeadLetterBlocker | undefined
  /** How many waiting records have failed before. Other waiting records were postponed, or are behind one with the same key. */
  readonly retrying: number
  /** Running records that have had an attempt before. */
  readonly rerunning: number
  /** Waiting records that are not due yet. */
  readonly notDue: number
  /** Records that wait for an earlier one with the same key. */
  readonly heldByKey: number
  readonly nextDueInMs: number | undefined
  /** How long records have waited only for a free worker. Undefined if there are none, and Infinity if it is unknown. */
  readonly backlogMs: number | undefined
  /** The records that hold up ordered partitions for more than a moment. */
  readonly stuck: readonly UnfinishedRecord[]
  /** Fetches that wait for records. */
  readonly idleFetches: number
  /** How many attempts have succeeded and failed recently: since the start of the period over which the rates are averaged. */
  readonly lately: { readonly done: number; readonly failed: number }
}

type Rule = readonly [GroupState, applies: (facts: Facts) => boolean, text: (facts: Facts) => string]

const BLOCKS = {
  parked: 'Too many records are parked, so it starts no new ones. Replay or dismiss them, or raise maxOpen.',
  delayed: 'Too many records wait for a retry, so it starts no new ones. Fix what fails, or raise maxOpen.',
  key: 'Too many records wait for an earlier one with the same key, so it starts no new ones. Raise maxOpen.',
  shard: 'The groups in its shard have too many unfinished or parked records, so it starts no new ones.',
}

const KAFKA_COMMITS = 'Kafka’s consumers commit only from time to time.'

/** The rules for a group's health state, by priority. The first one that applies determines the state and its message. */
const RULES: readonly Rule[] = [
  [
    'unknown',
    ({ unknownPartitions }) => unknownPartitions > 0,
    ({ unknownPartitions, topic }) =>
      `No replica responds for ${plural(unknownPartitions, 'partition')} of ${topic}. Start the missing brokers.`,
  ],
  [
    'blocked',
    ({ paused, name, isReceiverGone = false }) => paused && isReceiverGone && isWebhookGroup(name),
    (facts) =>
      `Its receiver responded with 410 Gone, which pauses a webhook. Fix or change the receiver and resume it, or delete it. ${behind(facts)}`,
  ],
  [
    'paused',
    ({ paused }) => paused,
    (facts) =>
      `${behind(facts)} ${facts.kafka?.use === 'classic' ? 'Kafka’s classic consumers ignore a pause, so stop them instead.' : 'It delivers no records until it is resumed.'}`,
  ],
  [
    'blocked',
    ({ unreadable }) => unreadable !== undefined,
    ({ unreadable: record, ...facts }) =>
      `${behind(facts)} Record ${record!.partition}@${record!.offset} cannot be read. ${record!.reason}`,
  ],
  [
    'blocked',
    // Workers that have leased as many records as the group allows are busy, not blocked.
    ({ blockedBy = 'running' }) => blockedBy !== 'running',
    (facts) => `${behind(facts)} ${BLOCKS[facts.blockedBy as keyof typeof BLOCKS]}`,
  ],
  ['stuck', ({ stuck }) => stuck.length > 0, (facts) => `${behind(facts)} ${stuckText(facts)}`],
  [
    'failing',
    isFailing,
    (facts) =>
      `The last ${plural(facts.failedInARow, 'attempt')} have all failed.${facts.lag === 0 ? ' The next record will show whether that is over.' : ''}`,
  ],
  [
    'failing',
    failsOften,
    ({ failures }) => `About ${Math.round(failures!.share * 100)}% of its recent attempts have failed.`,
  ],
  [
    'held-back',
    (facts) => (facts.heldBack ?? []).length > 0 || waitsForOffsets(facts),
    (facts) => (facts.lag > 0 ? behind(facts) : ''),
  ],
  // `synod group redrive` keeps its position in the dead-letter topic in a group. Report that group's lag as parked records, not as missing
  // workers: a worker would advance the position, and the command would then skip those dead letters.
  [
    'parked',
    (facts) => facts.lag > 0 && progressCommand(facts) !== undefined,
    (facts) =>
      `${plural(facts.lag, 'dead letter awaits', 'dead letters await')} a look in ${facts.topic}, from any group that shares that topic. ` +
      `This group only remembers the progress of: ${progressCommand(facts)}`,
  ],
  [
    'no-workers',
    // Records are ready but no worker is connected. Recent attempts suggest an HTTP worker between two requests. In that case the rule does
    // not apply if the records have just arrived, or if the group is behind, which later rules report.
    (facts) => isUnattended(facts) && (!hasWorkers(facts) || (facts.lagMs >= FRESH_MS && !isBehind(facts))),
    (facts) => `${behind(facts)} ${absence(facts)}`,
  ],
  // A group without workers has not caught up just because retention has deleted its backlog.
  ['no-workers', (facts) => facts.isLosing && !hasWorkers(facts), absence],
  [
    'stalled',
    (facts) =>
      (facts.backlogMs ?? 0) >= STALLED_MS &&
      facts.kafka?.isNew !== true &&
      facts.rates !== undefined &&
      facts.lately.done + facts.lately.failed === 0 &&
      (facts.longestRunning?.runningMs ?? Infinity) >= STALLED_MS &&
      !isResting(facts),
    (facts) =>
      `${behind(facts)} Its workers have not ${facts.kafka ? 'committed an offset' : 'finished a record'} lately. Check their logs.`,
  ],
  [
    'falling-behind',
    (facts) => isBehind(facts) && gainOf(facts) < 0,
    (facts) =>
      `${behind(facts)} It finishes ${rate(facts.rates!.done)} per second, but ${rate(facts.rates!.appended)} arrive. ${remedy(facts)}`,
  ],
  [
    'long-running',
    ({ longestRunning, config }) =>
      config.timeoutMs === null && (longestRunning?.runningMs ?? 0) >= LONG_RUNNING_MS,
    ({ longestRunning: record }) =>
      `Record ${record!.partition}@${record!.offset} has been running for ${roughDurationText(record!.runningMs)}. If it hangs, park it, or set timeoutMs.`,
  ],
  ['parked', ({ parked }) => parked > 0, parkedText],
  [
    'retrying',
    // Do not report retries of records that just arrived, except for a webhook with no recent success: a wrong URL must show at once.
    ({ retrying, rerunning, failedInARow, lagMs, name, lately }) =>
      (retrying > 0 || (rerunning > 0 && failedInARow > 0)) &&
      (lagMs === 0 || lagMs >= FRESH_MS || (isWebhookGroup(name) && lately.done === 0)),
    (facts) => (isBehind(facts) ? behind(facts) : facts.retrying > 0 ? '' : workText(facts)),
  ],
  // Warn about an old backlog until rates are known, because a stalled group cannot yet be distinguished from a recovering one.
  [
    'pace-unknown',
    (facts) => facts.rates === undefined && (facts.backlogMs ?? 0) >= STALLED_MS && !isResting(facts),
    (facts) => `${behind(facts)} Its pace is not known yet. If this lasts, check the logs of its workers.`,
  ],
  [
    'limited',
    (facts) => (isBehind(facts) || facts.heldMs !== undefined) && limitText(facts) !== undefined,
    (facts) => `${behind(facts)} ${limitText(facts)}`,
  ],
  [
    'catching-up',
    (facts) => isBehind(facts) && gainOf(facts) > 0,
    (facts) =>
      `${behind(facts)} At this pace, it will be up to date in about ${roughDurationText(Math.ceil(facts.lag / gainOf(facts)) * 1_000)}.`,
  ],
  [
    'behind',
    isBehind,
    (facts) =>
      `${behind(facts)} ${facts.rates?.done ? 'It finishes records as fast as they arrive, so the lag stays the same.' : 'Its pace is not known yet.'}`,
  ],
  [
    'working',
    ({ lag, notDue, kafka }) => lag > 0 && notDue === 0 && (kafka?.uncommittedMs ?? 0) >= FRESH_MS,
    ({ lag, kafka }) =>
      `${plural(lag, 'record is', 'records are')} not committed yet, ${lag > 1 ? 'the oldest ' : ''}for ${roughDurationText(kafka!.uncommittedMs)}. ${KAFKA_COMMITS}`,
  ],
  ['working', ({ lag, lagMs, notDue }) => lag > 0 && (lagMs >= FRESH_MS || notDue > 0), workText],
  ['up-to-date', () => true, upToDateText],
]

export function verdictOf(facts: Facts): GroupVerdict {
  const [state, , text] = RULES.find(([, applies]) => applies(facts))!
  const message = [text(facts), ...notes(facts, state)].filter((sentence) => sentence !== '').join(' ')
  return { state, level: GROUP_STATES[state].level, message }
}

/** Extra sentences for the group's status message, such as counts of parked or lost records, whatever its health state. */
function* notes(facts: Facts, state: GroupState): Generator<string> {
  const { parked, retrying, stuck, nextDueInMs, lost, paused, config } = facts
  if (facts.heldMs !== undefined)
    yield `A worker has asked with holdGroup that no record starts for another ${roughDurationText(facts.heldMs)}. Resuming the group ends that.`
  if (parked > 0 && state !== 'parked') yield `${plural(parked, 'record is', 'records are')} parked.`
  if (retrying > stuck.length) {
    const next =
      nextDueInMs === undefined || paused
        ? ''
        : `; the next is due ${nextDueInMs > 0 ? `in ${roughDurationText(nextDueInMs)}` : 'now'}`
    yield `${plural(retrying, 'record has failed and waits', 'records have failed and wait')} for a retry${next}.`
  }
  if (facts.deadLetterBlocker === 'gone')
    yield `Its dead-letter topic ${config.deadLetterTopic} does not exist, so failed records stay parked. Create that topic again, or change deadLetterTopic.`
  else if (facts.deadLetterBlocker === 'compacted')
    yield `Its dead-letter topic ${config.deadLetterTopic} is compacted and would lose dead letters, so failed records stay parked. Turn its compaction off, or change deadLetterTopic.`
  else if (facts.deadLetterBlocker === 'typed')
    yield `Its dead-letter topic ${config.deadLetterTopic} has a schema and could refuse dead letters, so failed records stay parked. Remove its schema, or change deadLetterTopic.`
  else if (facts.deadLetterBlocker !== undefined)
    yield `The copying to ${config.deadLetterTopic} has stopped, so failed records stay parked. ${facts.deadLetterBlocker.whyForbidden} If they should still go there, set it again: ${sh`synod group set ${facts.topic} ${facts.name} deadLetterTopic=${config.deadLetterTopic!}`}`
  else if (config.deadLetterTopic !== null && state === 'up-to-date')
    yield `Records that it gives up on go to ${config.deadLetterTopic}.`
  if (
    ['behind', 'catching-up', 'failing'].includes(state) &&
    isUnattended(facts) &&
    !isWebhookGroup(facts.name)
  )
    yield 'No worker is asking for records at the moment.'
  if (facts.undecidedPartitions)
    yield `The lag omits ${plural(facts.undecidedPartitions, 'partition')} in which no offset has been committed.`
  if (lost > 0)
    yield `${facts.isRewritten ? 'Retention, an erasure or the expiry of tombstones' : 'Retention'} deleted ${plural(lost, 'record')} before the group got to them.${facts.hasSelection ? ' Not all of them need have matched its selection.' : ''}`
  yield* transactionNotes(facts)
}

function waitsForOffsets({ hasHeldOffsets = false, lag }: Facts): boolean {
  return hasHeldOffsets && lag > 0
}

function* transactionNotes(facts: Facts): Generator<string> {
  const { heldBack = [], transaction, topic, lagMs } = facts
  const [first] = heldBack
  if (transaction !== undefined && waitsForOffsets(facts)) {
    yield `Transaction ${transactionName(transaction)} has sent offsets for the group and is still open. Until it ends, no worker can take over their partitions.`
    if (first === undefined) yield HELD_BACK_HINT
  } else if (transaction !== undefined && lagMs >= FRESH_MS)
    yield `Its position moves on when transaction ${transactionName(transaction)} commits.`
  if (first === undefined) return
  const total = heldBack.reduce((sum, each) => sum + each.count, 0)
  const others = heldBack.length > 1 ? ` and ${plural(heldBack.length - 1, 'other partition')}` : ''
  yield `It cannot read the last ${plural(total, 'record')} of ${topic}/${first.partition}${others} yet. ${heldBackText(first)} ${HELD_BACK_HINT}`
}

/**
 * Whether many attempts in a row have failed, and failed records remain. A webhook counts as failing even if none remain, as its receiver
 * is still broken. So does a group that has moved several records in a row out of sight, to its dead-letter topic.
 */
function isFailing({ failedInARow, retrying, rerunning, name, config }: Facts): boolean {
  if (failedInARow < FAILURES_MIN) return false
  if (retrying + rerunning > 0 || isWebhookGroup(name)) return true
  return config.deadLetterTopic !== null && failedInARow > (config.maxAttempts ?? 0)
}

/** Whether a high share of the recent attempts has failed, and nothing shows that this is over. Single successes do not show it. */
function failsOften({ failures, retrying, rerunning, parked }: Facts): boolean {
  if (failures?.isHigh !== true) return false
  if (retrying + rerunning > 0) return true
  const { attempts, sinceFailureMs, doneInARow } = failures
  return (
    attempts >= TELLING_ATTEMPTS &&
    sinceFailureMs < FAILING_MS &&
    (parked > 0 || doneInARow < TELLING_ATTEMPTS)
  )
}

/** Whether the group seems to have workers. Recent attempts count too, because an HTTP worker is invisible between requests. */
function hasWorkers({ members, fetches, lately, kafka }: Facts): boolean {
  return members + fetches + lately.done + lately.failed > 0 || kafka?.hasUnseenWorkers === true
}

/** Whether records are ready although the group has no member, no active fetch, and no recent commit by a Kafka consumer. */
function isUnattended({ lag, backlogMs, members, fetches, kafka }: Facts): boolean {
  return lag > 0 && backlogMs !== undefined && members + fetches === 0 && !kafka?.hasUnseenWorkers
}

/** Whether records have waited long for a worker or their key. Those that are running or not due do not count: more workers would not help. */
function isBehind({ backlogMs = 0, heldByKey, lagMs }: Facts): boolean {
  return backlogMs >= FRESH_MS || (heldByKey > 0 && lagMs >= FRESH_MS)
}

/** Whether a hold or a slow rate explains why the group has finished nothing lately. */
function isResting({ heldMs, waitsForRate = false, config }: Facts): boolean {
  return heldMs !== undefined || (waitsForRate && (config.ratePerSecond ?? 1) < 1)
}

/** By how many records per second the lag shrinks. */
function gainOf({ rates: { done, appended } = { done: 0, appended: 0 } }: Facts): number {
  return Math.abs(done - appended) <= appended * RATE_NOISE ? 0 : done - appended
}

/** Which of the group's own settings holds records back, if any. */
function limitText({
  config,
  running,
  blockedBy,
  idleFetches,
  rates,
  heldMs,
  heldByKey,
  backlogMs = 0,
}: Facts): string | undefined {
  const { maxConcurrency, concurrencyPerKey, ratePerSecond } = config
  if (heldMs !== undefined) return 'It is on hold.'
  if (running >= (maxConcurrency ?? Infinity))
    return `maxConcurrency lets only ${plural(maxConcurrency!, 'record')} run at once.`
  if (blockedBy === 'running') return 'Its workers hold as many records as maxOpen allows.'
  if (
    ratePerSecond !== null &&
    (idleFetches > 0 || (rates?.done ?? 0) >= ratePerSecond * (1 - 2 * RATE_NOISE))
  )
    return `ratePerSecond lets only ${rate(ratePerSecond)} start per second.`
  return heldByKey > 0 && backlogMs < FRESH_MS
    ? `${plural(heldByKey, 'record waits', 'records wait')} for an earlier one with the same key${concurrencyPerKey === null ? '' : ` (concurrencyPerKey: ${concurrencyPerKey})`}.`
    : undefined
}

function remedy(facts: Facts): string {
  const { mode, members, partitionCount, idleFetches, lately } = facts
  const limit = limitText(facts)
  if (limit !== undefined) return limit
  if (lately.failed > lately.done * RATE_NOISE) return 'Many attempts fail, so look at their errors first.'
  if (isWebhookGroup(facts.name)) return 'Make the receiver faster.'
  if (mode === 'ordered' && (members >= partitionCount || idleFetches > 0))
    return 'A partition has one worker at a time, so further workers would not help.'
  return idleFetches > 0
    ? 'Some workers are idle, so further ones would not help.'
    : 'Add workers, or make them faster.'
}

function absence({ name }: Facts): string {
  return isWebhookGroup(name)
    ? 'No request is running: the webhook waits after failures or at a limit, its owner has lost a right, or only its group is left.'
    : 'No worker is asking for records.'
}

function stuckText({ stuck }: Facts): string {
  const { partition, offset, state, attempts } = stuck[0]!
  const failures = state === 'running' ? attempts - 1 : attempts
  const first = `Partition ${partition} waits for record ${partition}@${offset}, which has failed ${failures === 1 ? 'once' : plural(failures, 'time')}.`
  return stuck.length === 1
    ? first
    : `${first} Failing records also hold up ${plural(stuck.length - 1, 'other partition')}.`
}

function parkedText(facts: Facts): string {
  const { parked, mode, config } = facts
  const fate =
    config.deadLetterTopic === null || facts.deadLetterBlocker !== undefined
      ? `for an operator to ${mode === 'queue' ? 'replay or ' : ''}dismiss ${parked === 1 ? 'it' : 'them'}`
      : `to be copied to ${config.deadLetterTopic}`
  return `${plural(parked, 'record waits', 'records wait')} ${fate}.${isBehind(facts) ? ` ${behind(facts)}` : ''}`
}

function workText({ lag, running, notDue, retrying, longestRunning }: Facts): string {
  const longest =
    longestRunning &&
    `, ${running > 1 ? 'the longest ' : ''}for ${roughDurationText(longestRunning.runningMs)}`
  const sentences = [
    ...(running > 0 ? [`${plural(running, 'record is', 'records are')} running${longest ?? ''}.`] : []),
    ...(notDue > retrying ? [`${plural(notDue - retrying, 'record is', 'records are')} postponed.`] : []),
  ]
  return sentences.join(' ') || (retrying > 0 ? '' : `${plural(lag, 'record is', 'records are')} unfinished.`)
}

function upToDateText(facts: Facts): string {
  const { lag, rates, topic } = facts
  if (progressCommand(facts) !== undefined)
    return `No new dead letter is in ${topic}. This group only remembers the progress of synod group redrive.`
  if (facts.kafka !== undefined && lag > 0)
    return `${plural(lag, 'recent record is', 'recent records are')} not committed yet. ${KAFKA_COMMITS}`
  // Do not quote the rate for a group with a selection, because it includes the records that the selection skips.
  if (rates?.done && !facts.hasSelection)
    return `It finishes ${rate(rates.done)} records per second, within seconds of their arrival.`
  const text = lag === 0 ? behind(facts) : `${plural(lag, 'record has', 'records have')} only just arrived.`
  return `${text}${hasWorkers(facts) || isWebhookGroup(facts.name) ? '' : ' No worker is asking for records.'}`
}

/** Words the lag as a sentence. It includes records hidden by open transactions, to match the `lag` shown next to the message. */
function behind({ lag: readable, heldBack = [], topic }: Facts): string {
  const lag = heldBack.reduce((sum, each) => sum + each.count, readable)
  return lag === 0 ? `No record of ${topic} is waiting.` : `${plural(lag, 'record')} behind in ${topic}.`
}

function rate(perSecond: number): string {
  return String(perSecond >= 10 ? Math.round(perSecond) : Number(perSecond.toPrecision(2)))
}
