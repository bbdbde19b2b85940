import type { BrokerConfig } from './config/config.ts'
import { dialWithSecret } from '../base/listener/secret-tls.ts'
import type { Logger } from '../base/observability/logger.ts'
import { askHello, sendBootstrap } from '../replication/transport/bootstrap-endpoints.ts'
import { HttpTransport } from '../replication/transport/http-transport.ts'
import { TcpSockets, type DialTls } from '../replication/transport/tcp-sockets.ts'
import { SYSTEM_CLOCK } from '../base/time/clock.ts'
import { invariant } from '../base/invariant.ts'
import { type MembershipOptions, ownAddress } from './membership/membership.ts'
import { brokerConnectionsWithin, openFilesMax } from './config/open-files.ts'
import type { BrokerSecrets } from './secrets.ts'

const HELLO_TIMEOUT_MS = 1_000

export function buildTransport(
  config: BrokerConfig,
  parts: {
    readonly bootId: string
    readonly clusterId: () => string
    readonly logger: Logger
    readonly secrets: BrokerSecrets
  },
): HttpTransport {
  const { logger, bootId, clusterId, secrets } = parts
  return new HttpTransport({
    self: config.brokerId,
    bootId,
    clusterId,
    secrets: secrets.cluster,
    clock: SYSTEM_CLOCK,
    sockets: new TcpSockets({
      listenTls: secrets.tls.internal,
      dialTls: dialTls(secrets),
      connectionsMax: brokerConnectionsWithin(openFilesMax()),
    }),
    bind: config.internal,
    ownAddress: (port) => ownAddress(config, port),
    isInsecureAllowed: config.insecureInternal,
    logger,
  })
}

/** The requests with which seeds bootstrap a cluster. */
export function bootstrapCalls(
  config: BrokerConfig,
  secrets: BrokerSecrets,
): Pick<MembershipOptions, 'askHello' | 'sendBootstrap'> {
  const options = {
    self: config.brokerId,
    secrets: secrets.cluster,
    clock: SYSTEM_CLOCK,
    sockets: new TcpSockets({ dialTls: dialTls(secrets) }),
    timeoutMs: HELLO_TIMEOUT_MS,
  }
  return {
    askHello: (address) => askHello(address, options),
    sendBootstrap: (address, bootstrap) => sendBootstrap(address, bootstrap, options),
  }
}

function dialTls({ network, cluster, tls }: BrokerSecrets): DialTls | undefined {
  if (network.connectsWith === 'plaintext') return undefined
  if (network.connectsWith === 'secret') {
    const options = dialWithSecret(cluster)
    return () => options
  }
  return () => {
    const certificates = tls.internal?.certificates()
    invariant(certificates !== undefined, 'A broker that connects with certificates has loaded them.')
    return certificates.dial
  }
}

/** Warns at each start about a port on which records can cross the network unencrypted. */
export function warnOfPlaintext(config: BrokerConfig, { network, tls }: BrokerSecrets, logger: Logger): void {
  if (!network.isLocal && network.accepts.includes('plaintext')) {
    const withoutCertificates =
      config.clusterSecrets.length === 0 ? 'Set clusterSecretFile' : 'Continue to internal.encryption require'
    const remedy = network.accepts.includes('certificates')
      ? 'Continue to internal.tls.mode require'
      : withoutCertificates
    logger.warn(
      {},
      `Records between brokers may be readable on the network. ${remedy} (docs/guides/encryption.md).`,
    )
  }
  if (tls.public?.allowsPlaintext === true)
    logger.warn(
      {},
      'The public port also serves plain HTTP. Remove insecurePlaintext when all clients use HTTPS.',
    )
}
