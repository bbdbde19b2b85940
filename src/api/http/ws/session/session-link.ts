import { auditError } from '../../../service/audit.ts'
import type { RequestContext } from '../../server/context.ts'
import { describeError, reportSafely } from '../../server/rejection.ts'
import type { WebSocketConnection } from '../socket/connection.ts'
import type { SessionCodec } from './codecs.ts'
import type { ServerFrame } from './session-frames.ts'

/** The frame that an error responds to, or the subscription that it ends. */
export interface ErrorSubject {
  readonly id?: string | undefined
  readonly sid?: string | undefined
}

/** A session's connection to its client. All parts of the session send through it. */
export class SessionLink {
  readonly caller: RequestContext
  readonly connection: WebSocketConnection
  readonly codec: SessionCodec

  constructor(caller: RequestContext, connection: WebSocketConnection, codec: SessionCodec) {
    this.caller = caller
    this.connection = connection
    this.codec = codec
  }

  send(frame: ServerFrame): void {
    if (this.connection.isOpen) this.connection.write([this.codec.frame(frame)])
  }

  /** Sends an `error` frame. `isIdempotent`: the failed produce had a producer id, so a retry is safe even if it was stored. */
  sendError(error: unknown, about: ErrorSubject, isIdempotent = false): void {
    this.#report(() => {
      const problem = { ...describeError(this.caller, error, isIdempotent) }
      this.send({ type: 'error', ...about, problem })
    })
  }

  auditError(error: unknown, operationId: string, path = this.caller.path): void {
    this.#report(() => auditError(this.caller, error, { operationId, path }))
  }

  #report(report: () => void): void {
    reportSafely(this.caller, () => this.connection.terminate(), report)
  }
}

/** The operations on a session that are available to its components. */
export interface SessionControl {
  /** Sends the `welcome` frame, which begins the session once the caller is identified. */
  welcome(): void
  sendHeartbeat(): void
  /** Sends the error, and closes the session. */
  fail(error: unknown, about: ErrorSubject, code: number): void
  /** Sends the error and closes a session that has no valid credentials. `id` identifies the frame that caused this, if any. */
  lockOut(error: unknown, code: number, id?: string): void
  /** Notifies the session that a running subscription, or a produce at a broker that is cut off, has failed. The error was already sent to the client. */
  workFailed(error: unknown): void
  close(code: number, reason: string): void
}
