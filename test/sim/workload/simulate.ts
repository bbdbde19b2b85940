import { crc32 } from 'node:zlib'
import { Gateway } from '../../../src/api/http/gateway.ts'
import { KafkaGateway } from '../../../src/api/kafka/gateway.ts'
import { loadValidator } from '../../../src/api/service/schemas/topic-schema.ts'
import { GATHER_PERIODS } from '../../../src/services/metadata/placement/gather-plan.ts'
import { Gathering } from '../../../src/services/metadata/placement/gathering.ts'
import { BALANCE_TUNING } from '../../../src/services/metadata/placement/topic-loads.ts'
import { TransactionShard } from '../../../src/services/transactions/coordinator.ts'
import { isParticipant } from '../../../src/services/transactions/marker-sender.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { Random } from '../../support/random.ts'
import type { Effects } from '../../workload/meetings.ts'
import { consumerDelayOf, drawPlan, type Plan } from '../../workload/plan.ts'
import { Workload } from '../../workload/workload.ts'
import type { BrokerProcess, SimulatedBroker } from '../brokers/broker/broker.ts'
import { rejectionOf } from '../brokers/broker/connection.ts'
import type { Clients } from '../brokers/clients/clients.ts'
import { sleep, type BrokersContext } from '../brokers/context.ts'
import { FAST_IO } from '../brokers/mutants/mutant.ts'
import { OWN_TOPIC_PREFIX } from '../brokers/oracles/settled.ts'
import { changesMembers, drawBrokersSwarm, type BrokersSwarm } from '../brokers/swarm.ts'
import { runBrokers, type NewWorkload } from '../brokers/world.ts'
import { beginFaults } from '../harness/faults.ts'
import { Violation } from '../harness/judge.ts'
import { NO_MUTANT, replaced, wrapping } from '../harness/mutant.ts'
import { PROGRESS_MAX_MS, type RunOptions } from '../harness/runner.ts'
import { ArchiveOracle } from './archive-oracle.ts'
import { SimulatedStore } from './archive-store.ts'
import { Clone } from './clone.ts'
import { crashSoon, drawAimedFaults, installInnerFaults, installTinyBlocks, timedFaults } from './faults.ts'
import type { WorkloadMutant } from './mutants/mutant.ts'
import { VirtualNetwork } from './virtual-network.ts'
import { virtualizeProcess } from './virtual-process.ts'

// Loading a module takes real time, which would make a run differ from its replay.
await loadValidator()

const HTTP_PORTS = 8_000
const KAFKA_PORTS = 9_000
/** The workload has its own, shorter limits, which say what it waits for. */
const RUN_MAX_MS = 600_000
/** A run is longer than one of plain brokers, and its faults are as much rarer. */
const STRETCH = 2.5

/** Runs one seed of the workload against simulated brokers, through their real gateways. */
export async function simulate(
  seed: number,
  { mutant = NO_MUTANT, isTraced = false }: RunOptions<WorkloadMutant> = {},
) {
  const random = new Random(crc32(`workload ${seed}`))
  const { plan: fixedPlan, aimed: fixedFaults } = mutant as WorkloadMutant
  const plan = { ...drawPlan(random.fork('plan')), ...fixedPlan }
  const aimed = { ...drawAimedFaults(random.fork('aimed'), plan), ...fixedFaults }
  const swarm = { ...drawSwarm(random.fork('swarm'), plan), ...mutant.swarm }
  const endings: (() => unknown)[] = []
  let workload: Workload | undefined
  let clone: Clone | undefined
  let planChangeCount = 0

  const newWorkload: NewWorkload = (clients, runner, injected) => {
    const { context } = clients
    const network = new VirtualNetwork(context.queue, random.fork('network'))
    endings.push(
      network.install(),
      wrapping(Gathering, 'decide', (decide) => (reports, isFit) => {
        const hasChanged = decide(reports, isFit)
        if (hasChanged) planChangeCount++
        return hasChanged
      })(),
      installInnerFaults(context, aimed, random.fork('inner faults')),
      virtualizeProcess(context.queue, random.fork('process')),
    )
    if (swarm.balance !== undefined)
      endings.push(
        replaced(GATHER_PERIODS, 'light', () => 1),
        replaced(GATHER_PERIODS, 'stay', () => 3),
      )
    const store = plan.features.includes('archive')
      ? new SimulatedStore(context, aimed.store, random.fork('store'))
      : undefined
    const oracle = store && new ArchiveOracle(context, store, () => workload?.model)
    clone = store && aimed.clone && new Clone(context, store, oracle!, random.fork('clone'))
    endings.push(() => clone?.stop())
    if (store !== undefined && aimed.hasTinyBlocks) endings.push(installTinyBlocks())
    for (const broker of context.brokers.values()) {
      if (store !== undefined) broker.openArchive = () => store.open(broker)
      broker.setClockWrongBy(0)
      broker.onListening = (process) => openGateways(context, network, broker, process)
    }
    let state: 'starting' | 'loading' | 'over' = 'starting'
    const run = async () => {
      workload = new Workload(
        {
          ...(await targetOf(clients, random)),
          crashSoon: () => crashSoon(context, random.fork('late crash')),
          explainsDamage: (text) => store?.namesFlipped(text) === true,
          whyNotArchived: () => clone?.whyNotGone() ?? oracle?.whyNotAtRest(),
        },
        plan,
        random.fork('actors'),
        OWN_TOPIC_PREFIX.slice(0, -1),
      )
      workload.onLoading = () => {
        if (state === 'starting') clone?.run(aimed.clone!).catch((error: unknown) => context.failed(error))
        state = 'loading'
      }
      await workload.run()
      state = 'over'
    }
    return {
      // The audit log counts repeated rejections for a minute.
      timerCount: 1,
      async begin() {
        run().catch((error: unknown) => context.failed(error))
        // An operator may drain a broker, which prevents new topics until the fault phase is over.
        if (context.swarm.isFormedFirst && !changesMembers(context.swarm))
          await runner.until(RUN_MAX_MS, () =>
            state === 'starting' ? 'the workload does not start' : undefined,
          )
        beginFaults(timedFaults(aimed), context, random.fork('faults'), injected)
        store?.beginOutages()
      },
      async finish() {
        await runner.until(RUN_MAX_MS, () => (state === 'over' ? undefined : 'the workload does not end'))
        await runner.until(PROGRESS_MAX_MS, () => whyNotSwept(context) ?? oracle?.whyNotEmpty(), 'idle')
      },
    }
  }

  try {
    const report = await runBrokers(seed, { mutant: { ...mutant, swarm }, isTraced }, newWorkload)
    const effects: Effects = workload?.effects ?? new Map()
    return {
      ...report,
      effects,
      lines: isTraced ? [JSON.stringify({ plan, aimed, swarm }), ...report.lines] : [],
      statistics: {
        records: workload?.recordCount ?? 0,
        'clones noticed': Number(clone?.wasNoticed === true),
        'topics gathered or spread': planChangeCount,
        'virtual ms': report.statistics['virtual ms'],
      },
    }
  } finally {
    for (const end of endings.reverse()) await end()
  }
}

function drawSwarm(random: Random, plan: Plan): BrokersSwarm {
  const { features, durationMs } = plan
  const base = drawBrokersSwarm(random)
  const rarer = Object.entries(base).filter(([name]) => name.endsWith('EveryMs'))
  const generations = 1 + features.filter((each) => each === 'restore' || each === 'recreation').length
  return {
    ...base,
    ...Object.fromEntries(rarer.map(([name, ms]) => [name, ms * STRETCH])),
    // A transaction takes a dozen steps. On a slow network, few would get through before the faults end.
    ...(random.chance(0.8) && FAST_IO),
    brokerCount: Math.min(base.brokerCount, random.pick([3, 3, 3, 5])),
    faultPhaseMs: generations * (durationMs + consumerDelayOf(plan) + 1_000),
    exchangeMs: Math.max(base.exchangeMs, 2_000),
    // The simulator's own clients only probe. Queues have room for large records, and the model relies on the clocks.
    producerCount: 0,
    consumerCount: 0,
    administratorCount: 0,
    trimEveryMs: Infinity,
    retentionMs: null,
    appendQueueBytesMax: 1024 * 1024,
    tightLaneBytes: Infinity,
    clockJumpEveryMs: Infinity,
    clockDrift: 0,
    balance: plan.partitions > 1 ? drawBalance(random.fork('balance')) : undefined,
  }
}

/** With these periods, leaders gather under the load. With the lower limit, a burst spreads them again. */
function drawBalance(random: Random): BrokersSwarm['balance'] {
  const light = { ...BALANCE_TUNING.light, records: random.pick([10, 100]) }
  return random.chance(0.6) ? { periodMs: 250, light } : undefined
}

async function targetOf(clients: Clients, random: Random) {
  const { context } = clients
  const spec = { name: 'workload', grants: ['admin'], limits: {} }
  for (; ; await sleep(context, 100)) {
    const created = await clients
      .anyBroker(random)
      .ask(async ({ access }) => access.createApiKey(spec, BY_OPERATOR))
      .catch((error: unknown) => void rejectionOf(error))
    if (created === undefined) continue
    return {
      urls: context.founders.map((id) => `http://127.0.0.1:${HTTP_PORTS + id}`),
      kafkaAddresses: context.founders.map((id) => `127.0.0.1:${KAFKA_PORTS + id}`),
      key: created.text,
      replicationFactor: context.replicasMin > 1 ? context.replicasMin : undefined,
    }
  }
}

function openGateways(
  context: BrokersContext,
  network: VirtualNetwork,
  broker: SimulatedBroker,
  process: BrokerProcess,
) {
  const { id, incarnation } = broker
  const [host, httpPort, kafkaPort] = ['127.0.0.1', HTTP_PORTS + id, KAFKA_PORTS + id]
  const error = (facts: Readonly<Record<string, unknown>>, message: string): void => {
    const detail = facts['error'] instanceof Error ? facts['error'].stack : JSON.stringify(facts)
    if (broker.incarnation === incarnation) context.failed(new Violation('exception', `${message} ${detail}`))
  }
  const log = { info() {}, warn() {}, error }
  const http = new Gateway(process.composition.ports, {
    version: 'simulated',
    metrics: async () => '',
    log,
    autoCreateTopics: false,
    produceTimeoutMs: context.swarm.produceTimeoutMs,
  })
  const kafka = new KafkaGateway(http.service, http.connections, {
    address: () => ({ host, port: kafkaPort }),
    log,
  })
  for (const port of [httpPort, kafkaPort])
    network.processes.set(port, (run) => broker.machine.inProcess(incarnation, run))
  void http.listen({ host, port: httpPort })
  void kafka.listen({ host, port: kafkaPort })
  process.onEnd.add(() => {
    for (const port of [httpPort, kafkaPort]) network.cutOff(port)
    void http.close({ drainMs: 0 })
    void kafka.close(0)
  })
}

/** After the workload has deleted its topics, no transaction may be open, and no row of a key index may remain. */
function whyNotSwept({ brokers }: BrokersContext): string | undefined {
  for (const { id, process, disk } of brokers.values()) {
    // The number of the last write stays.
    if (disk.keyRowCount > 1) return `broker ${id} keeps ${disk.keyRowCount} rows of a deleted topic`
    for (const hosted of process?.composition.node.registry.partitions() ?? []) {
      const openCount = isParticipant(hosted) ? [...hosted.openTransactions()].length : 0
      if (openCount > 0 || (hosted instanceof TransactionShard && hosted.machine.unfinished.size > 0))
        return `a transaction hangs in g${hosted.replica.group} of broker ${id}`
    }
  }
  return undefined
}
