import type { Caller } from '../../../../services/access/authenticator.ts'
import { ANONYMOUS, isStranger, type Principal } from '../../../../services/access/principal.ts'
import { refusal } from '../../../../services/access/requirements.ts'
import { SynodError } from '../../../../base/errors.ts'
import type { Meter } from '../../../../services/access/limits/meter.ts'
import type { Claim } from '../../../../base/pools/pool.ts'
import type { Timer, Timers } from '../../../../base/time/clock.ts'
import type { GatewayContext } from '../../server/context.ts'
import { CLOSE_CODE, closeCodeOf } from '../socket/close-code.ts'
import type { WebSocketConnection } from '../socket/connection.ts'
import { AUTH_BYTES_MAX } from './access-frames.ts'
import type { ClientFrameOf, ServerFrame } from './session-frames.ts'

const AUTH_MS_MAX = 5_000
const AUTH_HINT =
  'Send {"type":"auth","id":"1","token":"…"} first, or open the session with an Authorization header.'

export interface SessionAccessOptions {
  readonly gateway: GatewayContext
  readonly connection: WebSocketConnection
  readonly timers: Timers
  /** It starts with the caller of the handshake. */
  readonly meter: Meter
  /** The facts of the connection, for the credentials of `auth` frames. */
  readonly caller: Caller
  readonly send: (frame: ServerFrame) => void
  readonly sendError: (error: unknown, about: { readonly id: string }) => void
  /** The session may begin. Called once. */
  readonly onAdmitted: () => void
  /** A running session has accepted new credentials. */
  readonly onRenewed: () => void
  /** The session's rights may have changed. */
  readonly onChanged: (principal: Principal) => void
  /** The session must end now. `id` names the frame that caused this. */
  readonly onLost: (error: unknown, code: number, id?: string) => void
}

/** The credentials of one session, from the handshake through each `auth` frame to their expiry or revocation. */
export class SessionAccess {
  readonly #options: SessionAccessOptions
  #principal: Principal
  #isAdmitted = false
  #isEnded = false
  /** Its place among the sessions that have not authenticated yet. */
  #waiting: Claim | undefined
  #deadline: Timer | undefined
  #unwatch: (() => void) | undefined

  constructor(options: SessionAccessOptions) {
    this.#options = options
    this.#principal = options.meter.principal
  }

  /** The broker updates it before it confirms a change of credentials. */
  get principal(): Principal {
    return this.#principal
  }

  get isAdmitted(): boolean {
    return this.#isAdmitted
  }

  start(): void {
    if (isStranger(this.#principal)) return this.#awaitAuth()
    try {
      this.#become(this.#principal)
    } catch (error) {
      this.#lose(error)
    }
  }

  /** Call it when the socket has closed. */
  end(): void {
    this.#isEnded = true
    this.#deadline?.cancel()
    this.#waiting?.release()
    this.#unwatch?.()
  }

  /** Ends a session whose first frame is not `auth`. */
  rejectFirstFrame(id: string | undefined): void {
    this.#lose(this.#unauthenticated('The session needs credentials, but has none.'), id)
  }

  rejectOversized(): void {
    const detail = `A session may send only ${AUTH_BYTES_MAX} bytes before it has authenticated.`
    this.#lose(this.#unauthenticated(detail))
  }

  /** Later frames wait for the outcome, so a client need not wait for `authenticated`. */
  authenticate({ id, token }: ClientFrameOf<'auth'>): void {
    const { gateway, connection, caller } = this.#options
    this.#deadline?.cancel()
    const accept = (principal: Principal): void => this.#accept(principal, id)
    const reject = (error: unknown): void => this.#reject(error, id)
    try {
      const found = gateway.ports.access.identify({ ...caller, authorization: `Bearer ${token}` })
      if (found instanceof Promise) connection.holdMessages(found.then(accept).catch(reject))
      else accept(found)
    } catch (error) {
      reject(error)
    }
  }

  #awaitAuth(): void {
    const { connection, timers, onLost } = this.#options
    this.#waiting = connection.account.claim('waitingSessions')
    connection.account.grow(this.#waiting, 1)
    connection.limitInput(AUTH_BYTES_MAX, () => this.rejectOversized())
    // The network may be to blame, so the close code lets the client try again.
    this.#deadline = timers.later(() => {
      const detail = `The session sent no credentials within ${AUTH_MS_MAX / 1_000} s.`
      onLost(this.#unauthenticated(detail), CLOSE_CODE.EXPIRED)
    }, AUTH_MS_MAX)
  }

  #accept(principal: Principal, id: string): void {
    const { connection, send } = this.#options
    if (this.#isEnded || !connection.isOpen) return
    const before = this.#principal
    if (before.id !== ANONYMOUS && (before.id !== principal.id || subjectOf(before) !== subjectOf(principal)))
      throw new SynodError('forbidden', `The session belongs to '${before.name}', and cannot change hands.`, {
        hint: 'Renew it with credentials of the same key and subject, or open another session.',
      })
    this.#become(principal)
    const { expiresAtMs } = this.#principal
    const expiresInMs = expiresAtMs === undefined ? undefined : Math.max(0, expiresAtMs - Date.now())
    send({ type: 'authenticated', id, principal: principal.id, expiresInMs })
  }

  /** After a failed renewal, the old credentials still count. Wrong ones never leave a session anonymous. */
  #reject(error: unknown, id: string): void {
    if (this.#principal.id === ANONYMOUS) this.#lose(error, id)
    else this.#options.sendError(error, { id })
  }

  /** Errors: those of `LongRequests.add`. They leave the session as it was. */
  #become(principal: Principal): void {
    const { gateway, connection, send, onChanged, onAdmitted, onRenewed } = this.#options
    const unwatch = gateway.longRequests.add(principal, {
      kind: 'stream',
      meter: this.#options.meter,
      check: (current) => {
        if (isStranger(current)) throw refusal(current, [])
        this.#principal = current
        onChanged(current)
      },
      end: (error) => this.#lose(error),
      expiring: (inMs) => send({ type: 'expiring', inMs }),
    })
    this.#unwatch?.()
    this.#unwatch = unwatch
    connection.account.identify(this.#options.meter.holder)
    if (this.#isAdmitted) return onRenewed()
    this.#isAdmitted = true
    this.#waiting?.release()
    connection.unlimitInput()
    onAdmitted()
  }

  #lose(error: unknown, id?: string): void {
    this.#options.onLost(error, closeCodeOf(error), id)
  }

  #unauthenticated(detail: string): SynodError {
    return new SynodError('unauthenticated', detail, { hint: this.#principal.whyClosed ?? AUTH_HINT })
  }
}

function subjectOf({ identity }: Principal): string | undefined {
  return 'subject' in identity ? identity.subject : undefined
}
