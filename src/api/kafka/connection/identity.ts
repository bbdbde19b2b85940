import type { Socket } from 'node:net'
import { hasCode } from '../../../base/errors.ts'
import { isLocalConnection } from '../../../base/listener/raw-socket.ts'
import type { PresentedCredentials } from '../../../services/access/authenticator.ts'
import { ANONYMOUS, isUnauthenticated } from '../../../services/access/principal.ts'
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

  /** `onEnded` is called when the connection's credentials are revoked or expire. */
  constructor(caller: Caller, socket: Socket, onEnded: (error: unknown) => void) {
    this.#caller = caller
    this.#socket = socket
    this.#onEnded = onEnded
  }

  /** Whether the caller may make requests: it has valid credentials, or anonymous callers have at least one grant. */
  get isKnown(): boolean {
    return this.#stopWatching !== undefined
  }

  /** Identifies a caller without SASL, by its certificate or as anonymous. Resolves with the error if it has no rights. */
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
    // A SASL login replaces a certificate identity, as a secret does over HTTP. After an earlier login, it only renews the credentials.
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
      // Ignore a rate limit error: the credentials are valid, and the connection throttles such a caller instead of rejecting it.
      if (!hasCode(error, 'rate-limited')) throw error
    } finally {
      // Watch the credentials for expiry and revocation even if `admit` threw, because it may already have changed the principal.
      this.#stopWatching?.()
      this.#stopWatching = undefined
      if (!this.#isClosed && !isUnauthenticated(caller.principal))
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
