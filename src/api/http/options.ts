import type { ListenerTls } from '../../base/listener/tls-front.ts'
import type { Logger } from '../../base/observability/logger.ts'
import { Traffic } from '../../base/observability/traffic.ts'
import { DEFAULT_SERVICE_OPTIONS } from '../service/options.ts'

/**
 * A connection that accepts no bytes for this long is closed. Linux accepts more only when a third of the send buffer
 * (up to 1.4 MB) is free, so a client that steadily reads 12 KB/s looks stalled for two minutes.
 */
export const STALL_MS_MAX = 120_000

/** The `synod dev` process that has started this broker and its peers. */
export interface DevSupervisor {
  /** The delay after which the supervisor restarts a dead broker. Undefined if it does not restart brokers. */
  readonly restartAfterMs: number | undefined
  kill(broker: string): void
}

/** A machine that runs several broker processes, including this one, behind one shared port. */
export interface SharedMachine {
  readonly sharedPort: number
  /** Why a broker process of this machine is not ready. Undefined if all are ready. */
  whyNotReady(): string | undefined
}

const MIB = 1024 * 1024

export const DEFAULT_GATEWAY_OPTIONS = {
  ...DEFAULT_SERVICE_OPTIONS,
  /** The mode of the web console. With `read-only`, the broker rejects changes that come from the cluster's own web pages. */
  console: 'on' as 'on' | 'read-only' | 'off',
  /** The supervisor that started this broker. Set only under `synod dev`. */
  dev: undefined as DevSupervisor | undefined,
  /** Set only if the `processes` setting runs several brokers on this machine behind one shared port. */
  machine: undefined as SharedMachine | undefined,
  /** Allowed browser origins, as `https://host[:port]`. `loopback` allows all local origins. */
  allowedOrigins: [] as readonly string[],
  /** Topics that any web page may produce to and read, including pages opened from a file. */
  anyOriginTopics: [] as readonly string[],
  /** Addresses and networks whose X-Forwarded-For is believed. */
  trustedProxies: [] as readonly string[],
  /** The size limit for the body of one produce request. */
  requestBytesMax: 4 * MIB,
  /** The size limit for a body of plain lines, before and after decompression. Vector sends up to 10 MB by default. */
  linesBytesMax: 10 * MIB,
  /** The size limit for the body of an admin request. */
  adminBytesMax: 64 * 1024,
  /** A chunked streaming upload that sends no record for this long gets the response headers early, in case it is waiting for them. */
  ingestSilenceMs: 1_000,
  /** Whether simple produce requests bypass Node's HTTP server. */
  fastPath: true,
  /** The listener's TLS settings. Undefined for plain HTTP. */
  tls: undefined as ListenerTls | undefined,
  connectionsMax: 20_000,
  headersTimeoutMs: 5_000,
  bodyTimeoutMs: 30_000,
  /** After this time, a body must arrive at `bodyBytesPerSecondMin` or faster. */
  bodyGraceMs: 5_000,
  bodyBytesPerSecondMin: 1_024,
  /** How often the gateway checks for slow requests, stalled responses and expired credentials. */
  sweepMs: 1_000,
  /** A connection is closed if its response makes no progress for this long. */
  responseStallMs: STALL_MS_MAX,
  keepAliveMs: 65_000,
  /** Limits for discarding the body of a rejected request, which lets the client receive the response. */
  lingerMs: 2_000,
  lingerBytesMax: 16 * MIB,
  /** The size limit for one client frame of a WebSocket session. Must be large enough for a full batch. */
  sessionFrameBytesMax: 5 * MIB,
  traffic: new Traffic() as Pick<Traffic, 'responded' | 'failed' | 'fastPathCount'>,
}

export interface GatewayOptions extends Readonly<typeof DEFAULT_GATEWAY_OPTIONS> {
  readonly version: string
  /** The text for `/metrics`. */
  readonly metrics: () => Promise<string>
  readonly log: Pick<Logger, 'info' | 'warn' | 'error'>
}
