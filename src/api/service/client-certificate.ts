import type { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'

import { socketOf } from '../../base/listener/paced-socket.ts'
import { SUBJECT } from '../../services/access/issuers.ts'
import type { Statement } from '../../services/access/statement.ts'

/** Caches the identity in each connection's client certificate. It cannot change, because the listener refuses renegotiation. */
const certificates = new WeakMap<TLSSocket, Statement | string | undefined>()

/** The identity in the client's certificate. A string says why it is not valid. */
export function certificateOf(connection: Socket): Statement | string | undefined {
  const socket = socketOf(connection)
  if (!(socket instanceof TLSSocket)) return undefined
  if (!certificates.has(socket)) certificates.set(socket, read(socket))
  return certificates.get(socket)
}

function read(socket: TLSSocket): Statement | string | undefined {
  const certificate = socket.getPeerX509Certificate()
  if (certificate === undefined) return undefined
  if (!socket.authorized) return faultOf(String(socket.authorizationError))
  const claims = namesOf(certificate)
  const [subject] = [...claims.cn, ...claims.uri, ...claims.dns]
  if (subject === undefined) return 'it has no usable common name, URI or DNS name'
  const [issuedAtMs, expiresAtMs] = [Date.parse(certificate.validFrom), Date.parse(certificate.validTo)]
  return Number.isNaN(issuedAtMs + expiresAtMs)
    ? 'its dates are malformed'
    : { subject, claims, issuedAtMs, expiresAtMs }
}

function faultOf(code: string): string {
  if (code === 'INVALID_PURPOSE') return 'it or its CA lacks the extended key usage clientAuth'
  const isUnknown = code.startsWith('UNABLE_TO_')
  return `TLS reports ${code}${isUnknown ? ', so its CA is unknown, or the client did not send the intermediate CAs' : ''}`
}

/**
 * Extracts the certificate's common names, URIs and DNS names. Node gives the alternative names as one text. It quotes a name that contains
 * a comma, a quote or another special character, and escapes the commas in it, so splitting is safe. Such names are ignored.
 */
function namesOf(certificate: X509Certificate): Record<'cn' | 'uri' | 'dns', string[]> {
  const usable = (names: string[]) => names.filter((name) => SUBJECT.test(name) && !/["\\]/.test(name))
  const alternatives = certificate.subjectAltName?.split(', ') ?? []
  const ofType = (type: string) =>
    usable(alternatives.filter((name) => name.startsWith(type)).map((name) => name.slice(type.length)))
  const { subject } = certificate.toLegacyObject() as { subject?: { CN?: string | string[] } }
  return { cn: usable([subject?.CN ?? []].flat()), uri: ofType('URI:'), dns: ofType('DNS:') }
}
