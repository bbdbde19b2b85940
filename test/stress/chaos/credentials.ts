// Gives every client of this process the same key, so that the load needs no second version for a secure cluster.
import assert from 'node:assert/strict'
import { subscribe } from 'node:diagnostics_channel'
import { WebSocket as BareWebSocket } from 'ws'
import { eventually } from '../../support/eventually.ts'
import { call, json } from '../../system/api.ts'

let authorization: string | undefined
let isTls = false

/** How Kafka's clients connect. */
export function kafkaLogin() {
  return { key: chaosKey(), isTls }
}

export function chaosKey(): string | undefined {
  return authorization?.replace('Bearer ', '')
}

/** Sends the key, if there is one. */
export class WebSocket extends BareWebSocket {
  constructor(url: string, protocols?: string | string[]) {
    super(url, protocols, authorization === undefined ? {} : { headers: { authorization } })
  }
}

/** Closes the cluster by creating its first key. From then on, `fetch` and `WebSocket` send that key. */
export async function closeCluster(urls: readonly string[]): Promise<void> {
  isTls = urls[0]!.startsWith('https')
  // Node 20 cannot be given another CA after its start. Other tests check certificates.
  if (isTls) process.env['NODE_TLS_REJECT_UNAUTHORIZED'] = '0'
  const { status, body } = await call(
    urls[0]!,
    '/v1/api-keys',
    json('POST', { name: 'chaos', grants: ['admin'] }),
  )
  assert.equal(status, 201, JSON.stringify(body))
  for (const url of urls)
    await eventually(async () => assert.equal((await call(url, '/v1/topics')).status, 401))
  authorization = `Bearer ${String(body['secret'])}`
  subscribe('undici:request:create', (message) => {
    const { request } = message as {
      request: { headers: unknown; addHeader(name: string, value: string | undefined): void }
    }
    if (!/authorization/i.test(String(request.headers))) request.addHeader('authorization', authorization)
  })
}
