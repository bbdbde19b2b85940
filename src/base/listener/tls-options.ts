import { constants } from 'node:crypto'
import {
  createSecureContext,
  createServer,
  type ConnectionOptions,
  type SecureContextOptions,
  type Server,
  type TlsOptions,
} from 'node:tls'
import { allowPartialTrustChain } from './node-internals.ts'
import type { TrustAnchors } from './trust-anchors.ts'

/** The ports that can have certificates, by the names of their settings. */
export const TLS_PORTS = ['public', 'internal', 'kafka.second'] as const
export type Port = (typeof TLS_PORTS)[number]

export interface Pems {
  readonly cert: string
  readonly key: string | Buffer
  /** The CAs that other brokers' certificates must be signed by. Default: the CAs that Node trusts. */
  readonly ca: TrustAnchors | undefined
  readonly clientCa: TrustAnchors | undefined
}

/** Only suites with forward secrecy and authenticated encryption. The first three are those of TLS 1.3. */
const CIPHERS = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'ECDHE-ECDSA-AES128-GCM-SHA256',
  'ECDHE-RSA-AES128-GCM-SHA256',
  'ECDHE-ECDSA-AES256-GCM-SHA384',
  'ECDHE-RSA-AES256-GCM-SHA384',
  'ECDHE-ECDSA-CHACHA20-POLY1305',
  'ECDHE-RSA-CHACHA20-POLY1305',
].join(':')

/** The curves for key exchange. Node's default P-384 is left out, as it lets a client make a handshake seven times as expensive. */
const CLASSIC_CURVES = 'X25519:P-256'
/** The post-quantum key exchange needs OpenSSL 3.5. */
const ALL_CURVES = `X25519MLKEM768:${CLASSIC_CURVES}`
/** Costly curves, enabled only where clients may send certificates: TLS 1.2 accepts those only on a listed curve. */
const CLIENT_CERTIFICATE_CURVES = 'P-384:P-521'

/**
 * Disables renegotiation and session tickets. Renegotiation would let a client start handshakes that bypass the queue. Session tickets save
 * no time, and their key could decrypt every recorded TLS 1.2 connection of this process.
 */
const SECURE_OPTIONS = constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET

/** The TLS options that all connections of a port share, however they are authenticated. */
export function protocolOptions(port: Port): SecureContextOptions & Pick<TlsOptions, 'ALPNProtocols'> {
  return {
    minVersion: port === 'internal' ? 'TLSv1.3' : 'TLSv1.2',
    ciphers: CIPHERS,
    ecdhCurve: curves(),
    secureOptions: SECURE_OPTIONS,
    ALPNProtocols: ['http/1.1'],
  }
}

export function listenOptions(port: Port, { cert, key, clientCa }: Pems): TlsOptions {
  return {
    ...protocolOptions(port),
    ...(port !== 'internal' &&
      clientCa !== undefined && { ecdhCurve: `${curves()}:${CLIENT_CERTIFICATE_CURVES}` }),
    cert,
    key,
    ...clientCa,
    requestCert: clientCa !== undefined,
    // A client of the public port may use a key instead of a certificate. The gateway reads `socket.authorized`.
    rejectUnauthorized: port === 'internal',
  }
}

export function createTlsServer(options: TlsOptions): Server {
  const server = createServer(options)
  if (options.allowPartialTrustChain === true) allowPartialTrustChain(server)
  return server
}

/** TLS options for connections to other brokers. They share one context, because building it costs more than a handshake. */
export function dialOptions({ cert, key, ca }: Pems): ConnectionOptions {
  const context = { ...protocolOptions('internal'), cert, key, ...ca }
  // Explicit, so that NODE_TLS_REJECT_UNAUTHORIZED cannot turn the check off.
  return { secureContext: createSecureContext(context), rejectUnauthorized: true }
}

function curves(): string {
  try {
    createSecureContext({ ecdhCurve: ALL_CURVES })
    return ALL_CURVES
  } catch {
    return CLASSIC_CURVES
  }
}
