import type { LookupAddress } from 'node:dns'
import { Agent, request, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http'
import { Agent as TlsAgent } from 'node:https'
import { isIP, type LookupFunction } from 'node:net'
import { HIDDEN } from '../../base/redact.ts'
import type { Timers } from '../../base/time/clock.ts'
import type { WaitSignal } from '../../base/time/light-abort.ts'
import type { Webhook } from '../metadata/port/webhook.ts'
import type { Destinations } from './destinations.ts'
import { allowIncoming } from './guarded-socket.ts'
import type { WebhookOutcome } from './port/webhooks.ts'

const RESPONSE_BYTES_MAX = 1_024
/** The most bytes read per response: the largest headers that Node accepts, plus the start of a body sent in the smallest chunks. */
const INCOMING_BYTES_MAX = 24 * 1_024
/** How long to wait for the response body. The status decides the outcome; the body only explains it and frees the connection. */
const BODY_WAIT_MS = 1_000
const INTERIM_RESPONSES_MAX = 8
const RETRY_AFTER_MS = { min: 1_000, max: 3_600_000 }
/** The most idle keep-alive connections to all receivers together. The limit applies to HTTP and HTTPS separately. */
const IDLE_SOCKETS_MAX = 32
/** How long an idle connection is kept. It is below common servers' timeouts, so no request is sent on a closing connection. */
const IDLE_MS = 1_500
/** Tries each of a receiver's addresses for 2 s. Node's default of 250 ms gives up on a distant receiver too early. */
const CONNECT = { autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 2_000 }
/** The shortest part of a credential that is redacted from a response. Shorter parts would also match ordinary words. */
const CREDENTIAL_CHARS_MIN = 8

const NETWORK_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'The receiver refused the connection.',
  ECONNRESET: 'The receiver closed the connection without a response.',
  EPIPE: 'The receiver closed the connection without a response.',
  ENOTFOUND: 'The host name of the receiver does not exist.',
  EAI_AGAIN: 'The host name of the receiver cannot be resolved.',
  ETIMEOUT: 'The host name of the receiver cannot be resolved.',
  EPROTO: 'The receiver does not speak TLS on this port.',
}

export interface WebhookRequest {
  readonly headers: OutgoingHttpHeaders
  readonly body: Uint8Array
}

type Receiver = Pick<Webhook, 'url' | 'headers' | 'owner'>

/** Sends requests to receivers, none of which is trusted. It follows no redirect. */
export class WebhookSender {
  readonly #destinations: Destinations
  readonly #clock: Timers
  readonly #wallMs: () => number
  readonly #agents = { 'http:': withFewIdle(Agent), 'https:': withFewIdle(TlsAgent) }

  constructor(destinations: Destinations, { clock, wallMs }: { clock: Timers; wallMs: () => number }) {
    this.#destinations = destinations
    this.#clock = clock
    this.#wallMs = wallMs
  }

  /** Never rejects. When it resolves, the request holds neither its body nor a busy socket. */
  async send(
    to: Receiver,
    message: WebhookRequest,
    timeoutMs: number,
    signal?: WaitSignal,
  ): Promise<WebhookOutcome> {
    try {
      const url = new URL(to.url)
      // Check an IP address against the rules here, because Node calls the `lookup` hook only for host names.
      if (isIP(url.hostname.replaceAll(/[[\]]/g, '')) !== 0)
        await this.#destinations.addressesOf(url, to.owner.group)
      if (signal?.aborted === true) throw new Error('It was cancelled.')
      const { response, body } = await this.#exchange(url, to, message, timeoutMs, signal)
      return this.#outcomeOf(response, excerpt(body, to))
    } catch (error) {
      const { code = '', message: text } = error as NodeJS.ErrnoException
      const failure = NETWORK_ERRORS[code] ?? (code === '' ? text : `The request failed: ${text || code}`)
      return { failure: excerpt(failure, to) }
    }
  }

  stop(): void {
    for (const agent of Object.values(this.#agents)) agent.destroy()
  }

  #exchange(
    url: URL,
    to: Receiver,
    { headers, body }: WebhookRequest,
    timeoutMs: number,
    signal?: WaitSignal,
  ) {
    return new Promise<{ response: IncomingMessage; body: string }>((resolve, reject) => {
      const agent = this.#agents[url.protocol as 'http:' | 'https:']
      const outgoing = request(url, { method: 'POST', headers, agent, lookup: this.#lookupFor(url, to) })
      let response: IncomingMessage | undefined
      let received = Buffer.alloc(0)
      let interimCount = 0
      let hasEnded = false
      const end = (error?: Error): void => {
        if (hasEnded) return
        hasEnded = true
        if (outgoing.socket !== null) allowIncoming(outgoing.socket, 0)
        timer.cancel()
        signal?.removeEventListener('abort', cancel)
        // Close the connection unless both directions are complete. A receiver may respond without ever reading the request.
        if (response?.complete !== true || !outgoing.writableFinished) outgoing.destroy()
        if (response !== undefined) resolve({ response, body: received.toString() })
        else reject(error ?? new Error(NETWORK_ERRORS['ECONNRESET']))
      }
      const cancel = () => end(new Error('The broker cancelled the request.'))
      let timer = this.#clock.later(() => end(new Error(`No response within ${timeoutMs} ms.`)), timeoutMs)
      signal?.addEventListener('abort', cancel)
      outgoing.on('socket', (socket) => allowIncoming(socket, INCOMING_BYTES_MAX))
      outgoing.on('error', end).on('close', () => response ?? end())
      outgoing.on('information', () => {
        if (interimCount++ === INTERIM_RESPONSES_MAX)
          end(new Error('The receiver sends only interim responses.'))
      })
      outgoing.on('response', (incoming) => {
        response = incoming
        timer.cancel()
        timer = this.#clock.later(end, BODY_WAIT_MS)
        incoming.on('error', end).on('end', end)
        incoming.on('data', (chunk: Buffer) => {
          received = Buffer.concat([received, chunk.subarray(0, RESPONSE_BYTES_MAX - received.length)])
          if (received.length === RESPONSE_BYTES_MAX) end()
        })
      })
      outgoing.end(body)
    })
  }

  /** Node calls the returned function once for each new connection, and connects to what it returns. */
  #lookupFor(url: URL, { owner }: Receiver): LookupFunction {
    return (_host, _options, done) => {
      const entryOf = (address: string): LookupAddress => ({ address, family: isIP(address) })
      this.#destinations.addressesOf(url, owner.group).then(
        (addresses) => process.nextTick(done, null, addresses.map(entryOf)),
        (error: unknown) => process.nextTick(done, error),
      )
    }
  }

  #outcomeOf({ statusCode: status = 0, headers }: IncomingMessage, text: string): WebhookOutcome {
    if (status >= 200 && status < 300) return { status }
    if (status >= 300 && status < 400)
      return { status, failure: `Status ${status}. Webhooks follow no redirects, so give the final URL.` }
    const failure = `Status ${status}${text === '' ? '.' : `: ${text}`}`
    const after = headers['retry-after'] ?? ''
    const askedMs = /^\d+$/.test(after) ? Number(after) * 1_000 : Date.parse(after) - this.#wallMs()
    if ((status !== 429 && status !== 503) || Number.isNaN(askedMs)) return { status, failure }
    const retryAfterMs = Math.ceil(Math.min(Math.max(askedMs, RETRY_AFTER_MS.min), RETRY_AFTER_MS.max))
    return { status, failure, retryAfterMs }
  }
}

/** Creates a keep-alive agent with a cap on all its idle sockets. Node caps them only per host, and callers choose the hosts. */
function withFewIdle(Kind: typeof Agent): Agent {
  const agent = new Kind({ keepAlive: true, timeout: IDLE_MS, ...CONNECT })
  const hooks = agent as unknown as { keepSocketAlive: (socket: unknown) => boolean }
  const keep = hooks.keepSocketAlive.bind(agent)
  hooks.keepSocketAlive = (socket) =>
    Object.values(agent.freeSockets).flat().length < IDLE_SOCKETS_MAX && keep(socket)
  return agent
}

/**
 * One line of a response, safe to print in a terminal. Error pages often echo the request, even truncated or escaped, so this redacts every
 * long substring of the webhook's own headers, and of the path and query of its URL.
 */
function excerpt(whole: string, { headers, url }: Receiver): string {
  const secrets = [...Object.values(headers), url.replace(/^\w+:\/\/[^/?]*/, '')].join('\n')
  const text = whole
    .replaceAll('\\/', '/')
    .replaceAll(/[\s\p{Cc}\p{Cf}]+/gu, ' ')
    .trim()
  let [shown, hiddenUntil] = ['', -1]
  for (let at = 0; at < text.length; at++) {
    const part = text.slice(at, at + CREDENTIAL_CHARS_MIN)
    if (part.length === CREDENTIAL_CHARS_MIN && part[0] !== ' ' && secrets.includes(part)) {
      if (at > hiddenUntil) shown += HIDDEN
      hiddenUntil = at + part.length
    } else if (at >= hiddenUntil) shown += text[at]
  }
  return shown
}
