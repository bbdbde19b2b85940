import { permits } from '../access/requirements.ts'
import { isTransient } from '../../base/errors.ts'
import type { GroupQuery } from './port/groups.ts'
import { GROUP_STATE_NAMES, type GroupPage, type GroupSummary, type GroupTotals } from './port/status.ts'
import type { Coordinator } from './coordinator/coordinator.ts'
import type { ShardLeadership } from './coordinator/leadership.ts'
import { summarizeGroups } from './coordinator/reports/status.ts'
import type { ShardRouter } from './shard-router.ts'

type NameQuery = Omit<GroupQuery, 'topic'> & { readonly topicId: string | undefined }
type Named = Pick<GroupSummary, 'topic' | 'name'>
type Judged = Named & { readonly verdict: Pick<GroupSummary['verdict'], 'state'> }

/** The most groups of a shard whose status is computed for a single list request. Larger requests share a cached result. */
const MEASURED_AT_ONCE_MAX = 100
/** The cached status of all groups of a shard is reused for this many times as long as it took to compute. */
const SURVEY_REUSE = 10
const SURVEY_AGE_MS_MAX = 10_000

const surveys = new WeakMap<Coordinator, { readonly groups: Promise<GroupSummary[]>; untilMs: number }>()

/** Lists the groups of all shards. When sorting by name, it picks the page first, and computes the status only for those groups. */
export function groupLister(shards: ShardRouter): (query: GroupQuery) => Promise<GroupPage> {
  const names = shards.define('groups.names', 'read-only', async ({ leadership }, query: NameQuery) => {
    const { after, limit } = query
    const groups = await matchingGroups(leadership, query)
    return groups
      .filter((group) => after === undefined || byName(group, after) > 0)
      .sort(byName)
      .slice(0, limit)
  })
  const worst = shards.define('groups.worst', 'read-only', worstGroups)
  const summaries = shards.define('groups.summaries', 'read-only', summarizeGroups)
  const list = async (query: GroupQuery): Promise<GroupPage> => {
    const { topic, ...rest } = query
    const all = await shards.writable()
    let failures = 0
    const skip = (error: unknown): never[] => {
      if (!isTransient(error, 'read') || ++failures === all.length) throw error
      return []
    }
    if (query.sort === 'state') {
      const asked = all.map((shard) =>
        shards.limited(shard, worst, { ...rest, topicId: topic?.id }).catch(skip),
      )
      const pages = (await Promise.all(asked)).flat()
      const sum = (name: keyof GroupTotals) => pages.reduce((total, { totals }) => total + totals[name], 0)
      return {
        groups: pages
          .flatMap(({ groups }) => groups)
          .sort(byState)
          .slice(0, query.limit),
        totals: { groups: sum('groups'), problems: sum('problems'), warnings: sum('warnings') },
        isIncomplete: failures > 0,
      }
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
    // Some listed groups have disappeared since. Fill the page up, because the caller would take a short page for the last one.
    const more = await list({ ...query, after: page.at(-1), limit: query.limit - groups.length })
    return { groups: [...groups, ...more.groups], isIncomplete: isIncomplete || more.isIncomplete }
  }
  return list
}

async function worstGroups(coordinator: Coordinator, query: NameQuery) {
  const { after, limit } = query
  const all = await measured(coordinator, await matchingGroups(coordinator.leadership, query))
  const countOf = (level: string) => all.filter(({ verdict }) => verdict.level === level).length
  const position = after?.state && { ...after, verdict: { state: after.state } }
  return {
    groups: all
      .filter((group) => position === undefined || byState(group, position) > 0)
      .sort(byState)
      .slice(0, limit),
    totals: { groups: all.length, problems: countOf('problem'), warnings: countOf('warning') },
  }
}

async function measured(coordinator: Coordinator, wanted: readonly (Named & { id: number })[]) {
  const { machine, clock } = coordinator.leadership
  const measure = (groups: readonly { id: number }[]) =>
    summarizeGroups(
      coordinator,
      groups.map(({ id }) => id),
    )
  if (wanted.length <= MEASURED_AT_ONCE_MAX) return measure(wanted)
  let survey = surveys.get(coordinator)
  if (survey === undefined || clock.nowMs() >= survey.untilMs) {
    const startMs = clock.nowMs()
    const expire = () =>
      (survey!.untilMs =
        clock.nowMs() + Math.min(SURVEY_AGE_MS_MAX, SURVEY_REUSE * (clock.nowMs() - startMs)))
    survey = { groups: measure(machine.groups()).finally(expire), untilMs: Infinity }
    surveys.set(coordinator, survey)
  }
  const names = new Set(wanted.map(({ topic, name }) => `${topic}/${name}`))
  return (await survey.groups).filter(({ topic, name }) => names.has(`${topic}/${name}`))
}

async function matchingGroups(leadership: ShardLeadership, { topicId, prefix, grants }: NameQuery) {
  const { machine, host } = leadership
  await leadership.confirm()
  // This brings the metadata up to date if it lacks one of the topics.
  await host.topics.deletedAmong(machine.topicIds())
  const matching: (Named & { id: number })[] = []
  for (const { id, name, topicId: own } of machine.groups(topicId)) {
    const topic = host.topics.byId(own)?.name
    if (topic === undefined || !name.startsWith(prefix)) continue
    if (permits(grants, 'see-group', { topic, group: name })) matching.push({ id, topic, name })
  }
  return matching
}

function byState(a: Judged, b: Judged): number {
  return (
    GROUP_STATE_NAMES.indexOf(a.verdict.state) - GROUP_STATE_NAMES.indexOf(b.verdict.state) || byName(a, b)
  )
}

function byName(a: Named, b: Named): number {
  const field = a.topic === b.topic ? 'name' : 'topic'
  return Number(a[field] > b[field]) - Number(a[field] < b[field])
}
