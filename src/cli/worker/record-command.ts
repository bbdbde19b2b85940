import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { accessSync, constants, existsSync, statSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { keyBytesOf, type GroupRecord } from '../../../clients/typescript/src/client.ts'
import type { ClientOptions } from '../commands/client-options.ts'
import { codeOf, CommandError, EXIT, messageOf } from '../exit-codes.ts'
import { printable } from '../output.ts'

/** The time between SIGTERM and SIGKILL. */
const GRACE_MS = 2_000
/** A background process can keep the command's standard error open after the command has exited. */
const DRAIN_MS = 200
const STDERR_TAIL_BYTES = 4_096

export interface CommandResult {
  readonly outcome: 'done' | 'failed' | 'released' | 'lost'
  readonly reason?: string
}

/** The command of `synod work`, which runs once per record. */
export class RecordCommand {
  readonly #program: string
  readonly #args: readonly string[]
  readonly #options: ClientOptions
  readonly #children = new Set<ChildProcess>()
  #isKilled = false

  /** Throws CommandError if the program does not exist or is not executable. */
  constructor([program = '', ...args]: readonly string[], options: ClientOptions) {
    checkProgram(program)
    this.#program = program
    this.#args = args
    this.#options = options
  }

  get runningCount(): number {
    return this.#children.size
  }

  /** If the command cannot be started, this releases the record and throws CommandError. */
  async run(record: GroupRecord, brokerUrl: string): Promise<CommandResult> {
    const { code, signal, lastLine } = await this.#spawn(record, brokerUrl).catch((cause: unknown) => {
      record.release()
      const hint =
        codeOf(cause) === 'ENOENT' ? 'Check that the file and the interpreter in its first line exist. ' : ''
      throw new CommandError(
        EXIT.usage,
        `Cannot start '${this.#program}': ${codeOf(cause) || messageOf(cause)}.`,
        {
          hint: `${hint}The record was released, so this attempt does not count.`,
        },
      )
    })
    if (record.signal.aborted)
      return { outcome: 'lost', reason: 'its lease ended, so the command was stopped' }
    if (code === 0) return { outcome: 'done' }
    const ending = signal === null ? `exit code ${code}` : `killed by ${signal}`
    const reason = lastLine === '' ? ending : `${ending}: ${printable(lastLine)}`
    return { outcome: code === EXIT.tryAgain || this.#isKilled ? 'released' : 'failed', reason }
  }

  killAll(): void {
    this.#isKilled = true
    for (const child of this.#children) signalGroup(child, 'SIGKILL')
  }

  async #spawn(record: GroupRecord, brokerUrl: string) {
    const child = spawn(this.#program, this.#args, {
      // The command inherits SYNOD_KEY and SYNOD_CA_FILE, so that it can call the cluster like its worker.
      env: { ...process.env, ...environmentOf(record), SYNOD_URL: brokerUrl },
      stdio: ['pipe', this.#options.json === true ? process.stderr : 'inherit', 'pipe'],
      // In its own process group, the command does not get the terminal's Ctrl-C and can finish.
      detached: true,
    })
    // The command need not read its input.
    child.stdin?.on('error', () => undefined).end(record.rawValue())
    const lastLine = forwardStderr(child)
    let timer: NodeJS.Timeout | undefined
    const terminate = (): void => {
      signalGroup(child, 'SIGTERM')
      timer = setTimeout(() => signalGroup(child, 'SIGKILL'), GRACE_MS)
    }
    record.signal.addEventListener('abort', terminate)
    this.#children.add(child)
    try {
      const [code, signal] = (await once(child, 'exit')) as [number | null, string | null]
      return { code, signal, lastLine: await lastLine() }
    } finally {
      clearTimeout(timer)
      record.signal.removeEventListener('abort', terminate)
      this.#children.delete(child)
    }
  }
}

/** Returns a function that gives the last line of standard error, after the command has exited. */
function forwardStderr(child: ChildProcess): () => Promise<string> {
  let tail = Buffer.alloc(0)
  child.stderr?.on('data', (data: Buffer) => {
    child.stderr?.pause()
    process.stderr.write(data, () => child.stderr?.resume())
    tail = Buffer.concat([tail, data]).subarray(-STDERR_TAIL_BYTES)
  })
  const closed = new Promise((resolve) => child.once('close', resolve))
  return async () => {
    await Promise.race([closed, delay(DRAIN_MS)])
    return (
      tail
        .toString()
        .trim()
        .split(/[\r\n]/)
        .at(-1) ?? ''
    )
  }
}

function environmentOf(record: GroupRecord): Record<string, string> {
  const { topic, partition, offset, attempt, key = '' } = record
  return {
    SYNOD_TOPIC: topic,
    SYNOD_PARTITION: String(partition),
    SYNOD_OFFSET: String(offset),
    SYNOD_ATTEMPT: String(attempt),
    // A variable cannot hold NUL.
    SYNOD_RECORD_KEY: key.includes('\0') ? '' : key,
    SYNOD_RECORD_KEY_BASE64: Buffer.from(keyBytesOf(record) ?? []).toString('base64'),
  }
}

function signalGroup({ pid }: ChildProcess, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal)
  } catch {
    // The process group is already gone.
  }
}

/** Without this check, a typo would show only when the first record arrives. */
function checkProgram(program: string): void {
  const isPath = program.includes('/')
  const folders = isPath ? [''] : (process.env['PATH'] ?? '/usr/bin:/bin').split(delimiter)
  if (folders.some((folder) => isExecutable(join(folder, program)))) return
  if (isPath && existsSync(program))
    throw new CommandError(EXIT.usage, `'${program}' is not an executable file.`, {
      hint: `If it is a script, run: chmod +x ${program}`,
    })
  throw new CommandError(EXIT.usage, `The command '${program}' was not found.`, {
    hint: existsSync(program)
      ? `To run the file in this folder, write ./${program}`
      : "Check its name. For pipes and variables, use: -- sh -c '…'",
  })
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}
