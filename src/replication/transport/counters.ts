import type { LaneName } from './limits.ts'

/** Traffic on one kind of lane, summed over all peers. */
export interface LaneCounters {
  framesIn: number
  framesOut: number
  bytesIn: number
  bytesOut: number
  /** Frames dropped before sending, because the queue was full or the lane was down. */
  dropped: number
}

/** Totals since the process started. */
export interface TransportCounters {
  readonly lanes: Readonly<Record<LaneName, LaneCounters>>
  /** Requests and messages that failed authentication with the cluster secret. */
  authenticationFailures: number
  /** Frames that could not be decoded. Each one closed its lane. */
  malformedFrames: number
  /** Frames dropped because a body failed its checksum. */
  damagedFrames: number
  /** Messages dropped because they were too large for a frame. */
  oversizedFrames: number
  lanesOpened: number
  lanesLost: number
}

export function newCounters(): TransportCounters {
  const lane = (): LaneCounters => ({ framesIn: 0, framesOut: 0, bytesIn: 0, bytesOut: 0, dropped: 0 })
  return {
    lanes: { ctl: lane(), data: lane(), bulk: lane(), fwd: lane() },
    authenticationFailures: 0,
    malformedFrames: 0,
    damagedFrames: 0,
    oversizedFrames: 0,
    lanesOpened: 0,
    lanesLost: 0,
  }
}
