import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { eventually } from '../../../test/support/eventually.ts'
import { sizedRecords } from '../../support/json-records.ts'
import type { Bodies } from '../bodies.ts'
import { closedLoop } from '../closed-loop.ts'
import { startFollowers } from '../followers.ts'
import { CONCURRENCY, runJobs, type Job, type JobHandler, type JobQueue } from '../jobs.ts'
import { listens, loadCommand, programOf, requirePeer, runLoad, serve } from '../programs.ts'
import type { LoadResult, System, Work } from '../system.ts'

const READY_MS = 60_000

/** NATS JetStream with a sync before each acknowledgement, through its own protocol at the stream's leader. */
export async function startNats(folder: string, bodies: Bodies): Promise<System | undefined> {
  const server = programOf('nats-server')
  if (server === undefined) return undefined
  const ports = await freePorts(6, '127.0.0.1', new Set())
  const [clientPorts, routePorts] = [ports.slice(0, 3), ports.slice(3)]
  const base = join(folder, 'nats')
  await mkdir(base)
  const nodes: ReturnType<typeof serve>[] = []
  for (const [index, port] of clientPorts.entries()) {
    const file = join(base, `node-${index}.conf`)
    await writeFile(file, configuration({ index, port, routePorts, store: join(base, `store-${index}`) }))
    nodes.push(serve(server, ['-c', file], join(folder, 'nats.log')))
  }
  await Promise.all(clientPorts.map(listens))
  const urlOf = (index: number): string => `nats://127.0.0.1:${clientPorts[index]}`
  const leader = await eventually(
    async () => {
      const { leader: name } = await runLoad<{ leader: string }>({ url: urlOf(0) }, 'create')
      return indexOf(name)
    },
    { timeoutMs: READY_MS },
  )
  const url = urlOf(leader)
  const flagsOf = async (work: Work) => {
    const { inFlight, records, seconds } = work
    return { url, 'in-flight': inFlight, records, seconds, file: await bodies.records(work) }
  }
  return {
    name: 'NATS',
    pids: nodes.map(({ pid }) => pid),
    load: async (work) => runLoad(await flagsOf(work)),
    library: (work) => publishWithLibrary(url, work),
    jobs: (work) => runJobs(work, (handle) => openQueue(url, urlOf, handle)),
    atRate: async (work, rate) => runLoad({ ...(await flagsOf(work)), rate }),
    deliver: async (work) => runLoad(await flagsOf(work), 'deliver'),
    follow: ({ subscribers }) => startFollowers(...loadCommand({ url, subscribers }, 'follow')),
    stop: async () => void (await Promise.all(nodes.map((node) => node.stop()))),
  }
}

/** The part of NATS' JavaScript client that the benchmark uses. `install.sh` installs it. */
interface Library {
  connect(options: { servers: string }): Promise<{ close(): Promise<void> }>
  jetstream(connection: object): {
    publish(subject: string, payload: string): Promise<unknown>
    consumers: { get(stream: string, name: string): Promise<Consumer> }
  }
  jetstreamManager(connection: object): Promise<{
    streams: { add(config: object): Promise<{ cluster: { leader: string } }> }
    consumers: { add(stream: string, config: object): Promise<unknown> }
  }>
}

interface Consumer {
  consume(options: {
    max_messages: number
    callback(message: { json(): Job; ack(): void }): void
  }): Promise<{ close(): Promise<unknown> }>
  info(): Promise<{ num_pending: number; num_ack_pending: number }>
}

const require = requirePeer as (name: string) => Library

/** Creates a work queue with three replicas, unless it exists, and connects to its leader. */
async function openQueue(
  url: string,
  urlOf: (index: number) => string,
  handle: JobHandler,
): Promise<JobQueue> {
  const setup = await require('@nats-io/transport-node').connect({ servers: url })
  const { streams, consumers } = await require('@nats-io/jetstream').jetstreamManager(setup)
  const { cluster } = await streams.add({
    name: 'jobs',
    subjects: ['jobs'],
    retention: 'workqueue',
    num_replicas: 3,
  })
  await consumers.add('jobs', { durable_name: 'jobs', ack_policy: 'explicit' })
  await setup.close()
  const connection = await require('@nats-io/transport-node').connect({
    servers: urlOf(indexOf(cluster.leader)),
  })
  const stream = require('@nats-io/jetstream').jetstream(connection)
  const consumer = await stream.consumers.get('jobs', 'jobs')
  const messages = await consumer.consume({
    max_messages: CONCURRENCY,
    callback(message) {
      handle(message.json())
      message.ack()
    },
  })
  return {
    add: (job) => stream.publish('jobs', JSON.stringify(job)),
    unfinishedCount: () => consumer.info().then((info) => info.num_pending + info.num_ack_pending),
    close: () => messages.close().then(() => connection.close()),
  }
}

function indexOf(serverName: string): number {
  return Number(serverName.slice('node-'.length))
}

async function publishWithLibrary(url: string, work: Work): Promise<LoadResult> {
  const connection = await require('@nats-io/transport-node').connect({ servers: url })
  const stream = require('@nats-io/jetstream').jetstream(connection)
  const values = sizedRecords(work.bytes).map((text): unknown => JSON.parse(text))
  const publish = (number: number) =>
    stream.publish('bench.0', JSON.stringify(values[number % values.length]))
  const result = await closedLoop(work, publish)
  await connection.close()
  return result
}

function configuration(node: {
  readonly index: number
  readonly port: number
  readonly routePorts: readonly number[]
  readonly store: string
}): string {
  const routes = node.routePorts.map((port) => `nats://127.0.0.1:${port}`).join(', ')
  return `server_name: node-${node.index}
host: 127.0.0.1
port: ${node.port}
jetstream { store_dir: "${node.store}", sync_interval: always }
cluster { name: bench, host: 127.0.0.1, port: ${node.routePorts[node.index]}, routes: [${routes}] }
`
}
