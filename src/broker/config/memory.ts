const MIB = 2 ** 20

export const DEFAULT_MEMORY = '1GiB'
/** Node itself needs about 80 MiB, and LevelDB's buffers 40 MiB. */
export const MEMORY_BYTES_MIN = 128 * MIB
/** The least memory for writes that are being stored: twice the largest batch, so that smaller batches cannot starve a large one. */
const STORING_BYTES_MIN = 8 * MIB
/** The least memory for request bodies. Bodies that are being written cannot be evicted, so those still arriving need extra space. */
const BODY_BYTES_MIN = 2 * STORING_BYTES_MIN
/** The least memory for records that wait for slow readers: enough for the largest batch and its encoding. */
const BACKLOG_BYTES_MIN = 32 * MIB
/** The least memory for records that wait to be appended: enough for the largest batch of a Kafka producer. */
const APPEND_QUEUE_BYTES_MIN = 16 * MIB
/** Memory for webhook requests. `min` is twice the largest record. `max` allows 512 requests, as each counts as at least 64 KiB. */
const WEBHOOK_BYTES = { min: 20 * MIB, max: 32 * MIB }
/** The memory used by a read that waits at the end of a partition. */
const READER_BYTES = 3 * 1024
/** The smallest size of the batch cache. A quarter of it holds the newest batches, and the largest batch must fit there. */
const BATCH_CACHE_BYTES_MIN = 16 * MIB

/** Memory for the files that are built for the archive. A file has at most a quarter of it, before its last two row groups. */
const ARCHIVE_BYTES = { min: 8 * MIB, max: 128 * MIB }

/** The limit of each cache, queue and buffer, in bytes unless noted. */
export interface MemoryShares {
  /** The broker's total memory budget, from which the other limits are derived. */
  readonly budgetBytes: number
  /** The size of the cache for the newest batches of all partitions, and for older batches that are being read. */
  readonly batchCacheBytes: number
  /** Memory for records that wait to be appended. Beyond it, writes fail with 'overloaded'. */
  readonly appendQueueBytesMax: number
  /** Memory for request bodies, from their first byte until they are stored. Beyond it, requests fail with 'overloaded'. */
  readonly bodyBytesMax: number
  /** Memory for fully received produce requests that are being stored. Beyond it, writes fail with 'overloaded'. */
  readonly storingBytesMax: number
  /** Memory for the unacknowledged lines of streaming uploads. At the limit, reading pauses. */
  readonly ingestBytesMax: number
  /** Memory for unsent responses. Beyond it, requests fail with 'overloaded'. */
  readonly responseBytesMax: number
  /** Memory for partly received WebSocket frames. Beyond it, a session is closed with code 1013. */
  readonly sessionBytesMax: number
  /** Records that wait for slow readers. Above the limit, the reader that has waited longest is disconnected. */
  readonly backlogBytesMax: number
  /** Memory for the buffers of idle connections. The connection limit is derived from it. */
  readonly connectionBytesMax: number
  /** Pipelined requests and unread bodies. Above the limit, the connection is closed. */
  readonly waitingRequestBytesMax: number
  /** Memory for webhook requests in flight. At the limit, webhooks take turns to send. */
  readonly webhookBytesMax: number
  /** Memory for the files that are being built and uploaded. It limits their size. */
  readonly archiveBytesMax: number
  /** The size of the cache for archived records. A reader needs about 1 MiB of it for each of its partitions. */
  readonly archiveCacheBytes: number
  /** The most partitions that can be followed, summed over all readers (a count, not bytes). Beyond it, reads fail with 'overloaded'. */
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
    archiveBytesMax: Math.min(Math.max(bytes / 16, ARCHIVE_BYTES.min), ARCHIVE_BYTES.max),
    archiveCacheBytes: bytes / 8,
    followedPartitionsMax: Math.floor(bytes / 8 / READER_BYTES),
  }
}

/** The fraction of a container's memory that the broker may use. The rest is for the page cache, socket buffers and other commands. */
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
