// The keys and issuers of a backup.
import type { Schemas } from 'synod-client/internal/tools-api'
import { allItems, dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { isProblemWith, withHint } from '../client/errors.ts'
import { namesText } from '../process/text.ts'
import type { SavedAccess } from './format.ts'
import { isContentRejected, unlessRefused, type RestoringJob } from './job.ts'

export const NO_ACCESS: SavedAccess = { keys: [], issuers: [] }

/** A broker accepts at most 64 KiB of JSON per request. */
const REQUEST_BYTES = 48 * 1024
const TEMPORARY_KEY_MS = 3_600_000

export async function saveAccess({ api }: ClusterClient): Promise<SavedAccess> {
  try {
    const load = (query: object) => dataOf(api.GET('/v1/copy/api-keys', { params: { query } }))
    const keys = await allItems(load)
    const { items } = await dataOf(api.GET('/v1/issuers'))
    for (const issuer of items) delete issuer.keyStatus
    return { keys, issuers: items }
  } catch (error) {
    throw withHint(error, {
      forbidden:
        'A backup of the whole cluster needs the grant admin, or --config. With --topics, it has no API keys.',
    })
  }
}

/**
 * Adds and returns the keys and issuers that the cluster lacks. Call it last: from the first key on, the cluster requires credentials.
 * `finish` runs afterwards, with a client that the cluster still accepts.
 */
export async function restoreAccess(
  job: RestoringJob,
  { keys, issuers }: SavedAccess,
  finish: (cluster: ClusterClient) => Promise<void> = async () => {},
): Promise<SavedAccess> {
  const restore = async (cluster: ClusterClient): Promise<SavedAccess> => {
    const { api } = cluster
    const [keptIds, addedIds] = [new Set<string>(), new Set<string>()]
    const post = async (items: Schemas['ApiKeyCopy'][]): Promise<void> => {
      const { existing, restored } = await dataOf(api.POST('/v1/copy/api-keys', { body: { items } }))
      for (const id of existing) keptIds.add(id)
      for (const id of restored) addedIds.add(id)
    }
    for (const items of inRequests(keys))
      await post(items).catch(async (error: unknown) => {
        if (!isContentRejected(error)) throw error
        // One rejected key fails the whole request, so retry the keys one by one.
        for (const key of items) await unlessRefused(job, { kind: 'key', name: key.name }, post([key]))
      })
    const keptNames = new Set((await dataOf(api.GET('/v1/issuers'))).items.map(({ name }) => name))
    const added: SavedAccess['issuers'][number][] = []
    for (const issuer of issuers.filter(({ name }) => !keptNames.has(name))) {
      const { name, ...body } = issuer
      const putting = api.PUT('/v1/issuers/{issuer}', { params: { path: { issuer: name } }, body })
      if (await unlessRefused(job, { kind: 'issuer', name }, putting)) added.push(issuer)
    }
    const kept = [
      ...keys.filter(({ id }) => keptIds.has(id)),
      ...issuers.filter(({ name }) => keptNames.has(name)),
    ]
    if (kept.length > 0)
      job.reporter.warn(
        `The cluster already has ${namesText(kept.map(({ name }) => name))}, and keeps its own version.`,
      )
    await finish(cluster)
    return { keys: keys.filter(({ id }) => addedIds.has(id)), issuers: added }
  }
  if (keys.length + issuers.length === 0) return finish(job.cluster).then(() => NO_ACCESS)
  const { isOpen } = await dataOf(job.cluster.api.GET('/v1/whoami'))
  if (!isOpen) return restore(job.cluster)
  const restored = await withTemporaryKey(job.cluster, restore)
  if (restored.issuers.length > 0 || restored.keys.some(({ hash }) => hash !== undefined))
    job.reporter.warn(
      'The cluster was open to all callers. From now on, each needs an API key or a token. ' +
        'Restored webhooks, and schedules that belong to no API key, wait until you put them again or run: synod api-key take-over KEY anonymous',
    )
  return restored
}

function inRequests(keys: SavedAccess['keys']): Schemas['ApiKeyCopy'][][] {
  const requests: Schemas['ApiKeyCopy'][][] = []
  let bytes = Infinity
  for (const key of keys) {
    const size = Buffer.byteLength(JSON.stringify(key))
    if (bytes + size > REQUEST_BYTES) {
      requests.push([])
      bytes = 0
    }
    requests.at(-1)!.push(key)
    bytes += size
  }
  return requests
}

/** Runs `work` with a temporary admin key. In a cluster without keys, the first restored key would otherwise lock the restore out. */
async function withTemporaryKey<Result>(
  open: ClusterClient,
  work: (cluster: ClusterClient) => Promise<Result>,
): Promise<Result> {
  const expiresAt = new Date(Date.now() + TEMPORARY_KEY_MS).toISOString()
  const body = { name: 'backup-restore', grants: ['admin'], expiresAt }
  const { id, secret: key } = await dataOf(
    open.with({ isRepeatable: false }).api.POST('/v1/api-keys', { body }),
  )
  const cluster = open.at(open.urls, { ...open.credentials, key: () => key })
  try {
    return await work(cluster)
  } finally {
    await cluster.api
      .DELETE('/v1/api-keys/{apiKey}', { params: { path: { apiKey: id } } })
      .catch((error: unknown) => {
        // The key deletes itself, so if a response is lost, the retry fails as 'unauthenticated'. That counts as success.
        if (!isProblemWith(error, 'unauthenticated')) throw error
      })
  }
}
