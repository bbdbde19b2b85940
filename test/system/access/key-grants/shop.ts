import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { startSecured, type SecuredCluster, type TestKey } from '../secured-cluster.ts'

/** Real brokers, and the key of a backend that creates the tokens of its customers. */
export interface Shop extends SecuredCluster {
  readonly url: string
  readonly backend: TestKey
  /** Most partitions have no replica at the broker that the tests call. */
  createTopic(name: string, config?: object, partitions?: number): Promise<void>
  token(grants: readonly string[], more?: { subject?: string; of?: TestKey }): Promise<string>
  /** Stores a record for each key, as an administrator. Its value is `of KEY`. */
  store(topic: string, keys: readonly (string | undefined)[]): Promise<Place[]>
  /** The keys of all pages, sorted. */
  keysAt(credential: string, path: string): Promise<(string | undefined)[]>
}

export interface Place {
  readonly partition: number
  readonly offset: number
}

interface Page {
  readonly records: readonly { key?: string; keyBase64?: string }[]
  readonly nextPageToken?: string
  readonly upToDate?: boolean
  readonly cursor?: string
}

export async function startShop(t: TestContext): Promise<Shop> {
  const cluster = await startSecured(t)
  const backend = await cluster.createApiKey(['read:*', 'produce:*'])
  const succeed = async <Body>(credential: string, request: string, body?: object) => {
    const answer = await cluster.as(credential, request, { body })
    assert.ok(answer.status < 300, `${request}: ${JSON.stringify(answer.body)}`)
    return answer.body as Body
  }
  return {
    ...cluster,
    url: cluster.broker('1').url,
    backend,
    createTopic: (name, config, partitions = 3) =>
      succeed(cluster.admin.key, `PUT /v1/topics/${name}`, { partitions, replicationFactor: 1, config }),
    token: async (grants, { subject, of = backend } = {}) =>
      (await succeed<{ token: string }>(of.key, 'POST /v1/tokens', { grants, subject })).token,
    async store(topic, keys) {
      const records = keys.map((key) => ({ key, text: `of ${key}` }))
      const request = `POST /v1/topics/${topic}/batches`
      return (await succeed<{ results: Place[] }>(cluster.admin.key, request, { records })).results
    },
    async keysAt(credential, path) {
      const keys: (string | undefined)[] = []
      // A busy broker may end a page early.
      for (const url = new URL(path, cluster.broker('1').url); ;) {
        const page = await succeed<Page>(credential, `GET ${url.pathname}${url.search}`)
        keys.push(...page.records.map(({ key, keyBase64 }) => key ?? keyBase64))
        url.searchParams.delete('from')
        if (page.nextPageToken !== undefined) url.searchParams.set('pageToken', page.nextPageToken)
        else if (page.upToDate === false && page.cursor !== undefined)
          url.searchParams.set('cursor', page.cursor)
        else return keys.sort()
      }
    },
  }
}
