import assert from 'node:assert/strict'
import { within } from '../../test/support/eventually.ts'
import { sizedRecords } from '../support/json-records.ts'
import { closedLoop } from './closed-loop.ts'
import type { LoadResult, Work } from './system.ts'

/** How many jobs the worker of each system may hold. */
export const CONCURRENCY = 64
const PATIENCE_MS = 30_000

export interface Job {
  readonly number: number
  readonly order: unknown
}

/** A producer and a worker, with the system's own JavaScript client. */
export interface JobQueue {
  /** Resolves when the job is durable. */
  add(job: Job): Promise<unknown>
  /** The number of jobs for which the servers have no ack. */
  unfinishedCount(): Promise<number>
  close(): Promise<unknown>
}

/** The worker acknowledges a job when this returns. */
export type JobHandler = (job: Job) => void

/** Each caller adds a job, and waits until the worker acknowledges it. No caller waits for the reply to that ack. */
export async function runJobs(
  work: Work,
  open: (handle: JobHandler) => Promise<JobQueue>,
): Promise<LoadResult> {
  const orders = sizedRecords(work.bytes).map((text): unknown => JSON.parse(text))
  const waiting = new Map<number, () => void>()
  const queue = await open(({ number }) => waiting.get(number)?.())
  const runOne = async (number: number): Promise<void> => {
    let timer: NodeJS.Timeout | undefined
    const handled = new Promise<void>((resolve, reject) => {
      waiting.set(number, resolve)
      timer = setTimeout(() => reject(new Error('A job did not reach the worker.')), PATIENCE_MS)
    })
    try {
      await Promise.all([handled, queue.add({ number, order: orders.at(number % orders.length) })])
    } finally {
      clearTimeout(timer)
      waiting.delete(number)
    }
  }
  try {
    // The first job waits for the connections, so it is not timed.
    await runOne(-1)
    const result = await closedLoop(work, runOne)
    await within(PATIENCE_MS, async () => assert.equal(await queue.unfinishedCount(), 0, 'Acks were lost.'))
    return result
  } finally {
    await queue.close()
  }
}
