const MIB = 2 ** 20

/** Node itself needs about 80 MiB, and LevelDB's buffers 40 MiB. */
export const MEMORY_BYTES_MIN = 128 * MIB
/** Twice the largest batch, so that smaller batches cannot starve it. */
const STORING_BYTES_MIN = 8 * MIB
/** The largest batch. */
const TAIL_CACHE_BYTES_MIN = 4 * MIB

/** The limit of each cache, queue and buffer, in bytes. */
export interface MemoryShares {
  /** The newest batches of all partitions. */
  readonly tailCacheBytes: number
  /** Batches prefetched from disk for sequential readers. */
  readonly readAheadBytes: number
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
  /** The buffers of idle TLS connections. Above the limit, new connections are closed. */
  readonly tlsBytesMax: number
}

/**
 * Divides the memory budget. Without TLS, the shares add up to only about a third of it, because bytes are copied between them,
 * garbage is collected late, and indexes, connections and LevelDB grow with the cluster.
 */
export function memoryShares(bytes: number): MemoryShares {
  return {
    tailCacheBytes: Math.max(bytes / 128, TAIL_CACHE_BYTES_MIN),
    readAheadBytes: bytes / 64,
    appendQueueBytesMax: bytes / 16,
    bodyBytesMax: bytes / 16,
    storingBytesMax: Math.max(bytes / 64, STORING_BYTES_MIN),
    ingestBytesMax: bytes / 16,
    responseBytesMax: bytes / 16,
    sessionBytesMax: bytes / 16,
    tlsBytesMax: bytes / 4,
  }
}

const UNITS: Readonly<Record<string, number>> = { MiB: MIB, GiB: 1024 * MIB }

/** Parses a size such as '512MiB' or '2GiB'. Undefined if it is invalid. */
export function bytesOfSize(text: string): number | undefined {
  const [, count = '', unit = ''] = /^(\d{1,6})(MiB|GiB)$/.exec(text) ?? []
  return unit === '' ? undefined : Number(count) * UNITS[unit]!
}
