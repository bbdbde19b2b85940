import { z } from 'zod'
import { messageOf, SynodError } from '../../base/errors.ts'
import type { ClusterSecrets } from '../../base/cluster-secrets.ts'
import { brokerId, type BrokerId } from '../../base/ids.ts'
import { InvariantError } from '../../base/invariant.ts'
import type { Timers } from '../../base/time/clock.ts'
import { errorFromJson, errorToJson } from './codec/request-codec.ts'
import {
  BodyChunks,
  brokerHeader,
  HEADER,
  headerText,
  parseJsonBody,
  problemDetail,
  readFiniteBody,
  RequestProblem,
  respondWithJson,
  VERSION_HEADERS,
} from './http-messages.ts'
import { KeyRing } from './key-ring.ts'
import { BOOTSTRAP_BYTES_MAX, CHALLENGE_TTL_MS, CHALLENGES_MAX, JSON_BODY_BYTES_MAX } from './limits.ts'
import type { LaneContext } from './lanes/lane-context.ts'
import { freshNonce, isNonce, prove, isProven, notAuthenticated } from './lanes/lane-handshake.ts'
import type { HttpHeaders, IncomingConnection, Sockets } from './sockets.ts'
import {
  PeerLost,
  PeerSilent,
  PeerUnreachable,
  type ClusterBootstrap,
  type Hello,
  type PeerAddress,
  type TransportHandlers,
} from './transport.ts'

export const HELLO_PATH = '/internal/v1/hello'
export const FORM_PATH = '/internal/v1/form'

const VOTERS_MAX = 7

const brokerSchema = z.int().min(1).max(0xffff).transform(brokerId)
const storeSchema = z.string().regex(/^[0-9a-f]{32}$/)
const votersSchema = z
  .array(z.object({ broker: brokerSchema, store: storeSchema }))
  .min(1)
  .max(VOTERS_MAX)
const bootstrapSchema = z.object({ clusterId: z.string().min(1).max(128), voters: votersSchema })
const helloSchema = z.object({
  brokerId: brokerSchema,
  storeId: storeSchema,
  clusterId: z.string(),
  empty: z.boolean(),
  controllers: votersSchema.optional().catch(undefined),
  hasController: z.boolean().exactOptional(),
  founder: brokerSchema.exactOptional(),
  givenUp: z.array(storeSchema).exactOptional(),
})

export interface BootstrapCallOptions {
  readonly self: BrokerId
  readonly secrets: ClusterSecrets
  readonly clock: Timers
  readonly sockets: Pick<Sockets, 'dial'>
  readonly timeoutMs: number
}

/**
 * Asks the broker at an address for its identity. Works before a cluster exists. Rejects with `PeerUnreachable` if
 * there is no response, and with a plain Error if the request is rejected or the response is invalid.
 */
export async function askHello(address: PeerAddress, options: BootstrapCallOptions): Promise<Hello> {
  return (await exchangeHello(address, options)).hello
}

/**
 * Sends the initial configuration to a broker. A preceding hello obtains a single-use challenge that prevents replay.
 * Rejects with `PeerUnreachable` if the configuration was not sent, `PeerLost` if it may have been accepted, or the
 * broker's `SynodError`.
 */
export async function sendBootstrap(
  address: PeerAddress,
  bootstrap: ClusterBootstrap,
  options: BootstrapCallOptions,
): Promise<void> {
  const { challenge } = await exchangeHello(address, options)
  const keys = new KeyRing(options.secrets)
  const nonce = freshNonce()
  const body = JSON.stringify(bootstrap)
  let reply: Reply
  try {
    reply = await post(address, FORM_PATH, options, body, {
      [HEADER.FROM]: String(options.self),
      [HEADER.NONCE]: nonce,
      [HEADER.CHALLENGE]: challenge,
      [HEADER.PROOF]: prove(keys.signing, 'form', [options.self, nonce, challenge, body]),
    })
  } catch (error) {
    throw new PeerLost(`The outcome of the bootstrap request is unknown: ${(error as Error).message}`, {
      cause: error,
    })
  }
  if (
    !isProven(reply.proof, keys, (key) => prove(key, 'formed', [nonce, challenge, reply.status, reply.body]))
  ) {
    throw errorOf(address, reply)
  }
  if (reply.status === 200) return
  throw errorFromJson(JSON.parse(reply.body)) ?? errorOf(address, reply)
}

/** The server side of the hello and bootstrap requests. */
export class BootstrapEndpoints {
  readonly #keys: KeyRing
  readonly #clock: Timers
  readonly #handlers: Pick<TransportHandlers, 'onHello' | 'onBootstrap'>
  readonly #challenges = new Challenges()

  constructor({ keys, clock }: LaneContext, handlers: Pick<TransportHandlers, 'onHello' | 'onBootstrap'>) {
    this.#keys = keys
    this.#clock = clock
    this.#handlers = handlers
  }

  /** Responds with this broker's identity and a single-use challenge for a bootstrap request. Throws RequestProblem 400 or 401. */
  hello(connection: IncomingConnection): void {
    const { headers } = connection
    const from = brokerHeader(headers, HEADER.FROM)
    const nonce = headerText(headers, HEADER.NONCE)
    if (
      !isNonce(nonce) ||
      !isProven(headerText(headers, HEADER.PROOF), this.#keys, (key) => prove(key, 'hello', [from, nonce]))
    ) {
      throw notAuthenticated()
    }
    const challenge = this.#challenges.issue(this.#clock.nowMs())
    const body = JSON.stringify(this.#handlers.onHello(from))
    respondWithJson(connection, 200, body, {
      [HEADER.CHALLENGE]: challenge,
      [HEADER.PROOF]: prove(this.#keys.signing, 'welcome', [nonce, challenge, body]),
    })
  }

  /** Handles a request to form a new cluster with the given voters. Throws RequestProblem 400, 401, 408 or 413. */
  async form(connection: IncomingConnection): Promise<void> {
    const { headers } = connection
    const from = brokerHeader(headers, HEADER.FROM)
    const nonce = headerText(headers, HEADER.NONCE)
    const challenge = headerText(headers, HEADER.CHALLENGE) ?? ''
    const body = await readFiniteBody(connection, this.#clock, BOOTSTRAP_BYTES_MAX)
    const proofOf = (key: Buffer) => prove(key, 'form', [from, nonce ?? '', challenge, body.toString('utf8')])
    if (!isNonce(nonce) || !isProven(headerText(headers, HEADER.PROOF), this.#keys, proofOf))
      throw notAuthenticated()
    if (!this.#challenges.redeem(challenge, this.#clock.nowMs())) {
      throw new RequestProblem(401, 'Stale challenge', 'The challenge is unknown, expired or already used.')
    }
    const bootstrap = bootstrapSchema.safeParse(parseJsonBody(body)).data
    if (bootstrap === undefined) {
      const detail = `The body needs a 'clusterId' of 1 to 128 characters and 'voters', a list of 1 to ${VOTERS_MAX} replicas.`
      throw new RequestProblem(400, 'Malformed bootstrap request', detail)
    }
    const { status, text } = await this.#take(from, bootstrap)
    respondWithJson(connection, status, text, {
      [HEADER.PROOF]: prove(this.#keys.signing, 'formed', [nonce, challenge, status, text]),
    })
  }

  async #take(
    from: BrokerId,
    bootstrap: ClusterBootstrap,
  ): Promise<{ readonly status: number; readonly text: string }> {
    try {
      await this.#handlers.onBootstrap(from, bootstrap)
      return { status: 200, text: '{}' }
    } catch (error) {
      if (error instanceof InvariantError) throw error
      const rejection = error instanceof SynodError ? error : new SynodError('internal', messageOf(error))
      return { status: 409, text: JSON.stringify(errorToJson(rejection)) }
    }
  }
}

/** Single-use nonces that expire after `CHALLENGE_TTL_MS`. At the limit, the oldest is evicted. */
export class Challenges {
  readonly #issuedAtMs = new Map<string, number>()

  issue(nowMs: number): string {
    if (this.#issuedAtMs.size >= CHALLENGES_MAX) {
      const oldest = this.#issuedAtMs.keys().next()
      if (!oldest.done) this.#issuedAtMs.delete(oldest.value)
    }
    const challenge = freshNonce()
    this.#issuedAtMs.set(challenge, nowMs)
    return challenge
  }

  /** Returns true at most once per challenge. */
  redeem(challenge: string, nowMs: number): boolean {
    const issuedAtMs = this.#issuedAtMs.get(challenge)
    this.#issuedAtMs.delete(challenge)
    return issuedAtMs !== undefined && nowMs - issuedAtMs <= CHALLENGE_TTL_MS
  }
}

async function exchangeHello(
  address: PeerAddress,
  options: BootstrapCallOptions,
): Promise<{ readonly hello: Hello; readonly challenge: string }> {
  const keys = new KeyRing(options.secrets)
  const nonce = freshNonce()
  const reply = await post(address, HELLO_PATH, options, '', {
    [HEADER.FROM]: String(options.self),
    [HEADER.NONCE]: nonce,
    [HEADER.PROOF]: prove(keys.signing, 'hello', [options.self, nonce]),
  })
  const { challenge } = reply
  if (reply.status !== 200 || !isNonce(challenge)) throw errorOf(address, reply)
  if (!isProven(reply.proof, keys, (key) => prove(key, 'welcome', [nonce, challenge, reply.body]))) {
    throw new Error(
      `The broker at ${address.host}:${address.port} sent an invalid proof of the cluster secret.`,
    )
  }
  const hello = helloSchema.safeParse(JSON.parse(reply.body)).data
  if (hello === undefined) throw new Error('The broker sent an invalid hello response.')
  return { hello, challenge }
}

interface Reply {
  readonly status: number
  readonly body: string
  readonly proof: string | undefined
  readonly challenge: string | undefined
}

/** Without a complete response in time, rejects with `PeerSilent` if it connected, and `PeerUnreachable` otherwise. */
function post(
  address: PeerAddress,
  path: string,
  { sockets, clock, timeoutMs }: BootstrapCallOptions,
  body: string,
  own: HttpHeaders,
): Promise<Reply> {
  const where = `${address.host}:${address.port}`
  const headers = { ...own, ...VERSION_HEADERS, 'content-type': 'application/json' }
  return new Promise((resolve, reject) => {
    const chunks = new BodyChunks(JSON_BODY_BYTES_MAX)
    let head: Omit<Reply, 'body'>
    const end = (): void => {
      timer.cancel()
      connection.destroy()
    }
    const fail = (reason: string): void => {
      end()
      const Failure = connection.isConnected ? PeerSilent : PeerUnreachable
      reject(new Failure(`The broker at ${where} does not respond: ${reason}`))
    }
    const timer = clock.later(() => fail(`No response came within ${timeoutMs} ms.`), timeoutMs)
    const connection = sockets.dial(
      address,
      { path, headers, body },
      {
        onResponse(status, received) {
          head = {
            status,
            proof: headerText(received, HEADER.PROOF),
            challenge: headerText(received, HEADER.CHALLENGE),
          }
        },
        onData(chunk) {
          if (!chunks.add(chunk)) fail('Its response is too large.')
        },
        onEnd(failure) {
          if (failure !== undefined && failure.kind !== 'rejected') return fail(failure.detail)
          end()
          if (failure === undefined) resolve({ ...head, body: chunks.join().toString() })
          else reject(new Error(`${where}: ${failure.detail}`))
        },
      },
    )
  })
}

function errorOf({ host, port }: PeerAddress, { status, body }: Reply): Error {
  if (status === 401) return new Error(`The broker at ${host}:${port} has a different cluster secret.`)
  const reason = (problemDetail(body) ?? body).slice(0, 500)
  return new Error(`The broker at ${host}:${port} responded with ${status}: ${reason}`)
}
