import { configError } from '../errors.ts'
import type { Topic } from '../types/topic.ts'
import { ignoreExpected } from './coordinator/errors.ts'
import type { Leadership } from './coordinator/leadership.ts'
import type { ShardRouter } from './shard-router.ts'

/** A group that copies its dead letters from one topic to another. */
interface Link {
  readonly from: string
  readonly group: string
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
    const path = findPath(
      (await Promise.all(asking)).flatMap((found) => found ?? []),
      target,
      topic.name,
    )
    if (path === undefined) return
    const steps = path.map(
      ({ from, group, to }) => `group '${group}' of '${from}' sends its dead letters to '${to}'`,
    )
    const why = steps.join(', and ') || 'deadLetterTopic is the group’s own topic'
    throw configError({
      field: 'deadLetterTopic',
      detail: `A failed record would return to '${topic.name}' forever, because ${why}.`,
      hint: 'Choose another topic.',
    })
  }
}

async function linksOf(leadership: Leadership): Promise<Link[]> {
  await leadership.confirm()
  return leadership.machine.groups().flatMap(({ topicId, name, config: { deadLetterTopic: to } }) => {
    const from = leadership.host.topics.byId(topicId)?.name
    return from === undefined || to === null ? [] : [{ from, group: name, to }]
  })
}

/** A breadth-first search, so the path is the shortest. */
function findPath(links: readonly Link[], start: string, end: string): Link[] | undefined {
  const outgoing = new Map<string, Link[]>(links.map(({ from }) => [from, []]))
  for (const link of links) outgoing.get(link.from)!.push(link)
  const paths = new Map<string, Link[]>([[start, []]])
  for (const [topic, path] of paths)
    for (const link of outgoing.get(topic) ?? []) if (!paths.has(link.to)) paths.set(link.to, [...path, link])
  return paths.get(end)
}
