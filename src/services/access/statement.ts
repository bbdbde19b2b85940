import type { Grant } from './grants.ts'

export type Claims = Readonly<Record<string, unknown>>
export type Scalar = string | number | boolean

/** What a JWT or a client certificate says about its holder. */
export interface Statement {
  readonly subject: string
  /** All claims are kept, because a rule that is added later may ask for any. */
  readonly claims: Claims
  /** Replaces `claims` in a login cookie: the name of each claim that matched a rule, followed by its matching values. */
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
  /** The signing key and settings with which the JWT was verified, to check later whether the issuer would still accept it. */
  readonly proof: {
    readonly algorithm: string
    /** Digests of the issuer's `KeySource` and of the key. */
    readonly source: string
    readonly key: string
    /** When the issuer was last seen to publish the key. */
    readonly publishedAtMs: number
    /** Which of the issuer's configured audiences the JWT names. The next two fields are the issuer's settings at that time. */
    readonly audience: string
    readonly audienceClaim?: string | undefined
    readonly subjectClaim?: string | undefined
  }
  /** Set if this identity comes from a login cookie. `grants` is set in a token that a login created, and narrows its rights. */
  readonly isLogin?: true | undefined
  readonly grants?: readonly Grant[] | undefined
}
