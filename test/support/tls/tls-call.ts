import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { request, type RequestOptions } from 'node:https'
import { text } from 'node:stream/consumers'

export interface TlsAnswer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly text: string
}

/** One HTTPS request, by default on a new connection. Unlike `fetch`, it takes `ca`, `cert` and `key`. */
export async function tlsCall(
  url: string,
  { body, ...options }: RequestOptions & { readonly body?: string },
): Promise<TlsAnswer> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, { agent: false, ...options }, resolve)
      .on('error', reject)
      .end(body)
  })
  return { status: response.statusCode ?? 0, headers: response.headers, text: await text(response) }
}
