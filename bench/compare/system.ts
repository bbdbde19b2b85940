/** A load: concurrent requests, records per request, bytes per record, and duration. */
export interface Work {
  readonly inFlight: number
  readonly records: number
  readonly bytes: number
  readonly seconds: number
  /** Each HTTP request has an `Idempotency-Key` of its own. */
  readonly isIdempotent?: boolean
}

/** Counts and latencies are per request. */
export interface LoadResult {
  readonly ok: number
  readonly failed: number
  readonly seconds: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly p999Ms: number
}

/** Three local nodes that acknowledge a write only when it is durable on a majority. */
export interface System {
  readonly name: string
  readonly pids: readonly number[]
  readonly load: (work: Work) => Promise<LoadResult>
  /** Like `load`, but multiplexed over one socket. Undefined if unsupported, or if `load` already does that. */
  readonly session?: (work: Work) => Promise<LoadResult>
  /** Like `load`, with one record per call of the system's own JavaScript client. */
  readonly library?: (work: Work) => Promise<LoadResult>
  /** Like `library`, but each call lasts until a worker of a queue has acknowledged its record. */
  readonly jobs?: (work: Work) => Promise<LoadResult>
  /** The system is only a job queue, so the benchmark skips it in other workloads. */
  readonly hasOnlyJobs?: boolean
  /** Sends single records at a fixed rate per second. `inFlight` is only a limit. */
  readonly atRate?: (work: Work, perSecond: number) => Promise<LoadResult>
  /** Sends one record at a time and measures until it arrives at a subscriber. */
  readonly deliver?: (work: Work) => Promise<LoadResult>
  readonly deliverAtFollower?: (work: Work) => Promise<LoadResult>
  /** Starts subscribers at the tail. */
  readonly follow?: (reading: Reading) => Promise<Followers>
  stop(): Promise<void>
}

export interface Reading {
  readonly subscribers: number
  /** Use binary frames of many records, if the system has them. */
  readonly isBinary: boolean
  /** Per record. */
  readonly bytes: number
}

/** Subscribers in a process of their own. */
export interface Followers {
  /** Total deliveries so far. */
  delivered(): Promise<number>
  stop(): Promise<void>
}
