import type { PresentedCredentials } from '../../services/access/authenticator.ts'
import type { Rate } from '../../services/access/limits/usage.ts'
import type { AuditSubject } from '../service/audit.ts'
import type { Caller } from '../service/caller.ts'
import type { KafkaOptions } from './options.ts'
import type { ErrorScope, KafkaFailure } from './wire/errors.ts'
import type { ApiName, Request, Response } from './wire/messages.ts'

export type SaslSecret = Pick<PresentedCredentials, 'authorization' | 'scram'>

/** A handler's interface to its connection. */
export interface KafkaClient {
  /** Per-connection state: returns this connection's instance of `kind`, created on first use. Its `close`, if any, runs on disconnect. */
  state<State extends object>(kind: new () => State): State
  /** Ends the connection at once, without further responses. */
  close(): void
  /** Ends the connection after the current response. */
  closeAfterResponse(): void
  /** Identifies the caller by a key, a token or a JWT. A caller that has credentials can only renew them. */
  authenticate(secret: SaslSecret): Promise<void>
  /** Passes the next frame to `answer`, and sends its reply, both without Kafka headers. SASL needs this after SaslHandshake version 0. */
  answerNextFrame(answer: (frame: Buffer) => Promise<Buffer>): void
}

/** The context that a handler gets for one Kafka request. */
export interface KafkaCall {
  /** The client's identity, rights and limits, shared by all requests of the connection. Its `operationId` names the current API. */
  readonly caller: Caller
  readonly connection: KafkaClient
  readonly options: KafkaOptions
  readonly version: number
  readonly clientId: string
  /** The size of the request. */
  readonly byteCount: number
  /** Aborts on disconnect or shutdown, to end long polls; writes ignore it. It outlives the request, so remove any listeners. */
  readonly signal: AbortSignal
  /** Converts an error to Kafka's code and message, and audits it. `scope` defaults to this API's, and `subject` to this request. */
  failure(
    error: unknown,
    more?: { readonly scope?: ErrorScope; readonly subject?: AuditSubject },
  ): KafkaFailure
}

export interface KafkaHandler<Name extends ApiName> {
  readonly scope: ErrorScope
  /** The API is served even before the caller has any rights. */
  readonly isPublic?: boolean
  /** If true, consecutive requests of this API run concurrently on a connection. `handle` is still called in request order. */
  readonly isPipelined?: boolean
  /** The rate limit that delays this API's requests while the caller exceeds it. The handler must charge its own bytes to it. */
  readonly rate?: Rate
  /** Handles a request, and must authorize the caller. If it returns undefined, no response is sent. */
  handle(
    request: Request<Name>,
    call: KafkaCall,
  ): Response<Name> | undefined | Promise<Response<Name> | undefined>
  /** Builds the error response if `handle` throws, or the caller has no rights at all. It must not reveal any protected data. */
  reject(request: Request<Name>, failure: KafkaFailure, call: KafkaCall): Response<Name> | undefined
}

export interface KafkaApi extends KafkaHandler<ApiName> {
  readonly name: ApiName
}

/** Defines the handler of all versions of an API. List it in apis.ts. */
export function kafkaApi<Name extends ApiName>(name: Name, handler: KafkaHandler<Name>): KafkaApi {
  return { name, ...handler } as unknown as KafkaApi
}
