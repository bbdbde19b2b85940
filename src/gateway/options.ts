import { NO_STAGES, type Stages } from '../observability/stages.ts'

/** The part of the broker's logger that the gateway uses. */
export interface GatewayLog {
  info(fields: Readonly<Record<string, unknown>>, message: string): void
  warn(fields: Readonly<Record<string, unknown>>, message: string): void
  error(fields: Readonly<Record<string, unknown>>, message: string): void
}

export interface GatewayOptions {
  /** Producing to an unknown topic creates it with default settings. */
  readonly autoCreateTopics: boolean
  /** Allowed browser origins, as `https://host[:port]`. `loopback` allows all local origins. */
  readonly allowedOrigins: readonly string[]
  /** Topics that any web page may produce to and read, including pages opened from a file. */
  readonly anyOriginTopics: readonly string[]
  /** The log reports 'outcome-unknown' after this time. The gateway's own timeout is one second longer. */
  readonly produceTimeoutMs: number
  /** Key, value and headers of one record. A topic's own setting may be lower. */
  readonly recordBytesMax: number
  /** The body of one produce request. */
  readonly requestBytesMax: number
  /** The body of an admin request. */
  readonly adminBytesMax: number
  /** All request bodies in memory. Further requests get 'overloaded'. */
  readonly inFlightBytesMax: number
  /** All produce requests and frames that are waiting to be stored. Further ones get 'overloaded'. */
  readonly storingBytesMax: number
  /** Unacknowledged lines of one ingest. At the limit, the broker stops reading its body. */
  readonly ingestWindowBytesMax: number
  /** Lines of all ingests, including partial lines. At the limit, the broker stops reading from all of them. */
  readonly ingestBytesMax: number
  /** A chunked ingest that sends no record for this long gets the response headers early. */
  readonly ingestSilenceMs: number
  /** All pages and records that were read but not yet sent. Further reads get 'overloaded'. */
  readonly responseBytesMax: number
  readonly connectionsMax: number
  readonly headersTimeoutMs: number
  readonly bodyTimeoutMs: number
  /** After this time, a body must arrive at `bodyBytesPerSecondMin` or faster. */
  readonly bodyGraceMs: number
  readonly bodyBytesPerSecondMin: number
  /** How often the gateway checks for slow requests and stalled responses. */
  readonly sweepMs: number
  /** A connection is closed if its response makes no progress for this long. */
  readonly responseStallMs: number
  readonly keepAliveMs: number
  /** Limits for discarding the body of a rejected request, which lets the client receive the response. */
  readonly lingerMs: number
  readonly lingerBytesMax: number
  /** One client frame of a WebSocket session. Must be large enough for a full batch. */
  readonly sessionFrameBytesMax: number
  /** All partly received session frames, not counting the first 64 KiB of each. */
  readonly sessionUnfinishedBytesMax: number
  /** Open WebSocket subscriptions and sessions. */
  readonly subscribersMax: number
  readonly version: string
  /** The text for `/metrics`. */
  readonly metrics: () => Promise<string>
  readonly stages: Pick<Stages, 'append' | 'fanOut'>
  readonly log: GatewayLog
}

/**
 * A connection that accepts no bytes for this long is closed. Linux accepts more only when a third of the send buffer
 * (up to 1.4 MB) is free, so a client that steadily reads 12 KB/s looks stalled for two minutes.
 */
export const STALL_MS_MAX = 120_000

const MIB = 1024 * 1024

export const DEFAULT_GATEWAY_OPTIONS: Omit<GatewayOptions, 'version' | 'metrics' | 'log'> = {
  autoCreateTopics: false,
  allowedOrigins: [],
  anyOriginTopics: [],
  produceTimeoutMs: 5_000,
  recordBytesMax: MIB,
  requestBytesMax: 4 * MIB,
  adminBytesMax: 64 * 1024,
  inFlightBytesMax: 64 * MIB,
  storingBytesMax: 16 * MIB,
  ingestWindowBytesMax: MIB,
  ingestBytesMax: 64 * MIB,
  ingestSilenceMs: 1_000,
  responseBytesMax: 64 * MIB,
  connectionsMax: 20_000,
  headersTimeoutMs: 5_000,
  bodyTimeoutMs: 30_000,
  bodyGraceMs: 5_000,
  bodyBytesPerSecondMin: 1_024,
  sweepMs: 1_000,
  responseStallMs: STALL_MS_MAX,
  keepAliveMs: 65_000,
  lingerMs: 2_000,
  lingerBytesMax: 16 * MIB,
  sessionFrameBytesMax: 5 * MIB,
  sessionUnfinishedBytesMax: 64 * MIB,
  subscribersMax: 20_000,
  stages: NO_STAGES,
}
