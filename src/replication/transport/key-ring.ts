import type { ClusterSecrets } from '../../base/cluster-secrets.ts'

/**
 * Brokers on loopback may run without a secret. The key is then public, so authentication detects only corrupted bytes
 * and brokers of other clusters.
 */
const PUBLIC_KEY = Buffer.from('synod: no secret, loopback only  ', 'latin1')

/** One key for each cluster secret. It follows a rotation, so open lanes change their keys without reconnecting. */
export class KeyRing {
  readonly #secrets: ClusterSecrets
  readonly #keyOf: (secret: Buffer) => Buffer
  #source: readonly Buffer[] | undefined
  #keys: readonly Buffer[] = []

  constructor(secrets: ClusterSecrets, keyOf = (secret: Buffer) => secret) {
    this.#secrets = secrets
    this.#keyOf = keyOf
  }

  get signing(): Buffer {
    return this.accepted[0]!
  }

  /** The keys that a peer may sign with, one per cluster secret. Never empty. */
  get accepted(): readonly Buffer[] {
    const source = this.#secrets.all()
    if (source !== this.#source) {
      this.#source = source
      this.#keys = (source.length > 0 ? source : [PUBLIC_KEY]).map(this.#keyOf)
    }
    return this.#keys
  }

  derive(keyOf: (key: Buffer) => Buffer): KeyRing {
    return new KeyRing({ all: () => this.accepted }, keyOf)
  }
}
