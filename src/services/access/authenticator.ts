import { sh } from '../../base/codec/shell-word.ts'
import { invalidField, SynodError } from '../../base/errors.ts'
import { loginClaims, tokenClaims, type TokenSpec } from './derived-claims.ts'
import { intersect, type Grant } from './grants.ts'
import type { Issuer, Jwts } from './issuers.ts'
import { hashKey, isWellFormedKey, KEY_PREFIX, type Key } from './keys.ts'
import type { Owner, OwnerRights } from './owner.ts'
import { ANONYMOUS, CLUSTER_SECRET, UnknownCredentials, type Identity, type Principal } from './principal.ts'
import { principalOf, rightsUnder } from './rules.ts'
import { isScramProven, type ScramProof } from './scram.ts'
import type { CertificateIdentity, JwtIdentity, Statement } from './statement.ts'
import { subjectShare } from './subjects.ts'
import {
  LOGIN_LENGTH_MAX,
  SECRET_TOKEN_MS_MAX,
  signerOf,
  signToken,
  TOKEN_LENGTH_MAX,
  TOKEN_PREFIX,
  verifyToken,
  type SignedToken,
  type TokenClaims,
} from './tokens.ts'

/** The credentials that a request presents. Only the needed members are read, so they can be getters. */
export interface PresentedCredentials {
  /** The Authorization header. */
  readonly authorization: string | undefined
  /** The end of a SCRAM exchange, instead of a header. */
  readonly scram?: ScramProof | undefined
  /** The client's IP address. Credential checks that have to queue count against this address's quota. */
  readonly address: string
  /** The ticket in the URL. `isFrom` says whether the request comes from the origin that it was made for. */
  readonly ticket?:
    | { readonly text: string; readonly isFrom: (origin: string | undefined) => boolean }
    | undefined
  /** The value of the login cookie. Undefined if the request has none, or may not use it. */
  readonly login?: string | undefined
  /** A proxy says that it relays the request for another machine. */
  readonly isRelayed: boolean
  /** The connection is encrypted, or comes from the broker's own machine. */
  readonly isPrivate: boolean
  /** The TLS client certificate, or a string that says why it is invalid. Unset for requests via a proxy or from another site's page. */
  readonly certificate?: Statement | string | undefined
}

/** The credentials in the metadata. */
export interface Credentials {
  /** No key and no issuer exists. Expired keys count, so a cluster never opens by itself. */
  readonly isEmpty: boolean
  /** Finds a key by its id. The id `anonymous` gives the entry for callers without credentials. */
  key(id: string): Key | undefined
  keyByHash(hash: string): Key | undefined
  /** Sorted by name. */
  issuers(): readonly Issuer[]
}

export interface AuthenticatorOptions {
  readonly credentials: () => Credentials
  /** While no key exists: 'local' opens the cluster to this machine, and 'all' to every caller. */
  readonly openTo: () => 'none' | 'local' | 'all'
  /** The cluster secrets. The first one signs new tokens, and a token signed with any of them is accepted. */
  readonly clusterSecrets: () => readonly Buffer[]
  readonly wallMs: () => number
  readonly jwts: Jwts
}

const BEARER = /^bearer +/i
/** Recognizes a JWT by its start: the `{` of its JSON header, in base64url. */
const JWT_START = /^e[w-z]/
const FIRST_KEY =
  'Create the first API key on a broker’s machine: synod api-key create ops --grant admin --config broker.yaml'
const WHY_CLOSED = {
  none: `The cluster is closed, because other machines can reach it. ${FIRST_KEY}`,
  local: `The cluster is open only to its own machine, but a proxy forwarded this request. ${FIRST_KEY}`,
}
const ADMIN: readonly Grant[] = ['admin']

/** Turns credentials into principals, from this broker's own metadata. */
export class Authenticator {
  readonly #options: AuthenticatorOptions
  /** Caches the principal of each key. A change replaces the `Key` object, so a cached principal is never stale. */
  readonly #keyPrincipals = new WeakMap<Key, Principal>()
  readonly #issuedPrincipals = new WeakMap<Statement, { issuer: Issuer; principal: Principal }>()

  constructor(options: AuthenticatorOptions) {
    this.#options = options
  }

  /** Invalid credentials never fall back to anonymous. Errors: 'unauthenticated', 'token-expired'. */
  identify(caller: PresentedCredentials): Principal | Promise<Principal> {
    const { authorization } = caller
    if (authorization === undefined)
      return (
        this.#ofScram(caller) ??
        this.#ofLogin(caller) ??
        this.#ofCertificate(caller) ??
        this.#anonymous(caller.isRelayed)
      )
    const credential = authorization.startsWith('Bearer s') ? authorization.slice(7) : bearerOf(authorization)
    if (credential.startsWith(KEY_PREFIX)) return this.#ofKey(this.#findKey(credential))
    if (credential.startsWith(TOKEN_PREFIX)) return this.resolve(this.#verify(credential, caller))
    const anonymous = this.#anonymous(caller.isRelayed)
    // A cluster that needs no credentials ignores unknown ones, because a proxy may pass on credentials that it has checked itself.
    if (anonymous.isOpen) return anonymous
    if (anonymous.whyClosed === undefined && JWT_START.test(credential)) {
      const verified = this.#options.jwts.verify(credential, caller.address)
      return verified instanceof Promise
        ? verified.then((each) => this.resolve(each))
        : this.resolve(verified)
    }
    throw new SynodError('unauthenticated', 'The credentials are not an API key, a token or a JWT.', {
      hint: anonymous.whyClosed,
    })
  }

  /** The principal of a verified identity, with its current rights. Errors: 'unauthenticated', 'token-expired'. */
  resolve(identity: Identity): Principal {
    if (identity.kind === 'anonymous') return this.#anonymous(identity.isRemote)
    if (identity.kind === 'key') return this.#ofKey(this.#existingKey(identity.keyId))
    if (identity.kind === 'certificate') return this.#ofIssued(identity)
    const { expiresAtMs } = identity
    if (expiresAtMs <= this.#options.wallMs())
      throw new SynodError('token-expired', `The token expired at ${new Date(expiresAtMs).toISOString()}.`)
    // An open connection or a ticket keeps its identity after the token was verified, so check that the cluster secret that signed the
    // token still exists. The code 'token-expired' makes clients get a new token.
    if (
      'signer' in identity &&
      !this.#options.clusterSecrets().some((each) => signerOf(each) === identity.signer)
    )
      throw new SynodError('token-expired', 'The cluster secret that signed the token was removed.')
    if (identity.kind === 'jwt') return this.#ofIssued(identity)
    if (identity.kind === 'cluster-secret')
      return { id: CLUSTER_SECRET, name: CLUSTER_SECRET, identity, grants: ADMIN, limits: {}, expiresAtMs }
    const stored = this.#existingKey(identity.keyId)
    const key = this.#ofKey(stored)
    return {
      ...key,
      ...(identity.subject !== undefined && subjectShare(stored, identity.subject, identity.limits)),
      name: identity.subject === undefined ? key.name : `${key.name}/${identity.subject}`,
      identity,
      grants: identity.grants === undefined ? key.grants : intersect(identity.grants, key.grants),
      expiresAtMs: Math.min(expiresAtMs, key.expiresAtMs ?? Infinity),
    }
  }

  /** The current rights of the caller that owns background work, such as a webhook. A string says why it has no rights at all. */
  rightsOf({ id, group, subject = '', matched, names = [], issuedAtMs }: Owner): OwnerRights | string {
    if (id === CLUSTER_SECRET) return { grants: ADMIN, limits: {} }
    if (id === ANONYMOUS) return this.#anonymous(false)
    const name = group.slice(group.indexOf(':') + 1)
    try {
      if (matched === undefined) {
        const key = this.#existingKey(name)
        return subject === '' ? this.#ofKey(key) : { ...this.#ofKey(key), ...subjectShare(key, subject) }
      }
      const issuer = this.#options
        .credentials()
        .issuers()
        .find((each) => each.name === name)
      if (issuer === undefined || !id.startsWith(`${issuer.kind}:`))
        return `The issuer '${name}' was removed.`
      return rightsUnder(issuer, { subject, claims: {}, matched, issuedAtMs, expiresAtMs: Infinity }, names)
    } catch (error) {
      if (error instanceof SynodError) return error.message
      throw error
    }
  }

  /** Errors: 'forbidden', 'invalid-config', 'invalid-field'. */
  createToken(principal: Principal, spec: TokenSpec): SignedToken {
    const signed = this.#sign(tokenClaims(principal, spec, this.#options.wallMs()))
    if (signed.token.length <= TOKEN_LENGTH_MAX) return signed
    throw invalidField(
      `These grants make a token longer than ${TOKEN_LENGTH_MAX} bytes.`,
      'Use fewer grants, for example one with a prefix: read:orders-*.',
    )
  }

  /** The token for a login cookie. Errors: 'forbidden', 'invalid-config'. */
  createLogin(principal: Principal): SignedToken {
    const signed = this.#sign(
      loginClaims(principal, this.#options.credentials().issuers(), this.#options.wallMs()),
    )
    if (signed.token.length <= LOGIN_LENGTH_MAX) return signed
    throw new SynodError(
      'invalid-config',
      'These credentials have too many grants or claims to fit into a cookie.',
      {
        hint: 'Log in with an API key, or use fewer grants, for example one with a prefix: read:orders-*.',
      },
    )
  }

  #sign(claims: TokenClaims): SignedToken {
    const [secret] = this.#options.clusterSecrets()
    if (secret !== undefined) return { token: signToken(secret, claims), expiresAtMs: claims.expiresAtMs }
    throw new SynodError('invalid-config', 'This broker has no cluster secret to sign tokens with.', {
      hint: 'Set clusterSecretFile on all brokers.',
    })
  }

  /** Authenticates a SCRAM proof, if there is one. The error does not reveal whether the key exists. */
  #ofScram({ scram }: PresentedCredentials): Principal | undefined {
    if (scram === undefined) return undefined
    const key = this.#options.credentials().key(scram.keyId)
    if (isScramProven(key?.scram, scram)) return this.#ofKey(key!)
    throw new UnknownCredentials(
      'The user name and the password do not belong to an API key of this cluster.',
      'The password is the API key, and the user name is its id: the 12 characters after synod_key_.',
    )
  }

  /** Authenticates a login cookie. A cluster without credentials ignores it, because all clusters on localhost share their cookies. */
  #ofLogin({ login }: PresentedCredentials): Principal | undefined {
    if (login === undefined || this.#options.credentials().isEmpty) return undefined
    const claims = verifyToken(this.#options.clusterSecrets(), login)
    if (claims !== undefined && 'isLogin' in claims) return this.resolve(claims)
    throw new SynodError('unauthenticated', 'The login is corrupt, or belongs to another cluster.', {
      hint: 'Log in again.',
    })
  }

  #anonymous(isRemote: boolean): Principal {
    const credentials = this.#options.credentials()
    const identity = { kind: 'anonymous', isRemote } as const
    const { grants, limits: stored } = credentials.key(ANONYMOUS)!
    // Apply no limits if anonymous callers have no grants. Most such callers are then WebSocket sessions that have yet to send their token,
    // and all those behind one IP address would share one limit.
    const limits = grants.length === 0 ? {} : stored
    if (!credentials.isEmpty) return { id: ANONYMOUS, name: ANONYMOUS, identity, grants, limits }
    const openTo = this.#options.openTo()
    if (openTo === 'all' || (openTo === 'local' && !isRemote))
      return { id: ANONYMOUS, name: ANONYMOUS, identity, grants: ADMIN, limits: {}, isOpen: true }
    return { id: ANONYMOUS, name: ANONYMOUS, identity, grants, limits, whyClosed: WHY_CLOSED[openTo] }
  }

  /** Authenticates the client certificate. It is ignored unless the cluster has an issuer for certificates. */
  #ofCertificate(caller: PresentedCredentials): Principal | undefined {
    const issuer = this.#options
      .credentials()
      .issuers()
      .find(({ kind }) => kind === 'certificate')
    const certificate = issuer && caller.certificate
    if (issuer === undefined || certificate === undefined) return undefined
    if (typeof certificate === 'object')
      return this.#ofIssued({ kind: 'certificate', issuerName: issuer.name, ...certificate }, certificate)
    throw new SynodError('unauthenticated', `The client certificate is not valid: ${certificate}.`, {
      hint: 'Use a current certificate of a CA in the broker’s public.tls.clientCaFile, or send an API key.',
    })
  }

  /** The principal of a JWT or certificate. It is cached by `statement`, which is the same object in all requests with one credential. */
  #ofIssued(identity: JwtIdentity | CertificateIdentity, statement: Statement = identity): Principal {
    const { credentials, jwts, wallMs } = this.#options
    const { kind, issuerName, expiresAtMs } = identity
    const issuer = credentials()
      .issuers()
      .find(({ name }) => name === issuerName)
    if (issuer?.kind !== kind)
      throw new UnknownCredentials(
        `The issuer '${issuerName}' was removed.`,
        'Ask an administrator for other credentials.',
      )
    if (identity.kind === 'jwt' && issuer.kind === 'jwt' && !jwts.isTrusted(identity, issuer))
      throw new SynodError(
        'unauthenticated',
        `The keys or settings of the issuer '${issuerName}' have changed.`,
        {
          hint: 'Get a new JWT.',
        },
      )
    // TLS checks the expiry only in the handshake, and a connection can last for weeks.
    if (kind === 'certificate' && expiresAtMs <= wallMs())
      throw new SynodError(
        'unauthenticated',
        `The client certificate expired at ${new Date(expiresAtMs).toISOString()}.`,
        { hint: 'Connect again with a new certificate.' },
      )
    const known = this.#issuedPrincipals.get(statement)
    if (known?.issuer === issuer) return known.principal
    const principal = principalOf(identity, issuer)
    this.#issuedPrincipals.set(statement, { issuer, principal })
    return principal
  }

  /** Looks the key up by its hash, so the time that this takes says nothing about a stored id or secret. */
  #findKey(text: string): Key {
    const key = this.#options.credentials().keyByHash(hashKey(text))
    if (key !== undefined) return key
    if (isWellFormedKey(text))
      throw new UnknownCredentials('The API key was revoked, or belongs to another cluster.')
    throw new SynodError('unauthenticated', 'The API key is incomplete or mistyped.', {
      hint: 'Copy it again. An API key has 72 characters.',
    })
  }

  #existingKey(id: string): Key {
    const key = this.#options.credentials().key(id)
    if (key !== undefined) return key
    throw new UnknownCredentials(`The API key ${id} was revoked.`)
  }

  #ofKey(key: Key): Principal {
    const { id, name, grants, limits, expiresAtMs } = key
    if (expiresAtMs !== undefined && expiresAtMs <= this.#options.wallMs())
      throw new SynodError(
        'unauthenticated',
        `The API key ${id} expired at ${new Date(expiresAtMs).toISOString()}.`,
        {
          hint: sh`An administrator can extend it: synod api-key set ${id} --expires 90d`,
        },
      )
    let principal = this.#keyPrincipals.get(key)
    if (principal === undefined) {
      principal = {
        id: `api-key:${id}`,
        name,
        identity: { kind: 'key', keyId: id },
        grants,
        limits,
        expiresAtMs,
      }
      this.#keyPrincipals.set(key, principal)
    }
    return principal
  }

  #verify(token: string, caller: PresentedCredentials): Identity {
    const claims = verifyToken(this.#options.clusterSecrets(), token)
    if (claims === undefined)
      throw new SynodError(
        'unauthenticated',
        'The token is corrupt, or was signed with another cluster secret.',
        {
          hint: 'Get a new token. If you used --config or --data, check that it belongs to this cluster.',
        },
      )
    if (claims.kind !== 'cluster-secret') return claims
    if (!caller.isPrivate)
      throw new SynodError('unauthenticated', 'The cluster secret is accepted only over TLS, or locally.', {
        hint: 'Run the command on the broker’s machine, or use an API key.',
      })
    if (claims.expiresAtMs > this.#options.wallMs() + SECRET_TOKEN_MS_MAX)
      throw new SynodError('unauthenticated', 'A token of the cluster secret may last one minute at most.', {
        hint: 'Check the clocks of both machines.',
      })
    return claims
  }
}

/** The Bearer credential, or '' for other schemes. Basic is not supported, because browsers would resend it on their own. */
function bearerOf(authorization: string): string {
  return BEARER.test(authorization) ? authorization.replace(BEARER, '') : ''
}
