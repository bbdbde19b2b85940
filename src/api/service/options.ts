import { NO_STAGES, type Stages } from '../../base/observability/stages.ts'
import { SYSTEM_CLOCK, type Timers } from '../../base/time/clock.ts'

const MIB = 1024 * 1024

export const DEFAULT_SERVICE_OPTIONS = {
  /** Producing to an unknown topic creates it with default settings. */
  autoCreateTopics: false,
  /** Consuming with an unknown group creates it with default settings. */
  autoCreateGroups: true,
  /** The log reports 'outcome-unknown' after this time. The service's own timeout is one second longer. */
  produceTimeoutMs: 5_000,
  /** The size limit for the key, value and headers of one record. A topic's own setting may be lower. */
  maxRecordBytes: MIB,
  /** The limit on all produce requests and frames that are waiting to be stored. Further ones get 'overloaded'. */
  storingBytesMax: 16 * MIB,
  /** The limit on the unacknowledged lines of one ingest. At the limit, the broker stops reading its body. */
  ingestWindowBytesMax: MIB,
  /** The limit on all request bodies in memory. */
  inFlightBytesMax: 64 * MIB,
  /** The limit on the lines of all ingests, including partial lines. At the limit, the broker stops reading from all of them. */
  ingestBytesMax: 64 * MIB,
  /** The limit on all pages and records that were read but not yet sent. */
  responseBytesMax: 64 * MIB,
  /** The limit on all bytes buffered for slow clients of streams, subscriptions and documents. */
  backlogBytesMax: 128 * MIB,
  /** The limit on all streams, subscriptions and long polls, each counted once for every partition that it reads. */
  followedPartitionsMax: 43_690,
  /** The limit on all pipelined requests that wait behind another one, and all bodies that no handler reads yet. */
  waitingRequestBytesMax: 32 * 1024 * 1024,
  /** The limit on all partly received WebSocket messages. */
  sessionUnfinishedBytesMax: 64 * MIB,
  /** The maximum number of sessions that have yet to send their `auth` frame. */
  unauthenticatedSessionsMax: 1_000,
  stages: NO_STAGES as Pick<Stages, 'append' | 'fanOut'>,
  /** The timers for retries, heartbeats and timeouts of long requests. */
  timers: SYSTEM_CLOCK as Timers,
}

export type ServiceOptions = Readonly<typeof DEFAULT_SERVICE_OPTIONS>
