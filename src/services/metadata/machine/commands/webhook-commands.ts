import { z } from 'zod'
import { WEBHOOK_LIMITS, webhookKey, type Webhook } from '../../port/webhook.ts'
import { doneWith, rejectWith, type CommandProblem, type MetadataApplied } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'
import { defineCommand, FIELD } from './definition.ts'
import { topicGone } from './topic-checks.ts'

/** Options shared by the webhook commands. They are never retried, because a repeated request could undo a later change. */
const CHANGE = { effect: 'not-idempotent' } as const
/** `name` holds the topic's name, because the check of the author's rights reads that field. */
const target = { name: z.string(), topicId: FIELD.topicId, webhook: z.string() }
const rotation = { secret: z.string(), atMs: FIELD.whole, graceMs: FIELD.whole }

const ownerField = z.strictObject({
  id: z.string(),
  group: z.string(),
  subject: z.string().optional(),
  matched: z
    .array(z.tuple([z.string()], z.union([z.string(), z.number(), z.boolean()])).readonly())
    .readonly()
    .optional(),
  names: z.array(z.string()).readonly().optional(),
  issuedAtMs: z.number().optional(),
})

type Target = z.output<z.ZodObject<typeof target>>

const putWebhook = defineCommand({
  kind: 'putWebhook',
  ...CHANGE,
  needs: 'send-out',
  fields: {
    ...target,
    ...rotation,
    /** If true, an existing webhook keeps its secret, and the command's `secret` is ignored. */
    keepsSecret: z.boolean(),
    url: z.string(),
    headers: z.record(z.string(), z.string()),
    owner: ownerField,
    onlyCreates: z.boolean().optional(),
  },
  problem: putProblem,
  apply(command, tables) {
    const problem = putProblem(command, tables)
    if (problem !== undefined) return rejectWith(problem)
    const { name: topic, webhook: name, url, headers, owner, secret, atMs } = command
    const before = storedWebhook(command, tables)
    const kept =
      before === undefined
        ? { topic, name, secret, formerSecrets: [], createdAtMs: atMs }
        : command.keepsSecret || secret === before.secret
          ? before
          : rotated(before, command)
    tables.webhooks.put({ ...kept, url, headers, owner })
    return changed(before === undefined)
  },
})

const rotateWebhookSecret = defineCommand({
  kind: 'rotateWebhookSecret',
  ...CHANGE,
  needs: 'send-out',
  fields: { ...target, ...rotation },
  apply(command, tables) {
    const before = storedWebhook(command, tables)
    if (before === undefined) return rejectWith(webhookMissing(command.name, command.webhook))
    if (command.secret === before.secret)
      return rejectWith({
        code: 'invalid-field',
        detail: 'The webhook already has this secret.',
        hint: 'Give another one, or none for a random one.',
      })
    tables.webhooks.put(rotated(before, command))
    return changed(false)
  },
})

const deleteWebhook = defineCommand({
  kind: 'deleteWebhook',
  ...CHANGE,
  needs: 'manage',
  fields: target,
  apply(command, tables) {
    const before = storedWebhook(command, tables)
    if (before === undefined) return rejectWith(webhookMissing(command.name, command.webhook))
    tables.webhooks.delete(webhookKey(before))
    return changed(false)
  },
})

const transferWebhooks = defineCommand({
  kind: 'transferWebhooks',
  ...CHANGE,
  needs: 'admin',
  fields: { from: z.string(), owner: ownerField },
  apply({ from, owner }, { webhooks }) {
    const both = [...webhooks.values()].filter((each) => [from, owner.group].includes(each.owner.group))
    if (both.length > WEBHOOK_LIMITS.perOwner)
      return rejectWith({
        code: 'invalid-config',
        detail: `The API key would own more than ${WEBHOOK_LIMITS.perOwner} webhooks.`,
        hint: 'Choose another API key.',
      })
    for (const webhook of both) if (webhook.owner.group === from) webhooks.put({ ...webhook, owner })
    return changed(false)
  },
})

export const WEBHOOK_COMMANDS = [putWebhook, rotateWebhookSecret, deleteWebhook, transferWebhooks]

export function webhookMissing(topic: string, name: string): CommandProblem {
  return {
    code: 'not-found',
    detail: `Topic '${topic}' has no webhook '${name}'.`,
    hint: `List its webhooks with GET /v1/webhooks?topic=${topic}.`,
  }
}

function hasTopic({ name, topicId }: Target, { topics }: Tables): boolean {
  return topics.get(name)?.topic.id === topicId
}

function storedWebhook(command: Target, tables: Tables): Webhook | undefined {
  const key = webhookKey({ topic: command.name, name: command.webhook })
  return hasTopic(command, tables) ? tables.webhooks.get(key) : undefined
}

function putProblem(
  command: Target & Pick<Webhook, 'owner'> & { readonly onlyCreates?: boolean | undefined },
  tables: Tables,
): CommandProblem | undefined {
  if (!hasTopic(command, tables)) return topicGone(command.name)
  const { perOwner, perCluster } = WEBHOOK_LIMITS
  const before = storedWebhook(command, tables)
  if (command.onlyCreates === true && before !== undefined)
    return { code: 'already-exists', detail: `The webhook '${command.webhook}' exists already.` }
  const others = [...tables.webhooks.values()].filter((webhook) => webhook !== before)
  const ownCount = others.filter(({ owner }) => owner.group === command.owner.group).length
  if (ownCount < perOwner && others.length < perCluster) return undefined
  return {
    code: 'invalid-config',
    detail:
      ownCount < perOwner
        ? `The cluster already has ${perCluster} webhooks.`
        : `This caller already has ${perOwner} webhooks.`,
    hint: 'Delete those that are no longer used.',
  }
}

/** Replaces the webhook's secret. All earlier secrets expire within `graceMs`, so that a rotation after a leak can end them all. */
function rotated(
  before: Webhook,
  { secret, atMs, graceMs }: z.output<z.ZodObject<typeof rotation>>,
): Webhook {
  const formerSecrets = [{ secret: before.secret, untilMs: Infinity }, ...before.formerSecrets]
    .map((former) => ({ ...former, untilMs: Math.min(former.untilMs, atMs + graceMs) }))
    .filter((former) => former.untilMs > atMs && former.secret !== secret)
    .slice(0, WEBHOOK_LIMITS.formerSecrets)
  return { ...before, secret, formerSecrets }
}

function changed(created: boolean): MetadataApplied {
  return doneWith({ created }, [{ kind: 'webhooks-changed' }])
}
