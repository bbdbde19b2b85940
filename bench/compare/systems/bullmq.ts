import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { CONCURRENCY, runJobs, type Job, type JobHandler, type JobQueue } from '../jobs.ts'
import { hasPeer, listens, programOf, requirePeer, serve } from '../programs.ts'
import type { System, Work } from '../system.ts'

const HOST = '127.0.0.1'

/** The part of BullMQ that the benchmark uses. */
interface Library {
  Queue: new (
    name: string,
    options: object,
  ) => {
    add(name: string, job: Job, options: object): Promise<unknown>
    getJobCountByTypes(...types: string[]): Promise<number>
    close(): Promise<void>
  }
  Worker: new (
    name: string,
    handle: (job: { data: Job }) => Promise<void>,
    options: object,
  ) => { close(): Promise<void> }
}

/** BullMQ on a single Redis, which syncs before each reply. Unlike the other systems, it does not survive the loss of a disk. */
export async function startBullMq(folder: string): Promise<System | undefined> {
  const server = programOf('redis-server')
  if (server === undefined || !hasPeer('bullmq')) return undefined
  const [port] = (await freePorts(1, HOST, new Set())) as [number]
  const dir = join(folder, 'redis')
  await mkdir(dir)
  const settings = { bind: HOST, port, dir, appendonly: 'yes', appendfsync: 'always', save: '' }
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)])
  const { pid, stop } = serve(server, args, join(folder, 'redis.log'))
  await listens(port)
  const jobs = (work: Work) => runJobs(work, async (handle) => openQueue(port, handle))
  return { name: 'BullMQ', pids: [pid], load: jobs, jobs, hasOnlyJobs: true, stop }
}

function openQueue(port: number, handle: JobHandler): JobQueue {
  const { Queue, Worker } = requirePeer('bullmq') as Library
  const connection = { host: HOST, port }
  const queue = new Queue('jobs', { connection })
  const worker = new Worker('jobs', async ({ data }) => handle(data), {
    connection,
    concurrency: CONCURRENCY,
  })
  return {
    add: (job) => queue.add('job', job, { removeOnComplete: true }),
    unfinishedCount: () => queue.getJobCountByTypes('waiting', 'active', 'failed'),
    close: () => Promise.all([worker.close(), queue.close()]),
  }
}
