// What brokers do for `synod apply`: they keep its inventories, and check its requests in advance.
import type { TopicSpec } from '../../base/topic.ts'
import { permits } from '../../services/access/requirements.ts'
import type { ScopedInventories } from '../../services/metadata/port/inventory.ts'
import { WEBHOOK_LIMITS } from '../../services/metadata/port/webhook.ts'
import { GROUP_LIMITS } from '../../services/groups/port/settings.ts'
import type { Caller } from './caller.ts'
import { changeTopic } from './topics.ts'

/** The inventories that the caller may replace, sorted by topic, beginning with the topic `from`. */
export async function visibleInventories(caller: Caller, from: string): Promise<ScopedInventories[]> {
  const { ports, meter, principal } = caller
  await ports.topics.catchUp()
  const all = ports.inventories.list()
  meter.payScan(all.length)
  return all
    .filter(
      ({ topic }) => topic >= from && permits(principal.grants, topic === '' ? 'admin' : 'manage', { topic }),
    )
    .sort((a, b) => (a.topic < b.topic ? -1 : 1))
}

/** Fails as creating the topic would, or as changing it would if it exists. */
export async function checkTopicSpec(caller: Caller, name: string, spec: TopicSpec): Promise<void> {
  const { topics } = caller.ports
  const found = await topics.find(name, { linearizable: true })
  if (found === undefined) await topics.checkCreate(name, spec, caller.author)
  else
    await changeTopic(
      caller,
      name,
      { partitions: spec.partitions, config: spec.config },
      { found, isDryRun: true },
    )
}

/** Error: 'invalid-field' if the brokers would not send a webhook's requests to this URL. */
export function checkReceiver({ ports, principal }: Caller, url: string): Promise<void> {
  return ports.webhooks.checkUrl(url, ports.access.ownerOf(principal))
}

/** What is left of the limits that a topic's entries count against. Only a caller that can use the cluster's room learns its size. */
export async function roomAround({ ports, principal, meter }: Caller, name: string) {
  const topic = await ports.topics.find(name, { linearizable: true })
  // Each shard counts its groups.
  meter.pay('requestsPerSecond', 1)
  const groups = topic === undefined ? GROUP_LIMITS.groupsPerTopic : await ports.groups.roomFor(topic)
  if (!permits(principal.grants, 'manage', { topic: name })) return { groups }
  const all = ports.webhooks.list()
  meter.payScan(all.length)
  const { group } = ports.access.ownerOf(principal)
  const own = all.filter(({ owner }) => owner.group === group)
  return {
    groups,
    ...ports.topics.room(),
    webhooks: WEBHOOK_LIMITS.perCluster - all.length,
    ownWebhooks: WEBHOOK_LIMITS.perOwner - own.length,
    ownWebhookNames: own.flatMap((webhook) => (webhook.topic === name ? webhook.name : [])),
  }
}
