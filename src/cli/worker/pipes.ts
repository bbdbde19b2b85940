import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, constants, existsSync, openSync } from 'node:fs'
import { Socket } from 'node:net'
import { createInterface } from 'node:readline'

const PIPES_PER_SHELL = 16
/** A shell pipeline, run only to create pipes. Each of its processes prints its pid, and stays alive until the shell's input ends. */
const PIPELINE = `trap '' HUP INT TERM; exec 3<&0 4>&1
hold() { exec 5>&1 >&4; read -r pid rest </proc/self/stat; echo "$pid"; read -r rest <&3; }
${'hold | '.repeat(PIPES_PER_SHELL)}:`

/** The descriptors of one command: 0 for it to read, and 1 to 3 for it to write. */
export interface CommandPipes {
  /** The command's ends of the pipes, to pass to `spawn`. The caller closes them afterwards. */
  readonly theirs: readonly number[]
  readonly ours: readonly Socket[]
}

/**
 * Provides real pipes for commands: Node uses sockets, which Linux cannot open as /dev/stdin. Node cannot create a pipe, but can open both
 * ends of a shell's pipe through /proc. A named pipe would not do, as opening it blocks once its writer is done.
 */
export class Pipes {
  /** Only Linux needs real pipes. On macOS, /dev/stdin can be opened even if it is a socket. */
  static readonly areNeeded = process.platform === 'linux' && existsSync('/proc/self/fd')
  /** The reading ends of empty pipes that no other process has. */
  readonly #stock: number[] = []
  #refill: Promise<void> | undefined

  async open(): Promise<CommandPipes> {
    while (this.#stock.length < 4)
      await (this.#refill ??= this.#create().finally(() => (this.#refill = undefined)))
    const [input, ...outputs] = this.#stock.splice(-4) as [number, ...number[]]
    const pipes = { theirs: [input], ours: [] as Socket[] }
    try {
      pipes.ours.push(new Socket({ fd: reopen(input, constants.O_WRONLY), readable: false }))
      while (outputs[0] !== undefined) {
        pipes.theirs.push(reopen(outputs[0], constants.O_WRONLY))
        const reader = new Socket({ fd: reopen(outputs[0], constants.O_RDONLY), writable: false })
        const output = outputs.shift() as number
        // Once read to its end, a pipe is empty and has no writer, so the next command can use it.
        reader.once('close', () => (reader.readableEnded ? this.#stock.push(output) : closeSync(output)))
        pipes.ours.push(reader)
      }
      return pipes
    } catch (error) {
      // Close everything opened so far: descriptors may have run out, and the worker needs some to release its records.
      for (const fd of [...pipes.theirs, ...outputs]) closeSync(fd)
      for (const socket of pipes.ours) socket.destroy()
      throw error
    }
  }

  async #create(): Promise<void> {
    const shell = spawn('/bin/sh', ['-c', PIPELINE], {
      stdio: ['pipe', 'pipe', 'ignore'],
      cwd: '/',
      env: {},
      detached: true,
    })
    await once(shell, 'spawn')
    const closed = once(shell, 'close')
    const created: number[] = []
    try {
      for await (const pid of createInterface(shell.stdout))
        if (created.push(openSync(`/proc/${pid}/fd/5`, 'r')) === PIPES_PER_SHELL) break
    } finally {
      shell.stdin.destroy()
      shell.stdout.destroy()
      await closed
      this.#stock.push(...created)
    }
    if (created.length === 0) throw new Error('/bin/sh could not create a pipe')
  }
}

function reopen(fd: number, flags: number): number {
  return openSync(`/proc/self/fd/${fd}`, flags)
}
