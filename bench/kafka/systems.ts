import { ChaosCluster } from '../../test/stress/chaos/chaos-cluster.ts'
import { formatApacheKafka } from '../../test/stress/outside/kafka/apache-kafka.ts'
import { Program } from '../../test/stress/outside/kafka/program.ts'
import { MAIN } from '../../test/support/dev-cluster.ts'
import { launchMachine, machinePorts, processIds } from '../../test/support/machine.ts'

/** The flags of Kafka's own start script. */
const KAFKA_JVM = [
  '-Xms1G',
  '-Xmx1G',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-XX:MaxInlineLevel=15',
]

/** The brokers of one system, in the order of their ids. They may not be ready yet. */
export interface Brokers {
  readonly folder: string
  /** Of each partition. */
  readonly replicas: number
  readonly startedAtMs: number
  readonly addresses: readonly string[]
  readonly pids: readonly number[]
  kill(id: number): Promise<void>
  stop(): Promise<void>
}

export async function startSynod(folder: string, main = MAIN): Promise<Brokers> {
  const startedAtMs = performance.now()
  const cluster = await ChaosCluster.start({ folder, brokers: 3, isDirect: true, hasKafkaPort: true, main })
  return {
    folder,
    replicas: 3,
    startedAtMs,
    addresses: cluster.kafkaAddresses,
    pids: cluster.ids.map((id) => cluster.memoryOf(id)!.pid),
    kill: (id) => cluster.end(id, 'SIGKILL'),
    stop: () => cluster.stop(),
  }
}

/** One machine with `synod serve --processes`. Partitions have one replica, so that each record is stored once, as on each of three machines. */
export async function startMachine(folder: string, processes: number): Promise<Brokers> {
  const startedAtMs = performance.now()
  const [ports, spare] = await machinePorts(2)
  const args = ['--memory', `${processes}GiB`, '--kafka-port', String(spare!.public)]
  const machine = await launchMachine(folder, ports!, processes, args)
  return {
    folder,
    replicas: 1,
    startedAtMs,
    addresses: [`127.0.0.1:${spare!.public}`],
    pids: [machine.pid, ...processIds(machine).values()],
    kill: () => Promise.reject(new Error('A partition with one replica cannot fail over.')),
    stop: async () => void (await machine.stop()),
  }
}

/** The clock starts after the disks are formatted, which Synod does during its start. */
export async function startApacheKafka(folder: string): Promise<Brokers> {
  const { addresses, commands } = await formatApacheKafka(folder, 3, KAFKA_JVM)
  const startedAtMs = performance.now()
  const nodes = commands.map((command) => new Program(command, folder))
  return {
    folder,
    replicas: 3,
    startedAtMs,
    addresses,
    pids: nodes.map(({ pid }) => pid),
    kill: (id) => nodes[id - 1]!.kill(),
    stop: async () => void (await Promise.all(nodes.map((node) => node.kill()))),
  }
}
