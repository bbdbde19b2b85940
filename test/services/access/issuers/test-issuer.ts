import { constants, generateKeyPairSync, sign, type KeyObject } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { TestContext } from 'node:test'
import type { Algorithm, PublicJwk } from '../../../../src/services/access/issuers.ts'
import type { KeyPair } from '../../../../src/cli/tls/authority.ts'

export const encode = (part: object | string) =>
  Buffer.from(typeof part === 'string' ? part : JSON.stringify(part)).toString('base64url')

/** Signs with node:crypto alone, so that the tests share no code with the verifier and can write any header. */
export class SigningKey {
  readonly jwk: PublicJwk
  readonly publicKey: KeyObject
  readonly privateKey: KeyObject
  readonly #header: { alg: Algorithm; kid: string }

  constructor(kid: string, alg: Algorithm = 'ES256', pair = generate(alg)) {
    this.#header = { alg, kid }
    this.publicKey = pair.publicKey
    this.privateKey = pair.privateKey
    this.jwk = { ...(pair.publicKey.export({ format: 'jwk' }) as PublicJwk), kid }
  }

  /** A string is used as the whole header. */
  sign(claims: object | string, header: object | string = {}): string {
    const { alg } = this.#header
    const signed = `${encode(typeof header === 'string' ? header : { ...this.#header, ...header })}.${encode(claims)}`
    const bits = Number(alg.slice(2))
    const pss = alg.startsWith('PS') ? { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: bits / 8 } : {}
    const key = { key: this.privateKey, dsaEncoding: 'ieee-p1363', ...pss } as const
    return `${signed}.${sign(alg.startsWith('Ed') ? null : `sha${bits}`, Buffer.from(signed), key).toString('base64url')}`
  }
}

function generate(alg: Algorithm): { publicKey: KeyObject; privateKey: KeyObject } {
  if (alg.startsWith('ES'))
    return generateKeyPairSync('ec', { namedCurve: `P-${alg.slice(2).replace('512', '521')}` })
  return alg.startsWith('Ed')
    ? generateKeyPairSync('ed25519')
    : generateKeyPairSync('rsa', { modulusLength: 2048 })
}

/** An OpenID provider on loopback that counts its requests. */
export class TestIssuer {
  url = ''
  /** The published keys. The first one signs. */
  keys = [new SigningKey('first')]
  readonly requests: string[] = []
  /** Replaces the normal responses. */
  respond: RequestListener | undefined
  nowMs = () => Date.now()

  static async start(t: TestContext, tls?: KeyPair): Promise<TestIssuer> {
    const issuer = new TestIssuer()
    const listener: RequestListener = (request, response) => {
      issuer.requests.push(request.url!)
      if (issuer.respond !== undefined) return issuer.respond(request, response)
      const discovery = { issuer: issuer.url, jwks_uri: `${issuer.url}/keys` }
      const body = request.url === '/keys' ? { keys: issuer.keys.map(({ jwk }) => jwk) } : discovery
      response.end(JSON.stringify(body))
    }
    const server = tls === undefined ? createServer(listener) : createTlsServer(tls, listener)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.after(() => server.close().closeAllConnections())
    issuer.url = `http${tls === undefined ? '' : 's'}://127.0.0.1:${(server.address() as AddressInfo).port}`
    return issuer
  }

  goDown(): void {
    this.respond = (request) => request.socket.destroy()
  }

  claims(more: object = {}): object {
    const now = Math.floor(this.nowMs() / 1000)
    return { iss: this.url, aud: 'synod', sub: 'ada', iat: now, exp: now + 600, ...more }
  }

  jwt(more: object = {}, header: object = {}): string {
    return this.keys[0]!.sign(this.claims(more), header)
  }

  /** The body of `PUT /v1/issuers/…`. */
  spec(more: object = {}) {
    const rules = [{ claim: 'sub', grants: ['read:inbox.{sub}.*'] }]
    return { kind: 'jwt' as const, issuer: this.url, audience: 'synod', rules, ...more }
  }
}
