import type { Grant } from './grants.ts'
import type { Limits } from './principal.ts'
import type { JwtIdentity } from './statement.ts'

const ISSUERS_MAX = 20
export const RULES_MAX = 100
export const BLOCKED_MAX = 1_000
export const AUDIENCES_MAX = 20
/** The longest JWT accepted. Microsoft Entra ID lists up to 200 groups in one: 12 KiB as ids, and more as names. */
export const JWT_LENGTH_MAX = 24 * 1024
export const ISSUER_NAME = /^[A-Za-z0-9][\w.-]{0,63}$/
/** A valid subject: printable, because it goes into logs as part of a principal's id, and no longer than OpenID Connect allows. */
export const SUBJECT = /^[^\p{C}]{1,255}$/u
/** Accepted JWT algorithms. HMAC is left out, as a broker could then forge what it verifies. `Ed25519` is the newer name of `EdDSA`. */
export const ALGORITHMS = [
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
  'Ed25519',
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
] as const
/** The members of a JSON Web Key that a broker keeps. */
export const JWK_MEMBERS = ['kty', 'kid', 'alg', 'crv', 'x', 'y', 'n', 'e']
export const CERTIFICATE_CLAIMS = ['cn', 'uri', 'dns'] as const

export type Algorithm = (typeof ALGORITHMS)[number]
/** The members of a public JSON Web Key that verification needs. */
export type PublicJwk = Readonly<Record<string, string>>

/** Gives grants to the callers that have a claim. `rules.ts` evaluates it. */
export interface Rule {
  /** A name, or a JSON pointer if it begins with a slash. */
  readonly claim: string
  /** An exact value, or a prefix followed by `*`. Without it, any value matches. */
  readonly value?: string | undefined
  /** The grants that a matching caller gets. `{sub}` in a grant is replaced by the caller's subject. */
  readonly grants?: readonly Grant[] | undefined
  /** The claim's values are themselves grants. Each applies only if the grants listed here cover it. */
  readonly within?: readonly Grant[] | undefined
  /** These limits apply to each subject separately. */
  readonly limits?: Limits | undefined
}

interface Policy {
  readonly rules: readonly Rule[]
  /** Subjects whose credentials are rejected. */
  readonly blocked: readonly string[]
  /** Credentials that were issued earlier are rejected. */
  readonly issuedAfterMs?: number | undefined
}

/** Where the keys of an issuer come from: `jwks`, `jwksUrl`, or without both the discovery document of `issuer`. */
export interface KeySource {
  /** The `iss` claim of its JWTs. */
  readonly issuer: string
  readonly jwks?: { readonly keys: readonly PublicJwk[] } | undefined
  readonly jwksUrl?: string | undefined
  /** CA certificates in PEM format. They replace the system's certificate authorities for this issuer. */
  readonly ca?: string | undefined
}

/** How the console gets a JWT from the issuer: the authorization code flow with PKCE. All of this is public. */
export interface ProviderLogin {
  readonly clientId: string
  readonly scope?: string | undefined
  /** Added to the authorization request. */
  readonly parameters?: Readonly<Record<string, string>> | undefined
  readonly useIdToken?: boolean | undefined
  /** The provider's OAuth endpoints. If the administrator omits one, OpenID discovery fills it in before the issuer is stored. */
  readonly authorizationUrl?: string | undefined
  readonly tokenUrl?: string | undefined
}

export interface JwtIssuerSpec extends Policy, KeySource {
  readonly kind: 'jwt'
  /** A JWT must name one of these audiences. */
  readonly audience: string | readonly string[]
  readonly audienceClaim?: string | undefined
  readonly subjectClaim?: string | undefined
  readonly login?: ProviderLogin | undefined
  readonly algorithms: readonly Algorithm[]
}

/** An external identity provider: a signer of JWTs, or the client CAs of the public port. */
export type IssuerSpec = JwtIssuerSpec | (Policy & { readonly kind: 'certificate' })

/** An issuer in the metadata. */
export type Issuer = IssuerSpec & {
  readonly name: string
  /** A digest of the spec. Unlike a counter, it does not repeat when the name is deleted and used again. */
  readonly version: string
}
export type JwtIssuer = Extract<Issuer, { kind: 'jwt' }>

/** The part of access control that needs I/O. `src/services/access/jwt` implements it. */
export interface Jwts {
  /** Returns a promise unless the JWT is cached. Errors: 'unauthenticated', 'overloaded', 'issuer-unavailable'. */
  verify(text: string, address: string): JwtIdentity | Promise<JwtIdentity>
  /** Whether the issuer, with its current settings and keys, would still accept the JWT's signature, audience and subject. */
  isTrusted(identity: JwtIdentity, issuer: JwtIssuer): boolean
}

/** The state of an issuer's keys at one broker. */
export interface KeyStatus {
  /** The number of keys that the broker can use. */
  readonly count: number
  readonly fetchedAtMs?: number | undefined
  /** Why the last fetch failed. */
  readonly problem?: string | undefined
}

/** Rejects an issuer beyond the limit, or one that accepts the same credentials as another: each must select exactly one issuer. */
export function issuerConflict(issuer: IssuerSpec, others: readonly (IssuerSpec & Pick<Issuer, 'name'>)[]) {
  const accepted = (each: IssuerSpec) =>
    each.kind === 'jwt' ? `the JWTs of ${each.issuer}` : 'client certificates'
  const twin = others.find((other) => accepted(other) === accepted(issuer))
  if (twin !== undefined)
    return {
      code: 'invalid-config' as const,
      detail: `The issuer '${twin.name}' already accepts ${accepted(twin)}.`,
      hint: 'Add your rules to that issuer.',
    }
  if (others.length < ISSUERS_MAX) return undefined
  return {
    code: 'invalid-config' as const,
    detail: `The cluster already has ${ISSUERS_MAX} issuers.`,
    hint: 'Remove one that is no longer used.',
  }
}
