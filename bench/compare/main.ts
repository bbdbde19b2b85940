import { join, resolve } from 'node:path'
import { enterCloud } from '../support/cloud.ts'
import { ORDER_SCHEMA } from '../support/json-records.ts'
import { parseOrExit } from '../support/options.ts'
import { cpuSeconds, ownMiB } from '../support/processes.ts'
import { folderUntilExit, saveResult } from '../support/run.ts'
import { warmUp } from '../support/warm-up.ts'
import { Bodies } from './bodies.ts'
import { deliverTo } from './followers.ts'
import { startBullMq } from './systems/bullmq.ts'
import { startCeiling } from './systems/ceiling.ts'
import { startEtcd } from './systems/etcd.ts'
import { startMachine } from './systems/machine.ts'
import { startNats } from './systems/nats.ts'
import { startSynod } from './systems/synod.ts'
import { startSynodWithTls } from './systems/synod-tls.ts'
import { syncsPer1000 } from './syncs.ts'
import type { LoadResult, System, Work } from './system.ts'
import { tableOf, type Round, type Rounds } from './table.ts'
import { WORKLOADS, type Workload } from './workloads.ts'

const PEERS: Readonly<Record<string, (folder: string, bodies: Bodies) => Promise<System | undefined>>> = {
  nats: startNats,
  etcd: startEtcd,
  bullmq: startBullMq,
}
const USAGE = `npm run bench -- [${WORKLOADS.map(({ name }) => name).join(' ')}] [--peers nats,etcd,bullmq] [--rounds 3] [--seconds 4] [--syncs]
  [--against CHECKOUT | --tls | --processes COUNT] [--cloud]
Runs the same workloads on Synod and other systems in turn. See bench/README.md.`
const WARM_UP_SECONDS = 3

interface Options {
  readonly workloads: readonly Workload[]
  readonly peers: readonly string[]
  readonly rounds: number
  readonly seconds: number
  /** Also count file syncs. */
  readonly syncs: boolean
  /** Another built checkout. It replaces the ceiling and the default peers. */
  readonly against: string | undefined
  /** Compare with a cluster that has TLS and a key. It replaces the same systems. */
  readonly tls: boolean
  /** Compare one machine with so many processes against the same with one. They replace all systems. */
  readonly processes: number | undefined
  /** Slow down the syncs and the network of all systems. */
  readonly cloud: boolean
}

async function main(): Promise<number> {
  const options = readOptions()
  if (options === undefined) {
    console.error(USAGE)
    return 2
  }
  if (options.cloud) await enterCloud()
  const folder = folderUntilExit()
  const systems: System[] = []
  try {
    const bodies = new Bodies(folder)
    const { processes } = options
    const synod = await (processes === undefined
      ? startSynod(folder, bodies)
      : startMachine(folder, bodies, processes))
    systems.push(synod)
    if (processes !== undefined) systems.push(await startMachine(folder, bodies, 1))
    else if (options.tls) systems.push(await startSynodWithTls(folder, bodies))
    else if (options.against !== undefined) {
      const other = await startSynod(
        join(folder, 'other'),
        bodies,
        resolve(options.against, 'dist/synod/main.js'),
      )
      systems.push({ ...other, name: 'other checkout' })
    } else if (!options.workloads.every(isJobs)) systems.push(await startCeiling(folder, bodies))
    for (const name of options.peers) {
      const peer = await PEERS[name]!(folder, bodies)
      if (peer === undefined) console.log(`${name} is missing: sh bench/peers/install.sh`)
      else systems.push(peer)
    }
    const results = []
    for (const workload of options.workloads) {
      const { name, question, partitions } = workload
      const taking =
        partitions === undefined
          ? systems.filter((system) => canTake(system, workload))
          : await Promise.all([
              ...partitions.map((count) => synod.on(count)),
              ...(workload.hasSchema === true ? [synod.on(1, ORDER_SCHEMA)] : []),
            ])
      const rounds = await compare(taking, workload, options)
      const [first, ...others] = taking.map((system) => system.name) as [string, ...string[]]
      const pairs = others.map((other): [string, string] =>
        partitions === undefined ? [first, other] : [other, first],
      )
      console.log(['', `${name}: ${question}`, ...tableOf(rounds, pairs)].join('\n'))
      if (options.syncs && partitions === undefined && workload.reading === undefined)
        await printSyncs(taking, workload, options.seconds, folder)
      results.push({ workload: workload.name, systems: Object.fromEntries(rounds) })
    }
    await saveResult(`${kindOf(options)}-node-${parseInt(process.versions.node)}.json`, results)
    return 0
  } finally {
    for (const system of systems) await system.stop()
  }
}

/** Names the file of results, so that other runs do not replace the one from which `chart` draws. */
function kindOf({ cloud, peers, workloads }: Options): string {
  if (workloads.every(isJobs)) return cloud ? 'jobs-cloud' : 'jobs'
  if (cloud) return 'cloud'
  return peers.includes('nats') ? 'compare' : 'synod'
}

function isJobs({ via }: Workload): boolean {
  return via === 'jobs'
}

function readOptions(): Options | undefined {
  const { values, positionals } = parseOrExit({
    allowPositionals: true,
    options: {
      peers: { type: 'string' },
      processes: { type: 'string' },
      against: { type: 'string' },
      cloud: { type: 'boolean', default: false },
      rounds: { type: 'string', default: '3' },
      seconds: { type: 'string', default: '4' },
      tls: { type: 'boolean', default: false },
      syncs: { type: 'boolean', default: false },
    },
  })
  const names =
    positionals.length === 0 ? WORKLOADS.filter((each) => !isJobs(each)).map(({ name }) => name) : positionals
  const workloads = WORKLOADS.filter(({ name }) => names.includes(name))
  const { against, syncs, tls, cloud } = values
  const processes = values.processes === undefined ? undefined : Number(values.processes)
  const rivals = new Set(workloads.flatMap((each) => ['nats', isJobs(each) ? 'bullmq' : 'etcd']))
  const defaultPeers = against === undefined && !tls && processes === undefined ? [...rivals] : []
  const peers = values.peers?.split(',').filter((name) => name !== '') ?? defaultPeers
  const [rounds, seconds] = [Number(values.rounds), Number(values.seconds)]
  const isKnown = workloads.length === new Set(names).size && peers.every((name) => name in PEERS)
  const isCounted = [rounds, seconds, (processes ?? 2) - 1].every(
    (count) => Number.isInteger(count) && count > 0,
  )
  const isSupported = !workloads.some(isJobs) || (!tls && processes === undefined)
  return isKnown && isCounted && isSupported
    ? { workloads, peers, rounds, seconds, syncs, against, tls, processes, cloud }
    : undefined
}

/** Systems alternate within each round, so that changes in the machine's load affect all of them. */
async function compare(systems: readonly System[], workload: Workload, options: Options): Promise<Rounds> {
  for (const system of systems)
    await warmUp(system.name, async () => (await measure(system, workload, WARM_UP_SECONDS)).recordsPerSecond)
  const rounds = new Map<string, Round[]>(systems.map(({ name }) => [name, []]))
  for (let round = 0; round < options.rounds; round++)
    for (const system of round % 2 === 0 ? systems : systems.toReversed())
      rounds.get(system.name)!.push(await measure(system, workload, options.seconds))
  return rounds
}

function canTake(system: System, { reading, via }: Workload): boolean {
  if (via === 'jobs') return system.jobs !== undefined
  if (system.hasOnlyJobs === true) return false
  if (reading === undefined) return via !== 'library' || system.library !== undefined
  return system[typeof reading === 'string' ? reading : 'follow'] !== undefined
}

function loadOf(system: System, { via }: Workload): System['load'] {
  return system[via ?? 'load'] ?? system.load
}

async function measure(system: System, workload: Workload, forSeconds: number): Promise<Round> {
  const cpuBefore = cpuSeconds(system.pids)
  const { load, records, seconds } = await take(system, workload, { ...workload.work, seconds: forSeconds })
  const { p50Ms, p99Ms, failed } = load
  return {
    recordsPerSecond: records / seconds,
    p50Ms,
    p99Ms,
    cpuSecondsPer1000: ((cpuSeconds(system.pids) - cpuBefore) * 1000) / records,
    ownMiB: ownMiB(system.pids),
    failed,
  }
}

/** `records` counts deliveries in fan-out workloads, and acknowledged records otherwise. */
async function take(
  system: System,
  workload: Workload,
  work: Work,
): Promise<{ readonly load: LoadResult; readonly records: number; readonly seconds: number }> {
  const { follow } = system
  const { reading } = workload
  const load = loadOf(system, workload)
  if (typeof reading === 'object' && follow !== undefined) {
    const { deliveries, ...delivered } = await deliverTo(reading, { load, follow }, work)
    return { ...delivered, records: deliveries }
  }
  const result = await (typeof reading === 'string' ? system[reading]!(work) : load(work))
  return { load: result, records: result.ok * work.records, seconds: result.seconds }
}

async function printSyncs(
  systems: readonly System[],
  workload: Workload,
  seconds: number,
  folder: string,
): Promise<void> {
  for (const system of systems) {
    const load = loadOf(system, workload)
    const count = await syncsPer1000({ ...system, load }, { ...workload.work, seconds }, folder)
    if (count === undefined) return console.log('syncs are not counted: strace is missing')
    console.log(`${system.name}: ${Math.round(count)} syncs per 1,000 acknowledged records`)
  }
}

process.exitCode = await main()
