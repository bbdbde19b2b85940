import { basename, join } from 'node:path'
import { launchDev, type DevCluster } from '../../test/support/dev-cluster.ts'
import { Inspector } from '../support/inspector.ts'
import { parentOf } from '../support/processes.ts'
import { folderUntilExit } from '../support/run.ts'
import { inLockstep, untilIdle } from './lockstep.ts'
import { WARM_UP_STEPS, WORKLOADS, type Load } from './workloads.ts'

/** Calls or bytes per record, by function. */
export type Tally = ReadonlyMap<string, number>
/** The work of one broker. */
export type Work = Readonly<Record<'calls' | 'bytes', Tally>>

const CLOCK = new URL('broker-clock.js', import.meta.url).href
/** Long enough for the work that a broker postpones after a write, such as the update of its index. */
const POSTPONED_MS = 250
const SAMPLING = {
  samplingInterval: 256,
  includeObjectsCollectedByMajorGC: true,
  includeObjectsCollectedByMinorGC: true,
}

interface Coverage {
  readonly result: readonly {
    readonly url: string
    readonly functions: readonly { functionName: string; ranges: readonly { count: number }[] }[]
  }[]
}

interface HeapNode {
  readonly callFrame: { readonly functionName: string; readonly url: string }
  readonly selfSize: number
  readonly children: readonly HeapNode[]
}

type Sample = readonly [functionName: string, url: string, amount: number]

/** Runs the workloads on a new cluster. Returns the work of its brokers for each, with the leader's first. */
export async function countWork(names: readonly string[]): Promise<Map<string, readonly Work[]>> {
  const folder = folderUntilExit()
  const nodeOptions = process.env['NODE_OPTIONS'] ?? ''
  process.env['NODE_OPTIONS'] = `${nodeOptions} --import=${CLOCK}`
  Inspector.allow(folder)
  let cluster: DevCluster | undefined
  try {
    cluster = await launchDev({ folder: join(folder, 'data') })
    return await countOn(cluster, folder, names)
  } finally {
    process.env['NODE_OPTIONS'] = nodeOptions
    await cluster?.killAll()
  }
}

interface Broker {
  readonly pid: number
  readonly inspector: Inspector
}

async function countOn(cluster: DevCluster, folder: string, names: readonly string[]) {
  const loads = new Map<string, Load>()
  for (const name of names) loads.set(name, await WORKLOADS[name]!(cluster))
  // The supervisor would poll the state of the cluster, in real time.
  process.kill(parentOf(cluster.brokers()[0]!.pid), 'SIGSTOP')
  const brokers = new Map<string, Broker>()
  for (const { id, pid } of cluster.brokers())
    brokers.set(id, { pid, inspector: await Inspector.open(folder, pid) })
  await tellClocks([...brokers.values()], 'stop')
  const results = new Map<string, readonly Work[]>()
  for (const [name, load] of loads) {
    const inOrder = load.order.map((id) => brokers.get(id)!)
    results.set(name, await countLoad(inOrder, load))
  }
  return results
}

async function countLoad(brokers: readonly Broker[], load: Load): Promise<Work[]> {
  const pids = brokers.map(({ pid }) => pid)
  const run = async (steps: number): Promise<void> => {
    await inLockstep(pids, steps, load.step)
    await tellClocks(brokers, 'advance')
  }
  await load.connect()
  await askAll(brokers, 'Profiler.enable')
  await askAll(brokers, 'Profiler.startPreciseCoverage', { callCount: true })
  await run(WARM_UP_STEPS)
  // Resets the counts.
  await askAll(brokers, 'Profiler.takePreciseCoverage')
  await askAll(brokers, 'HeapProfiler.startSampling', SAMPLING)
  await run(load.steps)
  const heaps = await askAll<{ profile: { head: HeapNode } }>(brokers, 'HeapProfiler.stopSampling')
  const coverages = await askAll<Coverage>(brokers, 'Profiler.takePreciseCoverage')
  const records = load.steps * load.recordsPerStep
  return brokers.map((_, at) => ({
    calls: tally(callsIn(coverages[at]!), records),
    bytes: tally(bytesIn(heaps[at]!.profile.head), records),
  }))
}

function askAll<T>(brokers: readonly Broker[], method: string, params?: object): Promise<T[]> {
  return Promise.all(brokers.map(({ inspector }) => inspector.ask(method, params) as Promise<T>))
}

async function tellClocks(brokers: readonly Broker[], method: 'stop' | 'advance'): Promise<void> {
  const expression = `brokerClock.${method}(${POSTPONED_MS})`
  await askAll(brokers, 'Runtime.evaluate', { expression, awaitPromise: true })
  await untilIdle(brokers.map(({ pid }) => pid))
}

function callsIn({ result }: Coverage): Sample[] {
  return result.flatMap(({ url, functions }) =>
    functions.map(({ functionName, ranges }): Sample => [functionName, url, ranges[0]!.count]),
  )
}

/** A built-in function has no URL. Its bytes count for its caller. */
function bytesIn(node: HeapNode, caller = node.callFrame): Sample[] {
  const frame = node.callFrame.url === '' ? caller : node.callFrame
  const below = node.children.flatMap((child) => bytesIn(child, frame))
  return [[frame.functionName, frame.url, node.selfSize], ...below]
}

function tally(samples: readonly Sample[], records: number): Tally {
  const amounts = new Map<string, number>()
  for (const [functionName, url, amount] of samples) {
    if (url === CLOCK) continue
    const name = `${functionName || '(anonymous)'} ${url.startsWith('node:') ? url : basename(url)}`
    amounts.set(name, (amounts.get(name) ?? 0) + amount / records)
  }
  return amounts
}
