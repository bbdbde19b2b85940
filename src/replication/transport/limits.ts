import { BROKERS_PER_CLUSTER_MAX } from '../../base/ids.ts'

/** The four connections from one broker to another. DESIGN.md lists what each one carries. */
export const LANES = ['ctl', 'data', 'bulk', 'fwd'] as const
export type LaneName = (typeof LANES)[number]

const KIB = 1024
const MIB = 1024 * KIB

/** The maximum size of a frame, including its header. A larger frame is never sent, and receiving one closes the lane. */
export const FRAME_BYTES_MAX = 48 * MIB
/** The largest flush (a batch of frames with one authentication tag). Its announced length is checked before it is buffered. */
export const FLUSH_BYTES_MAX = 64 * MIB
/** The writer stops adding frames to one socket write at this size. */
export const FLUSH_BYTES = 1 * MIB
/** Bytes written to the socket but not yet accepted by the kernel. Above this, frames stay in the lane's queue. */
export const IN_FLIGHT_BYTES_MAX = 1 * MIB

/** Queue size per lane and peer. */
export const QUEUE_BYTES_MAX: Readonly<Record<LaneName, number>> = {
  ctl: 8 * MIB,
  data: 32 * MIB,
  bulk: 32 * MIB,
  fwd: 64 * MIB,
}
/** Added to the size of each queued frame, so that the number of tiny frames is also bounded. */
export const FRAME_OVERHEAD_BYTES = 128

/** Concurrent requests per peer, in each direction. */
export const OUTSTANDING_REQUESTS_MAX = 10_000
/** Responses up to this size are never replaced with an 'overloaded' error, because they may confirm a write that has happened. */
export const SMALL_RESPONSE_BYTES_MAX = 1 * KIB
/** Queue space that large responses must leave free, so that every request can get a small response. */
export const SMALL_RESPONSES_RESERVED_BYTES =
  OUTSTANDING_REQUESTS_MAX * (SMALL_RESPONSE_BYTES_MAX + FRAME_OVERHEAD_BYTES)
/** Caps the deadline that a peer sends. */
export const REQUEST_DEADLINE_MS_MAX = 3_600_000
/** How long a request waits for a lane that is being opened. */
export const OPENING_WAIT_MS_MAX = 100

/** The largest message on the control lane. A larger Paxos promise uses the `data` lane, so that it does not delay heartbeats. */
export const CONTROL_MESSAGE_BYTES_MAX = 64 * KIB

export const DIAL_TIMEOUT_MS = 1_000
/** A broker that opens a lane must send its first authenticated data within this time. */
export const PROOF_TIMEOUT_MS = 5_000
export const REOPEN_DELAY_MIN_MS = 50
export const REOPEN_DELAY_MAX_MS = 1_000
/** The longest reconnection delay of the control lane. It is shorter than for other lanes, so a restarted broker is found quickly. */
export const CONTROL_REOPEN_DELAY_MAX_MS = 250
/** A connection that lasts this long resets the reconnection backoff. */
export const STABLE_SESSION_MS = 1_000
/** Interval of the keepalives that a broker returns while it receives data on a lane. */
export const KEEPALIVE_MS = 500
/** A lane reconnects after waiting this long for a keepalive. */
export const SILENCE_MS_MAX = 3_000
/** An idle lane is probed this often, so that firewalls keep the connection open. */
export const QUIET_MS_MAX = 10_000
/** A lane is closed if its socket accepts no data for this long, plus one millisecond per 100 pending bytes. */
export const WRITE_TIMEOUT_MS = 40_000

/** The limit on incoming connections: enough for the largest cluster, plus headroom for reconnections, bootstrap and operators. */
export const CONNECTIONS_MAX = LANES.length * BROKERS_PER_CLUSTER_MAX + 256
export const HEADERS_COUNT_MAX = 64
export const HEADERS_TIMEOUT_MS = 5_000
export const CONNECTIONS_CHECK_MS = 1_000
/** The size limit of an operator's JSON message, and of the response to a hello or bootstrap request. */
export const JSON_BODY_BYTES_MAX = 4 * MIB
/** The size limit of a bootstrap request. It is small, because the body is read before authentication and lists at most 7 voters. */
export const BOOTSTRAP_BYTES_MAX = 16 * 1024
export const JSON_VALUES_MAX = 20_000
export const JSON_BODY_TIMEOUT_MS = 30_000
/** The most unused challenges to remember. A challenge is a single-use nonce that prevents the replay of a bootstrap request. */
export const CHALLENGES_MAX = 256
export const CHALLENGE_TTL_MS = 30_000
export const SECRET_BYTES_MIN = 32
