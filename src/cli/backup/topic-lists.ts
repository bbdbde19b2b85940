// What belongs to a topic besides its records. Each page of such a list becomes a block, so memory stays bounded.
import { pages, type Schemas } from '../../../clients/typescript/src/api.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { readBlock, type Block, type BlockWriter, type SavedTopic } from './format.ts'
import type { BackupJob } from './job.ts'
import type { BackupStore } from './stores/store.ts'

export type SavedLists = Pick<SavedTopic, 'lists' | 'deadLetterTopics'>

export async function saveLists(
  { api }: ClusterClient,
  writer: BlockWriter,
  topic: string,
): Promise<SavedLists> {
  const save = async (
    load: (query: object) => Promise<{ items: readonly object[]; nextPageToken?: string }>,
  ) => {
    const blocks: Block[] = []
    for await (const { items } of pages(load))
      if (items.length > 0) blocks.push(await writer.write(Buffer.from(JSON.stringify(items)), items.length))
    return blocks
  }
  const path = { topic }
  const deadLetterTopics = new Set<string>()
  const groups = await save(async (query) => {
    const page = await dataOf(api.GET('/v1/topics/{topic}/copy/groups', { params: { path, query } }))
    for (const { config } of page.items)
      if (typeof config?.deadLetterTopic === 'string') deadLetterTopics.add(config.deadLetterTopic)
    return page
  })
  return { lists: { groups }, deadLetterTopics: [...deadLetterTopics] }
}

/** Call it when the records are stored. `nameOf` gives the name of a topic after the restore. */
export async function restoreLists(
  { cluster: { api }, store }: BackupJob,
  { name, lists }: SavedTopic,
  nameOf: (topic: string) => string,
): Promise<void> {
  const topic = nameOf(name)
  for await (const group of itemsOf<Schemas['GroupCopy']>(store, lists.groups)) {
    const deadLetterTopic = group.config?.deadLetterTopic ?? null
    const config = {
      ...group.config,
      deadLetterTopic: deadLetterTopic === null ? null : nameOf(deadLetterTopic),
    }
    const params = { path: { topic, group: group.name! } }
    await api.PUT('/v1/topics/{topic}/copy/groups/{group}', { params, body: { ...group, config } })
  }
}

async function* itemsOf<Item>(store: BackupStore, blocks: readonly Block[]): AsyncGenerator<Item> {
  for (const block of blocks) yield* JSON.parse((await readBlock(store, block)).toString()) as Item[]
}
