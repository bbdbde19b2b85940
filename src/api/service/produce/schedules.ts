import { hash, randomUUID } from 'node:crypto'

import { invalidParameter, hasCode, isChangeableRefusal } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import { grantedKeys, may } from '../../../services/access/grants.ts'
import { keyOwner } from '../../../services/access/owner.ts'
import { permits } from '../../../services/access/requirements.ts'
import { requireWritableTopic } from '../../../services/log/port/log.ts'
import { GENERATED_NAME_PREFIX } from '../../../services/schedules/port/name.ts'
import { encodeScheduled, type ScheduledRecord } from '../../../services/schedules/port/scheduled-record.ts'
import {
  CHANGES_DUE_MS,
  CHANGES_PER_PAGE,
  type DueTime,
  type Schedule,
  type ScheduleChange,
  type SchedulePage,
  type ScheduleQuery,
  type ScheduleTiming,
} from '../../../services/schedules/port/schedules.ts'
import type { Caller } from '../caller.ts'
import { findTopic } from '../topics.ts'
import { isKeyProducer, idempotencyScope } from './key-producers.ts'
import { planAppend, type AppendOptions, type PlacedDraft } from './plan.ts'

// Access rules for schedules. A caller that may produce a record may schedule it, but needs `read` to see the record again.

/** Finding the due times of a cron expression costs about as much as this many requests. */
const CRON_COST = 10

/** Topic settings that accept any record. Schedules from a backup are checked against these, as they were valid when first created. */
const ANY_RECORD = { maxRecordBytes: Infinity, cleanup: 'delete', keyIndex: false, schema: null } as const

export interface ScheduleRequest extends ScheduleTiming {
  /** If undefined, the broker generates a name. */
  readonly name: string | undefined
  readonly placed: PlacedDraft
  readonly options: AppendOptions
  readonly onlyCreates?: boolean
  /** Whether the schedule comes from a backup. If so, it is accepted even while its topic is still being restored. */
  readonly isRestored?: boolean
  /** For a restored schedule: the API key that owned the original. It becomes the owner again only if the caller is an administrator. */
  readonly ownerKeyId?: string | undefined
}

/** Checks the record as a produce does, and stores its schedule. Call it within a `ProduceRequest`. Errors include 'invalid-parameter'. */
export async function scheduleRecord(
  caller: Caller,
  topic: Topic,
  { name: given, placed, options, isRestored, ownerKeyId, ...timing }: ScheduleRequest,
): Promise<ScheduleChange & { readonly name: string }> {
  // Schedule names are shared by the whole topic, so a caller restricted to some record keys may not choose one.
  caller.authorize({ rule: given === undefined ? 'produce-keys' : 'produce', topic: topic.name })
  const { idempotency, expectedOffset, acks } = options
  if (idempotency?.kind === 'producer' || expectedOffset !== undefined || acks === 'all')
    throw invalidParameter(
      'A scheduled record takes no Producer-Id, Expected-Offset or acks=all.',
      'To make retries safe, send an Idempotency-Key.',
    )
  const isCopy = isRestored === true && topic.config.origin !== null
  if (isCopy) caller.authorize({ rule: 'manage', topic: topic.name })
  const keepsOwner = isCopy && ownerKeyId !== undefined && permits(caller.principal.grants, 'admin')
  const judged = isCopy ? { ...topic, config: { ...topic.config, ...ANY_RECORD } } : topic
  let { refusal } = await planAppend(caller, judged, placed, options)
  try {
    if (!isCopy) requireWritableTopic(topic, true)
  } catch (error) {
    if (idempotency === undefined || !isChangeableRefusal(error)) throw error
    refusal = error
  }
  if (timing.recurrence !== undefined) caller.meter.pay('requestsPerSecond', CRON_COST)
  // An unnamed schedule is named after a hash of the idempotency key. If the request has no such key, use a random one.
  const key = idempotency?.key ?? (given === undefined ? randomUUID() : undefined)
  const requestId = key === undefined ? '' : digestOf([...idempotencyScope(caller.principal), key])
  const name = given ?? GENERATED_NAME_PREFIX + requestId
  const request = {
    ...timing,
    name,
    owner: keepsOwner ? keyOwner(ownerKeyId) : caller.ports.access.ownerOf(caller.principal),
    record: encodeScheduled({
      ...placed.draft,
      partition: placed.priority ?? placed.partition,
    } as ScheduledRecord),
    requestId,
    fingerprint: idempotency === undefined ? '' : digestOf(idempotency.fingerprint),
    isRetryOnly: refusal !== undefined,
  }
  const change = await caller.ports.schedules
    .put(topic, request, caller.meter.holder)
    .catch((error: unknown) => {
      throw refusal !== undefined && hasCode(error, 'schedule-not-found') ? refusal : error
    })
  return { ...change, name }
}

/** Cancels a schedule or changes its due time. A caller restricted to some record keys can change only schedules with those keys. */
export async function changeSchedule(
  caller: Caller,
  change: 'cancel' | DueTime,
  topicName: string,
  name: string,
): Promise<ScheduleChange> {
  const topic = await findTopic(caller, topicName)
  caller.authorize({ rule: 'produce-keys', topic: topicName })
  const keys = isKeyProducer(caller, topic)
    ? grantedKeys(caller.principal.grants, 'produce', topicName)
    : undefined
  const { ports, meter } = caller
  if (change === 'cancel') return ports.schedules.cancel(topic, { name, keys }, meter.holder)
  // Moving a schedule earlier counts against the caller's produce rate limit. The append itself counts against the schedule's owner, so the
  // caller could otherwise cause writes without using up its own limit.
  meter.check('produceBytesPerSecond')
  const moved = await ports.schedules.move(topic, { name, keys, ...change }, meter.holder)
  meter.pay('produceBytesPerSecond', moved.hastenedBytes ?? 0)
  return moved
}

/** A schedule as one caller may see it. */
export type ShownSchedule = Omit<Schedule, 'record'> & { readonly record: string | undefined }

export async function getSchedule(caller: Caller, topicName: string, name: string): Promise<ShownSchedule> {
  const topic = await findTopic(caller, topicName)
  return shown(caller, topic, await caller.ports.schedules.get(topic, name, caller.meter.holder))
}

export async function listSchedules(
  caller: Caller,
  topicName: string,
  { needsRecords, ...query }: ScheduleQuery & { readonly needsRecords: boolean },
): Promise<Omit<SchedulePage, 'items'> & { readonly items: readonly ShownSchedule[] }> {
  // A search by key would reveal the keys, one character at a time.
  if (needsRecords || query.keyPrefix) caller.authorize({ rule: 'read', topic: topicName })
  const topic = await findTopic(caller, topicName)
  if (query.prefix || query.keyPrefix) caller.meter.check('readBytesPerSecond')
  const page = await caller.ports.schedules.list(topic, query, caller.meter.holder)
  caller.meter.pay('readBytesPerSecond', page.searched?.bytes ?? 0)
  // Count the listed schedules against the caller's rate limit. A listing ends with the schedules that changed during paging. Such a page
  // always counts as full, because it reads the shard's log, however few of the changes concern this topic.
  caller.meter.payScan(
    query.from[0] === CHANGES_DUE_MS ? CHANGES_PER_PAGE : (page.searched?.count ?? page.items.length),
  )
  return { ...page, items: page.items.map((schedule) => shown(caller, topic, schedule)) }
}

function shown(caller: Caller, topic: Topic, schedule: Schedule): ShownSchedule {
  caller.authorize({ rule: 'see-topic', topic: topic.name })
  // Charge for the record even if the caller may not see it, because the broker has loaded it.
  caller.meter.pay('readBytesPerSecond', Buffer.byteLength(schedule.record, 'base64'))
  return may(caller.principal.grants, 'read', topic.name) ? schedule : { ...schedule, record: undefined }
}

function digestOf(value: unknown): string {
  return hash('sha256', JSON.stringify(value)).slice(0, 24)
}
