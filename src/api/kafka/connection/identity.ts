import type { Socket } from 'node:net'
import { hasCode } from '../../../base/errors.ts'
import { isLocalConnection } from '../../../base/listener/raw-socket.ts'
import type { PresentedCredentials } from '../../../services/access/authenticator.ts'
import { ANONYMOUS, isStranger } from '../../../services/access/principal.ts'
import type { Caller } from '../../service/caller.ts'
import { certificateOf } from '../../service/client-certificate.ts'
import { admit } from '../../service/gate.ts'
import type { SaslSecret } from '../handler.ts'

const KNOWN = { rule: 'known' } as const

/** The identity of a connection's caller. It is the client's certificate or anonymous, until SASL names another. */
export class ConnectionIdentity {
  readonly #caller: Caller
  readonly #socket: Socket
  readonly #onEnded: (error: unknown) => void
  #stopWatching: (() => void) | undefined
  #isClosed = false

  /** `onEnded`: the credentials were revoked or have expired. */
  constructor(caller: Caller, socket: Socket, onEnded: (error: unknown) => void) {
    this.#caller = caller
    this.#socket = socket
    this.#onEnded = onEnded
  }

  /** The caller has credentials, or anonymous callers have a grant. */
  get isKnown(): boolean {
    return this.#stopWatching !== undefined
  }

  /** Identifies a caller that has sent no secret. Resolves with the reason if it has no rights. */
  async identify(): Promise<unknown> {
    try {
      await this.#admit(this.#credentials({ authorization: undefined }))
      return undefined
    } catch (error) {
      return error
    }
  }

  async authenticate(secret: SaslSecret): Promise<void> {
    const { principal, ports } = this.#caller
    const credentials = this.#credentials(secret)
    // As over HTTP, a secret takes precedence over a certificate.
    const hasSecret = this.isKnown && principal.id !== ANONYMOUS && principal.identity.kind !== 'certificate'
    if (hasSecret) this.#caller.renew(await ports.access.identify(credentials))
    else await this.#admit(credentials)
  }

  close(): void {
    this.#isClosed = true
    this.#stopWatching?.()
  }

  async #admit(credentials: PresentedCredentials): Promise<void> {
    const caller = this.#caller
    try {
      await admit(caller, credentials, { need: KNOWN, limit: undefined, audit: 'secret-use' })
    } catch (error) {
      // The credentials are valid. The connection throttles a rate-limited caller instead of rejecting it.
      if (!hasCode(error, 'rate-limited')) throw error
    } finally {
      // `admit` may fail after the caller has changed, and each known caller must be watched.
      this.#stopWatching?.()
      this.#stopWatching = undefined
      if (!this.#isClosed && !isStranger(caller.principal))
        this.#stopWatching = caller.watch(KNOWN, { end: this.#onEnded })
    }
  }

  #credentials(secret: SaslSecret): PresentedCredentials {
    const socket = this.#socket
    return {
      ...secret,
      address: this.#caller.address,
      isRelayed: false,
      isPrivate: 'encrypted' in socket || isLocalConnection(socket),
      certificate: certificateOf(socket),
    }
  }
}
