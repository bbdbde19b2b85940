import type { X509Certificate } from 'node:crypto'

export interface CertificateView {
  readonly subject: string
  readonly names: readonly string[]
  readonly issuer: string
  readonly isAuthority: boolean
  readonly expiresAt: string
  readonly fingerprint: string
}

export function viewOf(certificate: X509Certificate): CertificateView {
  // A certificate that names its hosts only as alternative names may have no subject at all.
  const { subject = '', issuer, subjectAltName } = certificate as Partial<X509Certificate>
  return {
    subject: subject.replaceAll('\n', ', '),
    names: subjectAltName?.split(', ').map((name) => name.replace(/^(?:DNS|IP Address|URI):/, '')) ?? [],
    issuer: issuer?.replaceAll('\n', ', ') ?? '',
    isAuthority: certificate.ca,
    expiresAt: new Date(certificate.validTo).toISOString(),
    fingerprint: certificate.fingerprint256,
  }
}
