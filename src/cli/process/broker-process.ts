// The options of Node and of the C library that a broker runs with. Both read them only when the process starts.
import { existsSync, statSync } from 'node:fs'
import v8 from 'node:v8'
import { MEMORY_BYTES_MIN, memoryLimitBytes } from '../../broker/config/memory.ts'

const MIB = 2 ** 20
const VARIABLES = {
  // More threads for the disk, so that syncs of the journal do not wait behind reads.
  UV_THREADPOOL_SIZE: '8',
  // Limits malloc arenas to save memory. By default, glibc gives each thread its own arena and keeps the freed memory of each.
  MALLOC_ARENA_MAX: '2',
}

/** Node limits its heap to half of a container's memory, but never to less than this. */
const NODE_HEAP_MIB_MIN = 256
const SEMI_SPACE_MIB_MAX = 16
/** V8 collects the heap whenever it has grown by this much. Its own limit of 300 % would let garbage exceed the budget. */
const HEAP_GROWTH = '--heap-growing-percent=25'
/** An idle broker's heap of 35 MiB, and the buffers through which about 10 MB of records pass. */
const WORKING_HEAP_MIB = 80
const HEAP_CHECK_MS = 250

interface ProcessOptions {
  readonly execArgv: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
}

/**
 * Adds a broker's flags and environment variables to the `given` ones, which take precedence. `budgetBytes` is the broker's setting
 * `memory`, and `limitBytes` its share of the container's limit.
 */
export function brokerProcess(
  given: ProcessOptions,
  budgetBytes: number,
  limitBytes = memoryLimitBytes(),
): ProcessOptions {
  const heapMib = Math.floor(limitBytes / 2 / MIB)
  const flags = [
    // Stops prototype pollution through `__proto__`.
    '--disable-proto=delete',
    `--max-semi-space-size=${semiSpaceMib(budgetBytes)}`,
    `--initial-old-space-size=${uncollectedMib(budgetBytes)}`,
    HEAP_GROWTH,
    // Node 20 has no mid-tier compiler, and by default takes a minute to optimize the code that runs once per batch. It takes as long again
    // when another kind of load has deoptimized that code. Later versions reject this flag.
    ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=20000'] : []),
    ...(heapMib < NODE_HEAP_MIB_MIN ? [`--max-old-space-size=${heapMib}`] : []),
  ]
  const missing = flags.filter((flag) => !isGiven(flag, given))
  return { execArgv: [...missing, ...given.execArgv], env: { ...VARIABLES, ...given.env } }
}

/** V8's young generation is two semi-spaces. V8 would round a size up to a power of two. */
function semiSpaceMib(budgetBytes: number): number {
  return Math.min(SEMI_SPACE_MIB_MAX, 2 ** Math.floor(Math.log2(Math.max(2, budgetBytes / MIB / 128))))
}

/**
 * V8 runs no full collection below this size. Record buffers count too, so without room for them, every few large batches would cause one.
 * A small budget gives them what Node and LevelDB leave.
 */
function uncollectedMib(budgetBytes: number): number {
  const spareMib = Math.floor((budgetBytes - MEMORY_BYTES_MIN) / MIB)
  return Math.max(smallHeapMib(budgetBytes), Math.min(WORKING_HEAP_MIB, spareMib))
}

/** A heap of this size stays within the budget even if it grows as much as V8 allows by default. */
function smallHeapMib(budgetBytes: number): number {
  return Math.min(200, Math.floor(budgetBytes / MIB / 10))
}

function isGiven(flag: string, { execArgv, env }: ProcessOptions): boolean {
  return [...execArgv, env['NODE_OPTIONS'] ?? ''].join(' ').replaceAll('_', '-').includes(flag.split('=')[0]!)
}

/** `execve` exists since Node 22.15. */
type Replaceable = { execve?: (file: string, args: readonly string[], env: ProcessOptions['env']) => never }

/**
 * Starts this program again with a broker's options, unless it has them. The new program replaces this one and keeps its
 * pid, so service managers and signals still reach the broker. Where Node cannot do that, or if the new program could not
 * read one of the `files`, this process applies the options that matter for safety and memory to itself.
 */
export function becomeBrokerProcess(budgetBytes: number, files: readonly string[]): void {
  const { execArgv, env } = brokerProcess(process, budgetBytes)
  const isComplete =
    execArgv.length === process.execArgv.length && Object.keys(VARIABLES).every((name) => name in process.env)
  if (isComplete) return
  const args = [process.execPath, ...execArgv, ...process.argv.slice(1)]
  // A process that was started with `fork` does not restart, because it would lose the channel to its parent.
  if (process.platform !== 'win32' && process.channel === undefined && files.every(isReadableAfterRestart))
    (process as Replaceable).execve?.(process.execPath, args, env)
  if (!isGiven('--disable-proto', process)) Reflect.deleteProperty(Object.prototype, '__proto__')
  if (semiSpaceMib(budgetBytes) < SEMI_SPACE_MIB_MAX / 2 && !isGiven('--max-semi-space-size', process))
    limitHeapGrowth('--semi-space-growth-factor=1')
  if (isGiven(HEAP_GROWTH, process)) return
  // The wait replaces --initial-old-space-size, which V8 reads only at its start.
  const timer = setInterval(() => {
    if (v8.getHeapStatistics().used_heap_size < smallHeapMib(budgetBytes) * MIB) return
    limitHeapGrowth(HEAP_GROWTH)
    clearInterval(timer)
  }, HEAP_CHECK_MS).unref()
}

/** Most flags must not change while V8 runs. It reads these two again at each collection. */
function limitHeapGrowth(flag: typeof HEAP_GROWTH | '--semi-space-growth-factor=1'): void {
  // oxlint-disable-next-line synod/public-interfaces -- No other interface limits the heap of a running process.
  v8.setFlagsFromString(flag)
}

/** A pipe can be read only once, and a restart closes inherited descriptors. */
function isReadableAfterRestart(file: string): boolean {
  return !/^\/(?:dev|proc\/self)\/fd\//.test(file) && existsSync(file) && statSync(file).isFile()
}
