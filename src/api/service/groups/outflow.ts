// Access rules for groups whose records the brokers send elsewhere: to the receiver of a webhook, or to a dead-letter topic.
import type { Owner } from '../../../services/access/owner.ts'
import { permits, Refusal } from '../../../services/access/requirements.ts'
import type { GroupRef } from '../../../services/groups/port/groups.ts'
import { isWebhookGroup } from '../../../services/groups/port/name.ts'
import type { GroupConfig } from '../../../services/groups/port/settings.ts'
import type { Caller } from '../caller.ts'

/** Returns the caller if it sets `deadLetterTopic`. From then on, dead letters are copied with that caller's rights. */
export function deadLetterOwnerOf(
  { ports, principal }: Caller,
  config: Partial<GroupConfig>,
): Owner | undefined {
  return typeof config.deadLetterTopic === 'string' ? ports.access.ownerOf(principal) : undefined
}

/**
 * Checks that the caller may influence which records a group sends to a webhook or dead-letter topic; `manage` is not enough. Call it
 * before creating, seeking, configuring or resuming a group, and before parking records. Errors: 'forbidden', 'unauthenticated'.
 */
export async function authorizeOutflow(caller: Caller, ref: GroupRef): Promise<void> {
  const topic = ref.topic.name
  if (isWebhookGroup(ref.name)) return caller.authorize({ rule: 'send-out', topic })
  if (permits(caller.principal.grants, 'read', { topic })) return
  const target = (await caller.ports.groups.find(ref))?.config.deadLetterTopic ?? null
  if (target === null) return
  throw new Refusal(
    caller.principal,
    [`read:${topic}`],
    `The group copies records to ${target}, and this change could make it copy others. Only a caller that may read them can make it.`,
  )
}
