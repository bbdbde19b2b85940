// Measures how long each client pauses when its broker is killed, vanishes or is isolated, on Synod and on Apache Kafka.
// It needs root, and prints the tables of docs/explanation/recovery-times.md.
// Options: --seconds N (how long to watch after a fault), --killed, --vanished or --isolated (only these faults), --synod or --kafka
// (only this system), --only PATTERN (only these libraries), --built (the clients are built already), --keep (keeps the logs).
import { mkdtempSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { enterPrivateNamespaces } from '../../test/support/hosts/namespaces.ts'
import { benchOptions } from '../support/options.ts'
import {
  KAFKA_CLIENTS,
  prepareClients,
  startKafkaClients,
  startSynodClients,
  type Client,
} from './clients.ts'
import { Cluster, type Fault, type System } from './cluster.ts'

const FAULTS = ['killed', 'vanished', 'isolated'] as const satisfies Fault[]
const SAMPLE_MS = 50
/** Consumers commit their positions every 5 s. One that has none yet would skip records after the fault. */
const SETTLE_MS = 8_000

const { counts, switches, paths } = benchOptions(
  { seconds: 80 },
  [...FAULTS, 'synod', 'kafka', 'built', 'keep'],
  ['only'],
)
const only = new RegExp(paths.only ?? '')
const faults = FAULTS.filter((fault) => switches[fault] || !FAULTS.some((each) => switches[each]))
const systems: System[] =
  switches.synod === switches.kafka ? ['Synod', 'Kafka'] : [switches.synod ? 'Synod' : 'Kafka']

// Inside the namespaces, this program is the first process, and reaches no registry.
if (process.pid !== 1 && !switches.built) prepareClients()
await enterPrivateNamespaces(['haproxy'])
const folder = mkdtempSync(join(tmpdir(), 'synod-pauses-'))
console.error(`The logs are in ${folder}.`)

async function start(system: System, fault: Fault) {
  const cluster = await Cluster.start(system, join(folder, `${system}-${fault}`))
  const clients = [
    ...(await startKafkaClients(cluster, only)),
    ...(system === 'Synod' ? await startSynodClients(cluster, only) : []),
  ]
  return { cluster, clients }
}

/** The longest time without progress, in seconds. It begins with `>` if the client was still paused at the end. */
async function longestPause(client: Client): Promise<string> {
  let [reached, movedAtMs, longestMs] = [client.progress()!, performance.now(), 0]
  for (const endMs = movedAtMs + counts.seconds * 1_000; performance.now() < endMs; await sleep(SAMPLE_MS)) {
    const progress = client.progress()!
    if (progress <= reached) continue
    longestMs = Math.max(longestMs, performance.now() - movedAtMs)
    ;[reached, movedAtMs] = [progress, performance.now()]
  }
  const openMs = performance.now() - movedAtMs
  return openMs > longestMs ? `> ${Math.floor(openMs / 1_000)}` : (longestMs / 1_000).toFixed(1)
}

function printTable(head: readonly string[], rows: readonly (readonly string[])[]): void {
  const line = (cells: readonly string[]) => `| ${cells.join(' | ')} |`
  if (rows.length > 0)
    console.log([line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line), ''].join('\n'))
}

/** The pauses of each client, by fault and then by system. */
const pauses = new Map<string, string[]>()
for (const fault of faults) {
  // Both systems run at once, which halves the time. Kafka starts first, because the load of its start could move Synod's leaders.
  const started = []
  for (const system of systems.toReversed()) started.unshift(await start(system, fault))
  await sleep(SETTLE_MS)
  for (const { cluster } of started) await cluster.firstLeads()
  for (const { cluster } of started) cluster.inject(fault)
  const clients = started.flatMap((each) => each.clients)
  const measured = await Promise.all(clients.map(longestPause))
  for (const [index, { name }] of clients.entries())
    pauses.set(name, [...(pauses.get(name) ?? []), measured[index]!])
  for (const [index, { name }] of clients.entries()) console.error(`${name}: ${measured[index]}`)
  console.error(`Measured the ${fault} broker, at a load average of ${loadavg()[0]!.toFixed(1)}.`)
  for (const { cluster } of started) await cluster.stop()
}

const rows = [...pauses].map(([name, cells]) => [name, ...cells])
const isKafkaClient = ([row]: readonly string[]) => KAFKA_CLIENTS.some(({ name }) => row!.startsWith(name))
printTable(
  ['Client', ...faults],
  rows.filter((row) => !isKafkaClient(row)),
)
printTable(
  ['Client', ...faults.flatMap((fault) => systems.map((system) => `${fault}: ${system}`))],
  rows.filter(isKafkaClient),
)
printTable(
  ['Client', 'Tuned settings'],
  KAFKA_CLIENTS.map(({ name, tuned }) => [name, tuned.map((each) => `\`${each}\``).join(', ')]),
)
if (!switches.keep) rmSync(folder, { recursive: true })
process.exit()
