// Creates, changes and deletes the topics that a restore fills. Each request is conditional, because a standby's follower may still run.
import type { Schemas } from 'synod-client/api'
import { isStandbyCopy } from '../../base/standby.ts'
import { topicSettings } from '../../base/topic-settings.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { isProblemWith } from '../client/errors.ts'
import { takenError, type TopicToFill } from './restore-plan.ts'

const TOPIC = '/v1/topics/{topic}'
/** Another request has created, changed or deleted the topic first. */
const RACE_CODES = [
  'already-exists',
  'topic-config-differs',
  'etag-mismatch',
  'topic-not-found',
  'topic-deleted',
]

/** A topic's name at one moment. The changes take effect only if no other change came first. */
interface TopicHandle {
  readonly found: Schemas['Topic'] | undefined
  create(spec: Schemas['TopicSpec']): Promise<Schemas['Topic']>
  change(change: Schemas['TopicChange']): Promise<unknown>
  remove(): Promise<unknown>
}

/** Looks a topic up and runs `use`, and repeats both if the topic was changed in between. */
export async function withTopic<Result>(
  { api }: ClusterClient,
  topic: string,
  use: (handle: TopicHandle) => Promise<Result>,
): Promise<Result> {
  const params = { path: { topic } }
  for (;;) {
    const read = await api
      .GET(TOPIC, { params: { ...params, query: { consistency: 'linearizable' } } })
      .catch((error: unknown) => {
        if (!isProblemWith(error, 'topic-not-found', 'topic-deleted')) throw error
      })
    const headers = { 'if-match': read?.response.headers.get('etag') ?? '' }
    try {
      return await use({
        found: read?.data,
        create: (body) => dataOf(api.PUT(TOPIC, { params, headers: { 'if-none-match': '*' }, body })),
        change: (body) => api.PATCH(TOPIC, { params, headers, body }),
        remove: () => api.DELETE(TOPIC, { params, headers }),
      })
    } catch (error) {
      if (!isProblemWith(error, ...RACE_CODES)) throw error
    }
  }
}

/**
 * Gives the cluster a read-only topic with the partitions, settings and origin of `wanted`, and returns its id. With `canKeep`, it
 * takes over a standby's copy, or replaces it if that returns false. Errors: `refused` if any other topic has the name.
 */
export function prepareCopy(
  cluster: ClusterClient,
  wanted: TopicToFill,
  canKeep?: (copy: Schemas['Topic']) => Promise<boolean>,
): Promise<string> {
  const spec = readOnlySpec(wanted)
  return withTopic(cluster, wanted.name, async (topic) => {
    const { found } = topic
    if (found !== undefined) {
      if (canKeep === undefined || !isStandbyCopy(found)) {
        if (found.config.origin === wanted.origin) return found.id
        throw takenError(found)
      }
      if ((await canKeep(found)) && (await adapt(topic, spec))) return found.id
      await topic.remove()
    }
    return (await topic.create(spec)).id
  })
}

function readOnlySpec({ saved, replicationFactor, config, origin }: TopicToFill) {
  return {
    partitions: saved.partitions.length,
    replicationFactor,
    config: { ...config, origin, closed: false },
  }
}

/** Returns false if the copy cannot make in one step what the source did in several, such as to add partitions and then a key index. */
async function adapt(
  topic: TopicHandle,
  { partitions, config }: ReturnType<typeof readOnlySpec>,
): Promise<boolean> {
  const found = topic.found!
  const isSame =
    found.partitions.length === partitions && topicSettings.differences(config, found.config).length === 0
  try {
    if (!isSame) await topic.change({ partitions, config })
    return true
  } catch (error) {
    if (isProblemWith(error, 'invalid-config', 'archive-in-use')) return false
    throw error
  }
}

/** Deletes a standby's copy, unless a promotion has taken it over. */
export function removeCopy(cluster: ClusterClient, name: string): Promise<void> {
  return withTopic(cluster, name, async (topic) => {
    if (topic.found !== undefined && isStandbyCopy(topic.found)) await topic.remove()
  })
}
