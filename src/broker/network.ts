import type { BrokerConfig } from '../config.ts'
import type { Logger } from '../observability/logger.ts'
import { askHello, sendBootstrap } from '../transport/bootstrap-endpoints.ts'
import type { DialTls } from '../transport/dial.ts'
import { HttpTransport } from '../transport/http-transport.ts'
import { isLoopback } from '../types/loopback.ts'
import type { MembershipOptions } from './membership/membership.ts'
import { brokerConnectionsWithin, openFilesMax } from './open-files.ts'
import { ownAddress } from './membership/peer-addresses.ts'
import type { BrokerSecrets } from './secrets/broker-secrets.ts'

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
    listenTls: secrets.tls.internal,
    dialTls: dialTls(config, secrets),
    bind: config.internal,
    ownAddress: (port) => ownAddress(config, port),
    isInsecureAllowed: config.insecureInternal,
    connectionsMax: brokerConnectionsWithin(openFilesMax()),
    log: {
      info: (message, facts) => logger.info(facts ?? {}, message),
      warn: (message, facts) => logger.warn(facts ?? {}, message),
    },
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
    tls: dialTls(config, secrets),
    timeoutMs: HELLO_TIMEOUT_MS,
  }
  return {
    askHello: (address) => askHello(address, options),
    sendBootstrap: (address, bootstrap) => sendBootstrap(address, bootstrap, options),
  }
}

function dialTls(config: BrokerConfig, { tls: { internal } }: BrokerSecrets): DialTls | undefined {
  if (internal === undefined || config.internal.tls.mode === 'allow') return undefined
  return () => internal.certificates().dial
}

/** Warns at each start about a port on which records can cross the network unencrypted. */
export function warnOfPlaintext(config: BrokerConfig, { tls }: BrokerSecrets, logger: Logger): void {
  if (!isLoopback(config.internal.host) && tls.internal?.allowsPlaintext !== false) {
    const remedy = tls.internal === undefined ? 'Set internal.tls' : 'Continue to internal.tls.mode require'
    logger.warn({}, `Records between brokers may be readable on the network. ${remedy} (docs/encryption.md).`)
  }
  if (tls.public?.allowsPlaintext === true)
    logger.warn(
      {},
      'The public port also serves plain HTTP. Remove insecurePlaintext when all clients use HTTPS.',
    )
}
