import { ignoreExpected, configError } from '../../base/errors.ts'
import type { Topic } from '../../base/topic.ts'
import type { ShardLeadership } from './coordinator/leadership.ts'
import type { ShardRouter } from './shard-router.ts'

/** A group that copies its dead letters from one topic to another. */
interface Link {
  readonly from: string
  readonly to: string
}

/**
 * Returns a check that rejects a dead-letter topic that is the group's own, or from which other groups lead back to it.
 * It cannot see a concurrent change, or the groups of a shard without a leader. Error: 'invalid-config'.
 */
export function cycleCheck(
  shards: ShardRouter,
): (topic: Topic, target: string | null | undefined) => Promise<void> {
  const links = shards.define<null, Link[]>('groups.dead-letter-links', 'read-only', ({ leadership }) =>
    linksOf(leadership),
  )
  return async (topic, target) => {
    if (typeof target !== 'string') return
    const asking = (await shards.all()).map((shard) =>
      shards.limited(shard, links, null).catch(ignoreExpected),
    )
    const all = (await Promise.all(asking)).flatMap((found) => found ?? [])
    if (!leadsTo(all, target, topic.name)) return
    // The caller may not be allowed to see the groups and topics in between, so the error does not name them.
    const why =
      target === topic.name
        ? 'deadLetterTopic is the group’s own topic'
        : `other groups lead the dead letters of '${target}' back to it`
    throw configError({
      field: 'deadLetterTopic',
      detail: `A failed record would return to '${topic.name}' forever, because ${why}.`,
      hint: 'Choose another topic.',
    })
  }
}

async function linksOf(leadership: ShardLeadership): Promise<Link[]> {
  await leadership.confirm()
  return leadership.machine.groups().flatMap(({ topicId, config: { deadLetterTopic: to } }) => {
    const from = leadership.host.topics.byId(topicId)?.name
    return from === undefined || to === null ? [] : [{ from, to }]
  })
}

function leadsTo(links: readonly Link[], start: string, end: string): boolean {
  const outgoing = new Map<string, string[]>(links.map(({ from }) => [from, []]))
  for (const { from, to } of links) outgoing.get(from)!.push(to)
  const reached = new Set([start])
  for (const topic of reached) for (const next of outgoing.get(topic) ?? []) reached.add(next)
  return reached.has(end)
}
