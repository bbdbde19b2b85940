import type { IncomingMessage, ServerResponse } from 'node:http'
import { SynodError } from '../../../base/errors.ts'
import { wellFormedHost } from '../../service/caller.ts'
import { problemHeaders, toProblem } from '../problem.ts'

/** Responds to plain HTTP on a port that requires TLS. A redirect would hide that the request was readable in transit. */
export function refusePlaintext(
  { headers, url = '/' }: IncomingMessage,
  response: ServerResponse,
  { requestId, broker }: { readonly requestId: string; readonly broker: string },
): void {
  // Quote the path in the hint only if it has no special characters, because people paste hints into a shell.
  const path = /^\/[\w./%-]*(?=\?|$)/.exec(url)?.[0] ?? '/'
  const scheme = headers.upgrade?.toLowerCase() === 'websocket' ? 'wss' : 'https'
  const exposure =
    headers.authorization === undefined ? '' : ' The credentials in this request were not encrypted.'
  const error = new SynodError(
    'malformed-request',
    'This port requires TLS, but the request is plain HTTP.',
    {
      hint: `Use ${scheme}://${wellFormedHost(headers.host) ?? 'localhost'}${path} instead.${exposure}`,
    },
  )
  const problem = toProblem(error, requestId, path)
  response.writeHead(problem.status, {
    ...problemHeaders(problem),
    'Request-Id': requestId,
    'Synod-Broker': broker,
    'X-Content-Type-Options': 'nosniff',
  })
  response.end(JSON.stringify(problem))
}
