// Saves what belongs to a topic besides its records. Each page of such a list becomes a block, so memory stays bounded.
import { pages } from 'synod-client/api'
import { dataOf } from '../client/cluster-client.ts'
import type { Block } from './format.ts'
import type { SavingJob } from './job.ts'

export interface SavedWorkers {
  readonly groups: readonly Block[]
  readonly webhooks: readonly Block[]
  readonly deadLetterTopics: readonly string[]
}

/** Saves webhooks before groups, so that the group of each saved webhook is saved too. */
export async function saveWorkers(job: SavingJob, topic: string): Promise<SavedWorkers> {
  const { api } = job.cluster
  const path = { topic }
  const webhooks = await savePages(job, async (query) => {
    const page = await dataOf(api.GET('/v1/webhooks', { params: { query: { topic, ...query } } }))
    const items = page.items.map(({ name, url, headerNames, selection, problem }) => ({
      name,
      url,
      headerNames,
      selection,
      problem,
    }))
    return { ...page, items }
  })
  const deadLetterTopics = new Set<string>()
  const groups = await savePages(job, async (query) => {
    const page = await dataOf(api.GET('/v1/topics/{topic}/copy/groups', { params: { path, query } }))
    for (const { config } of page.items)
      if (typeof config?.deadLetterTopic === 'string') deadLetterTopics.add(config.deadLetterTopic)
    return page
  })
  return { groups, webhooks, deadLetterTopics: [...deadLetterTopics] }
}

/** Saves a topic's schedules. One that changes meanwhile can appear again on a later page. */
export function saveSchedules(job: SavingJob, topic: string): Promise<Block[]> {
  return savePages(job, (page) => {
    const query = { ...page, encoded: true, complete: true, limit: 1_000 }
    return dataOf(job.cluster.api.GET('/v1/topics/{topic}/schedules', { params: { path: { topic }, query } }))
  })
}

async function savePages(
  { writer }: SavingJob,
  load: (query: object) => Promise<{ items: readonly object[]; nextPageToken?: string }>,
): Promise<Block[]> {
  const blocks: Block[] = []
  for await (const { items } of pages(load))
    if (items.length > 0) blocks.push(await writer.write(Buffer.from(JSON.stringify(items)), items.length))
  return blocks
}
