import { SynodError } from '../../../../base/errors.ts'
import type { Claim } from '../../../../base/pools/pool.ts'
import type { Timer } from '../../../../base/time/clock.ts'
import type { PresentedCredentials } from '../../../../services/access/authenticator.ts'
import { ANONYMOUS, isUnauthenticated, type Principal } from '../../../../services/access/principal.ts'
import { auditSecretUse } from '../../../service/audit.ts'
import { CLOSE_CODE, closeCodeOf } from '../socket/close-code.ts'
import { AUTH_BYTES_MAX, type ClientFrameOf } from './session-frames.ts'
import type { SessionControl, SessionLink } from './session-link.ts'

const AUTH_MS_MAX = 5_000
const AUTH_HINT =
  'Send {"type":"auth","id":"1","token":"…"} first, or open the session with an Authorization header.'

/** The credentials of one session, from the handshake through each `auth` frame to their expiry or revocation. */
export class SessionAccess {
  readonly #link: SessionLink
  readonly #session: SessionControl
  readonly #origin: PresentedCredentials
  #isEnded = false
  /** This session's reservation in the pool that limits the number of unauthenticated sessions. */
  #waiting: Claim | undefined
  #deadline: Timer | undefined
  #unwatch: (() => void) | undefined
  #closeStream: (() => void) | undefined

  constructor(link: SessionLink, session: SessionControl, origin: PresentedCredentials) {
    this.#link = link
    this.#session = session
    this.#origin = origin
  }

  get isAdmitted(): boolean {
    return this.#unwatch !== undefined
  }

  start(): void {
    if (isUnauthenticated(this.#link.caller.principal)) return this.#awaitAuth()
    try {
      this.#admit()
    } catch (error) {
      this.#lose(error)
    }
  }

  /** Stops watching the credentials, and releases the session's timer and reservations. Call it when the socket has closed. */
  end(): void {
    this.#isEnded = true
    this.#deadline?.cancel()
    this.#waiting?.release()
    this.#unwatch?.()
    this.#closeStream?.()
  }

  /** Ends a session whose first frame is not `auth`. */
  rejectFirstFrame(id: string | undefined): void {
    this.#lose(this.#unauthenticated('The session needs credentials, but has none.'), id)
  }

  rejectOversized(): void {
    const detail = `A session may send only ${AUTH_BYTES_MAX} bytes before it has authenticated.`
    this.#lose(this.#unauthenticated(detail))
  }

  /** Handles an `auth` frame. Later frames are held until it is checked, so a client need not wait for the `authenticated` reply. */
  authenticate({ id, token }: ClientFrameOf<'auth'>): void {
    const { caller, connection } = this.#link
    this.#deadline?.cancel()
    const wasAnonymous = caller.principal.id === ANONYMOUS
    const accept = (principal: Principal): void => this.#accept(principal, id)
    // Wrong credentials close an anonymous session. If the session was already authenticated, its old credentials remain in force.
    const reject = (error: unknown): void => {
      if (wasAnonymous) return this.#lose(error, id)
      this.#link.auditError(error, 'frame:auth')
      this.#link.sendError(error, { id })
    }
    try {
      const found = caller.ports.access.identify({ ...this.#origin, authorization: `Bearer ${token}` })
      if (found instanceof Promise) connection.holdMessages(found.then(accept).catch(reject))
      else accept(found)
    } catch (error) {
      reject(error)
    }
  }

  #awaitAuth(): void {
    const { connection, caller } = this.#link
    this.#waiting = connection.account.claim('waitingSessions')
    connection.account.grow(this.#waiting, 1)
    connection.limitInput(AUTH_BYTES_MAX, () => this.rejectOversized())
    // Close the session if `auth` does not arrive in time. The close code allows a reconnect, because the network may be to blame.
    this.#deadline = caller.options.timers.later(() => {
      const detail = `The session sent no credentials within ${AUTH_MS_MAX / 1_000} s.`
      this.#session.lockOut(this.#unauthenticated(detail), CLOSE_CODE.EXPIRED)
    }, AUTH_MS_MAX)
  }

  #accept(identified: Principal, id: string): void {
    const { caller, connection } = this.#link
    if (this.#isEnded || !connection.isOpen) return
    caller.renew(identified)
    if (this.isAdmitted) {
      this.#countStream()
      auditSecretUse(caller, { operationId: 'frame:auth', path: caller.path })
    } else this.#admit()
    const { id: principal, expiresAtMs } = caller.principal
    const expiresInMs = expiresAtMs === undefined ? undefined : Math.max(0, expiresAtMs - caller.wallMs())
    this.#link.send({ type: 'authenticated', id, principal, expiresInMs })
  }

  /** Starts the session for an identified caller, and sends `welcome`. Throws if it has too many streams or its credentials are invalid. */
  #admit(): void {
    const { caller, connection } = this.#link
    this.#countStream()
    this.#unwatch = caller.watch(
      { rule: 'known' },
      { end: (error) => this.#lose(error), expiring: (inMs) => this.#link.send({ type: 'expiring', inMs }) },
    )
    this.#waiting?.release()
    connection.unlimitInput()
    auditSecretUse(caller)
    this.#session.welcome()
  }

  /** Counts the session against its current principal's `streams` limit, instead of the previous one's. Errors: 'rate-limited'. */
  #countStream(): void {
    const closeStream = this.#link.caller.meter.openStream()
    this.#closeStream?.()
    this.#closeStream = closeStream
  }

  #lose(error: unknown, id?: string): void {
    this.#session.lockOut(error, closeCodeOf(this.#link.caller.service.isolation.qualify(error)), id)
  }

  #unauthenticated(detail: string): SynodError {
    const hint = this.#link.caller.principal.whyClosed ?? AUTH_HINT
    return new SynodError('unauthenticated', detail, { hint })
  }
}
