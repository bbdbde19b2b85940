import { api, etagOf } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'

const REFRESH_MS = 2_000

/** `etag` names the revision, so that a change cannot overwrite one that the user has not seen. */
export type LoadedGroup = Schemas['GroupStatus'] & { readonly etag: string }

export function useGroup(topic: string, group: string) {
  const load = async (signal: AbortSignal): Promise<LoadedGroup> => {
    const params = { path: { topic, group } }
    const { data, response } = await api.GET('/v1/topics/{topic}/groups/{group}', { params, signal })
    return { ...data!, etag: etagOf(response) }
  }
  return useQuery(`${topic}/${group}`, load, REFRESH_MS)
}

/** The group's API path, as a URL and as path parameters, and the right that is needed to change the group. */
export function addressOf({ topic, name }: LoadedGroup) {
  return {
    url: `/v1/topics/${topic}/groups/${encodeURIComponent(name)}`,
    path: { topic, group: name },
    manage: ['manage', { topic }] as const,
  }
}
