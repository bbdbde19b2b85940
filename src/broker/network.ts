import type { BrokerConfig } from '../config.ts'
import type { Logger } from '../observability/logger.ts'
import { askHello, sendBootstrap } from '../transport/bootstrap-endpoints.ts'
import { HttpTransport } from '../transport/http-transport.ts'
import type { ClusterSecrets } from '../types/cluster-secrets.ts'
import type { MembershipOptions } from './membership/membership.ts'
import { brokerConnectionsWithin, openFilesMax } from './open-files.ts'
import { ownAddress } from './membership/peer-addresses.ts'

const HELLO_TIMEOUT_MS = 1_000

export function buildTransport(
  config: BrokerConfig,
  parts: {
    readonly bootId: string
    readonly clusterId: () => string
    readonly logger: Logger
    readonly secrets: ClusterSecrets
  },
): HttpTransport {
  const { logger, bootId, clusterId, secrets } = parts
  return new HttpTransport({
    self: config.brokerId,
    bootId,
    clusterId,
    secrets,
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
  secrets: ClusterSecrets,
): Pick<MembershipOptions, 'askHello' | 'sendBootstrap'> {
  const options = { self: config.brokerId, secrets, timeoutMs: HELLO_TIMEOUT_MS }
  return {
    askHello: (address) => askHello(address, options),
    sendBootstrap: (address, bootstrap) => sendBootstrap(address, bootstrap, options),
  }
}
