import type { Work } from './system.ts'

export interface Workload {
  readonly name: string
  readonly question: string
  readonly work: Omit<Work, 'seconds'>
  /** Compare Synod with itself at these partition counts, instead of with other systems. */
  readonly partitions?: readonly number[]
  /** Compare Synod with itself on a topic that has a schema for the records. */
  readonly hasSchema?: boolean
  /** Measure deliveries instead of responses: their latency, by this method of the system, or the throughput to many subscribers. */
  readonly reading?:
    | 'deliver'
    | 'deliverAtFollower'
    | { readonly subscribers: number; readonly isBinary: boolean }
  /** Produce over one session of Synod, or through each system's JavaScript client, instead of with the load generators. 'jobs' adds a worker. */
  readonly via?: 'session' | 'library' | 'jobs'
}

const KIB = 1024

export const WORKLOADS: readonly Workload[] = [
  {
    name: 'W1',
    question: 'Records of 1 KiB, one per request, 64 requests in flight',
    work: { inFlight: 64, records: 1, bytes: KIB },
  },
  {
    name: 'W1-idempotent',
    question: 'W1 with a new idempotency key in each request, which keeps the table of keys full',
    work: { inFlight: 64, records: 1, bytes: KIB, isIdempotent: true },
  },
  {
    name: 'W1-session',
    question: 'W1 over one WebSocket session in its binary form',
    work: { inFlight: 64, records: 1, bytes: KIB },
    via: 'session',
  },
  {
    name: 'W1-library',
    question: "W1 as 64 concurrent calls of each system's JavaScript client",
    work: { inFlight: 64, records: 1, bytes: KIB },
    via: 'library',
  },
  {
    name: 'W2',
    question: 'W1 on a topic of 6 partitions instead of one',
    work: { inFlight: 64, records: 1, bytes: KIB },
    partitions: [1, 6],
  },
  {
    name: 'W3',
    question: 'Records of 1 KiB, 100 per request, 16 requests in flight',
    work: { inFlight: 16, records: 100, bytes: KIB },
  },
  {
    name: 'W3-session',
    question: 'W3 over one WebSocket session in its binary form',
    work: { inFlight: 16, records: 100, bytes: KIB },
    via: 'session',
  },
  {
    name: 'W3-schema',
    question: 'W3 on a topic with a JSON Schema for its order events',
    work: { inFlight: 16, records: 100, bytes: KIB },
    partitions: [1],
    hasSchema: true,
  },
  {
    name: 'W4',
    question: 'Records of 1 KiB, one per request, one request in flight',
    work: { inFlight: 1, records: 1, bytes: KIB },
  },
  {
    name: 'W5',
    question: 'Records of 1 KiB, one after the other, from produce to arrival at a subscriber',
    work: { inFlight: 1, records: 1, bytes: KIB },
    reading: 'deliver',
  },
  {
    name: 'W5-follower',
    question: 'W5 with the subscriber at a follower',
    work: { inFlight: 1, records: 1, bytes: KIB },
    reading: 'deliverAtFollower',
  },
  {
    name: 'W6',
    question: 'Deliveries of 1 KiB to 100 subscribers, 16 produces in flight (latencies are of the produces)',
    work: { inFlight: 16, records: 1, bytes: KIB },
    reading: { subscribers: 100, isBinary: false },
  },
  {
    name: 'W6-1000',
    question: 'W6 with 1,000 subscribers',
    work: { inFlight: 16, records: 1, bytes: KIB },
    reading: { subscribers: 1_000, isBinary: false },
  },
  {
    name: 'W6-binary',
    question: 'W6 with sessions in their binary form',
    work: { inFlight: 16, records: 1, bytes: KIB },
    reading: { subscribers: 100, isBinary: true },
  },
  {
    name: 'W6-1000-binary',
    question: 'W6 with 1,000 sessions in their binary form',
    work: { inFlight: 16, records: 1, bytes: KIB },
    reading: { subscribers: 1_000, isBinary: true },
  },
  {
    name: 'W8',
    question: 'W1 on topics of 100 and 1,000 partitions',
    work: { inFlight: 64, records: 1, bytes: KIB },
    partitions: [1, 100, 1_000],
  },
  {
    name: 'jobs-1',
    question: "Jobs of 1 KiB, one at a time, from the producer's call to the worker's ack",
    work: { inFlight: 1, records: 1, bytes: KIB },
    via: 'jobs',
  },
  {
    name: 'jobs-64',
    question: "Jobs of 1 KiB from 64 callers, from the producer's call to the worker's ack",
    work: { inFlight: 64, records: 1, bytes: KIB },
    via: 'jobs',
  },
]
