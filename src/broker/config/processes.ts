// Divides the settings of a machine among its processes (docs/guides/processes.md).
import { existsSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { SynodError } from '../../base/errors.ts'
import { brokerId, PROCESS_ID_STEP, PROCESSES_MAX } from '../../base/ids.ts'
import type { BrokerConfig } from './config.ts'
import { MEMORY_BYTES_MIN, memoryShares, sizeText } from './memory.ts'
import { listenersOf } from './network-rules.ts'
import type { Seed } from './values.ts'

/** The cores that a busy broker uses: one for its event loop, and half a core for disk and garbage collector threads. */
const CORES_PER_PROCESS = 1.5
/** The least memory per process with `processes: auto`. The bare minimum budget would leave almost none for records. */
const AUTO_BYTES_PER_PROCESS = 2 * MEMORY_BYTES_MIN
/** When a cluster has only one machine, at most this many of its processes bootstrap the cluster. */
const FOUNDERS_MAX = 3

export interface ProcessPlan {
  readonly count: number
  /** A message for the operator if `processes: auto` chose a different count than the CPU cores suggest. */
  readonly note: string | undefined
}

/** Decides how many broker processes to run. Every existing store in the data folder needs one. Error: 'invalid-config'. */
export function planProcesses(config: BrokerConfig, cores = availableParallelism()): ProcessPlan {
  const { processes } = config
  const stored = storedIndexes(config)
  const needed = (stored.at(-1) ?? 0) + 1
  if (processes !== 'auto' && processes < needed)
    throw leftOver(
      config,
      stored.filter((index) => index >= processes),
    )
  const plan = processes === 'auto' ? automatic(config, cores, needed) : { count: processes, note: undefined }
  const problems = plan.count === 1 ? [] : [...problemsOf(config, plan.count)]
  if (problems.length === 0) return plan
  throw new SynodError('invalid-config', problems.join('\n'), { hint: 'See docs/guides/processes.md.' })
}

function automatic({ memory }: BrokerConfig, cores: number, needed: number): ProcessPlan {
  const byCores = Math.max(1, Math.min(PROCESSES_MAX, Math.floor(cores / CORES_PER_PROCESS)))
  const fitting = Math.max(1, Math.min(byCores, Math.floor(memory.budgetBytes / AUTO_BYTES_PER_PROCESS)))
  if (needed > fitting)
    return {
      count: needed,
      note: `This machine suits ${fitting} of the ${needed} processes that have data here. All of them run. To run fewer, see docs/guides/processes.md#fewer-processes.`,
    }
  const note = `The cores suit ${byCores} processes, but memory ${sizeText(memory.budgetBytes)} only ${fitting}. To use all cores, set memory to at least ${sizeText(byCores * AUTO_BYTES_PER_PROCESS)}.`
  return { count: fitting, note: fitting < byCores ? note : undefined }
}

/** The indexes of the additional processes that have a store in the data folder, in ascending order. */
function storedIndexes(config: BrokerConfig): number[] {
  return Array.from({ length: PROCESSES_MAX - 1 }, (_, before) => before + 1).filter((index) =>
    ['store.json', 'journal'].some((name) => existsSync(join(folderOf(config, index), name))),
  )
}

function leftOver(config: BrokerConfig, indexes: readonly number[]): SynodError {
  const folders = indexes.map((index) => folderOf(config, index)).join(', ')
  return new SynodError(
    'invalid-config',
    `With processes ${config.processes}, the data in ${folders} would be left without a broker.`,
    {
      hint: `Start with processes ${indexes.at(-1)! + 1}. To run fewer, then move the data away with \`synod broker remove ID\`, and delete the folder of each broker that \`synod broker list\` no longer shows.`,
    },
  )
}

function* problemsOf(config: BrokerConfig, count: number): Generator<string> {
  if (config.brokerId >= PROCESS_ID_STEP)
    yield `With several processes, brokerId must be below ${PROCESS_ID_STEP}: the further processes add multiples of ${PROCESS_ID_STEP} to it.`
  if (config.memory.budgetBytes < count * MEMORY_BYTES_MIN)
    yield `${count} processes share memory ${sizeText(config.memory.budgetBytes)}, but need at least ${sizeText(count * MEMORY_BYTES_MIN)}.`
  const ranges = listenersOf(config).map(({ name, host, port }) => {
    const last = port + count - (name === 'public' ? 0 : 1)
    return { name, host, port, last, text: `${name}.port (${port} to ${last})` }
  })
  for (const [at, { name, host, port, last, text }] of ranges.entries()) {
    const other = ranges
      .slice(0, at)
      .find((each) => each.host === host && each.port <= last && port <= each.last)
    if (port === 0 || last > 65_535)
      yield `${count} processes use the ports from ${name}.port upwards, so it cannot be ${port}.`
    else if (other !== undefined)
      yield `With ${count} processes, the ports of ${other.text} and ${text} overlap: set them further apart.`
  }
}

/**
 * The settings for process `index` of a machine's `count`. The first keeps the configured broker id, folder and internal address, so the
 * seeds need to list only machines, and processes can be added later.
 */
export function processConfig(machine: BrokerConfig, index: number, count: number): BrokerConfig {
  if (count === 1) return machine
  const { public: shared, internal, management, kafka } = machine
  const port = shared.port + 1 + index
  return {
    ...machine,
    brokerId: idOf(machine, index),
    dataFolder: index === 0 ? machine.dataFolder : folderOf(machine, index),
    public: { ...shared, port },
    publicUrl: urlWithPort(machine, port),
    internal: { ...internal, port: internal.port + index },
    management: { ...management, port: management.port && management.port + index },
    kafka: { ...shifted(kafka, index), second: shifted(kafka.second, index) },
    seeds: seedsOf(machine, index, count),
    memory: memoryShares(Math.floor(machine.memory.budgetBytes / count)),
  }
}

/** Adds the index of a process to both ports of a Kafka listener. */
function shifted<Listener extends Pick<BrokerConfig['kafka'], 'port' | 'advertised'>>(
  listener: Listener,
  index: number,
): Listener {
  const { port, advertised } = listener
  return {
    ...listener,
    port: port && port + index,
    advertised: advertised?.replace(/\d+$/, (first) => String(Number(first) + index)),
  }
}

/** Whether the seeds name no other machine. */
export function isOnlyMachine({ seeds, brokerId: own }: BrokerConfig): boolean {
  return seeds.every(({ id }) => id === own)
}

/**
 * The seed list of one process. With several machines, only each machine's first process bootstraps the cluster; the others join later. On
 * a seed machine, each process is added to its own list, because a broker advertises the address in its own seed entry.
 */
function seedsOf(machine: BrokerConfig, index: number, count: number): readonly Seed[] {
  const own = machine.seeds.find(({ id }) => id === machine.brokerId)
  const { host, port } = own ?? machine.internal
  const seed = (at: number): Seed => ({ id: idOf(machine, at), host, port: port + at })
  const seeds = isOnlyMachine(machine)
    ? Array.from({ length: Math.min(count, FOUNDERS_MAX) }, (_, at) => seed(at))
    : machine.seeds
  const isListed = seeds.some(({ id }) => id === idOf(machine, index))
  return own === undefined || isListed ? seeds : [...seeds, seed(index)]
}

/** The public URL of one process. A URL whose port is not the listener's is kept: it names a proxy, which knows only the shared port. */
function urlWithPort({ publicUrl, public: shared }: BrokerConfig, port: number): string | undefined {
  if (publicUrl === undefined) return undefined
  const url = new URL(publicUrl)
  if (Number(url.port || (url.protocol === 'https:' ? 443 : 80)) !== shared.port) return publicUrl
  url.port = String(port)
  return url.href.replace(/\/$/, '')
}

function idOf(machine: BrokerConfig, index: number) {
  return brokerId(machine.brokerId + index * PROCESS_ID_STEP)
}

function folderOf(machine: BrokerConfig, index: number): string {
  return join(machine.dataFolder, `broker-${machine.brokerId + index * PROCESS_ID_STEP}`)
}
