import { isWebhookGroup, webhookNameOf } from '../../src/services/groups/port/name.ts'
import { api, body } from '../api/client.ts'
import { PREFIX } from '../api/prefix.ts'
import { SERVED } from '../api/served.ts'
import {
  brokerLink,
  docsLink,
  groupLink,
  partitionLink,
  recordLink,
  topicLink,
  transactionsLink,
} from '../ui/links.ts'
import type { DocsIndex, SearchEntry } from './rank-docs.ts'
import { SECTIONS } from './sections.ts'

const PER_KIND_MAX = 6
const DOCS_MAX = 12

export interface Match {
  readonly kind: string
  readonly title: string
  readonly detail?: string | undefined
  readonly href: string
}

type Source = (text: string, signal: AbortSignal) => readonly Match[] | Promise<readonly Match[]>

const has = (name: string, text: string): boolean => name.toLowerCase().includes(text.toLowerCase())

/** The sources of search results, in the order in which their results are listed. */
const SOURCES: readonly Source[] = [
  (text) => {
    const [, topic, partition, offset] =
      /^([\w.-]+)\/(\d+)(?:\/(\d+))?$/.exec(text.replaceAll(/[ ,]/g, '')) ?? []
    if (topic === undefined || partition === undefined) return []
    return offset === undefined
      ? [{ kind: 'Partition', title: text, href: partitionLink(topic, Number(partition)) }]
      : [{ kind: 'Record', title: text, href: recordLink(topic, partition, offset) }]
  },
  async (text, signal) => {
    const query = { search: text, limit: PER_KIND_MAX }
    const { items } = await body(api.GET('/v1/topics', { params: { query }, signal }))
    return items.map(({ name }) => ({ kind: 'Topic', title: name, href: topicLink(name) }))
  },
  async (text, signal) => {
    if (text === '') return []
    const list = (prefix: string) =>
      body(api.GET('/v1/groups', { params: { query: { prefix, limit: 1_000 } }, signal }))
    const { items, nextPageToken } = await list('')
    // If there are more groups than one page holds, ask the broker too. It can only search by the start of a name.
    const later = nextPageToken === undefined ? [] : (await list(text)).items
    return [...later, ...items.filter(({ name }) => later.length === 0 || !name.startsWith(text))]
      .filter(({ name }) => has(name, text))
      .map(({ name, topic }) => ({
        kind: isWebhookGroup(name) ? 'Webhook' : 'Consumer group',
        title: webhookNameOf(name) ?? name,
        detail: `reads ${topic}`,
        href: groupLink(topic, name),
      }))
  },
  (text) =>
    SERVED.brokers
      .filter(({ id }) => text !== '' && has(`broker ${id}`, text))
      .map(({ id, url }) => ({ kind: 'Broker', title: `Broker ${id}`, detail: url, href: brokerLink(id) })),
  (text) =>
    [...SECTIONS, { name: 'Transactions', href: transactionsLink() }]
      .filter(({ name }) => has(name, text))
      .map(({ name, href }) => ({
        kind: 'Page',
        title: name,
        href,
      })),
]

let index: Promise<DocsIndex> | undefined

async function loadIndex(): Promise<DocsIndex> {
  const [response, { DocsIndex }] = await Promise.all([
    fetch(docsLink('search.json')),
    import('./rank-docs.ts'),
  ])
  if (!response.ok) throw new Error(`The search index is not available (${response.status}).`)
  return new DocsIndex((await response.json()) as SearchEntry[])
}

/** The index is loaded at the first search, and again if that has failed. */
async function searchDocs(text: string): Promise<Match[]> {
  if (text === '') return []
  const docs = await (index ??= loadIndex()).catch(() => void (index = undefined))
  return (docs?.search(text, DOCS_MAX) ?? []).map(({ entry: { kind, title, context, href }, excerpt }) =>
    kind === 'Manual'
      ? { kind: context, title, href: PREFIX + href, detail: excerpt }
      : { kind, title, href: PREFIX + href, detail: context },
  )
}

/** Searches the cluster and the docs. A source that fails, for example for lack of a grant, contributes no matches. */
export async function search(text: string, signal: AbortSignal): Promise<Match[]> {
  const docs = searchDocs(text)
  const results = await Promise.allSettled(SOURCES.map(async (source) => source(text, signal)))
  const found = results.flatMap((result) =>
    result.status === 'fulfilled' ? result.value.slice(0, PER_KIND_MAX) : [],
  )
  return [...found, ...(await docs)]
}
