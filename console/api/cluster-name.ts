import { signal } from '@preact/signals'
import { caller, isLoggedIn } from './caller.ts'
import { api, body } from './client.ts'
import { useQuery } from './hooks.ts'
import { SERVED } from './served.ts'

const REFRESH_MS = 30_000

/** The cluster's name. It is embedded in the page, so that users see which cluster this is before they enter a key. */
export const clusterName = signal(SERVED.clusterName)

/** Notices when someone else renames the cluster. */
export function useNameUpdates(): void {
  const mayAsk = isLoggedIn.value || caller.value?.isOpen === true
  const load = async (abort: AbortSignal) =>
    (clusterName.value = (await body(api.GET('/v1/cluster', { signal: abort }))).name)
  useQuery(mayAsk ? 'name' : undefined, load, REFRESH_MS)
}
