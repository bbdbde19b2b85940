import type { IncomingMessage, ServerResponse } from 'node:http'
import { z } from 'zod'
import { SynodError } from '../../base/errors.ts'
import type { ClusterSecrets } from '../../base/cluster-secrets.ts'
import { brokerId, type BrokerId } from '../../base/ids.ts'
import { InvariantError } from '../../base/invariant.ts'
import { errorFromJson, errorToJson } from './codec/request-codec.ts'
import { parseJson, readBody, RequestProblem, brokerHeader, headerOf, sendJson } from './http-messages.ts'
import { Challenges } from './challenges.ts'
import { dial, tlsMismatch, type DialTls } from './dial.ts'
import { KeyRing } from './key-ring.ts'
import { BOOTSTRAP_BYTES_MAX } from './limits.ts'
import {
  freshNonce,
  HEADER,
  isNonce,
  prove,
  isProven,
  PROTOCOL_VERSION,
  notAuthenticated,
  versionMismatch,
} from './lanes/lane-handshake.ts'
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

export interface ClusterBootstrapOptions {
  readonly self: BrokerId
  readonly secrets: ClusterSecrets
  readonly tls?: DialTls | undefined
  readonly timeoutMs: number
}

/**
 * Asks the broker at an address for its identity. Works before a cluster exists. Rejects with `PeerUnreachable` if
 * there is no response, and with a plain Error if the request is rejected or the response is invalid.
 */
export async function askHello(address: PeerAddress, options: ClusterBootstrapOptions): Promise<Hello> {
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
  options: ClusterBootstrapOptions,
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
  readonly #handlers: Pick<TransportHandlers, 'onHello' | 'onBootstrap'>
  readonly #challenges = new Challenges()

  constructor(keys: KeyRing, handlers: Pick<TransportHandlers, 'onHello' | 'onBootstrap'>) {
    this.#keys = keys
    this.#handlers = handlers
  }

  /** Throws RequestProblem 400, 401. */
  hello(request: IncomingMessage, response: ServerResponse): void {
    const from = brokerHeader(request, HEADER.FROM)
    const nonce = headerOf(request, HEADER.NONCE)
    if (
      !isNonce(nonce) ||
      !isProven(headerOf(request, HEADER.PROOF), this.#keys, (key) => prove(key, 'hello', [from, nonce]))
    ) {
      throw notAuthenticated()
    }
    request.resume()
    const challenge = this.#challenges.issue()
    const body = JSON.stringify(this.#handlers.onHello(from))
    response.setHeader(HEADER.CHALLENGE, challenge)
    sendJson(response, 200, body, {
      [HEADER.PROOF]: prove(this.#keys.signing, 'welcome', [nonce, challenge, body]),
    })
  }

  /** Throws RequestProblem 400, 401, 408, 413. */
  async form(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const from = brokerHeader(request, HEADER.FROM)
    const nonce = headerOf(request, HEADER.NONCE)
    const challenge = headerOf(request, HEADER.CHALLENGE) ?? ''
    const body = await readBody(request, BOOTSTRAP_BYTES_MAX)
    const proofOf = (key: Buffer) => prove(key, 'form', [from, nonce ?? '', challenge, body.toString('utf8')])
    if (!isNonce(nonce) || !isProven(headerOf(request, HEADER.PROOF), this.#keys, proofOf))
      throw notAuthenticated()
    if (!this.#challenges.redeem(challenge)) {
      throw new RequestProblem(401, 'Stale challenge', 'The challenge is unknown, expired or already used.')
    }
    const bootstrap = bootstrapSchema.safeParse(parseJson(body)).data
    if (bootstrap === undefined) {
      const detail = `The body needs a 'clusterId' of 1 to 128 characters and 'voters', a list of 1 to ${VOTERS_MAX} replicas.`
      throw new RequestProblem(400, 'Malformed bootstrap request', detail)
    }
    const { status, text } = await this.#take(from, bootstrap)
    sendJson(response, status, text, {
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
      const detail = error instanceof Error ? error.message : String(error)
      const rejection = error instanceof SynodError ? error : new SynodError('internal', detail)
      return { status: 409, text: JSON.stringify(errorToJson(rejection)) }
    }
  }
}

async function exchangeHello(
  address: PeerAddress,
  options: ClusterBootstrapOptions,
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
  readonly version: string | undefined
  readonly proof: string | undefined
  readonly challenge: string | undefined
}

/** Without a complete response in time, rejects with `PeerSilent` if it connected, and `PeerUnreachable` otherwise. */
function post(
  address: PeerAddress,
  path: string,
  { tls, timeoutMs }: ClusterBootstrapOptions,
  body: string,
  headers: Readonly<Record<string, string>>,
): Promise<Reply> {
  const { host, port } = address
  return new Promise((resolve, reject) => {
    const request = dial(address, {
      tls,
      path,
      signal: AbortSignal.timeout(timeoutMs),
      headers: {
        ...headers,
        [HEADER.VERSION]: PROTOCOL_VERSION,
        'content-type': 'application/json',
        'content-length': Buffer.byteLength(body),
      },
    })
    let isConnected = false
    request.once('socket', (socket) => socket.once('connect', () => (isConnected = true)))
    const fail = (error: Error): void => {
      request.destroy()
      const mismatch = tlsMismatch(request, error, tls)
      if (mismatch !== undefined) return reject(new Error(`${host}:${port}: ${mismatch}`, { cause: error }))
      const Failure = isConnected ? PeerSilent : PeerUnreachable
      reject(
        new Failure(`The broker at ${host}:${port} does not respond: ${error.message}`, { cause: error }),
      )
    }
    request.on('error', fail)
    request.on('response', (response) => {
      readBody(response).then((bytes) => {
        resolve({
          status: response.statusCode ?? 0,
          body: bytes.toString('utf8'),
          version: headerOf(response, HEADER.VERSION),
          proof: headerOf(response, HEADER.PROOF),
          challenge: headerOf(response, HEADER.CHALLENGE),
        })
      }, fail)
    })
    request.end(body)
  })
}

function errorOf(address: PeerAddress, reply: Reply): Error {
  const { host, port } = address
  // A broker before version 4 sends no version, and rejects the proof.
  const isBroker = reply.version !== undefined || reply.status === 401
  if (isBroker && reply.version !== String(PROTOCOL_VERSION))
    return new Error(`${host}:${port}: ${versionMismatch(reply.version)}`)
  if (reply.status === 401) return new Error(`The broker at ${host}:${port} has a different cluster secret.`)
  return new Error(
    `The broker at ${host}:${port} responded with ${reply.status}: ${reply.body.slice(0, 500)}`,
  )
}
