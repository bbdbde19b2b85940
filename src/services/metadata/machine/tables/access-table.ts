import type { StoredState } from '../../../../replication/replica/row-machine.ts'
import type { Credentials } from '../../../access/authenticator.ts'
import type { Issuer } from '../../../access/issuers.ts'
import type { Key } from '../../../access/keys.ts'
import { ANONYMOUS } from '../../../access/principal.ts'
import { JsonTable } from './json-table.ts'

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

class KeyTable extends JsonTable<string, Key> {
  /** The keys by their hash, without the anonymous entry. */
  readonly byHash = new Map<string, Key>()

  /** Sorted by id. */
  all(): readonly Key[] {
    return [...this.entries.values()].sort((a, b) => (a.id < b.id ? -1 : 1))
  }

  protected override reindex(before: Key | undefined, after: Key | undefined): void {
    if (before !== undefined) this.byHash.delete(before.hash)
    if (after !== undefined && after.id !== ANONYMOUS) this.byHash.set(after.hash, after)
  }
}

class IssuerTable extends JsonTable<string, Issuer> {
  /** Sorted by name. */
  all: readonly Issuer[] = []

  protected override reindex(before: Issuer | undefined, after: Issuer | undefined): void {
    const others = this.all.filter((issuer) => issuer !== before)
    this.all = others.concat(after ?? []).sort((a, b) => (a.name < b.name ? -1 : 1))
  }
}

export class AccessTable implements Credentials {
  readonly keyTable: KeyTable
  readonly issuerTable: IssuerTable

  constructor(stored: StoredState) {
    this.keyTable = new KeyTable(stored, { tag: 6, keyOf: ({ id }) => id })
    this.issuerTable = new IssuerTable(stored, { tag: 7, keyOf: ({ name }) => name })
  }

  get isEmpty(): boolean {
    return this.keyTable.byHash.size === 0 && this.issuerTable.size === 0
  }

  key(id: string): Key | undefined {
    return this.keyTable.get(id) ?? (id === ANONYMOUS ? DEFAULT_ANONYMOUS : undefined)
  }

  keyByHash(hash: string): Key | undefined {
    return this.keyTable.byHash.get(hash)
  }

  /** Sorted by id. Includes the anonymous entry only if it was altered. */
  keys(): readonly Key[] {
    return this.keyTable.all()
  }

  /** Sorted by name. Each change replaces the array. */
  issuers(): readonly Issuer[] {
    return this.issuerTable.all
  }
}
