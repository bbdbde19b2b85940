import { X509Certificate } from 'node:crypto'

/** The TLS options with which a peer's certificate must lead to one of the given CAs. */
export interface TrustAnchors {
  readonly ca: string
  /** Without this flag, OpenSSL accepts only chains that end in a root, and an intermediate CA alone validates no peer. */
  readonly allowPartialTrustChain: true
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----([^-]*)(?:-----END CERTIFICATE-----)?/g
/** The object identifier of PKCS #7 signed data. Windows labels such a chain as one certificate. */
const PKCS7 = Buffer.from('06092a864886f70d010702', 'hex')
const FROM_PKCS7 = 'it is a PKCS #7 chain, which `openssl pkcs7 -print_certs -in FILE` converts'

/** TLS options that trust every unexpired certificate in a CA file. If the file is unusable, the error's message says why. */
export function trustAnchors(pem: string): TrustAnchors {
  // Drop expired CAs, because OpenSSL would prefer one to its renewed version in the peer's chain.
  const current = parseCertificates(pem).filter((certificate) => !hasExpired(certificate))
  if (current.length === 0) throw new Error('all its certificates have expired, so it needs the current CA')
  return { ca: pemOf(current), allowPartialTrustChain: true }
}

/** Throws if the PEM text contains no certificate or a corrupt one. OpenSSL silently skips a corrupt CA. */
export function parseCertificates(pem: string): [X509Certificate, ...X509Certificate[]] {
  const [first, ...others] = Array.from(pem.matchAll(CERTIFICATE), ([block, base64 = '']) => {
    try {
      return new X509Certificate(block)
    } catch {
      const isChain = Buffer.from(base64, 'base64').includes(PKCS7)
      throw new Error(isChain ? FROM_PKCS7 : 'it has a damaged or incomplete certificate')
    }
  })
  if (first !== undefined) return [first, ...others]
  if (pem.includes('-----BEGIN PKCS7-----')) throw new Error(FROM_PKCS7)
  throw new Error(binaryFault(pem) ?? 'it has no certificate in PEM format')
}

/** Explains the problem if a certificate file is binary, as exports from Windows often are. */
export function binaryFault(contents: string): string | undefined {
  if (!contents.includes('\0') && !contents.includes('\uFFFD')) return undefined
  return 'it is not PEM text. Convert DER with `openssl x509` or `openssl pkey`, and PFX with `openssl pkcs12 -noenc`'
}

export function hasExpired({ validTo }: X509Certificate): boolean {
  return Date.parse(validTo) < Date.now()
}

export function pemOf(certificates: readonly X509Certificate[]): string {
  return certificates.map((certificate) => certificate.toString()).join('')
}
