import { hash } from 'node:crypto'
import type { JwtIssuer, KeySource, KeyStatus, PublicJwk } from '../issuers.ts'
import type { Logger } from '../../../base/observability/logger.ts'
import type { Timer, Timers } from '../../../base/time/clock.ts'
import { fetchKeys } from './fetch-keys.ts'
import { fingerprintOf } from './public-keys.ts'

const REFRESH_MS = 10 * 60_000
/** The pause after a failed fetch, and between two fetches that JWTs with unknown keys cause. */
const RETRY_MS = 30_000
/** How long the last keys stay valid while the issuer is down. */
const GRACE_MS = 24 * 3_600_000

export interface IssuerKeysOptions {
  readonly clock: Timers
  readonly wallMs: () => number
  readonly log: Pick<Logger, 'info' | 'warn'>
  /** The issuer has withdrawn a key, so callers that depend on it must be checked again. */
  readonly onWithdrawn: () => void
}

/** A digest of where an issuer's keys come from. It leaves out inline keys (`jwks`), so that adding one invalidates no JWT. */
export function sourceOf({ issuer, jwks, jwksUrl, ca }: KeySource): string {
  return hash('sha256', JSON.stringify([issuer, jwks !== undefined, jwksUrl, ca]), 'base64url')
}

/** The keys of one issuer at this broker. It fetches them in the background, so that requests rarely wait. */
export class IssuerKeys {
  readonly source: string
  readonly #options: IssuerKeysOptions
  #issuer: JwtIssuer
  #keys: readonly PublicJwk[] = []
  #fingerprints = new Set<string>()
  /** When the last successful fetch began. */
  #fetchedAtMs: number | undefined
  #problem: string | undefined
  #fetching: Promise<void> | undefined
  #askedAtMs = -Infinity
  #timer: Timer | undefined
  #isStopped = false

  constructor(issuer: JwtIssuer, options: IssuerKeysOptions) {
    this.source = sourceOf(issuer)
    this.#options = options
    this.#issuer = issuer
    if (issuer.jwks === undefined) void this.#fetch()
    else this.#replace(issuer.jwks.keys)
  }

  /** Takes new settings of the issuer. Its keys must still come from the same source. */
  update(issuer: JwtIssuer): void {
    this.#issuer = issuer
    if (issuer.jwks !== undefined) this.#replace(issuer.jwks.keys)
  }

  get current(): readonly PublicJwk[] {
    return this.#isUsable ? this.#keys : []
  }

  get status(): KeyStatus {
    return { count: this.current.length, fetchedAtMs: this.#fetchedAtMs, problem: this.#problem }
  }

  get fetching(): Promise<void> | undefined {
    return this.#fetching
  }

  has(fingerprint: string): boolean {
    return this.#isUsable && this.#fingerprints.has(fingerprint)
  }

  /**
   * Whether the issuer has withdrawn a signing key that some broker saw published at `publishedAtMs`. If this broker last fetched the keys
   * before that time, a missing key may simply be new, so it does not count as withdrawn.
   */
  isWithdrawn(fingerprint: string, publishedAtMs: number): boolean {
    if (this.#fingerprints.has(fingerprint)) return false
    return this.#issuer.jwks !== undefined || (this.#fetchedAtMs ?? -Infinity) >= publishedAtMs
  }

  /** Fetches the keys again after a JWT with an unknown key. This is rate-limited, because anyone can send such a JWT. */
  async refresh(): Promise<void> {
    const nowMs = this.#options.clock.nowMs()
    if (this.#issuer.jwks !== undefined) return
    if (this.#fetching !== undefined || nowMs - this.#askedAtMs < RETRY_MS) return this.#fetching
    this.#askedAtMs = nowMs
    return this.#fetch()
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  get #isUsable(): boolean {
    return this.#fetchedAtMs === undefined || this.#options.wallMs() - this.#fetchedAtMs < GRACE_MS
  }

  #fetch(): Promise<void> {
    this.#timer?.cancel()
    this.#fetching = this.#load().then(() => {
      this.#fetching = undefined
      const delayMs = this.#problem === undefined ? REFRESH_MS : RETRY_MS
      if (!this.#isStopped) this.#timer = this.#options.clock.later(() => void this.#fetch(), delayMs)
    })
    return this.#fetching
  }

  async #load(): Promise<void> {
    const { log, wallMs, onWithdrawn } = this.#options
    const issuer = this.#issuer.name
    const startedAtMs = wallMs()
    const fetched = await fetchKeys(this.#issuer).catch((error: unknown) => (error as Error).message)
    if (this.#isStopped) return
    if (typeof fetched === 'string') {
      if (this.#problem !== fetched)
        log.warn(
          { issuer, problem: fetched },
          'Cannot fetch the keys of an issuer. Known keys stay valid for 24 hours.',
        )
      this.#problem = fetched
      return
    }
    if (this.#problem !== undefined) log.info({ issuer }, 'Fetched the keys of an issuer again.')
    const before = [...this.#fingerprints]
    this.#problem = undefined
    this.#fetchedAtMs = startedAtMs
    this.#replace(fetched.keys)
    if (before.some((fingerprint) => !this.#fingerprints.has(fingerprint))) onWithdrawn()
  }

  #replace(keys: readonly PublicJwk[]): void {
    this.#keys = keys
    this.#fingerprints = new Set(keys.map(fingerprintOf))
  }
}
