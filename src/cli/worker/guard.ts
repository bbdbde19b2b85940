import { spawn } from 'node:child_process'
import type { Writable } from 'node:stream'

/**
 * Reads lines of `SLOT [RUN [PID]]` and `kill RUN PID`. When its input ends, the worker is gone, and it kills the runs that
 * are still in a slot. On Linux it also finds the processes that have left their group, by the run's id in their environment.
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

/** The guard's hold on one run of a command. */
export interface Watch {
  started(pid: number): void
  /** Kills all processes of the run. */
  kill(): void
  end(): void
}

/** One shell for all commands, which kills them if the worker dies, even by SIGKILL. A signal to the worker's group misses it. */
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

  /** Call this before the command starts, so that the worker cannot die in between. */
  watch(runId: string): Watch {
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
