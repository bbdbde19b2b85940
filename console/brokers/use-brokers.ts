import { api, body } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'

export const REFRESH_MS = 2_000

export function useBrokers() {
  return useQuery(
    'brokers',
    async (signal) => (await body(api.GET('/v1/brokers', { signal }))).items,
    REFRESH_MS,
  )
}
