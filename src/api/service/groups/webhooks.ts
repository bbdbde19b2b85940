// The rules for webhooks. A webhook is a definition and a consumer group, and these functions keep the two together.
import { sh } from '../../../base/codec/shell-word.ts'
import { afterChange, hasCode, ignoreExpected, type SynodError } from '../../../base/errors.ts'
import { permits } from '../../../services/access/requirements.ts'
import type { GroupRef } from '../../../services/groups/port/groups.ts'
import { webhookGroup } from '../../../services/groups/port/name.ts'
import type { GroupConfig } from '../../../services/groups/port/settings.ts'
import { GROUP_STATES, type GroupStatus, type GroupVerdict } from '../../../services/groups/port/status.ts'
import type { Selection } from '../../../services/log/port/selection.ts'
import { webhookKey } from '../../../services/metadata/port/webhook.ts'
import {
  WEBHOOK_GROUP_CONFIG,
  type WebhookInfo,
  type WebhookRef,
  type Webhooks,
  type WebhookSpec,
} from '../../../services/webhooks/port/webhooks.ts'
import type { Caller } from '../caller.ts'
import { findTopic } from '../topics.ts'
import { checkDeadLetterTopic } from './changes.ts'
import { resolvePositions } from './lookup.ts'
import { deadLetterOwnerOf } from './outflow.ts'
import { readGroupStatus, unlessGroupDeleted } from './reports.ts'

/** The health of a webhook. `group`, the status of its consumer group, is undefined if that is missing or unreachable. */
interface WebhookStatus {
  readonly verdict: GroupVerdict
  readonly group: GroupStatus | undefined
  /** The most frequent reason among the records that wait for a retry, or else among the parked ones. */
  readonly failure: string | undefined
}

interface WebhookChange extends Omit<WebhookSpec, 'owner'> {
  readonly from: string | undefined
  readonly selection: Selection | undefined
  readonly config: Partial<GroupConfig>
}

/** Looks up a webhook's topic linearizably, so this broker then knows all earlier webhook changes. Authorize the caller first. */
export async function findWebhookRef(
  caller: Caller,
  names: { readonly topic: string; readonly webhook: string },
): Promise<WebhookRef> {
  return { topic: await findTopic(caller, names.topic, { linearizable: true }), name: names.webhook }
}

/** Creates or replaces a webhook, and resolves with its secret if it is new. It adopts a group that exists already. */
export async function putWebhook(
  caller: Caller,
  ref: WebhookRef,
  change: WebhookChange,
): Promise<string | undefined> {
  await checkDeadLetterTopic(caller, ref.topic, change.config)
  const { ports, principal } = caller
  const { from, selection, config, ...receiver } = change
  const owner = ports.access.ownerOf(principal)
  const [spec, by, group] = [{ ...receiver, owner }, caller.author, groupRefOf(caller, ref)]
  await ports.webhooks.check(ref, spec, by)
  const existing = await ports.groups.find(group)
  const starts = existing?.positions ?? (await resolvePositions(caller, ref.topic, from ?? 'latest'))
  // Only a new group gets initial settings. For an existing one, `create` below just checks what cannot change.
  const fixed = config.order === undefined ? {} : { order: config.order }
  const initial = existing === undefined ? { ...WEBHOOK_GROUP_CONFIG, ...config } : fixed
  const deadLetterOwner = deadLetterOwnerOf(caller, config)
  await ports.groups.create(group, { mode: 'queue', selection, starts, config: initial, deadLetterOwner })
  if (existing !== undefined && Object.keys(config).length > 0)
    await ports.groups.alter(group, { config, deadLetterOwner }, undefined)
  return afterChange("The webhook's group has the new settings", async () => {
    const secret = await ports.webhooks.put(ref, spec, by)
    await ports.topics.propagate()
    return secret
  })
}

/** Resolves with the new secret, once the other brokers know it. */
export async function rotateWebhookSecret(
  { ports, author }: Caller,
  ref: WebhookRef,
  rotation: Parameters<Webhooks['rotate']>[1],
): Promise<string> {
  const secret = await ports.webhooks.rotate(ref, rotation, author)
  await ports.topics.propagate()
  return secret
}

/** Deletes a webhook's consumer group and then the webhook, so that a request that fails halfway can be repeated. Error: 'not-found'. */
export async function deleteWebhook(caller: Caller, ref: WebhookRef): Promise<void> {
  const { webhooks, groups, topics } = caller.ports
  webhooks.get(ref)
  await groups.delete(groupRefOf(caller, ref), undefined).catch(unlessGroupDeleted)
  await afterChange("The webhook's group is deleted", async () => {
    await webhooks.delete(ref, caller.author)
    await topics.propagate()
  })
}

/** Lists the webhooks that the caller may manage, starting after the sort key `after`. Charges for a page of `limit` items. */
export function visibleWebhooks(caller: Caller, topic: string | undefined, after: string, limit: number) {
  const all = caller.ports.webhooks.list()
  caller.meter.payScan(all.length)
  const found = all.filter(
    (each) =>
      webhookKey(each) > after &&
      each.topic === (topic ?? each.topic) &&
      permits(caller.principal.grants, 'manage', { topic: each.topic }),
  )
  caller.meter.payPartitions(Math.min(found.length, limit))
  return found
}

/** The status of a webhook. Expected errors become part of it instead of being thrown, so a response with a new secret is not lost. */
export async function webhookStatus(caller: Caller, webhook: WebhookInfo): Promise<WebhookStatus> {
  const { ports, meter } = caller
  try {
    const topic = await findTopic(caller, webhook.topic)
    const ref = groupRefOf(caller, { topic, name: webhook.name })
    const group = await readGroupStatus(caller, ref)
    const hasFailure = group.delayed + group.parked > 0
    const reasonAmong = async (state: 'delayed' | 'parked') => {
      const { errors, open } = await ports.groups.errors(ref, state)
      meter.payScan(open)
      return errors.find(({ reason }) => reason !== undefined)?.reason
    }
    const failure = hasFailure ? ((await reasonAmong('delayed')) ?? (await reasonAmong('parked'))) : undefined
    return { verdict: stoppedVerdict(webhook) ?? group.verdict, group, failure }
  } catch (error) {
    ignoreExpected(error)
    const [state, message] = hasCode(error, 'group-not-found')
      ? ([
          'blocked',
          'Its consumer group was deleted, so it sends nothing. Put the webhook again, or delete it.',
        ] as const)
      : (['unknown', (error as SynodError).message] as const)
    const verdict = { state, level: GROUP_STATES[state].level, message }
    return { verdict, group: undefined, failure: undefined }
  }
}

function stoppedVerdict({ whyStopped, owner }: WebhookInfo): GroupVerdict | undefined {
  if (whyStopped === undefined) return undefined
  const message = `It sends nothing, and keeps its position. ${whyStopped} Put the webhook again, or let an API key take it over: ${sh`synod api-key take-over KEY ${owner.group}`}`
  return { state: 'blocked', level: GROUP_STATES.blocked.level, message }
}

function groupRefOf({ meter }: Caller, { topic, name }: WebhookRef): GroupRef {
  return { topic, name: webhookGroup(name), holder: meter.holder }
}
