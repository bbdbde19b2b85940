// What belongs to a topic besides its records. Each page of such a list becomes a block, so memory stays bounded.
import type { Schemas } from '../../../clients/typescript/src/api.ts'
import { sh } from '../../base/codec/shell-word.ts'
import { isWebhookGroup } from '../../services/groups/port/name.ts'
import { withHint } from '../client/errors.ts'
import { sideBySide } from '../process/side-by-side.ts'
import { countText } from '../process/text.ts'
import { readBlock, sha256Of, type Block } from './format.ts'
import { unlessRefused, type BackupJob } from './job.ts'
import type { PlannedTopic, RestorePlan } from './restore-plan.ts'
import type { BackupStore } from './stores/store.ts'

type SavedWebhook = Pick<Schemas['Webhook'], 'name' | 'url' | 'headerNames' | 'selection'>

/** Requests that run at once share their writes to disk. */
const SCHEDULE_REQUESTS_MAX = 16

/** Call it when the records are stored, and the topic is still read-only. Counts what the cluster has accepted. */
export async function restoreLists(job: BackupJob, topic: PlannedTopic, plan: RestorePlan) {
  await restoreGroups(job, topic, plan)
  const scheduleCount = await restoreSchedules(job, topic, plan)
  return { scheduleCount, webhookCount: await restoreWebhooks(job, topic) }
}

async function restoreGroups(
  { cluster, store }: BackupJob,
  { name: topic, saved }: PlannedTopic,
  { nameOf }: RestorePlan,
): Promise<void> {
  for await (const groups of pagesOf<Schemas['GroupCopy'] & { name: string }>(store, saved.lists.groups))
    for (const group of groups) {
      const former = group.config?.deadLetterTopic ?? null
      const config = { ...group.config, deadLetterTopic: former === null ? null : nameOf(former) }
      // With another secret, a webhook would only use up the attempts of its records.
      const paused = group.paused === true || isWebhookGroup(group.name)
      const params = { path: { topic, group: group.name } }
      await cluster.api.PUT('/v1/topics/{topic}/copy/groups/{group}', {
        params,
        body: { ...group, config, paused },
      })
    }
}

/** None fires before the topic opens. If a name is listed twice, the later page wins. */
async function restoreSchedules(
  job: BackupJob,
  { name: topic, saved }: PlannedTopic,
  { origin }: RestorePlan,
): Promise<number> {
  let [count, dueCount] = [0, 0]
  for await (const schedules of pagesOf<Schemas['Schedule']>(job.store, saved.lists.schedules))
    await sideBySide(
      schedules,
      SCHEDULE_REQUESTS_MAX,
      async ({ name, owner: _owner, problem: _problem, ...body }) => {
        const header = { 'idempotency-key': sha256Of(`${origin} ${name} ${JSON.stringify(body)}`) }
        const putting = job.cluster.api
          .PUT('/v1/topics/{topic}/schedules/{schedule}', {
            params: { path: { topic, schedule: name }, header },
            body,
          })
          .catch((error: unknown) => {
            throw withHint(error, {
              forbidden: `Its schedules need the grant produce:${topic}. Use another key, or add --no-schedules.`,
            })
          })
        if (!(await unlessRefused(job, `The schedule ${name} of ${topic}`, putting))) return
        count++
        if (Date.parse(body.at) <= Date.now()) dueCount++
      },
    )
  if (dueCount > 0)
    job.reporter.warn(
      `${countText(dueCount, 'schedule')} of ${topic} came due since the backup, and will fire now.`,
    )
  return count
}

/** Each adopts its restored group. */
async function restoreWebhooks(job: BackupJob, { name: topic, saved }: PlannedTopic): Promise<number> {
  let count = 0
  for await (const webhooks of pagesOf<SavedWebhook>(job.store, saved.lists.webhooks))
    for (const { name, headerNames, ...body } of webhooks) {
      const params = { path: { topic, webhook: name } }
      const putting = job.cluster.api.PUT('/v1/topics/{topic}/webhooks/{webhook}', { params, body })
      if (!(await unlessRefused(job, `The webhook ${name} of ${topic}`, putting))) continue
      count++
      const headers = headerNames.flatMap((header) => ['--header', `${header}: …`])
      job.reporter.warn(
        [
          `The webhook ${name} of ${topic} is paused, because a backup lacks its secret${headers.length === 0 ? '' : ' and headers'}. Run:`,
          sh`  SYNOD_WEBHOOK_SECRET=… synod webhook put ${topic} ${name} ${body.url} ${headers}`,
          sh`  synod webhook test ${topic} ${name}`,
          sh`  synod webhook resume ${topic} ${name}`,
        ].join('\n'),
      )
    }
  return count
}

async function* pagesOf<Item>(store: BackupStore, blocks: readonly Block[]): AsyncGenerator<Item[]> {
  for (const block of blocks) yield JSON.parse((await readBlock(store, block)).toString()) as Item[]
}
