import { setMaxListeners } from 'node:events'
import type { Socket } from 'node:net'
import { MalformedBytesError } from '../../../base/codec/bytes.ts'
import { disconnect } from '../../../base/listener/raw-socket.ts'
import { plainAddress } from '../../../base/pools/holder.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import { auditError } from '../../service/audit.ts'
import { Caller, ClientGone, ELEMENTS_PER_TURN, newRequestId } from '../../service/caller.ts'
import { chargeFailure, paceUnauthenticated } from '../../service/gate.ts'
import { ConnectionAccount } from '../../service/resources/connection-account.ts'
import { draining, REQUESTS_PER_ITERATION, type ApiService } from '../../service/service.ts'
import { apiKeysOf } from '../cluster/api-versions.ts'
import type { KafkaApi, KafkaClient, SaslSecret } from '../handler.ts'
import type { KafkaOptions } from '../options.ts'
import { WireReader } from '../wire/cursors.ts'
import { KAFKA_ERROR } from '../wire/errors.ts'
import { FrameSplitter } from '../wire/frame-splitter.ts'
import { LAYOUTS } from '../wire/generated/layouts.ts'
import { includesVersion } from '../wire/layout.ts'
import { decodeRequest, MessageCodec, readFrameHead, type FrameHead } from '../wire/messages.ts'
import { RunningCall, type CallParts } from './call.ts'
import { ConnectionIdentity } from './identity.ts'
import { REPORTS, type ReportQueues } from './reports.ts'

const LIMITS = {
  known: { frameBytes: 32 * 1024 * 1024, elements: 65_536 },
  unauthenticated: { frameBytes: 64 * 1024, elements: 256 },
}
/** Limits on a connection's concurrent Produce requests. Further ones wait: TCP backpressure is cheaper than returning errors. */
const RUNNING_MAX = 64
const RUNNING_BYTES_MAX = 2 * 1024 * 1024
/** The estimated memory per array element of a decoded request, including its handler's objects. On the wire it may take one byte. */
const ELEMENT_BYTES = 256
/** A request with more array elements than this gets its own event loop iteration for decoding. */
const FEW_ELEMENTS = 256
/** The APIs whose late requests could undo a later change. Sequence numbers and epochs protect the others. */
const CHANGES: ReadonlySet<string> = new Set(
  Object.keys(LAYOUTS).filter((name) => /^(?:Add|Create|Elect|End|Init|Join)|Alter|Commit|Delete/.test(name)),
)
const NOT_HTTP =
  'HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\nThis port is for Kafka clients. HTTP has another port.\n'
/** The first two bytes of a TLS handshake. */
const TLS_START = 0x1603
const HAS_NO_TLS =
  'It uses TLS, but this port does not. Set its security.protocol to PLAINTEXT or SASL_PLAINTEXT, or turn on TLS at the broker.'

export interface ConnectionParts {
  readonly service: ApiService
  readonly options: KafkaOptions
  /** The handlers, by API key. */
  readonly apis: ReadonlyMap<number, KafkaApi>
  readonly reports: ReportQueues
  /** Called when a client is disconnected for violating the protocol. */
  onViolation(address: string, reason: string): void
}

interface Running {
  readonly isPipelined: boolean
  readonly byteCount: number
  readonly claim: Claim
  /** The encoded response. Undefined until the handler has finished. */
  response: readonly Uint8Array[] | undefined
}

/** One Kafka client. It starts requests in their order, and sends their responses in that order. */
export class KafkaConnection implements KafkaClient {
  readonly #socket: Socket
  readonly #parts: ConnectionParts
  readonly #caller: Caller
  readonly #identity: ConnectionIdentity
  readonly #callParts: CallParts
  readonly #unwanted = new AbortController()
  readonly #input = new FrameSplitter()
  readonly #inputClaim: Claim
  readonly #running: Running[] = []
  readonly #states = new Map<unknown, object>()
  #runningBytes = 0
  #isServing = false
  /** Once this is set, no further request is started. */
  #isClosing = false
  #wake: (() => void) | undefined
  #answerBare: ((frame: Buffer) => Promise<Buffer>) | undefined

  constructor(socket: Socket, claim: Claim, parts: ConnectionParts) {
    this.#socket = socket
    this.#parts = parts
    const account = new ConnectionAccount(socket, parts.service.pools, claim)
    const address = plainAddress(socket.remoteAddress ?? '')
    const arrival = {
      requestId: newRequestId(),
      path: 'kafka',
      host: undefined,
      address,
      peer: address,
      account,
    }
    const caller = (this.#caller = new Caller(parts.service, arrival))
    this.#identity = new ConnectionIdentity(caller, socket, (error) => {
      auditError(caller, error)
      this.close()
    })
    this.#inputClaim = account.claim('bodies')
    setMaxListeners(0, this.#unwanted.signal)
    this.#callParts = { caller, connection: this, options: parts.options, signal: this.#unwanted.signal }
    socket.on('data', (chunk: Buffer) => this.#onData(chunk))
    socket.on('end', () => this.#onEnd())
    socket.on('drain', () => this.#proceed())
    socket.on('error', () => socket.destroy())
    socket.on('timeout', () => this.#onIdle())
    socket.once('close', () => this.#onClose())
    socket.setTimeout(parts.options.unauthenticatedIdleMs).resume()
  }

  state<State extends object>(kind: new () => State): State {
    if (!this.#states.has(kind)) this.#states.set(kind, new kind())
    return this.#states.get(kind) as State
  }

  close(): void {
    this.#isClosing = true
    this.#unwanted.abort(new ClientGone('The connection is closed.'))
    disconnect(this.#socket)
  }

  closeAfterResponse(): void {
    this.#isClosing = true
  }

  authenticate(secret: SaslSecret): Promise<void> {
    return this.#identity.authenticate(secret)
  }

  answerNextFrame(answer: (frame: Buffer) => Promise<Buffer>): void {
    this.#answerBare = answer
  }

  /** Closes gracefully: ends long polls, lets the running requests finish, then closes the socket. */
  drain(): void {
    this.#isClosing = true
    this.#unwanted.abort(draining())
    this.#proceed()
  }

  #onData(chunk: Buffer): void {
    if (this.#isClosing) return
    this.#input.add(chunk)
    this.#caller.account.grow(this.#inputClaim, chunk.length)
    // Pause the socket only once a whole request is buffered. Reading until then lets a long poll notice that its client has left.
    const isFull = this.#input.hasFrame || this.#input.byteCount > this.#limits.frameBytes
    if (this.#isServing && isFull) this.#socket.pause()
    this.#proceed()
  }

  #proceed(): void {
    if (this.#isServing) return this.#wake?.()
    this.#isServing = true
    this.#serve().catch((error: unknown) => {
      this.#isServing = false
      this.#fail(error)
      this.#inputClaim.release()
    })
  }

  /** Starts each request that has arrived. */
  async #serve(): Promise<void> {
    const input = this.#input
    while (!this.#isClosing && input.nextLength !== undefined) {
      let refusal: unknown
      if (!this.#identity.isKnown) {
        // Wait for the previous request before checking the caller, because it may be the SASL request that authenticates it.
        while (this.#running.length > 0) await this.#change()
        if (!this.#identity.isKnown) refusal = await this.#meet()
      }
      if (this.#isClosing || !this.#isAllowed(input.nextLength) || !input.hasFrame) break
      await (this.#answerBare === undefined ? this.#start(refusal) : this.#exchangeBare(this.#answerBare))
    }
    this.#isServing = false
    if (this.#socket.closed) this.#inputClaim.release()
    this.#socket.resume()
    if ((this.#isClosing || this.#socket.readableEnded) && this.#running.length === 0)
      this.#socket.destroySoon()
  }

  async #meet(): Promise<unknown> {
    const refusal = await this.#identity.identify()
    if (!this.#identity.isKnown) await paceUnauthenticated(this.#parts.service, this.#caller)
    return this.#identity.isKnown ? undefined : refusal
  }

  get #limits() {
    return this.#identity.isKnown ? LIMITS.known : LIMITS.unauthenticated
  }

  #isAllowed(length: number): boolean {
    if (length <= this.#limits.frameBytes) return true
    if (length >>> 16 === TLS_START) throw new MalformedBytesError(HAS_NO_TLS)
    const start = Buffer.alloc(4)
    start.writeUInt32BE(length)
    if (!/^[A-Z]{3}[A-Z ]$/.test(start.toString('latin1')))
      throw new MalformedBytesError(
        `A request has ${length} bytes, and the limit is ${this.#limits.frameBytes}.`,
      )
    this.#socket.write(NOT_HTTP)
    this.#isClosing = true
    return false
  }

  async #start(refusal: unknown): Promise<void> {
    const caller = this.#caller
    const frame = this.#input.take()
    if (!this.#input.hasFrame) this.#socket.resume()
    const head = readFrameHead(new WireReader(frame, 0))
    const api = this.#apiOf(head)
    const isPipelined = api.isPipelined === true
    while (!this.#isClosing && !this.#mayStart(isPipelined)) await this.#change()
    const waiting = this.#throttle(api) ?? (isPipelined ? undefined : this.#turn(1))
    if (waiting !== undefined) await waiting
    if (this.#isClosing) return
    let decoded = decodeRequest(frame, api.name, this.#limits.elements, FEW_ELEMENTS)
    if (decoded === undefined) {
      await this.#turn(REQUESTS_PER_ITERATION)
      if (this.#isClosing) return
      decoded = decodeRequest(frame, api.name, this.#limits.elements)!
    }
    const { request, elementCount } = decoded
    const byteCount = frame.length + elementCount * ELEMENT_BYTES
    const claim = caller.account.claim('bodies')
    this.#inputClaim.give(frame.length + 4)
    caller.account.grow(claim, byteCount)
    if (elementCount > ELEMENTS_PER_TURN && !this.#isClosing)
      await this.#turn(elementCount / ELEMENTS_PER_TURN)
    if (this.#isClosing || caller.account.isEnded) return claim.release()

    // Exempt a Produce from memory pool eviction, as a started write cannot be undone. Other requests may wait minutes, so stay evictable.
    if (isPipelined) claim.pin()
    const running: Running = { isPipelined, byteCount, claim, response: undefined }
    this.#running.push(running)
    this.#runningBytes += byteCount
    if (request === undefined) return this.#finish(running, this.#newerApiVersions(head))
    caller.operationId = api.name
    this.#parts.options.traffic.kafkaRequested(api.name)
    caller.meter.pay('requestsPerSecond', 1)
    const call = new RunningCall(this.#callParts, api, head, frame.length)
    this.#respond(api, request, call, refusal)
      .then((response) => {
        const codec = MessageCodec.of(api.name, 'response', head.version)
        this.#finish(running, response === undefined ? [] : codec.write(head, response))
      })
      .catch((error: unknown) => {
        this.#fail(error)
        this.#finish(running, [])
      })
  }

  async #exchangeBare(answer: (frame: Buffer) => Promise<Buffer>): Promise<void> {
    this.#answerBare = undefined
    while (!this.#isClosing && !this.#mayStart(false)) await this.#change()
    await this.#turn(1)
    if (this.#isClosing) return
    const frame = this.#input.take()
    const reply = await answer(frame)
    if (this.#isClosing) return
    this.#inputClaim.give(frame.length + 4)
    const length = Buffer.alloc(4)
    length.writeUInt32BE(reply.length)
    this.#socket.write(Buffer.concat([length, reply]))
  }

  /** Finds a request's handler. An unknown API or version throws and disconnects: only ApiVersions has an error response for that. */
  #apiOf({ key, version }: FrameHead): KafkaApi {
    const api = this.#parts.apis.get(key)
    if (api === undefined) throw new MalformedBytesError(`The API with key ${key} is not supported.`)
    if (api.name === 'ApiVersions' || includesVersion(LAYOUTS[api.name].versions, version)) return api
    throw new MalformedBytesError(`Version ${version} of ${api.name} is not supported.`)
  }

  #newerApiVersions(head: FrameHead): Uint8Array[] {
    const apiKeys = apiKeysOf([...this.#parts.apis.values()])
    const response = { errorCode: KAFKA_ERROR.UNSUPPORTED_VERSION, apiKeys }
    return MessageCodec.of('ApiVersions', 'response', 0).write(head, response)
  }

  #mayStart(isPipelined: boolean): boolean {
    const running = this.#running
    if (this.#socket.writableNeedDrain) return false
    if (running.length === 0) return true
    const hasCapacity = running.length < RUNNING_MAX && this.#runningBytes < RUNNING_BYTES_MAX
    return isPipelined && running[0]!.isPipelined && hasCapacity
  }

  /** Returns a promise to wait for if the caller is over a rate limit. As in Kafka, it is delayed instead of getting an error. */
  #throttle(api: KafkaApi): Promise<unknown> | undefined {
    if (this.#throttleMs(api) === 0) return undefined
    const { meter } = this.#caller
    const isWanted = (): boolean => !this.#isClosing
    return Promise.all([
      meter.payOff('requestsPerSecond', isWanted),
      api.rate && meter.payOff(api.rate, isWanted),
    ])
  }

  #throttleMs({ rate }: KafkaApi): number {
    const { meter } = this.#caller
    return Math.max(meter.waitMs('requestsPerSecond'), rate === undefined ? 0 : meter.waitMs(rate))
  }

  #turn(cost: number): Promise<void> | undefined {
    return this.#parts.service.requestTurns.enter(cost, this.#caller.account.turn)
  }

  async #respond(
    api: KafkaApi,
    request: Parameters<KafkaApi['handle']>[0],
    call: RunningCall,
    refusal: unknown,
  ) {
    let response: Awaited<ReturnType<KafkaApi['handle']>>
    try {
      if (refusal !== undefined && api.isPublic !== true) throw await chargeFailure(this.#caller, refusal)
      if (CHANGES.has(api.name)) await this.#caller.rejectIfAbandoned()
      response = await (REPORTS.has(api.name) ? this.#report(api, request, call) : api.handle(request, call))
    } catch (error) {
      response = api.reject(request, call.failure(error), call)
    }
    const throttleTimeMs = Math.min(this.#throttleMs(api), this.#parts.options.idleMs)
    return response && throttleTimeMs > 0 ? { ...response, throttleTimeMs } : response
  }

  #report(api: KafkaApi, request: Parameters<KafkaApi['handle']>[0], call: RunningCall) {
    return this.#parts.reports.run(this.#caller.account.turn, call.signal, async () => {
      await this.#turn(REQUESTS_PER_ITERATION / 2)
      return api.handle(request, call)
    })
  }

  #finish(finished: Running, response: readonly Uint8Array[]): void {
    const socket = this.#socket
    finished.response = response
    finished.claim.release()
    socket.cork()
    while (this.#running[0]?.response !== undefined) {
      const running = this.#running.shift()!
      this.#runningBytes -= running.byteCount
      for (const chunk of socket.writable ? running.response! : []) {
        socket.write(chunk)
        this.#caller.account.wrote(chunk)
      }
    }
    socket.uncork()
    this.#proceed()
  }

  /** Resolves at the next event that may unblock this connection: a finished request, new data, a drain or a close. */
  #change(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve))
  }

  #fail(error: unknown): void {
    if (error instanceof MalformedBytesError) this.#parts.onViolation(this.#caller.address, error.message)
    else this.#parts.options.log.error({ error }, 'A Kafka connection failed')
    this.close()
  }

  /** On EOF, ends long polls but still serves buffered requests: a client with acks=0 may leave right after its last Produce. */
  #onEnd(): void {
    this.#unwanted.abort(new ClientGone('The client has closed its connection.'))
    this.#proceed()
  }

  #onIdle(): void {
    const { idleMs } = this.#parts.options
    const socket = this.#socket
    if (this.#identity.isKnown && socket.timeout !== idleMs) socket.setTimeout(idleMs)
    else if (this.#running.length > 0 && !socket.writableNeedDrain) socket.setTimeout(socket.timeout!)
    else this.close()
  }

  #onClose(): void {
    this.close()
    this.#identity.close()
    // Release the memory reserved for input, unless the `#serve` loop still holds a request. That loop then releases it when it exits.
    if (!this.#isServing) this.#inputClaim.release()
    this.#caller.account.close()
    for (const state of this.#states.values()) (state as { close?(): void }).close?.()
    this.#wake?.()
  }
}
