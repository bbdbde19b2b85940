// @peculiar/x509 needs this polyfill before it loads.
import 'reflect-metadata'
import * as x509 from '@peculiar/x509'
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  KeyObject,
  randomBytes,
  webcrypto,
  X509Certificate,
} from 'node:crypto'

/** A certificate and its private key, both in PEM format. */
export interface KeyPair {
  readonly cert: string
  readonly key: string
}

export interface Subject {
  readonly commonName: string
  readonly dns?: readonly string[]
  readonly ip?: readonly string[]
  readonly uri?: readonly string[]
  /** Default: in a year, the longest time that Mozilla recommends for servers. */
  readonly expiresAtMs?: number
}

const DAY_MS = 86_400_000
const CERTIFICATE_MS = 365 * DAY_MS
const AUTHORITY_MS = 3_652 * DAY_MS
/** A certificate is valid from an hour ago, so that a machine with a slow clock accepts it. */
const BACKDATE_MS = 3_600_000
const COMMON_NAME_LENGTH_MAX = 64
const AUTHORITY_NAME = /^CN=Synod CA [0-9a-f]{8}$/
const P_256 = { name: 'ECDSA', namedCurve: 'P-256' }

/** A private certificate authority. It issues X.509 certificates (RFC 5280) with P-256 keys. */
export class Authority {
  readonly pair: KeyPair

  /** Creates a CA with a random name, so that an old and a new CA can be trusted at the same time. */
  static async create(): Promise<Authority> {
    const { keyCertSign, cRLSign } = x509.KeyUsageFlags
    return new Authority(
      await certify(`Synod CA ${randomBytes(4).toString('hex')}`, undefined, Date.now() + AUTHORITY_MS, [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(keyCertSign | cRLSign, true),
      ]),
    )
  }

  /** Throws if the pair does not come from `create`. */
  constructor(pair: KeyPair) {
    const certificate = new X509Certificate(pair.cert)
    if (!AUTHORITY_NAME.test(certificate.subject)) throw new Error('`synod tls init` did not create it')
    if (!certificate.checkPrivateKey(createPrivateKey(pair.key)))
      throw new Error('the key does not belong to the certificate')
    this.pair = { cert: certificate.toString(), key: pair.key }
  }

  /** Issues a certificate for both server and client use. The CA's certificate is appended, so `cert` is a complete chain. */
  async issue({ commonName, dns = [], ip = [], uri = [], expiresAtMs }: Subject): Promise<KeyPair> {
    const names = [
      ...dns.map((value) => ({ type: 'dns', value }) as const),
      ...uri.map((value) => ({ type: 'url', value }) as const),
      ...ip.map((address) => ({ type: 'ip', value: inHexGroups(address) }) as const),
    ]
    const { cert, key } = await certify(
      commonName.slice(0, COMMON_NAME_LENGTH_MAX),
      this.pair,
      expiresAtMs ?? Date.now() - BACKDATE_MS + CERTIFICATE_MS,
      [
        new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
        new x509.ExtendedKeyUsageExtension([
          x509.ExtendedKeyUsage.serverAuth,
          x509.ExtendedKeyUsage.clientAuth,
        ]),
        ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
      ],
    )
    return { cert: cert + this.pair.cert, key }
  }
}

/** Creates a key and its certificate. Without `issuer`, the certificate is self-signed. */
async function certify(
  commonName: string,
  issuer: KeyPair | undefined,
  expiresAtMs: number,
  extensions: readonly x509.Extension[],
): Promise<KeyPair> {
  const { publicKey, privateKey } = await webcrypto.subtle.generateKey(P_256, true, ['sign'])
  const subject = new x509.Name([{ CN: [{ utf8String: commonName }] }])
  const parent = issuer && new x509.X509Certificate(issuer.cert)
  const ownKey = KeyObject.from(publicKey)
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: parent?.subjectName ?? subject,
    notBefore: new Date(Date.now() - BACKDATE_MS),
    notAfter: new Date(expiresAtMs),
    publicKey,
    signingKey: issuer === undefined ? privateKey : await signingKeyOf(issuer),
    extensions: [
      ...extensions,
      new x509.SubjectKeyIdentifierExtension(keyIdOf(ownKey)),
      new x509.AuthorityKeyIdentifierExtension(keyIdOf(issuer ? createPublicKey(issuer.cert) : ownKey)),
    ],
  })
  return {
    cert: `${certificate.toString('pem')}\n`,
    key: KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' }).toString(),
  }
}

/** The X.509 key identifier of a public key. Never change the derivation, or new certificates of an existing CA would not verify. */
function keyIdOf(publicKey: KeyObject): string {
  return createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('hex')
    .slice(0, 40)
}

function signingKeyOf({ key }: KeyPair): Promise<webcrypto.CryptoKey> {
  const bytes = createPrivateKey(key).export({ type: 'pkcs8', format: 'der' })
  return webcrypto.subtle.importKey('pkcs8', bytes, P_256, false, ['sign'])
}

/** Rewrites an IPv6 address that ends in dotted IPv4 form as hex groups, because @peculiar/x509 misreads that form. */
function inHexGroups(address: string): string {
  return address.includes(':') ? new URL(`http://[${address}]`).hostname.slice(1, -1) : address
}
