import { ChaosCluster } from '../../test/stress/chaos/chaos-cluster.ts'
import { formatApacheKafka } from '../../test/stress/outside/kafka/apache-kafka.ts'
import { Program } from '../../test/stress/outside/kafka/program.ts'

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

/** Three brokers with the ids 1 to 3, in this order. They may not be ready yet. */
export interface Brokers {
  readonly startedAtMs: number
  readonly addresses: readonly string[]
  readonly pids: readonly number[]
  kill(id: number): Promise<void>
  stop(): Promise<void>
}

export async function startSynod(folder: string): Promise<Brokers> {
  const startedAtMs = performance.now()
  const cluster = await ChaosCluster.start({ folder, brokers: 3, isDirect: true, hasKafkaPort: true })
  return {
    startedAtMs,
    addresses: cluster.kafkaAddresses,
    pids: cluster.ids.map((id) => cluster.memoryOf(id)!.pid),
    kill: (id) => cluster.end(id, 'SIGKILL'),
    stop: () => cluster.stop(),
  }
}

/** The clock starts after the disks are formatted, which Synod does during its start. */
export async function startApacheKafka(folder: string): Promise<Brokers> {
  const { addresses, commands } = await formatApacheKafka(folder, 3, KAFKA_JVM)
  const startedAtMs = performance.now()
  const nodes = commands.map((command) => new Program(command, folder))
  return {
    startedAtMs,
    addresses,
    pids: nodes.map(({ pid }) => pid),
    kill: (id) => nodes[id - 1]!.kill(),
    stop: async () => void (await Promise.all(nodes.map((node) => node.kill()))),
  }
}
