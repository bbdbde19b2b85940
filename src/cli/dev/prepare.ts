import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { CommandError, EXIT } from '../process/errors.ts'
import {
  newClusterSecret,
  readClusterFile,
  writeClusterFile,
  type DevBroker,
  type DevClusterFile,
} from './cluster-file.ts'
import { freePorts, isPortFree } from './ports.ts'

/** Command-line options. An undefined option keeps its previous value, or the default. */
export interface ClusterRequest {
  readonly brokers?: number
  readonly port?: number
  readonly kafkaPort?: number
  readonly host: string
  readonly archiveTarget?: string
}

export interface PreparedCluster {
  readonly cluster: DevClusterFile
  /** Messages for the user. */
  readonly notes: readonly string[]
}

const DEFAULT_BROKERS = 3
const DEFAULT_PORT = 8080
const DEFAULT_KAFKA_PORT = 9092
/** Every broker is a voter, and a group has at most seven voters. */
const BROKERS_MAX = 7
const LOOPBACK = '127.0.0.1'

/** Loads the folder's cluster, or creates it on the first start. Checks that all its ports are free. */
export async function prepareCluster(folder: string, request: ClusterRequest): Promise<PreparedCluster> {
  if (request.brokers !== undefined && (request.brokers < 1 || request.brokers > BROKERS_MAX)) {
    throw new CommandError(EXIT.usage, `--brokers must be 1 to ${BROKERS_MAX}, not ${request.brokers}.`)
  }
  const before = readClusterFile(folder)
  if (before !== undefined && request.brokers !== undefined && request.brokers < before.brokers.length) {
    throw new CommandError(
      EXIT.usage,
      `The cluster in ${folder} has ${before.brokers.length} brokers, not ${request.brokers}. Their data must move before the cluster can shrink.`,
      { hint: 'Start it without --brokers, then use `synod broker remove`.' },
    )
  }
  const notes: string[] = []
  const ids = brokerIds(folder, before, request.brokers)
  const publicPorts = await choosePublicPorts(ids.length, before, request)
  const internalPorts = await chooseInternalPorts(ids, before, new Set(publicPorts), notes)
  const kafkaPorts = await chooseKafkaPorts(
    ids.length,
    before,
    request,
    new Set([...publicPorts, ...internalPorts]),
    notes,
  )
  const brokers = ids.map((id, index): DevBroker => {
    return {
      id,
      publicPort: publicPorts[index] ?? 0,
      internalPort: internalPorts[index] ?? 0,
      kafkaPort: kafkaPorts[index],
    }
  })
  const archiveTarget = chooseArchiveTarget(before, request.archiveTarget, notes)
  const cluster: DevClusterFile = {
    version: 1,
    clusterSecret: before?.clusterSecret ?? newClusterSecret(),
    ...(request.host === LOOPBACK ? {} : { host: request.host }),
    ...(archiveTarget === undefined ? {} : { archiveTarget }),
    brokers,
  }
  if (JSON.stringify(cluster) !== JSON.stringify(before)) await writeClusterFile(folder, cluster)
  return { cluster, notes }
}

function chooseArchiveTarget(
  before: DevClusterFile | undefined,
  given: string | undefined,
  notes: string[],
): string | undefined {
  if (given !== undefined) return given.includes('://') ? given : resolve(given)
  if (before?.archiveTarget !== undefined)
    notes.push(`The archive is at ${before.archiveTarget}, as at the last start.`)
  return before?.archiveTarget
}

/** The ids of the brokers to run: the existing ones, plus new ones up to `requested`. Skips ids whose old data folder still exists. */
function brokerIds(
  folder: string,
  before: DevClusterFile | undefined,
  requested: number | undefined,
): number[] {
  const ids = before?.brokers.map(({ id }) => id) ?? []
  const count = requested ?? (before === undefined ? DEFAULT_BROKERS : ids.length)
  for (let id = Math.max(0, ...ids) + 1; ids.length < count; id++)
    if (before === undefined || !existsSync(join(folder, `broker-${id}`))) ids.push(id)
  return ids
}

async function choosePublicPorts(
  count: number,
  before: DevClusterFile | undefined,
  request: ClusterRequest,
): Promise<number[]> {
  if (request.port === 0) return freePorts(count, request.host, new Set())
  const first = request.port ?? DEFAULT_PORT
  if (first + count - 1 > 65_535)
    throw new CommandError(EXIT.usage, `--port ${first} leaves no room for ${count} ports.`)
  const known =
    before !== undefined && request.port === undefined
      ? before.brokers.map(({ publicPort }) => publicPort)
      : []
  const next = known.length === 0 ? first : Math.max(...known) + 1
  const ports = [...known, ...Array.from({ length: count - known.length }, (_, index) => next + index)]
  for (const port of ports) {
    if (await isPortFree(port, request.host)) continue
    throw new CommandError(EXIT.unavailable, `Port ${port} on ${request.host} is taken by another process.`, {
      hint: 'Choose other ports with --port 9080, or free ports with --port 0.',
    })
  }
  return ports
}

/** Keeps the previous ports. If one of them is taken, all brokers get new ports. */
async function chooseInternalPorts(
  ids: readonly number[],
  before: DevClusterFile | undefined,
  except: ReadonlySet<number>,
  notes: string[],
): Promise<number[]> {
  const known = before?.brokers.map(({ internalPort }) => internalPort) ?? []
  const free = await Promise.all(known.map((port) => isPortFree(port, LOOPBACK)))
  if (free.every(Boolean) && !known.some((port) => except.has(port))) {
    const more = ids.length - known.length
    return [...known, ...(await freePorts(more, LOOPBACK, new Set([...except, ...known])))]
  }
  if (before !== undefined)
    notes.push('An internal port is taken by another process: the brokers get new ones.')
  return freePorts(ids.length, LOOPBACK, except)
}

/** Chooses the Kafka ports. Many machines already run Kafka, so a taken port is replaced, unless the user asked for it. */
async function chooseKafkaPorts(
  count: number,
  before: DevClusterFile | undefined,
  { kafkaPort, port, host }: ClusterRequest,
  except: ReadonlySet<number>,
  notes: string[],
): Promise<number[]> {
  const known = before?.brokers.flatMap((broker) => broker.kafkaPort ?? []) ?? []
  const first = kafkaPort ?? known[0] ?? (port === undefined ? DEFAULT_KAFKA_PORT : 0)
  if (first + count - 1 > 65_535)
    throw new CommandError(EXIT.usage, `--kafka-port ${first} leaves no room for ${count} ports.`)
  if (first === 0) return freePorts(count, host, except)
  const kept = kafkaPort === undefined ? known : []
  const next = kept.length === 0 ? first : Math.max(...kept) + 1
  const ports = [...kept, ...Array.from({ length: count - kept.length }, (_, index) => next + index)]
  for (const [index, each] of ports.entries()) {
    if (!except.has(each) && (await isPortFree(each, host))) continue
    const sentence = `Port ${each} on ${host} is taken by another process`
    if (kafkaPort !== undefined)
      throw new CommandError(EXIT.unavailable, `${sentence}.`, {
        hint: 'Choose other ports with --kafka-port, or free ones with --kafka-port 0.',
      })
    ports[index] = (await freePorts(1, host, new Set([...except, ...ports])))[0]!
    notes.push(`${sentence}: Kafka clients get port ${ports[index]} instead.`)
  }
  return ports
}

/** Excludes a removed broker from the next start. Its folder is kept for inspection. */
export async function forgetBroker(folder: string, id: string): Promise<void> {
  const cluster = readClusterFile(folder)
  if (cluster === undefined) return
  await writeClusterFile(folder, {
    ...cluster,
    brokers: cluster.brokers.filter((broker) => String(broker.id) !== id),
  })
}
