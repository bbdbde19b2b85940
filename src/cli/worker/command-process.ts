import { spawn, type ChildProcess } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { closeSync } from 'node:fs'
import type { Readable, Writable } from 'node:stream'
import { StringDecoder } from 'node:string_decoder'
import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises'
import type { CommandPipes } from './pipes.ts'
import type { OutputStream } from './worker-output.ts'

/** The time between SIGTERM and SIGKILL. */
const GRACE_MS = 2_000
const GONE_CHECK_MS = 20
/** How long to wait for a command's output to close after it has exited. A background process can keep it open. */
const DRAIN_MS = 200
/** Reading this much certainly covers all that a command has written so far: it is more than a pipe and its stream can buffer. */
const DRAIN_BYTES = 2 * 1_024 * 1_024
const STDERR_TAIL_BYTES = 32_768
/** The most that a command may write to descriptor 3, where it reports results: enough for a reason per record of the largest batch. */
const ANSWERS_BYTES_MAX = 4 * 1_024 * 1_024

export interface Launch {
  readonly words: readonly string[]
  readonly env: NodeJS.ProcessEnv
  readonly input: Uint8Array | string
  /** Real pipes for the command's input and output. If undefined, Node connects it with sockets. */
  readonly pipes: CommandPipes | undefined
  readonly guard: Guard
  /** Where the command's standard output is forwarded. If undefined, the command writes directly to the worker's terminal. */
  readonly out: OutputStream | undefined
  readonly err: OutputStream
  /** Whether the command's standard output is its result, so that a record is not done unless that output could be written. */
  readonly isOutputNeeded: boolean
  /** Receives the result lines that the command writes to descriptor 3, after its earlier standard output has been forwarded. */
  readonly onAnswers: (lines: string) => void
}

export interface CommandExit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  /** The end of standard error. */
  readonly stderr: string
  /** The worker ended the command, so its exit code means nothing. */
  readonly isCut: boolean
  readonly isOutputLost: boolean
}

/** One run of a command, with all processes that it starts. */
export class CommandProcess {
  /** Rejects if the command cannot be started. */
  readonly ended: Promise<CommandExit>
  readonly #watch: GuardedRun
  #pid: number | undefined
  #hasExited = false
  #termination: Promise<void> | undefined
  #killAtMs = Infinity

  constructor(launch: Launch) {
    const runId = randomUUID()
    this.#watch = launch.guard.watch(runId)
    this.ended = this.#run(launch, runId).finally(() => this.#watch.end())
  }

  get isTerminating(): boolean {
    return this.#termination !== undefined
  }

  /** Sends SIGTERM, and SIGKILL to the processes that are left after `graceMs`. */
  terminate(graceMs = GRACE_MS): void {
    if (this.#hasExited && !this.isTerminating) return
    this.#killAtMs = Math.min(this.#killAtMs, performance.now() + graceMs)
    this.#termination ??= this.#terminate()
    if (graceMs === 0) this.#signal('SIGKILL')
  }

  async #terminate(): Promise<void> {
    this.#signal('SIGTERM')
    // Wait for the whole process group, because a shell exits at once while its children are still cleaning up.
    while (performance.now() < this.#killAtMs && this.#signal(0)) await delay(GONE_CHECK_MS)
    this.#signal('SIGKILL')
    this.#watch.kill()
  }

  async #run(launch: Launch, runId: string): Promise<CommandExit> {
    const { pipes, out, err, isOutputNeeded, onAnswers } = launch
    const child = await this.#spawn(launch, runId).catch((error: unknown) => {
      for (const socket of pipes?.ours ?? []) socket.destroy()
      throw error
    })
    const streams = pipes?.ours ?? child.stdio
    const stdin = streams[0] as Writable
    const [stdout = null, stderr = null, fd3 = null] = streams.slice(1) as (Readable | null)[]
    // Ignore write errors, because the command need not read its input.
    stdin.on('error', () => undefined).write(launch.input, () => stdin.destroy())
    let isOutputLost = false
    let tail = Buffer.alloc(0)
    const decoder = new StringDecoder()
    let openLine = ''
    let answersBytes = 0
    let answered = Promise.resolve()
    const output = new Relay(stdout, async (data) => {
      if ((await out?.write(data)) === true || !isOutputNeeded) return
      isOutputLost = true
      this.terminate()
    })
    const relays = [
      output,
      new Relay(stderr, (data) => {
        tail = Buffer.concat([tail, data]).subarray(-STDERR_TAIL_BYTES)
        return err.write(data)
      }),
      new Relay(fd3, (data) => {
        answersBytes += data.length
        if (answersBytes > ANSWERS_BYTES_MAX) return undefined
        const text = decoder.write(data)
        const end = text.lastIndexOf('\n') + 1
        const lines = end === 0 ? '' : openLine + text.slice(0, end)
        openLine = (end === 0 ? openLine : '') + text.slice(end)
        return (answered = Promise.all([answered, isOutputNeeded && output.catchUp()]).then(() =>
          isOutputLost ? undefined : onAnswers(lines),
        ))
      }),
    ]
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null]
    this.#hasExited = true
    stdin.destroy()
    await this.#termination
    await Promise.all(relays.map((relay) => relay.drain()))
    if (answersBytes > ANSWERS_BYTES_MAX) onAnswers('(more than 4 MiB)')
    // Accept a last line without a line feed only after a normal exit, because a signal could have cut it short.
    else if (signal === null && !this.isTerminating) onAnswers(openLine)
    return { code, signal, stderr: tail.toString(), isCut: this.isTerminating, isOutputLost }
  }

  async #spawn(
    { words: [program = '', ...args], env, pipes, out }: Launch,
    runId: string,
  ): Promise<ChildProcess> {
    const stdio = [0, 1, 2, 3].map((fd) =>
      fd === 1 && out === undefined ? ('inherit' as const) : (pipes?.theirs[fd] ?? ('pipe' as const)),
    )
    let child: ChildProcess
    try {
      // In its own process group, the command does not get the terminal's Ctrl-C and can finish.
      child = spawn(program, args, { env: { ...env, SYNOD_RUN_ID: runId }, stdio, detached: true })
    } finally {
      for (const fd of pipes?.theirs ?? []) closeSync(fd)
    }
    this.#pid = child.pid
    if (child.pid === undefined) await once(child, 'spawn')
    else this.#watch.started(child.pid)
    return child
  }

  /** Returns whether the process group still exists. */
  #signal(signal: NodeJS.Signals | 0): boolean {
    try {
      return this.#pid !== undefined && process.kill(-this.#pid, signal)
    } catch {
      return false
    }
  }
}

/** Forwards a command's output, with backpressure. */
class Relay {
  readonly #source: Readable | null
  #lastWrite: unknown
  #unpacedBytes = 0
  #readBytes = 0

  constructor(source: Readable | null, write: (data: Buffer) => unknown) {
    this.#source = source
    source?.on('error', () => undefined)
    source?.on('data', (data: Buffer) => {
      this.#readBytes += data.length
      this.#unpacedBytes -= data.length
      if (this.#unpacedBytes < 0) source.pause()
      this.#lastWrite = Promise.resolve(write(data)).then(() => source.resume())
    })
  }

  /** Waits until all that the command has written so far is passed on, even if it keeps writing. */
  async catchUp(): Promise<void> {
    const enoughBytes = this.#readBytes + DRAIN_BYTES
    for (let seenBytes = -1; seenBytes < this.#readBytes && seenBytes < enoughBytes;) {
      seenBytes = this.#readBytes
      await this.#lastWrite
      // Yield to the event loop twice, so that Node polls the pipe for new output at least once in between.
      await nextTurn()
      await nextTurn()
    }
  }

  /** After the command has exited, waits until all that it wrote is passed on. */
  async drain(): Promise<void> {
    const source = this.#source
    if (source !== null && !source.closed) {
      this.#unpacedBytes = DRAIN_BYTES
      await new Promise<void>((resolve) => {
        // After the timeout, wait one more event loop iteration: on a busy machine, the timer can fire before the last read.
        const timer = setTimeout(() => void nextTurn().then(resolve), DRAIN_MS)
        source.resume().once('close', () => {
          clearTimeout(timer)
          resolve()
        })
      })
    }
    await this.#lastWrite
  }
}

/**
 * The watchdog script. An input line `SLOT [RUN [PID]]` registers or clears a command, and `kill RUN PID` kills one. When input ends, the
 * worker is gone, and all are killed. On Linux, SYNOD_RUN_ID also finds processes that have left their process group.
 */
const SCRIPT = `trap '' HUP INT TERM
marks=
kill_group() {
  [ -z "$2" ] || kill -s KILL -- "-$2"
  [ -z "$1" ] || marks="$marks -e SYNOD_RUN_ID=$1"
}
kill_marked() {
  [ -z "$marks" ] || for file in $(grep -lsF $marks /proc/[0-9]*/environ); do file=\${file%/*}; kill -s KILL "\${file##*/}"; done
  marks=
}
last=0
while read -r slot run; do
  if [ "$slot" = kill ]; then kill_group $run; kill_marked; continue; fi
  eval "run_$slot=\\$run"
  [ "$slot" -le "$last" ] || last=$slot
done
while [ "$last" -ge 0 ]; do eval "kill_group \\$run_$last"; last=$((last - 1)); done
kill_marked`

/** A running command that is registered with the watchdog shell, which kills it if the worker dies. */
interface GuardedRun {
  started(pid: number): void
  /** Kills all processes of the run. */
  kill(): void
  end(): void
}

/** A watchdog shell that kills all running commands if the worker dies, even by SIGKILL. It runs in its own process group. */
export class Guard {
  readonly #input: Writable | undefined
  readonly #freeSlots: number[] = []
  #slotCount = 0

  constructor(onEnded: (why: string) => void) {
    const shell = spawn('/bin/sh', ['-c', SCRIPT, 'synod-work-guard'], {
      stdio: ['pipe', 'ignore', 'ignore'],
      cwd: '/',
      env: { PATH: process.env['PATH'] },
      detached: true,
    })
    shell.on('error', ({ message }) => onEnded(message))
    shell.on('exit', (code, signal) => onEnded(signal ?? `exit code ${code}`))
    shell.unref()
    if (shell.pid !== undefined) this.#input = shell.stdin.on('error', () => undefined)
  }

  /** Registers a command with the watchdog. Call it before the command starts, so that it never runs unwatched. */
  watch(runId: string): GuardedRun {
    const slot = this.#freeSlots.pop() ?? this.#slotCount++
    let run = runId
    const send = (line: string): void => void this.#input?.write(`${line}\n`)
    send(`${slot} ${run}`)
    return {
      started: (pid) => send(`${slot} ${(run = `${runId} ${pid}`)}`),
      kill: () => send(`kill ${run}`),
      end: () => {
        send(String(slot))
        this.#freeSlots.push(slot)
      },
    }
  }
}
