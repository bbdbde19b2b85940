import { createHmac } from 'node:crypto'
import { createSecureContext, type ConnectionOptions, type TlsOptions, type TLSSocket } from 'node:tls'
import type { ClusterSecrets } from '../cluster-secrets.ts'
import { invariant } from '../invariant.ts'
import { protocolOptions } from './tls-options.ts'

/** TLS 1.3 without certificates: both ends derive a pre-shared key (RFC 8446, 2.2) from the cluster secret. */

const IDENTITY_PREFIX = 'synod-'
/** OpenSSL ties a key from Node's callback to SHA-256. With another suite, the listener would ignore the key. */
const CIPHER = 'TLS_AES_128_GCM_SHA256'

const derive = (secret: Buffer, purpose: string): Buffer =>
  createHmac('sha256', secret).update(`synod/tls/${purpose}`).digest()
const keyOf = (secret: Buffer): Buffer => derive(secret, 'key')
/** The key's identity travels unencrypted, and tells the listener which secret the dialer uses during a rotation. */
const identityOf = (secret: Buffer): string =>
  IDENTITY_PREFIX + derive(secret, 'identity').toString('hex', 0, 8)

/** Accepts each current secret, and also serves the certificate in `certified` to dialers that offer none. */
export function listenWithSecret(
  secrets: ClusterSecrets,
  certified: TlsOptions | undefined,
  onUnknownSecret: () => void,
): TlsOptions {
  const unknown = new WeakSet<TLSSocket>()
  return {
    ...(certified ?? protocolOptions('internal')),
    // A handshake with a pre-shared key has no certificates, so a port that accepts one cannot demand them.
    requestCert: false,
    pskCallback(socket, identity) {
      // A broker offers one identity. A hostile ClientHello can list 9,000, and OpenSSL asks for each.
      if (unknown.has(socket)) return null
      const secret = secrets.all().find((each) => identityOf(each) === identity)
      if (secret !== undefined) return keyOf(secret)
      unknown.add(socket)
      if (identity.startsWith(IDENTITY_PREFIX)) onUnknownSecret()
      return null
    },
  }
}

/** Uses the secret that signs at the time of each handshake. */
export function dialWithSecret(secrets: ClusterSecrets): ConnectionOptions {
  return {
    secureContext: createSecureContext({ ...protocolOptions('internal'), ciphers: CIPHER }),
    rejectUnauthorized: true,
    // A listener may ignore the key and present a certificate instead. Node calls this only in that case.
    checkServerIdentity: () => new Error('The peer presented a certificate instead of the key.'),
    pskCallback() {
      const [secret] = secrets.all()
      invariant(secret !== undefined, 'Only a broker with a cluster secret encrypts with it.')
      return { psk: keyOf(secret), identity: identityOf(secret) }
    },
  }
}
