// Builds the request that a receiver gets. docs/guides/webhooks.md describes each header.
import { createHmac, randomBytes } from 'node:crypto'
import type { OutgoingHttpHeaders } from 'node:http'
import { VERSION } from '../../base/version.ts'
import type { Webhook } from '../metadata/port/webhook.ts'
import type { WebhookRequest } from './sender.ts'

const SECRET_PREFIX = 'whsec_'
/** The most bytes of headers taken from a record, so that no producer can push a request over the 8 KiB that common servers accept. */
const RECORD_HEAD_BYTES_MAX = 4_096
const FIELD_VALUE = /^[\t\u0020-\u007e\u0080-\u00ff]*$/
/** The content type of a structured CloudEvent. It gets no default `ce-` headers, which would contradict its own attributes. */
const STRUCTURED_EVENT = /^application\/cloudevents/i

/** A record, or the placeholder that a test request sends. */
export interface WebhookEvent {
  /** The id is the same in every attempt. It contains no dot, which separates the signed parts. */
  readonly id: string
  readonly type: 'synod.record' | 'synod.test'
  readonly headers: OutgoingHttpHeaders
  readonly body: Uint8Array
}

export function newWebhookSecret(): string {
  return SECRET_PREFIX + randomBytes(32).toString('base64')
}

/** Signs the event as Standard Webhooks prescribe, once for each valid secret. `nowMs` is epoch time. */
export function signedRequest(webhook: Webhook, event: WebhookEvent, nowMs: number): WebhookRequest {
  const { id, body } = event
  const timestamp = String(Math.floor(nowMs / 1_000))
  const former = webhook.formerSecrets.filter(({ untilMs }) => untilMs > nowMs)
  const signatures = [webhook, ...former].map(({ secret }) => {
    const key = Buffer.from(secret.slice(SECRET_PREFIX.length), 'base64')
    return `v1,${createHmac('sha256', key).update(`${id}.${timestamp}.`).update(body).digest('base64')}`
  })
  const attributes = {
    'ce-specversion': '1.0',
    'ce-id': id,
    'ce-source': `/v1/topics/${webhook.topic}`,
    'ce-type': event.type,
  }
  // Later entries override earlier ones, even if the names differ in case, because Node ignores the case.
  const headers = {
    'User-Agent': `synod/${VERSION}`,
    'Content-Type': 'application/octet-stream',
    ...(!STRUCTURED_EVENT.test(String(event.headers['Content-Type'])) && attributes),
    ...event.headers,
    ...webhook.headers,
    'Content-Length': body.length,
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    'webhook-signature': signatures.join(' '),
  }
  return { headers, body }
}

/**
 * Converts the response headers with which the HTTP API returns a record's raw value into webhook request headers, within a size limit.
 * Tracing and CloudEvents headers take priority over the record's key and other headers. `Record-Omitted` names what did not fit.
 */
export function requestHeadersOf(ofRead: OutgoingHttpHeaders): OutgoingHttpHeaders {
  const { 'Content-Security-Policy': _policy, 'Record-Omitted': omittedByRead, ...all } = ofRead
  const omitted = new Set((omittedByRead as string | undefined)?.split(', '))
  const rankOf = (name: string) =>
    name.startsWith('Record-Header') ? 3 : name.startsWith('Record-Key') ? 2 : Number(/^[a-z]/.test(name))
  const headers: OutgoingHttpHeaders = {}
  let bytesLeft = RECORD_HEAD_BYTES_MAX
  for (const name of Object.keys(all).sort((a, b) => rankOf(a) - rankOf(b))) {
    // Keep only the first value of a CloudEvents attribute or of `traceparent`, because they cannot have several.
    const values = [all[name]].flat().slice(0, /^(?:ce-|traceparent)/.test(name) ? 1 : undefined) as string[]
    const bytes = values.reduce((sum, value) => sum + `${name}: ${value}\r\n`.length, 0)
    if (bytes <= bytesLeft && values.every((value) => FIELD_VALUE.test(value))) {
      headers[name] = values
      bytesLeft -= bytes
    } else omitted.add(name.startsWith('Record-Key') ? 'key' : 'headers')
  }
  return omitted.size === 0 ? headers : { ...headers, 'Record-Omitted': [...omitted].join(', ') }
}
