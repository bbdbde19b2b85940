// The options of Node and of the C library that a broker runs with. Both read them only when the process starts.
import { existsSync, statSync } from 'node:fs'
import { memoryLimitBytes } from '../../broker/config/memory.ts'

const MIB = 2 ** 20
const VARIABLES = {
  // More threads for the disk, so that syncs of the journal do not wait behind reads.
  UV_THREADPOOL_SIZE: '8',
  // Limits malloc arenas to save memory. By default, glibc gives each thread its own arena and keeps the freed memory of each.
  MALLOC_ARENA_MAX: '2',
}

/** Node limits its heap to half of a container's memory, but never to less than this. */
const NODE_HEAP_MIB_MIN = 256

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
  const budgetMib = budgetBytes / MIB
  const heapMib = Math.floor(limitBytes / 2 / MIB)
  const flags = [
    // Stops prototype pollution through `__proto__`.
    '--disable-proto=delete',
    // Limits V8's young generation, which is two semi-spaces. V8 would round a size up to a power of two.
    `--max-semi-space-size=${Math.min(16, 2 ** Math.floor(Math.log2(Math.max(2, budgetMib / 128))))}`,
    // V8 runs no full collection below this size. Record buffers count too, so with a small heap and without this minimum, followers
    // spent a third of their CPU time on full collections.
    `--initial-old-space-size=${Math.min(200, Math.floor(budgetMib / 10))}`,
    // A larger heap is collected whenever it has grown by this much. V8's own limit of 300 % would let garbage exceed the budget.
    '--heap-growing-percent=25',
    // Node 20 has no mid-tier compiler, and by default takes a minute to optimize the code that runs once per batch. It takes as long again
    // when another kind of load has deoptimized that code. Later versions reject this flag.
    ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=20000'] : []),
    ...(heapMib < NODE_HEAP_MIB_MIN ? [`--max-old-space-size=${heapMib}`] : []),
  ]
  const missing = flags.filter((flag) => !isGiven(flag, given))
  return { execArgv: [...missing, ...given.execArgv], env: { ...VARIABLES, ...given.env } }
}

function isGiven(flag: string, { execArgv, env }: ProcessOptions): boolean {
  return [...execArgv, env['NODE_OPTIONS'] ?? ''].join(' ').replaceAll('_', '-').includes(flag.split('=')[0]!)
}

/** `execve` exists since Node 22.15. */
type Replaceable = { execve?: (file: string, args: readonly string[], env: ProcessOptions['env']) => never }

/**
 * Starts this program again with a broker's options, unless it has them. The new program replaces this one and keeps its
 * pid, so service managers and signals still reach the broker. The broker runs as it is where Node cannot do that, or if the new
 * program could not read one of the `files`.
 */
export function restartAsBrokerProcess(budgetBytes: number, files: readonly string[]): void {
  const { execArgv, env } = brokerProcess(process, budgetBytes)
  const isComplete =
    execArgv.length === process.execArgv.length && Object.keys(VARIABLES).every((name) => name in process.env)
  // A process that was started with `fork` does not restart, because it would lose the channel to its parent.
  if (isComplete || process.platform === 'win32' || process.channel !== undefined) return
  if (!files.every(isReadableAfterRestart)) return
  const args = [process.execPath, ...execArgv, ...process.argv.slice(1)]
  ;(process as Replaceable).execve?.(process.execPath, args, env)
}

/** A pipe can be read only once, and a restart closes inherited descriptors. */
function isReadableAfterRestart(file: string): boolean {
  return !/^\/(?:dev|proc\/self)\/fd\//.test(file) && existsSync(file) && statSync(file).isFile()
}

/** Has the effect of `--disable-proto=delete` in a process that was started without that flag. */
export function disableProto(): void {
  if (!isGiven('--disable-proto', process)) Reflect.deleteProperty(Object.prototype, '__proto__')
}
