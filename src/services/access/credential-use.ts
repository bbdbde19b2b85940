import { SynodError } from '../../base/errors.ts'
import type { Timer, Timers } from '../../base/time/clock.ts'
import type { PresentedCredentials } from './authenticator.ts'
import { KEY_PREFIX } from './keys.ts'
import { UnknownCredentials, type Principal } from './principal.ts'
import { TOKEN_PREFIX } from './tokens.ts'

/** The precision of `lastUsedAtMs`. */
const CLOCK_MS = 1_000

/** Counts this broker's authentications, and remembers when each key was last used. It runs for every request. */
export class CredentialUse {
  readonly #clock: Timers
  readonly #wallMs: () => number
  readonly #counts = new Map<string, { accepted: number; rejected: number; expired: number }>()
  readonly #lastUsedAtMs = new Map<string, number>()
  /** While this timer runs, `#nowMs` is recent enough. That saves reading the clock for each request. */
  #timer: Timer | undefined
  #nowMs = 0
  #isStopped = false

  constructor(clock: Timers, wallMs: () => number) {
    this.#clock = clock
    this.#wallMs = wallMs
  }

  /** Callers without credentials are not counted. A token counts as a use of its key. */
  accepted(principal: Principal): Principal {
    const { identity } = principal
    if (identity.kind === 'anonymous') return principal
    this.#countsOf(identity.kind).accepted++
    if ('keyId' in identity) this.used(identity.keyId)
    return principal
  }

  /** Counts a failed authentication if the credential was expired or invalid. Other errors, such as overload, are not counted. */
  rejected(caller: PresentedCredentials, error: unknown): void {
    if (!(error instanceof SynodError)) return
    if (error.code === 'token-expired') this.#countsOf(kindOf(caller)).expired++
    else if (error.code === 'unauthenticated' || error.cause instanceof UnknownCredentials)
      this.#countsOf(kindOf(caller)).rejected++
  }

  used(keyId: string): void {
    if (this.#timer === undefined && !this.#isStopped) {
      this.#nowMs = Math.floor(this.#wallMs())
      this.#timer = this.#clock.later(() => (this.#timer = undefined), CLOCK_MS)
    }
    this.#lastUsedAtMs.set(keyId, this.#nowMs)
  }

  lastUsedAtMs(keyId: string): number | undefined {
    return this.#lastUsedAtMs.get(keyId)
  }

  /** Forgets revoked keys. */
  retain(exists: (keyId: string) => boolean): void {
    for (const keyId of this.#lastUsedAtMs.keys()) if (!exists(keyId)) this.#lastUsedAtMs.delete(keyId)
  }

  counts(): [labels: [kind: string, outcome: string], count: number][] {
    return [...this.#counts].flatMap(([kind, counts]) =>
      Object.entries(counts).map(([outcome, count]): [[string, string], number] => [[kind, outcome], count]),
    )
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  #countsOf(kind: string) {
    let counts = this.#counts.get(kind)
    if (counts === undefined) this.#counts.set(kind, (counts = { accepted: 0, rejected: 0, expired: 0 }))
    return counts
  }
}

/** Guesses the kind of a rejected credential from its form. */
function kindOf({ authorization, scram, ticket, login }: PresentedCredentials): string {
  if (scram !== undefined) return 'key'
  if (authorization === undefined && ticket !== undefined) return 'ticket'
  const credential = authorization ?? login ?? ''
  if (credential.includes(KEY_PREFIX)) return 'key'
  if (credential.includes(TOKEN_PREFIX)) return 'token'
  return credential.includes('eyJ') ? 'jwt' : 'other'
}
