import { Level } from 'level'
import { isCorruption, SCAN_RESULT } from './crash-loop-guard.ts'

const KEYS_AT_ONCE = 1_000

/**
 * The child process of `CrashLoopGuard`. It reads every journal key and reports the result as its exit code. A failed
 * LevelDB assertion then aborts this process instead of the broker.
 */
async function read(folder: string): Promise<number> {
  const database = new Level<Uint8Array, Uint8Array>(folder, {
    keyEncoding: 'buffer',
    valueEncoding: 'buffer',
    createIfMissing: false,
    compression: false,
  })
  try {
    await database.open()
  } catch {
    // The broker will get the same error when it opens the journal, and report it.
    return SCAN_RESULT.UNDECIDED
  }
  try {
    return (await isInOrder(database)) ? SCAN_RESULT.INTACT : SCAN_RESULT.BROKEN
  } catch (error) {
    // A transient I/O error does not mean damage.
    return isCorruption(error) ? SCAN_RESULT.BROKEN : SCAN_RESULT.UNDECIDED
  }
}

async function isInOrder(database: Level<Uint8Array, Uint8Array>): Promise<boolean> {
  const keys = database.keys({ fillCache: false })
  let previous: Uint8Array | undefined
  for (;;) {
    const part = await keys.nextv(KEYS_AT_ONCE)
    if (part.length === 0) return true
    for (const key of part) {
      if (previous !== undefined && Buffer.compare(previous, key) >= 0) return false
      previous = key
    }
  }
}

// Exit when the broker does, to release the journal's lock. Only SIGKILL stops a process during a native call.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
// Ignore SIGUSR1, which would start Node's debugger. A service manager may send it to all of a broker's processes.
process.on('SIGUSR1', () => {})
process.exit(await read(process.argv[2] as string))
