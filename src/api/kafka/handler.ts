import type { PresentedCredentials } from '../../services/access/authenticator.ts'
import type { Rate } from '../../services/access/limits/usage.ts'
import type { AuditSubject } from '../service/audit.ts'
import type { Caller } from '../service/caller.ts'
import type { KafkaOptions } from './options.ts'
import type { ErrorScope, KafkaFailure } from './wire/errors.ts'
import type { ApiName, Request, Response } from './wire/messages.ts'

/** Handling this many elements of a request or a response costs about as much as one request. */
export const ELEMENTS_PER_TURN = 64

export type SaslSecret = Pick<PresentedCredentials, 'authorization' | 'scram'>

/** A handler's interface to its connection. */
export interface KafkaClient {
  /** The connection's instance of a class, which is created on first use. Its `close`, if any, runs when the connection ends. */
  state<State extends object>(kind: new () => State): State
  /** Ends the connection at once, without further responses. */
  close(): void
  /** Ends the connection after the current response. */
  closeAfterResponse(): void
  /** Identifies the caller by a key, a token or a JWT. A caller that has credentials can only renew them. */
  authenticate(secret: SaslSecret): Promise<void>
  /** The next frame and its reply have no headers. */
  answerNextFrame(answer: (frame: Buffer) => Promise<Buffer>): void
}

/** One request. */
export interface KafkaCall {
  /** The same for all requests of the connection. Its `operationId` names the API. */
  readonly caller: Caller
  readonly connection: KafkaClient
  readonly options: KafkaOptions
  readonly version: number
  readonly clientId: string
  /** The size of the request. */
  readonly byteCount: number
  /** Ends waits when the client leaves or the broker shuts down. Writes ignore it. It outlives the request, so remove listeners. */
  readonly signal: AbortSignal
  /** Converts an error for the response, and records it in the audit log. The defaults are the API's scope and the request. */
  failure(
    error: unknown,
    more?: { readonly scope?: ErrorScope; readonly subject?: AuditSubject },
  ): KafkaFailure
}

export interface KafkaHandler<Name extends ApiName> {
  readonly scope: ErrorScope
  /** The API is served even before the caller has any rights. */
  readonly isPublic?: boolean
  /**
   * A request starts as soon as the previous one has started, if that one is pipelined too. `handle` is called in the order of the requests.
   */
  readonly isPipelined?: boolean
  /** The request waits while the caller is above this limit. The handler pays for its bytes. */
  readonly rate?: Rate
  /** Handles a request, and must authorize the caller. If it returns undefined, no response is sent. */
  handle(
    request: Request<Name>,
    call: KafkaCall,
  ): Response<Name> | undefined | Promise<Response<Name> | undefined>
  /** The response if `handle` throws, or the caller has no rights at all. It must reveal nothing. */
  reject(request: Request<Name>, failure: KafkaFailure, call: KafkaCall): Response<Name> | undefined
}

export interface KafkaApi extends KafkaHandler<ApiName> {
  readonly name: ApiName
}

/** Defines the handler of all versions of an API. List it in apis.ts. */
export function kafkaApi<Name extends ApiName>(name: Name, handler: KafkaHandler<Name>): KafkaApi {
  return { name, ...handler } as unknown as KafkaApi
}
