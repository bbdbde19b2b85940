// The shapes of a backup's files. Any writer of the target can compute their checksums, so nothing in them is trusted.
// They cover what this command relies on. The brokers judge the rest, as they do for any request.
import { z } from 'zod'
import { TERM_ID, TERMS_MAX } from '../../base/terms.ts'
import { PARTITIONS_PER_TOPIC_MAX, REPLICATION_FACTOR_MAX, TOPIC_NAME } from '../../base/topic.ts'
import { ISSUER_NAME } from '../../services/access/issuers.ts'
import { KEY_ID } from '../../services/access/keys.ts'
import { GROUP_NAME } from '../../services/groups/port/name.ts'
import { WEBHOOK_NAME } from '../../services/metadata/port/webhook.ts'
import { SCHEDULE_NAME } from '../../services/schedules/port/name.ts'

const whole = z.int().nonnegative()
const text = z.string()
const time = z.iso.datetime()
const topicName = text.regex(TOPIC_NAME)

const block = z.object({ file: text, bytes: whole, sha256: text, plainBytes: whole, count: whole })
const recordBlock = block.extend({
  from: whole,
  next: whole,
  latestMs: whole,
  footerBytes: whole,
  spans: block.optional(),
  archivedFileBytes: z.never().optional(),
})
const term = z.strictObject({
  id: text.regex(TERM_ID),
  starts: z.array(whole.nullable()).max(PARTITIONS_PER_TOPIC_MAX),
})

const topic = z.object({
  name: topicName,
  id: text,
  lineage: text,
  terms: z.array(term).min(1).max(TERMS_MAX),
  config: z.record(text, z.union([text, z.number(), z.boolean(), z.null(), z.record(text, z.unknown())])),
  replicationFactor: z.int().min(1).max(REPLICATION_FACTOR_MAX).optional(),
  partitions: z
    .array(
      z.object({
        start: whole,
        end: whole,
        blocks: z.array(recordBlock),
        archived: z.object({ history: text, below: whole }).optional(),
      }),
    )
    .min(1)
    .max(PARTITIONS_PER_TOPIC_MAX),
  lists: z.strictObject({ groups: z.array(block), schedules: z.array(block), webhooks: z.array(block) }),
  deadLetterTopics: z.array(topicName),
  fromArchive: z.never().optional(),
})

const key = z.object({
  id: text.regex(KEY_ID),
  name: text,
  grants: z.array(text),
  expiresAt: time.optional(),
})
const issuer = z.object({
  name: text.regex(ISSUER_NAME),
  kind: text,
  issuer: text.optional(),
  jwksUrl: text.optional(),
})

const SCHEMAS = {
  manifest: z.object({
    createdAt: time,
    cluster: z.object({ id: text, name: text }),
    selection: z.array(text).optional(),
    topics: z
      .array(topic)
      .refine((all) => new Set(all.map(({ name }) => name)).size === all.length, 'two topics have one name'),
    omitted: z
      .array(z.object({ name: topicName, reason: text }))
      .min(1)
      .optional(),
    repeated: z.object({ everyMs: whole, keep: whole }).optional(),
    keys: z.array(key),
    issuers: z.array(issuer),
  }),
  groups: z.array(
    z.object({
      name: text.regex(GROUP_NAME),
      mode: z.enum(['ordered', 'queue']),
      config: z.object({ deadLetterTopic: topicName.nullish() }).optional(),
      paused: z.boolean().optional(),
      deadLettersStopped: z.boolean().optional(),
      positions: z.array(z.object({ partition: whole, nextOffset: whole })),
      progress: text.optional(),
    }),
  ),
  schedules: z.array(
    z.object({
      name: text.regex(SCHEDULE_NAME),
      at: time,
      cron: text.optional(),
      timeZone: text.optional(),
      encoded: text,
      owner: text,
      problem: text.optional(),
    }),
  ),
  label: z.object({
    partition: whole,
    from: whole,
    next: whole,
    start: whole,
    end: whole,
    writtenAtMs: whole.max(Date.UTC(9999)),
    areDeletionsPaused: z.boolean(),
    topic: topic.pick({ name: true, id: true, terms: true, config: true, replicationFactor: true }).extend({
      createdAtMs: z.number(),
      revision: whole,
      partitionCount: z.int().min(1).max(PARTITIONS_PER_TOPIC_MAX),
    }),
  }),
  spans: z.array(z.tuple([whole, whole, whole, whole])),
  webhooks: z.array(
    z.object({
      name: text.regex(WEBHOOK_NAME),
      url: text,
      headerNames: z.array(text),
      problem: text.optional(),
    }),
  ),
}

/** Where the parsed content of a manifest, or of a page of a list, first departs from its schema. Undefined if it is valid. */
export function shapeProblem(kind: keyof typeof SCHEMAS, content: unknown): string | undefined {
  const issue = SCHEMAS[kind].safeParse(content).error?.issues[0]
  return issue && `is invalid at /${issue.path.join('/')} (${issue.message})`
}
