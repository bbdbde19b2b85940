import { z } from '@hono/zod-openapi'

import { invalidField } from '../../../base/errors.ts'
import { KAFKA_GROUP_LIMITS } from '../../../services/groups/port/kafka.ts'
import { GROUP_NAME, GROUP_NAME_HINT } from '../../../services/groups/port/name.ts'
import { GROUP_LIMITS, GROUP_MODES } from '../../../services/groups/port/settings.ts'
import type { RecordId } from '../../../services/groups/port/status.ts'
import { DELAY_MS_MAX, RELEASE_DELAY_MS } from '../../service/groups/deliveries.ts'
import { MEMBER_NAME } from '../../service/groups/lookup.ts'
import { topicParams } from './parameters.ts'
import { ARCHIVE_CODES, TOPIC_MISSING, UNREACHABLE } from './responses.ts'
import { bounded, count, partitionNumber } from './schemas.ts'

// The consumer group schemas that HTTP and WebSocket share.

/** Matches `partition@offset`. The offset has at most 15 digits, so it is always a safe integer. */
const RECORD_ID = /^(\d{1,5})@(\d{1,15})$/

/** The highest offset that `RECORD_ID` can name. */
const OFFSET_MAX = 10 ** 15 - 1

export const groupNameSchema = z
  .string()
  .regex(GROUP_NAME, GROUP_NAME_HINT)
  .openapi({ description: 'The name of a consumer group, with at most 255 bytes.', example: 'mailer' })

export const anyMemberSchema = z.string().min(1).max(KAFKA_GROUP_LIMITS.textBytes).openapi({
  description: 'The name of a member, or the member id of a Kafka consumer.',
  example: 'mailer-1',
})

export const memberNameSchema = z
  .string()
  .regex(
    MEMBER_NAME,
    `Use 1 to ${GROUP_LIMITS.memberBytes} letters, digits, dots, underscores and dashes. Begin with a letter or a digit.`,
  )
  .openapi({
    description:
      'The name of a worker. In an ordered group it identifies the member, and in a queue it is only shown.',
    example: 'worker-1',
  })

export const groupModeSchema = z.enum(GROUP_MODES).openapi('GroupMode', {
  description:
    '`ordered`: each partition has one owner at a time. `queue`: each record is leased to one worker at a time.',
})

export const recordIdSchema = z
  .string()
  .regex(RECORD_ID, 'expected partition@offset, such as "0@17"')
  .openapi({ description: 'A record, as partition@offset.', example: '0@17' })

export const recordIdsSchema = (description: string) =>
  bounded(z.array(recordIdSchema).max(GROUP_LIMITS.recordsPerDelivery)).describe(description)

export const deliverySchema = z
  .string()
  .describe('An opaque token for records that were leased together. At most 200 characters.')

export const failureShape = {
  record: recordIdSchema,
  delayMs: count('The time until the next attempt. Default: the group’s backoff.', {
    max: DELAY_MS_MAX,
  }).optional(),
  reason: z
    .string()
    .optional()
    .describe(`Shown to operators. The broker keeps the first ${GROUP_LIMITS.reasonBytes} bytes.`),
  park: z.boolean().optional().describe('Another attempt cannot help: park the record at once.'),
}

export const releaseDelaySchema = count(`How long released records wait. Default: ${RELEASE_DELAY_MS}.`, {
  max: DELAY_MS_MAX,
}).optional()

export const holdGroupSchema = z
  .boolean()
  .optional()
  .describe(
    'Queues only: no worker gets any record until the released ones are due, as after a 429 from an API.',
  )

/** Refuses a `holdGroup` that would be ignored, because its worker would believe that the group is held. */
export function checkHold(holdGroup: boolean | undefined, releases: boolean, invalid = invalidField): void {
  if (holdGroup === true && !releases)
    throw invalid(
      '`holdGroup` is set, but no record is `released`.',
      'Release a record. The hold lasts as long as its delay.',
    )
}

export const topicIdSchema = z
  .string()
  .describe(
    'The `id` of the topic. It changes if the topic is created again or restored, here or in another cluster.',
  )

export const termSchema = z
  .string()
  .describe(
    'The term in which the record was written. With the partition and the offset, it names this record and no other. ' +
      'Omitted if it equals the id of the topic.',
  )

export const positionShape = {
  partition: partitionNumber,
  nextOffset: count('The offset at which the group continues.', { max: OFFSET_MAX }),
}

export const attemptSchema = count('Counts the attempts to process this record, starting at 1.', { min: 1 })
export const sourceSchema = z
  .string()
  .describe('Identifies the group and partition, to deduplicate outputs. Only a seek changes it.')
export const fenceSchema = count('Grows whenever a partition of an ordered group changes hands.')

export const FROM_DOC =
  'Where a new group starts: `earliest` (the default), `latest`, or any other start position of a read. An existing group ignores it.'

/** Parses `partition@offset`. The text must already have been validated with `recordIdSchema`. */
export function parseRecordId(text: string): RecordId {
  const [, partition, offset] = RECORD_ID.exec(text)!
  return { partition: Number(partition), offset: Number(offset) }
}

export function parseFailure<Given extends { readonly record: string }>({ record, ...failure }: Given) {
  return { ...parseRecordId(record), ...failure }
}

export const GROUP_PATH = '/v1/topics/{topic}/groups/{group}'

export const groupParams = topicParams.extend({ group: groupNameSchema })

/** The error codes that any request to a consumer group can return. */
export const GROUP_CODES = [
  ...TOPIC_MISSING,
  'group-not-found',
  'not-enough-in-sync',
  ...UNREACHABLE,
] as const

export const POSITION_CODES = [
  'invalid-offset',
  'invalid-cursor',
  'offset-trimmed',
  'offset-out-of-range',
  'history-lost',
  'replica-behind',
  'replica-damaged',
  ...ARCHIVE_CODES,
] as const

export const CREATE_CODES = [
  ...POSITION_CODES,
  'topic-restoring',
  'group-config-differs',
  'too-many-groups',
  'upgrade-unfinished',
] as const
