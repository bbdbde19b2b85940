// Ends a test process that is stuck in a loop. Only CPU time counts, so a busy machine ends no healthy process.
import { readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'

const POLL_MS = 1_000
/** The unit of the CPU times in /proc. */
const TICK_MS = 10
/** Gets a line for each test: its CPU time in ms, its process and its name. */
export const CPU_FILE = resolve('dist/cpu-times.tsv')

/** Where running-test.ts writes the id of its process, its CPU time so far, and the name of the latest test. */
export function noteFileOf(runnerPid: number, entry: string): string {
  return join(tmpdir(), `synod-test-${runnerPid}-${basename(entry)}`)
}

/**
 * Watches the child that runs `entry`, and kills it once a single test has used more than `cpuMsMax`. That needs Linux. Call the result
 * when the child has ended: it returns the latest test, the child's CPU time, and whether the child was killed.
 */
export function watchTests(entry: string, cpuMsMax: number) {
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
    const [, cpuMs = 0, ...words] = textOf(file).split(' ')
    rmSync(file, { force: true })
    return { test: words.join(' '), cpuMs: Number(cpuMs), isKilled }
  }
}

/** Undefined unless the process is a child of this one. After a child has ended, another process may get its id. */
function cpuMsOfChild(pid: number): number | undefined {
  const fields = statOf(pid)
  return fields[1] === process.pid ? (fields[11]! + fields[12]!) * TICK_MS : undefined
}

/** The CPU time of this process. On Linux, it includes that of the children that have ended. */
export function cpuMsWithChildren(): number {
  const { user, system } = process.cpuUsage()
  const [childUser = 0, childSystem = 0] = statOf(process.pid).slice(13)
  return (user + system) / 1_000 + (childUser + childSystem) * TICK_MS
}

/** The fields after the program's name. */
function statOf(pid: number): number[] {
  return textOf(`/proc/${pid}/stat`).split(') ').at(-1)!.split(' ').map(Number)
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}
