import type { Message, MessageKind } from '../../paxos/messages.ts'
import { CONTROL_MESSAGE_BYTES_MAX, type LaneName } from '../limits.ts'

/** Elections and commits use `ctl`, replication uses `data`, and catch-up and repair use `bulk`. */
const LANE_OF_KIND: Readonly<Record<MessageKind, LaneName>> = {
  preVote: 'ctl',
  preVoteGranted: 'ctl',
  preVoteRejected: 'ctl',
  prepare: 'ctl',
  promise: 'ctl',
  prepareRequest: 'ctl',
  nack: 'ctl',
  learn: 'ctl',
  resign: 'ctl',
  readProbe: 'ctl',
  readAck: 'ctl',
  transferNow: 'ctl',
  acceptSync: 'data',
  accept: 'data',
  accepted: 'data',
  syncRequired: 'bulk',
  syncRequest: 'bulk',
  syncChunk: 'bulk',
  syncReset: 'bulk',
  repairRequest: 'bulk',
  repairResponse: 'bulk',
  repairTrimmed: 'bulk',
}

/** A promise with a large suffix uses `data`, so that it does not delay heartbeats. */
export function laneOf(message: Message, byteLength: number): LaneName {
  const lane = LANE_OF_KIND[message.kind]
  return lane === 'ctl' && byteLength > CONTROL_MESSAGE_BYTES_MAX ? 'data' : lane
}
