import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { memoryLimitBytes } from '../../broker/config/memory.ts'

/** Options of Node that a broker runs with. Node and the C library read them only when the process starts. */
const FLAGS = [
  // Stops prototype pollution through `__proto__`.
  '--disable-proto=delete',
  // By default, V8's young generation grows to 32 MiB or more under load.
  '--max-semi-space-size=4',
]
const VARIABLES = {
  // Syncs of the journal must not wait behind reads.
  UV_THREADPOOL_SIZE: '8',
  // By default, glibc gives each thread its own arena and keeps the freed memory of each.
  MALLOC_ARENA_MAX: '2',
}

/** Node limits its heap to half of a container's memory, but never to less than this. */
const NODE_HEAP_MIB_MIN = 256

type Environment = Readonly<Record<string, string | undefined>>

/** The flags and the environment for a broker's process. Values that the user has chosen take precedence. */
export function brokerProcess(
  execArgv: readonly string[],
  env: Environment,
  limitBytes = memoryLimitBytes(),
): { readonly execArgv: readonly string[]; readonly env: Environment } {
  const given = [...execArgv, env['NODE_OPTIONS'] ?? ''].join(' ').replaceAll('_', '-')
  const heapMib = Math.floor(limitBytes / 2 / 2 ** 20)
  const flags = heapMib < NODE_HEAP_MIB_MIN ? [...FLAGS, `--max-old-space-size=${heapMib}`] : FLAGS
  const missing = flags.filter((flag) => !given.includes(flag.split('=')[0]!))
  return { execArgv: [...missing, ...execArgv], env: { ...VARIABLES, ...env } }
}

/**
 * V8 runs a full garbage collection when the heap has grown by a percentage. Record buffers are outside the small heap but count
 * as growth. With the default, followers spent a third of their CPU time on these collections.
 */
const GROWTH_PERCENT = { most: 200, least: 10 }
const GROWTH_CHECK_MS = 100

/** How far a heap may grow before its next full collection, so that garbage does not take it beyond half of the budget. */
export function growthPercent(usedBytes: number, budgetBytes: number): number {
  const tens = Math.floor(10 * (budgetBytes / 2 / usedBytes - 1))
  return Math.max(GROWTH_PERCENT.least, Math.min(GROWTH_PERCENT.most, 10 * tens))
}

/** Collects garbage late while the broker has room, and early when its pools are full. */
export function paceGarbageCollection(budgetBytes: number): void {
  let current: number | undefined
  const adjust = (): void => {
    const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics()
    const percent = growthPercent(heapBytes + bufferBytes, budgetBytes)
    if (percent !== current) setFlagsFromString(`--heap-growing-percent=${(current = percent)}`)
  }
  adjust()
  setInterval(adjust, GROWTH_CHECK_MS).unref()
}

/** `execve` exists since Node 22.15. */
type Replaceable = { execve?: (file: string, args: readonly string[], env: Environment) => never }

/**
 * Starts this program again with a broker's options, unless it has them. The new program replaces this one and keeps its
 * pid, so service managers and signals still reach the broker. Where Node cannot do that, the broker runs as it is.
 */
export function restartAsBrokerProcess(): void {
  const { execArgv, env } = brokerProcess(process.execArgv, process.env)
  const isComplete =
    execArgv.length === process.execArgv.length && Object.keys(VARIABLES).every((name) => name in process.env)
  // The channel to a parent that used `fork` would not survive.
  if (isComplete || process.platform === 'win32' || process.channel !== undefined) return
  const args = [process.execPath, ...execArgv, ...process.argv.slice(1)]
  ;(process as Replaceable).execve?.(process.execPath, args, env)
}
