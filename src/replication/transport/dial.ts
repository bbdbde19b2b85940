import { request as plainRequest, type ClientRequest, type OutgoingHttpHeaders } from 'node:http'
import { request as tlsRequest } from 'node:https'
import type { ConnectionOptions, TLSSocket } from 'node:tls'
import { lookupBroker } from './shared-lookup.ts'
import type { PeerAddress } from './transport.ts'

/** Returns the current certificates and CAs for a connection to another broker. */
export type DialTls = () => ConnectionOptions

export interface DialOptions {
  /** Undefined for plain HTTP. */
  readonly tls: DialTls | undefined
  readonly path: string
  readonly headers: OutgoingHttpHeaders
  readonly signal?: AbortSignal
}

/** Starts a POST on a connection of its own. With TLS, the peer's certificate must name the dialled host. */
export function dial({ host, port }: PeerAddress, { tls, ...more }: DialOptions): ClientRequest {
  const options = { host, port, lookup: lookupBroker, method: 'POST', agent: false, ...more }
  return tls === undefined ? plainRequest(options) : tlsRequest({ ...tls(), ...options })
}

/** Explains an error of `dial` if its cause is a TLS setting. */
export function tlsMismatch(
  request: ClientRequest,
  error: NodeJS.ErrnoException,
  tls: DialTls | undefined,
): string | undefined {
  const { code = '', message } = error
  const isUntrusted = Boolean((request.socket as TLSSocket | null)?.authorizationError)
  // A listener sends this alert if it has neither the offered key nor a certificate.
  const hasNoCertificate = message.includes('alert handshake failure')
  const isPlain = /wrong version number|packet length too long/.test(message)
  if (tls?.().pskCallback !== undefined) {
    if (isPlain)
      return 'The peer does not use TLS: set its internal.encryption to allow or higher, or to allow on this broker.'
    if (isUntrusted)
      return 'The peer requires certificates, or has another cluster secret: set its internal.tls.mode to prefer, or run `synod doctor`.'
    return hasNoCertificate
      ? 'The peer has a different cluster secret: give all brokers the same clusterSecretFile.'
      : undefined
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return `The peer's certificate does not name the address that was dialled (${message.replace(/^.*?altnames: /, '').trim()}).`
  if (code === 'CERT_HAS_EXPIRED') return "The peer's certificate has expired."
  if (isUntrusted)
    return `The peer's certificate is not trusted (${message}): check internal.tls.caFile, and that the peer's certFile has its intermediate CAs.`
  if (isPlain || hasNoCertificate)
    return `The peer ${isPlain ? 'does not use TLS' : 'has no certificate'}: set its internal.tls, or set internal.tls.mode to allow on this broker.`
  return undefined
}
