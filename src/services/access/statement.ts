import type { Grant } from './grants.ts'

export type Claims = Readonly<Record<string, unknown>>
export type Scalar = string | number | boolean

/** What a JWT or a client certificate says about its holder. */
export interface Statement {
  readonly subject: string
  /** All claims are kept, because a rule that is added later may ask for any. */
  readonly claims: Claims
  /** A login has these instead of claims: the `claim` of each rule that matched, followed by the values that did. */
  readonly matched?: readonly (readonly [claim: string, ...values: Scalar[]])[] | undefined
  readonly issuedAtMs?: number | undefined
  readonly expiresAtMs: number
}

export interface CertificateIdentity extends Statement {
  readonly kind: 'certificate'
  readonly issuerName: string
}

export interface JwtIdentity extends Statement {
  readonly kind: 'jwt'
  readonly issuerName: string
  /** How the JWT was verified, so that a broker can tell later whether that still counts. */
  readonly proof: {
    readonly algorithm: string
    /** Digests of the issuer's `KeySource` and of the key. */
    readonly source: string
    readonly key: string
    /** When the issuer was last seen to publish the key. */
    readonly publishedAtMs: number
    /** The audience of the issuer that the JWT names, and the issuer's settings by which it was read. */
    readonly audience: string
    readonly audienceClaim?: string | undefined
    readonly subjectClaim?: string | undefined
  }
  /** Only in tokens that the cluster has signed for a login. `grants` narrows those of the rules. */
  readonly isLogin?: true | undefined
  readonly grants?: readonly Grant[] | undefined
}
