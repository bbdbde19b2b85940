const MIB = 2 ** 20

export const DEFAULT_MEMORY = '1GiB'
/** Node itself needs about 80 MiB, and LevelDB's buffers 40 MiB. */
export const MEMORY_BYTES_MIN = 128 * MIB
/** Twice the largest batch, so that smaller batches cannot starve it. */
const STORING_BYTES_MIN = 8 * MIB
/** The bodies that are being stored cannot be evicted, so their pool needs capacity beyond them. */
const BODY_BYTES_MIN = 2 * STORING_BYTES_MIN
/** Enough for the largest batch and its encoding. */
const BACKLOG_BYTES_MIN = 32 * MIB
/** Enough for the largest batch of a Kafka producer. */
const APPEND_QUEUE_BYTES_MIN = 16 * MIB
/** Twice the largest record. Each request counts as 64 KiB or more, so webhooks have at most 512 busy sockets. */
const WEBHOOK_BYTES = { min: 16 * MIB, max: 32 * MIB }
/** The memory used by a read that waits at the end of a partition. */
const READER_BYTES = 3 * 1024
/** The largest batch must fit into the quarter of the cache that holds the newest ones. */
const BATCH_CACHE_BYTES_MIN = 16 * MIB

/** The limit of each cache, queue and buffer, in bytes unless noted. */
export interface MemoryShares {
  /** The whole budget. */
  readonly budgetBytes: number
  /** The newest batches of all partitions, and older ones that are being read. */
  readonly batchCacheBytes: number
  /** Records waiting to be appended. Above the limit: 'overloaded'. */
  readonly appendQueueBytesMax: number
  /** Request bodies, from their first byte until they are stored. Above the limit: 'overloaded'. */
  readonly bodyBytesMax: number
  /** Fully received produce bodies. Above the limit: 'overloaded'. */
  readonly storingBytesMax: number
  /** Unacknowledged ingest lines. Above the limit, reading pauses. */
  readonly ingestBytesMax: number
  /** Unsent responses. Above the limit: 'overloaded'. */
  readonly responseBytesMax: number
  /** Partly received session frames. Above the limit: close code 1013. */
  readonly sessionBytesMax: number
  /** Records that wait for slow readers. Above the limit, the reader that has waited longest is disconnected. */
  readonly backlogBytesMax: number
  /** The buffers of idle connections. They set the connection limit. */
  readonly connectionBytesMax: number
  /** Pipelined requests and unread bodies. Above the limit, the connection is closed. */
  readonly waitingRequestBytesMax: number
  /** The running requests of webhooks. At the limit, they take turns. */
  readonly webhookBytesMax: number
  /** A count of readers times their partitions. Above the limit: 'overloaded'. */
  readonly followedPartitionsMax: number
}

/**
 * Divides the memory budget. The shares for records add up to only half of it, because bytes are copied between them, garbage is
 * collected late, and indexes, connections and LevelDB grow with the cluster.
 */
export function memoryShares(bytes: number): MemoryShares {
  return {
    budgetBytes: bytes,
    batchCacheBytes: Math.max(bytes / 32, BATCH_CACHE_BYTES_MIN),
    appendQueueBytesMax: Math.max(bytes / 16, APPEND_QUEUE_BYTES_MIN),
    bodyBytesMax: Math.max(bytes / 16, BODY_BYTES_MIN),
    storingBytesMax: Math.max(bytes / 64, STORING_BYTES_MIN),
    ingestBytesMax: bytes / 16,
    responseBytesMax: bytes / 16,
    sessionBytesMax: bytes / 16,
    backlogBytesMax: Math.max(bytes / 8, BACKLOG_BYTES_MIN),
    connectionBytesMax: bytes / 4,
    waitingRequestBytesMax: bytes / 32,
    webhookBytesMax: Math.min(Math.max(bytes / 32, WEBHOOK_BYTES.min), WEBHOOK_BYTES.max),
    followedPartitionsMax: Math.floor(bytes / 8 / READER_BYTES),
  }
}

/** The rest of a container's limit is left to the page cache, to socket buffers, and to commands that run beside the broker. */
const USABLE_PART = 0.8

/** The memory limit of this process's cgroup. Without one, Node reports 0, nothing or a huge number, depending on its version. */
export function memoryLimitBytes(): number {
  return process.constrainedMemory() || Infinity
}

/** The largest budget, in whole MiB, that fits a container with this limit. */
export function budgetWithin(limitBytes: number): number {
  return Math.floor((limitBytes * USABLE_PART) / MIB) * MIB
}

export function sizeText(bytes: number): string {
  return `${Math.floor(bytes / MIB)}MiB`
}

const UNITS: Readonly<Record<string, number>> = { MiB: MIB, GiB: 1024 * MIB }

/** Parses a size such as '512MiB' or '2GiB'. Undefined if it is invalid. */
export function bytesOfSize(text: string): number | undefined {
  const [, count = '', unit = ''] = /^(\d{1,6})(MiB|GiB)$/.exec(text) ?? []
  return unit === '' ? undefined : Number(count) * UNITS[unit]!
}
