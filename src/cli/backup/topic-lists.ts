// Restores what belongs to a topic besides its records: its groups, schedules and webhooks.
import { randomUUID } from 'node:crypto'
import { sh } from '../../base/codec/shell-word.ts'
import { plural } from '../../base/display/words.ts'
import { isWebhookGroup, webhookGroup } from '../../services/groups/port/name.ts'
import { dataOf, given } from '../client/cluster-client.ts'
import { withHint } from '../client/errors.ts'
import { groupBy, mapConcurrently } from '../../base/collections.ts'
import { namesText } from '../process/text.ts'
import { readList, type ListItems } from './checks.ts'
import type { ListName } from './format.ts'
import { unlessRefused, type RestoringJob } from './job.ts'
import type { PlannedTopic } from './restore-plan.ts'

/** How many schedules are restored concurrently. Concurrent requests share the brokers' disk writes. */
const SCHEDULE_REQUESTS_MAX = 16
const KEY_OWNER = /^api-key:[0-9A-Za-z]{12}$/

/** Restores and counts a topic's groups, schedules and webhooks. Call it after the records, while the topic is still read-only. */
export async function restoreLists(job: RestoringJob, topic: PlannedTopic) {
  const groups = await restoreGroups(job, topic)
  const scheduleCount = await restoreSchedules(job, topic)
  return { groupCount: groups.size, scheduleCount, webhookCount: await restoreWebhooks(job, topic, groups) }
}

/** Returns the names of the groups that the cluster has accepted. */
async function restoreGroups(job: RestoringJob, planned: PlannedTopic): Promise<Set<string>> {
  const { name: topic, deadLetterTopics } = planned
  const restored = new Set<string>()
  for await (const groups of pagesOf(job, planned, 'groups'))
    for (const group of groups) {
      const deadLetterTopic = deadLetterTopics.get(group.config?.deadLetterTopic ?? '') ?? null
      // Webhooks are restored paused: no record may leave the cluster until the operator resumes them.
      const paused = group.paused === true || isWebhookGroup(group.name)
      const putting = job.cluster.api.PUT('/v1/topics/{topic}/copy/groups/{group}', {
        params: { path: { topic, group: group.name } },
        body: { ...group, config: { ...group.config, deadLetterTopic }, paused },
      })
      if (!(await unlessRefused(job, { kind: 'group', name: group.name, topic }, putting))) continue
      restored.add(group.name)
      if (group.deadLettersStopped === true && deadLetterTopic !== null)
        job.reporter.warn(
          `The group ${group.name} of ${topic} copies no dead letters, because their owner had lost its rights. To copy them with yours: ${sh`synod group set ${topic} ${group.name} deadLetterTopic=${deadLetterTopic}`}`,
        )
    }
  return restored
}

/**
 * Restores schedules; none fires until the topic is writable. Brokers fire schedules with the same due time in the order in which they were
 * last written, so those are sent sequentially. Rerunning an interrupted restore sends them all again, in the same order.
 */
async function restoreSchedules(job: RestoringJob, planned: PlannedTopic): Promise<number> {
  let [count, dueCount] = [0, 0]
  const formerOwners = new Set<string>()
  for await (const schedules of pagesOf(job, planned, 'schedules')) {
    const byTime = groupBy(schedules, ({ at }) => Date.parse(at))
    await mapConcurrently([...byTime], SCHEDULE_REQUESTS_MAX, async ([dueMs, simultaneous]) => {
      for (const schedule of simultaneous) {
        if (!(await putSchedule(job, planned.name, schedule))) continue
        if (!isOwnerKept(job, schedule)) formerOwners.add(schedule.owner)
        count++
        if (dueMs <= Date.now()) dueCount++
      }
    })
  }
  if (dueCount > 0)
    job.reporter.warn(
      `${plural(dueCount, 'schedule')} of ${planned.name} came due since the backup, and will fire now.`,
    )
  if (formerOwners.size > 0) formerOwners.delete((await dataOf(job.cluster.api.GET('/v1/whoami'))).principal)
  if (formerOwners.size > 0)
    job.reporter.warn(
      `The schedules that ${namesText([...formerOwners])} had in ${planned.name} now belong to you. They fire with your rights, even if their former owners have lost theirs.`.replaceAll(
        '\n',
        ' ',
      ),
    )
  return count
}

function isOwnerKept({ keepsOwners }: RestoringJob, { owner }: ListItems['schedules']): boolean {
  return keepsOwners && KEY_OWNER.test(owner)
}

async function putSchedule(
  job: RestoringJob,
  topic: string,
  schedule: ListItems['schedules'],
): Promise<boolean> {
  const { name, at, cron, timeZone, encoded, owner, problem } = schedule
  const item = { kind: 'schedule', name, topic } as const
  const keepsOwner = isOwnerKept(job, schedule)
  if (problem !== undefined && !keepsOwner) {
    job.reporter.leaveOut({
      ...item,
      reason: `It would fire again under a new owner, but was stopped. ${problem}`,
    })
    return false
  }
  // Schedules with the same due time fire in the order of their last writes. The idempotency key keeps a delayed duplicate of this request
  // from writing the schedule again, which would change that order.
  const params = { path: { topic, schedule: name }, header: { 'idempotency-key': randomUUID() } }
  const body = given({ at, cron, timeZone, encoded, owner: keepsOwner ? owner : undefined })
  const putting = job.cluster.api
    .PUT('/v1/topics/{topic}/schedules/{schedule}', { params, body })
    .catch((error: unknown) => {
      throw withHint(error, {
        forbidden: `Its schedules need the grant produce:${topic}. Use another API key, or add --no-schedules.`,
        'too-many-schedules': 'Cancel other schedules, or add --no-schedules.',
      })
    })
  return unlessRefused(job, item, putting)
}

/** Recreates the webhooks and returns their number. Each uses its consumer group, which was already restored as paused. */
async function restoreWebhooks(
  job: RestoringJob,
  planned: PlannedTopic,
  groups: ReadonlySet<string>,
): Promise<number> {
  const topic = planned.name
  let count = 0
  for await (const webhooks of pagesOf(job, planned, 'webhooks'))
    for (const { name, headerNames, url, selection, problem } of webhooks) {
      const item = { kind: 'webhook', name, topic } as const
      if (!groups.has(webhookGroup(name))) {
        job.reporter.leaveOut({
          ...item,
          reason: 'Its consumer group is missing, so its position is unknown.',
        })
        continue
      }
      if (problem !== undefined) {
        const reason = `It would belong to you, but was stopped. ${problem} Its group keeps its position, so you can put it again if you trust ${url}`
        job.reporter.leaveOut({ ...item, reason })
        continue
      }
      const putting = job.cluster.api.PUT('/v1/topics/{topic}/webhooks/{webhook}', {
        params: { path: { topic, webhook: name } },
        body: { url, ...given({ selection }) },
      })
      if (!(await unlessRefused(job, item, putting))) continue
      count++
      const headers = headerNames.flatMap((header) => ['--header', `${header}: …`])
      job.reporter.warn(
        [
          `The webhook ${name} of ${topic} is paused, because a backup lacks its secret${headers.length === 0 ? '' : ' and headers'}. It now has your rights, so check its URL. Then run:`,
          sh`  SYNOD_WEBHOOK_SECRET=… synod webhook set ${topic} ${name} ${url} ${headers}`,
          sh`  synod webhook test ${topic} ${name}`,
          sh`  synod webhook resume ${topic} ${name}`,
        ].join('\n'),
      )
    }
  return count
}

/** Yields the saved pages of a list. An item that changed during the backup was saved twice, and only its later entry is yielded. */
async function* pagesOf<Kind extends ListName>(
  { store }: RestoringJob,
  { saved }: PlannedTopic,
  kind: Kind,
): AsyncGenerator<ListItems[Kind][]> {
  const lastIndexes = new Map<string, number>()
  let index = 0
  for (const block of saved.lists[kind])
    for (const { name } of await readList(store, kind, block)) lastIndexes.set(name, index++)
  index = 0
  for (const block of saved.lists[kind])
    yield (await readList(store, kind, block)).filter(({ name }) => lastIndexes.get(name) === index++)
}
