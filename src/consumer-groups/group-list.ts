import { permits } from '../access/requirements.ts'
import { isTransient } from '../errors.ts'
import type { GroupQuery } from '../types/consumer-groups.ts'
import type { GroupPage, GroupSummary } from '../types/group-status.ts'
import type { Leadership } from './coordinator/leadership.ts'
import { summarizeGroups } from './coordinator/status.ts'
import type { ShardRouter } from './shard-router.ts'

type NameQuery = Omit<GroupQuery, 'topic'> & { readonly topicId: string | undefined }
type Named = Pick<GroupSummary, 'topic' | 'name'>

/** Lists the groups of all shards. It merges their names first, so that only the groups on the page are measured. */
export function groupLister(shards: ShardRouter): (query: GroupQuery) => Promise<GroupPage> {
  const names = shards.define('groups.names', 'read-only', ({ leadership }, query: NameQuery) =>
    firstNames(leadership, query),
  )
  const summaries = shards.define('groups.summaries', 'read-only', summarizeGroups)
  const list = async (query: GroupQuery): Promise<GroupPage> => {
    const { topic, ...rest } = query
    const all = await shards.all()
    let failures = 0
    const skip = (error: unknown): never[] => {
      if (!isTransient(error, 'read') || ++failures === all.length) throw error
      return []
    }
    const byShard = await Promise.all(
      all.map((shard) => shards.limited(shard, names, { ...rest, topicId: topic?.id }).catch(skip)),
    )
    const page = byShard.flat().sort(byName).slice(0, query.limit)
    const onPage = new Set(page)
    const measuring = all.map(async (shard, index) => {
      const ids = byShard[index]!.filter((group) => onPage.has(group)).map(({ id }) => id)
      return ids.length === 0 ? [] : shards.limited(shard, summaries, ids).catch(skip)
    })
    const groups = (await Promise.all(measuring)).flat().sort(byName)
    const isIncomplete = failures > 0
    if (groups.length === page.length) return { groups, isIncomplete }
    // Groups have disappeared between the two steps. The caller would take a short page for the last one.
    const more = await list({ ...query, after: page.at(-1), limit: query.limit - groups.length })
    return { groups: [...groups, ...more.groups], isIncomplete: isIncomplete || more.isIncomplete }
  }
  return list
}

async function firstNames(leadership: Leadership, { topicId, prefix, after, limit, grants }: NameQuery) {
  const { machine, host } = leadership
  await leadership.confirm()
  // This brings the metadata up to date if it lacks one of the topics.
  await host.topics.deletedAmong(machine.topicIds())
  const matching: (Named & { id: number })[] = []
  for (const { id, name, topicId: own } of machine.groups(topicId)) {
    const topic = host.topics.byId(own)?.name
    if (topic === undefined || !name.startsWith(prefix)) continue
    if (!permits(grants, 'see-group', { topic, group: name })) continue
    if (after === undefined || byName({ topic, name }, after) > 0) matching.push({ id, topic, name })
  }
  return matching.sort(byName).slice(0, limit)
}

function byName(a: Named, b: Named): number {
  const field = a.topic === b.topic ? 'name' : 'topic'
  return Number(a[field] > b[field]) - Number(a[field] < b[field])
}
