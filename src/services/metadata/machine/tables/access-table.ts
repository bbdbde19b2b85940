import type { Credentials } from '../../../access/authenticator.ts'
import type { Issuer } from '../../../access/issuers.ts'
import type { Key } from '../../../access/keys.ts'
import { ANONYMOUS } from '../../../access/principal.ts'

/** The entry of callers without credentials, until an administrator alters it. */
const DEFAULT_ANONYMOUS: Key = {
  id: ANONYMOUS,
  name: ANONYMOUS,
  hash: '',
  grants: [],
  limits: { requestsPerSecond: 10, produceBytesPerSecond: 102_400, readBytesPerSecond: 102_400, streams: 10 },
  createdAtMs: 0,
  revision: 0,
}

/** The cluster's keys, indexed by id and by hash, and its issuers. */
export class AccessTable implements Credentials {
  readonly #keys = new Map<string, Key>()
  readonly #byHash = new Map<string, Key>()
  readonly #changedKeys = new Set<string>()
  #issuers: readonly Issuer[] = []
  readonly #changedIssuers = new Set<string>()

  get isEmpty(): boolean {
    return this.keyCount === 0 && this.#issuers.length === 0
  }

  /** Without the anonymous entry. */
  get keyCount(): number {
    return this.#byHash.size
  }

  key(id: string): Key | undefined {
    return this.#keys.get(id) ?? (id === ANONYMOUS ? DEFAULT_ANONYMOUS : undefined)
  }

  keyByHash(hash: string): Key | undefined {
    return this.#byHash.get(hash)
  }

  /** Sorted by id. Includes the anonymous entry only if it was altered. */
  keys(): readonly Key[] {
    return [...this.#keys.values()].sort((a, b) => (a.id < b.id ? -1 : 1))
  }

  putKey(key: Key): void {
    this.restoreKey(key)
    this.#changedKeys.add(key.id)
  }

  restoreKey(key: Key): void {
    this.#keys.set(key.id, key)
    if (key.id !== ANONYMOUS) this.#byHash.set(key.hash, key)
  }

  deleteKey({ id, hash }: Key): void {
    this.#keys.delete(id)
    this.#byHash.delete(hash)
    this.#changedKeys.add(id)
  }

  /** The keys that changed since the last call; undefined means revoked. */
  takeChangedKeys(): readonly (readonly [id: string, key: Key | undefined])[] {
    const changed = [...this.#changedKeys].map((id) => [id, this.#keys.get(id)] as const)
    this.#changedKeys.clear()
    return changed
  }

  /** Sorted by name. Each change replaces the array. */
  issuers(): readonly Issuer[] {
    return this.#issuers
  }

  issuer(name: string): Issuer | undefined {
    return this.#issuers.find((issuer) => issuer.name === name)
  }

  putIssuer(issuer: Issuer): void {
    this.deleteIssuer(issuer.name)
    this.restoreIssuer(issuer)
  }

  restoreIssuer(issuer: Issuer): void {
    this.#issuers = [...this.#issuers, issuer].sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  deleteIssuer(name: string): void {
    this.#issuers = this.#issuers.filter((issuer) => issuer.name !== name)
    this.#changedIssuers.add(name)
  }

  /** The issuers that changed since the last call; undefined means deleted. */
  takeChangedIssuers(): readonly (readonly [name: string, issuer: Issuer | undefined])[] {
    const changed = [...this.#changedIssuers].map((name) => [name, this.issuer(name)] as const)
    this.#changedIssuers.clear()
    return changed
  }
}
