import { api, etagOf } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'

const REFRESH_MS = 2_000

/** `etag` names the revision, so that a change cannot overwrite one that the user has not seen. */
export type LoadedTopic = Schemas['Topic'] & { readonly etag: string }

export function useTopic(topic: string) {
  const load = async (signal: AbortSignal): Promise<LoadedTopic> => {
    const { data, response } = await api.GET('/v1/topics/{topic}', { params: { path: { topic } }, signal })
    return { ...data!, etag: etagOf(response) }
  }
  return useQuery(topic, load, REFRESH_MS)
}
