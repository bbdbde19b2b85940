import type { Call } from '../snippets/call.ts'
import { curlOf } from '../snippets/curl.ts'
import { isLoggedIn } from './caller.ts'
import { currentBroker } from './connection.ts'

/** The curl command for a call to the current broker, with a JSON body if one is given. */
export function curlFor(request: string, json?: object, headers?: Call['headers']): string {
  const [method = '', path = ''] = request.split(' ')
  const body = json && JSON.stringify(json)
  return curlOf({
    baseUrl: currentBroker.value.url,
    needsKey: isLoggedIn.value,
    method,
    path,
    body,
    ...(headers && { headers }),
  })
}
