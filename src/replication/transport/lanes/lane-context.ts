import type { BrokerId } from '../../../base/ids.ts'
import type { Clock } from '../../../base/time/clock.ts'
import type { TransportCounters } from '../counters.ts'
import type { KeyRing } from '../key-ring.ts'
import { IN_FLIGHT_BYTES_MAX, OUTSTANDING_REQUESTS_MAX, QUEUE_BYTES_MAX, type LaneName } from '../limits.ts'
import type { ThrottledLog } from '../throttled-log.ts'
import type { Sockets } from '../sockets.ts'
import type { PeerAddress } from '../transport.ts'
import { flushTag, type FlushTuning } from './flush.ts'

/** The limits of lanes. Only simulators change them, because their traffic would never reach the real limits. */
export interface LaneTuning extends FlushTuning {
  /** The size limit of the frames that wait for an outgoing lane. */
  readonly queueBytesMax: Readonly<Record<LaneName, number>>
  /** Concurrent requests per peer, in each direction. */
  readonly requestsMax: number
}

export const DEFAULT_LANE_TUNING: LaneTuning = {
  tagOf: flushTag,
  inFlightBytesMax: IN_FLIGHT_BYTES_MAX,
  queueBytesMax: QUEUE_BYTES_MAX,
  requestsMax: OUTSTANDING_REQUESTS_MAX,
}

/** State shared by all lanes of a broker. */
export interface LaneContext {
  readonly self: BrokerId
  readonly bootId: string
  readonly keys: KeyRing
  readonly clock: Clock
  readonly sockets: Pick<Sockets, 'dial'>
  readonly tuning: LaneTuning
  readonly counters: TransportCounters
  readonly log: ThrottledLog
  clusterId(): string
  ownAddress(): PeerAddress | undefined
}
