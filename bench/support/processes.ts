import { readFileSync } from 'node:fs'
import type { DevCluster } from '../../test/support/dev-cluster.ts'

export function pidsOf(cluster: DevCluster): readonly number[] {
  return cluster.brokers().map(({ pid }) => pid)
}

/** User and system time of processes so far, from the kernel (100 ticks a second on Linux). */
export function cpuSeconds(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => {
    const fields = processStat(pid)
    return sum + (Number(fields[11]) + Number(fields[12])) / 100
  }, 0)
}

/** The bytes that the processes have sent to their disks so far. Each sync counts whole pages. */
export function diskBytesWritten(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => {
    const text = readFileSync(`/proc/${pid}/io`, 'utf8')
    const field = (name: string): number => Number(new RegExp(`^${name}: (\\d+)`, 'm').exec(text)?.[1])
    return sum + field('write_bytes') - field('cancelled_write_bytes')
  }, 0)
}

export function residentMiB(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + (Number(processStat(pid)[21]) * 4096) / 2 ** 20, 0)
}

/** Resident memory, excluding mapped files. */
export function ownMiB(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + memoryOf(pid).own / 2 ** 20, 0)
}

export function parentOf(pid: number): number {
  return Number(processStat(pid)[1])
}

function processStat(pid: number): readonly string[] {
  const text = readFileSync(`/proc/${pid}/stat`, 'utf8')
  return text.slice(text.lastIndexOf(')') + 2).split(' ')
}

/** Resident bytes: anonymous memory, and mapped files, which the kernel can drop at any time. */
export function memoryOf(pid: number): { readonly own: number; readonly mapped: number } {
  const text = readFileSync(`/proc/${pid}/status`, 'utf8')
  const bytes = (name: string): number =>
    Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(text)?.[1]) * 1024
  return { own: bytes('RssAnon'), mapped: bytes('RssFile') }
}

/** Samples the memory of a process four times per second. */
export class MemoryWatch {
  readonly #samples: ReturnType<typeof memoryOf>[] = []
  readonly #timer: NodeJS.Timeout

  constructor(pid: number) {
    this.#samples.push(memoryOf(pid))
    this.#timer = setInterval(() => {
      try {
        const sample = memoryOf(pid)
        // A zombie process reports no memory.
        if (!Number.isNaN(sample.own)) this.#samples.push(sample)
      } catch {
        clearInterval(this.#timer)
      }
    }, 250)
  }

  /** Returns the first, last and peak anonymous bytes, and the peak of mapped bytes. */
  stop(): { readonly first: number; readonly last: number; readonly most: number; readonly mapped: number } {
    clearInterval(this.#timer)
    const own = this.#samples.map((sample) => sample.own)
    const mapped = Math.max(...this.#samples.map((sample) => sample.mapped))
    return { first: own[0]!, last: own.at(-1)!, most: Math.max(...own), mapped }
  }
}

export function mib(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MiB`
}
