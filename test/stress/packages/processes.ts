import assert from 'node:assert/strict'
import { spawn, type SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { TestContext } from 'node:test'
import { within } from '../../support/eventually.ts'

export const PATIENCE_MS = 60_000

export interface Started {
  readonly pid: number
  readonly out: () => string
  readonly err: () => string
  /** The exit code. Resolves only after every process that shares the output has ended. */
  readonly ended: Promise<number | null>
}

/** Starts a program in its own process group, which is killed after the test. */
export function start(
  t: TestContext,
  [program, ...args]: readonly string[],
  options: SpawnOptions = {},
): Started {
  const child = spawn(program!, args, { ...options, detached: true, stdio: 'pipe' })
  const texts = { out: '', err: '' }
  child.stdout.on('data', (data: Buffer) => (texts.out += data.toString()))
  child.stderr.on('data', (data: Buffer) => (texts.err += data.toString()))
  let isOver = false
  const ended = once(child, 'close').then(([code]) => {
    isOver = true
    return code as number | null
  })
  t.after(async () => {
    if (!isOver) process.kill(-child.pid!, 'SIGKILL')
    await ended
  })
  return { pid: child.pid!, out: () => texts.out, err: () => texts.err, ended }
}

/** Waits for the program to succeed, and returns its standard output. */
export async function outputOf(started: Started): Promise<string> {
  assert.equal(await started.ended, 0, started.out() + started.err())
  return started.out()
}

/** Waits until the program's standard output matches. */
export function printed(started: Started, pattern: RegExp): Promise<RegExpExecArray> {
  return within(PATIENCE_MS, () => pattern.exec(started.out()) ?? assert.fail(started.out() + started.err()))
}

/** Reads from /proc that a running broker has the options that keep it small. */
export function assertMemoryOptions(pid: number): void {
  if (process.platform !== 'linux') return
  const entries = (file: string): string[] => readFileSync(`/proc/${pid}/${file}`, 'utf8').split('\0')
  assert.ok(entries('cmdline').includes('--disable-proto=delete'), entries('cmdline').join(' '))
  assert.ok(entries('environ').includes('MALLOC_ARENA_MAX=2'))
}
