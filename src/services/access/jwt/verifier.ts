import { hash } from 'node:crypto'
import { OrderedMap } from '../../../base/collections.ts'
import type { Issuer, JwtIssuer, Jwts, KeyStatus, PublicJwk } from '../issuers.ts'
import { UnknownCredentials } from '../principal.ts'
import type { Claims, JwtIdentity } from '../statement.ts'
import { SynodError } from '../../../base/errors.ts'
import { WorkQueue } from '../../../base/pools/work-queue.ts'
import { anonymousHolder } from '../../../base/pools/holder.ts'
import { isStillValid, readingOf, statementOf } from './claims.ts'
import { IssuerKeys, sourceOf, type IssuerKeysOptions } from './issuer-keys.ts'
import { fingerprintOf } from './public-keys.ts'
import {
  candidatesFor,
  quoted,
  readObject,
  readSigned,
  rejected,
  findSigningKey,
  type Signed,
} from './signature.ts'

/** The most concurrent signature checks. They run in Node's pool of four threads, which also syncs the journal. */
const VERIFYING_MAX = 2
const WAITING_MAX = 1_000
const CACHE_MAX = { count: 10_000, bytes: 16 * 1024 * 1024 }

export interface VerifierOptions extends IssuerKeysOptions {
  /** Returns the same array until an issuer changes. */
  readonly issuers: () => readonly Issuer[]
}

interface Known {
  readonly issuer: JwtIssuer
  readonly keys: IssuerKeys
}

/** Verifies JWTs against the issuers in the metadata, and caches the verified ones. */
export class JwtVerifier implements Jwts {
  readonly checks = new WorkQueue({
    name: 'credential-checks',
    unit: 'places for JWTs that wait to be verified',
    capacity: WAITING_MAX,
    runningMax: VERIFYING_MAX,
  })
  readonly #options: VerifierOptions
  #issuers: readonly Issuer[] = []
  /** The issuers by name. Each issuer has its own keys, so one can never sign for another. */
  #known = new Map<string, Known>()
  /** Verified identities by the SHA-256 of their JWT, oldest first. */
  readonly #cache = new OrderedMap<string, { readonly identity: JwtIdentity; readonly bytes: number }>()
  #cachedBytes = 0
  readonly #pending = new Map<string, Promise<JwtIdentity>>()
  #isStopped = false

  constructor(options: VerifierOptions) {
    this.#options = options
  }

  /** Starts and stops fetching keys to match the metadata. */
  followIssuers(): void {
    const issuers = this.#options.issuers()
    if (issuers === this.#issuers || this.#isStopped) return
    const before = this.#known
    this.#issuers = issuers
    this.#known = new Map()
    for (const issuer of issuers.filter((each) => each.kind === 'jwt')) {
      let keys = before.get(issuer.name)?.keys
      if (keys?.source === sourceOf(issuer)) keys.update(issuer)
      else keys = new IssuerKeys(issuer, this.#options)
      this.#known.set(issuer.name, { issuer, keys })
    }
    for (const [name, { keys }] of before) if (this.#known.get(name)?.keys !== keys) keys.stop()
  }

  stop(): void {
    this.#isStopped = true
    for (const { keys } of this.#known.values()) keys.stop()
  }

  keyStatus(name: string): KeyStatus | undefined {
    return this.#find(name)?.keys.status
  }

  isTrusted({ proof }: JwtIdentity, issuer: JwtIssuer): boolean {
    const keys = this.#find(issuer.name)?.keys
    if (keys?.source !== proof.source || keys.isWithdrawn(proof.key, proof.publishedAtMs)) return false
    return issuer.algorithms.some((each) => each === proof.algorithm) && isStillValid(proof, issuer)
  }

  verify(text: string, address: string): JwtIdentity | Promise<JwtIdentity> {
    const digest = hash('sha256', text, 'base64url')
    const found = this.#cached(digest) ?? this.#pending.get(digest)
    if (found !== undefined) return found
    const signed = readSigned(text)
    const known = this.#choose(readObject(signed.payload), signed)
    const pending = this.#verify(signed, known, address)
      .then((identity) => this.#remember(digest, identity, text.length))
      .finally(() => this.#pending.delete(digest))
    this.#pending.set(digest, pending)
    return pending
  }

  #find(name: string): Known | undefined {
    this.followIssuers()
    return this.#known.get(name)
  }

  /** Finds the configured issuer that the JWT's `iss` names. That claim is not verified yet, so it is never used as an address. */
  #choose({ iss }: Claims, { algorithm }: Signed): Known {
    this.followIssuers()
    const known = [...this.#known.values()].find(({ issuer }) => issuer.issuer === iss)
    if (known === undefined)
      throw new UnknownCredentials(
        `The JWT is from an issuer that this cluster does not know: ${quoted(iss)}.`,
        'Its `iss` must equal the `issuer` of an entry, including any slash at the end. See: synod issuer list',
      )
    if (known.issuer.algorithms.includes(algorithm)) return known
    throw rejected(`has the algorithm '${algorithm}'`, 'The `algorithms` of its issuer do not include it.')
  }

  async #verify(signed: Signed, { issuer, keys }: Known, address: string): Promise<JwtIdentity> {
    let tried = keys.current
    let signer = await this.#findSigningKey(signed, tried, address)
    // If no key fits, the issuer may have a new one. Wait for a running fetch, and then start another, as the first may have missed it.
    for (const update of [() => keys.fetching, () => keys.refresh()]) {
      if (signer !== undefined) break
      await update()
      if (keys.current !== tried) signer = await this.#findSigningKey(signed, (tried = keys.current), address)
    }
    if (signer === undefined) throw unverified(signed, keys)
    // Parse the claims again instead of keeping them while queued: parsed, forged claims can take twenty times their size in memory.
    const claims = readObject(signed.payload)
    const nowMs = this.#options.wallMs()
    const publishedAtMs = keys.status.fetchedAtMs ?? nowMs
    const proof = {
      algorithm: signed.algorithm,
      source: keys.source,
      key: fingerprintOf(signer),
      publishedAtMs,
      ...readingOf(claims, issuer),
    }
    // Check the signing key again: the issuer may have withdrawn it while the JWT was queued for verification.
    if (!keys.has(proof.key)) throw unverified(signed, keys)
    return { kind: 'jwt', issuerName: issuer.name, ...statementOf(claims, issuer, nowMs), proof }
  }

  async #findSigningKey(
    signed: Signed,
    keys: readonly PublicJwk[],
    address: string,
  ): Promise<PublicJwk | undefined> {
    if (candidatesFor(signed, keys).length === 0) return undefined
    return this.checks.run(anonymousHolder(address), () => findSigningKey(signed, keys))
  }

  /** The cache only saves the verification of the signature. `Authenticator.resolve` checks expiry and rules. */
  #cached(digest: string): JwtIdentity | undefined {
    const identity = this.#cache.get(digest)?.identity
    if (identity === undefined) return undefined
    const known = this.#find(identity.issuerName)
    if (known?.keys.has(identity.proof.key) && this.isTrusted(identity, known.issuer)) return identity
    this.#forget(digest)
    return undefined
  }

  #remember(digest: string, identity: JwtIdentity, bytes: number): JwtIdentity {
    this.#cache.set(digest, { identity, bytes })
    this.#cachedBytes += bytes
    while (this.#cache.size > CACHE_MAX.count || this.#cachedBytes > CACHE_MAX.bytes)
      this.#forget(this.#cache.oldestKey()!)
    return identity
  }

  #forget(digest: string): void {
    this.#cachedBytes -= this.#cache.get(digest)!.bytes
    this.#cache.delete(digest)
  }
}

/** The error for a JWT that no key verifies. It omits why a fetch of keys failed, because that names internal addresses. */
function unverified(signed: Signed, keys: IssuerKeys): SynodError {
  if (candidatesFor(signed, keys.current).length > 0)
    return rejected(
      'has a wrong signature',
      'Get a new JWT for this cluster’s audience, and send it unchanged.',
    )
  if (keys.status.problem !== undefined)
    return new SynodError('issuer-unavailable', 'This broker cannot fetch the keys of the JWT’s issuer.', {
      retryAfterMs: 30_000,
    })
  return rejected(
    `is signed with a key that its issuer does not publish: ${quoted(signed.keyId)}`,
    'Get a new JWT. If the issuer has just added this key, retry in 30 seconds.',
  )
}
