import { auditSuccess, checkRecordable, isChange } from '../server/request-audit.ts'
import type { Endpoint } from './endpoint.ts'

/** Makes an endpoint that changes something record its success. The dispatcher records all errors. */
export function withAudit(endpoint: Endpoint): Endpoint {
  const { route } = endpoint
  if (!isChange(route)) return endpoint
  const handle = endpoint.handle as Extract<Endpoint, { body?: undefined }>['handle']
  const audited: typeof handle = async (request, response, context, input) => {
    for (const [name, value] of input.query) context.changes?.set(name, value)
    // Only PUT introduces a name. Whatever has such a name from an earlier version can still be deleted.
    if (route.method === 'put') checkRecordable(context.params)
    await handle(request, response, context, input)
    auditSuccess(context, route.operationId)
  }
  return { ...endpoint, handle: audited }
}
