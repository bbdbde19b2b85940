import { createHmac } from 'node:crypto'
import { createSecureContext, type ConnectionOptions, type TlsOptions, type TLSSocket } from 'node:tls'
import type { ClusterSecrets } from '../cluster-secrets.ts'
import { invariant } from '../invariant.ts'
import { protocolOptions } from './tls-options.ts'

/** TLS 1.3 without certificates: both ends derive a pre-shared key (RFC 8446, 2.2) from the cluster secret. */

const IDENTITY_PREFIX = 'synod-'
/** The cipher suite for pre-shared keys. OpenSSL ties a key from Node's callback to SHA-256, and ignores it with another hash. */
const CIPHER = 'TLS_AES_128_GCM_SHA256'

const derive = (secret: Buffer, purpose: string): Buffer =>
  createHmac('sha256', secret).update(`synod/tls/${purpose}`).digest()
const keyOf = (secret: Buffer): Buffer => derive(secret, 'key')
/** The key's identity travels unencrypted, and tells the listener which secret the dialer uses during a rotation. */
const identityOf = (secret: Buffer): string =>
  IDENTITY_PREFIX + derive(secret, 'identity').toString('hex', 0, 8)

/** Server options that accept each current cluster secret as a pre-shared key. Other clients get the certificate in `certified`. */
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
      // Stop looking after the first unknown key identity. A broker offers only one, but a hostile ClientHello can list 9,000.
      if (unknown.has(socket)) return null
      const secret = secrets.all().find((each) => identityOf(each) === identity)
      if (secret !== undefined) return keyOf(secret)
      unknown.add(socket)
      if (identity.startsWith(IDENTITY_PREFIX)) onUnknownSecret()
      return null
    },
  }
}

/** Client options for TLS with a pre-shared key. Each handshake derives it from the cluster secret that is first in the list. */
export function dialWithSecret(secrets: ClusterSecrets): ConnectionOptions {
  return {
    secureContext: createSecureContext({ ...protocolOptions('internal'), ciphers: CIPHER }),
    rejectUnauthorized: true,
    // Reject every certificate. Node calls this only if the server has ignored the pre-shared key and presented one instead.
    checkServerIdentity: () => new Error('The peer presented a certificate instead of the key.'),
    pskCallback() {
      const [secret] = secrets.all()
      invariant(secret !== undefined, 'Only a broker with a cluster secret encrypts with it.')
      return { psk: keyOf(secret), identity: identityOf(secret) }
    },
  }
}
