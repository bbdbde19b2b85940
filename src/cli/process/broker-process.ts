import { memoryLimitBytes } from '../../broker/config/memory.ts'
import { holdYoungGeneration } from './garbage-collection.ts'

/** Options of Node that a broker runs with. Node and the C library read them only when the process starts. */
const FLAGS = [
  // Stops prototype pollution through `__proto__`.
  '--disable-proto=delete',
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
  const heapMib = Math.floor(limitBytes / 2 / 2 ** 20)
  const flags = heapMib < NODE_HEAP_MIB_MIN ? [...FLAGS, `--max-old-space-size=${heapMib}`] : FLAGS
  const missing = flags.filter((flag) => !isGiven(flag, execArgv, env))
  return { execArgv: [...missing, ...execArgv], env: { ...VARIABLES, ...env } }
}

function isGiven(flag: string, execArgv: readonly string[], env: Environment): boolean {
  return [...execArgv, env['NODE_OPTIONS'] ?? ''].join(' ').replaceAll('_', '-').includes(flag.split('=')[0]!)
}

/** `execve` exists since Node 22.15. */
type Replaceable = { execve?: (file: string, args: readonly string[], env: Environment) => never }

/**
 * Starts this program again with a broker's options, unless it has them. The new program replaces this one and keeps its
 * pid, so service managers and signals still reach the broker. Where Node cannot do that, the broker runs as it is.
 */
function restartAsBrokerProcess(): void {
  const { execArgv, env } = brokerProcess(process.execArgv, process.env)
  const isComplete =
    execArgv.length === process.execArgv.length && Object.keys(VARIABLES).every((name) => name in process.env)
  // The channel to a parent that used `fork` would not survive.
  if (isComplete || process.platform === 'win32' || process.channel !== undefined) return
  const args = [process.execPath, ...execArgv, ...process.argv.slice(1)]
  ;(process as Replaceable).execve?.(process.execPath, args, env)
}

/** Node keeps its own modules precompiled, but V8 rejects that code once a flag has changed. */
const LARGE_MODULES = ['node:crypto', 'node:http', 'node:http2', 'node:https', 'node:zlib']

/** Gives this process a broker's options. Call it first, because it may start the program again. */
export function becomeBrokerProcess(): void {
  restartAsBrokerProcess()
  if (!isGiven('--disable-proto', process.execArgv, process.env))
    Reflect.deleteProperty(Object.prototype, '__proto__')
  for (const name of LARGE_MODULES) process.getBuiltinModule(name)
  // This loads Node's module for `fetch`.
  void Response
  holdYoungGeneration()
}
