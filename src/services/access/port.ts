import type { BrokerId } from '../../base/ids.ts'
import type { PresentedCredentials } from './authenticator.ts'
import type { TokenSpec } from './derived-claims.ts'
import type { Issuer, IssuerSpec, KeyStatus } from './issuers.ts'
import type { Key, KeyChange, KeySpec } from './keys.ts'
import type { Owner, Owners } from './owner.ts'
import type { Author, Identity, Principal } from './principal.ts'
import type { SignedToken } from './tokens.ts'

/** The result of a change of credentials. It holds at every broker except those in `brokersBehind`. */
export interface Propagated<Value> {
  readonly value: Value
  /** The brokers that are down, or did not confirm the change in time. */
  readonly brokersBehind: readonly BrokerId[]
}

/** Called when rights may have changed. `hasNewSecrets`: the cluster secrets that sign tokens changed, so any token may be invalid. */
export type ChangeListener = (hasNewSecrets?: boolean) => Promise<void> | undefined

/**
 * Access control, as the gateway sees it. Besides the listed errors, each change can fail with 'forbidden',
 * 'unauthenticated', 'upgrade-unfinished', 'no-leader', 'no-quorum' or 'outcome-unknown'.
 */
export interface Access extends Owners {
  /**
   * Returns a promise only if it has to wait, which is never the case for a key at a running broker.
   * Errors: 'unauthenticated', 'token-expired', 'overloaded', 'issuer-unavailable', and 'no-leader' while the broker starts.
   */
  identify(caller: PresentedCredentials): Principal | Promise<Principal>
  /** The current rights of a caller that was identified earlier. Errors: 'unauthenticated', 'token-expired'. */
  resolve(identity: Identity): Principal
  /**
   * Calls `listener` whenever callers' rights may have changed, except by expiry. If the listener returns a promise, this broker reports
   * the change (such as a revocation) as applied only once that has settled. Returns a function that unsubscribes.
   */
  onChange(listener: ChangeListener): () => void
  /** Errors: 'forbidden', 'invalid-field', 'invalid-config', 'upgrade-unfinished'. */
  createToken(principal: Principal, spec: TokenSpec): SignedToken
  /** The token for a login cookie. Errors: 'forbidden', 'invalid-config'. */
  createLogin(principal: Principal): SignedToken
  /** Creates a single-use ticket for a URL. `origin` is the web origin that may use it. `identify` redeems it. */
  createTicket(principal: Principal, origin: string | undefined): string

  /** The owner of the transactions, schedules and webhooks that this caller creates. Errors: 'invalid-config'. */
  ownerOf(principal: Principal): Owner

  /** The number of partitions that count against the principal's limit `partitions`. */
  partitionsCreatedBy(principal: Principal): number

  /** The anonymous entry, then the keys sorted by id. */
  keys(): readonly Key[]
  key(id: string): Key | undefined
  /** Records that the key has an open connection, which counts as a use. */
  noteUse(id: string): void
  /** The latest use of the key or its tokens, at all brokers that respond, since they started. Never rejects. */
  lastUsedAtMs(id: string): Promise<number | undefined>
  /** `text` is the secret, which cannot be retrieved later. Errors: 'invalid-config'. */
  createApiKey(spec: KeySpec, by: Author): Promise<Propagated<Key> & { readonly text: string }>
  /** Errors: 'not-found', 'etag-mismatch', 'invalid-config'. */
  alterApiKey(
    id: string,
    change: KeyChange,
    ifRevision: number | undefined,
    by: Author,
  ): Promise<Propagated<Key>>
  /** Errors: 'not-found', 'etag-mismatch', 'invalid-config'. */
  revokeApiKey(id: string, ifRevision: number | undefined, by: Author): Promise<Propagated<Key>>
  /** Like `keys`, for a backup: it includes every change that was confirmed before the call. */
  currentKeys(): Promise<readonly Key[]>
  /** Adds the keys whose ids are unknown, all at once, and resolves with these ids. Errors: 'invalid-config'. */
  restoreApiKeys(keys: readonly Omit<Key, 'revision'>[], by: Author): Promise<Propagated<readonly string[]>>

  /** Sorted by name. */
  issuers(): readonly Issuer[]
  /** Undefined unless this is an issuer of JWTs. */
  keyStatus(issuerName: string): KeyStatus | undefined
  /** Checks the keys of an issuer, and resolves with the spec that `putIssuer` would store. Error: 'invalid-config'. */
  checkIssuer(name: string, spec: IssuerSpec): Promise<IssuerSpec>
  /** Errors: 'invalid-config', 'etag-mismatch'. */
  putIssuer(
    name: string,
    spec: IssuerSpec,
    ifVersion: string | undefined,
    by: Author,
    onlyCreates?: boolean,
  ): Promise<Propagated<Issuer> & { readonly isNew: boolean }>
  /** Errors: 'not-found', 'etag-mismatch'. */
  deleteIssuer(name: string, ifVersion: string | undefined, by: Author): Promise<Propagated<Issuer>>
}
