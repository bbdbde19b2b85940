// Ends a test process that is stuck in a loop. Only CPU time counts, so a busy machine ends no healthy process.
import { readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'

const POLL_MS = 1_000
/** The unit of the CPU times in /proc. */
const TICK_MS = 10

/** Where running-test.ts writes the id of its process, a count, and the name of the latest test. */
export function noteFileOf(runnerPid: number, entry: string): string {
  return join(tmpdir(), `synod-test-${runnerPid}-${basename(entry)}`)
}

/**
 * Watches the child that runs `entry`, and kills it once a single test has used more than `cpuMsMax`. That needs Linux. Call the result
 * when the child has ended: it returns the latest test, and whether the child was killed.
 */
export function watchTests(entry: string, cpuMsMax: number): () => { test: string; isKilled: boolean } {
  const file = noteFileOf(process.pid, entry)
  let [latest, startCpuMs, isKilled] = ['', 0, false]
  const timer = setInterval(() => {
    const note = textOf(file)
    const pid = Number.parseInt(note)
    const cpuMs = cpuMsOfChild(pid)
    if (cpuMs === undefined) return
    if (note !== latest) [latest, startCpuMs] = [note, cpuMs]
    // A process in a loop would never run its handler of a gentler signal.
    else if (cpuMs - startCpuMs > cpuMsMax) isKilled ||= process.kill(pid, 'SIGKILL')
  }, POLL_MS)
  return () => {
    clearInterval(timer)
    const test = textOf(file).replace(/^\d+ \d+ /, '')
    rmSync(file, { force: true })
    return { test, isKilled }
  }
}

/** Undefined unless the process is a child of this one. After a child has ended, another process may get its id. */
function cpuMsOfChild(pid: number): number | undefined {
  const fields = textOf(`/proc/${pid}/stat`).split(') ').at(-1)!.split(' ').map(Number)
  return fields[1] === process.pid ? (fields[11]! + fields[12]!) * TICK_MS : undefined
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}
