import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process'
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

export interface Command {
  /** Names its log file. */
  readonly name: string
  readonly words: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
}

const running = new Set<Program>()
process.once('exit', () => {
  for (const program of running) void program.kill()
})

/** Another maker's process. All its output is appended to a log in its working folder. It never outlives this process. */
export class Program {
  /** The standard output up to now. */
  readonly lines: string[] = []
  /** The exit code, or null after a signal. */
  readonly ended: Promise<number | null>
  readonly name: string
  readonly #child: ChildProcessWithoutNullStreams
  #isRunning = true
  #lastOutput = ''

  constructor({ name, words, environment }: Command, folder: string) {
    this.name = name
    this.#child = spawn(words[0]!, words.slice(1), { cwd: folder, env: { ...process.env, ...environment } })
    const { stdin, stdout, stderr } = this.#child
    const log = createWriteStream(join(folder, `${name}.log`), { flags: 'a' })
    const note = (text: string): void => {
      log.write(text)
      this.#lastOutput = (this.#lastOutput + text).slice(-2_000)
    }
    for (const output of [stdout, stderr]) output.setEncoding('utf8').on('data', note)
    createInterface({ input: stdout }).on('line', (line) => this.lines.push(line))
    // The exit code reports a process that has stopped reading.
    stdin.on('error', () => undefined)
    running.add(this)
    this.ended = new Promise((resolve) => {
      this.#child.on('error', (error) => note(error.message))
      this.#child.once('close', (code) => {
        running.delete(this)
        this.#isRunning = false
        log.end(() => resolve(code))
      })
    })
  }

  get pid(): number {
    return this.#child.pid!
  }

  get isRunning(): boolean {
    return this.#isRunning
  }

  /** The lines that hold a JSON object. */
  events<Event>(): Event[] {
    return this.lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line) as Event)
  }

  write(text: string): void {
    this.#child.stdin.write(text)
  }

  /** Closes its input, and returns its output once it has ended successfully. */
  async finish(timeoutMs = 300_000): Promise<string> {
    this.#child.stdin.end()
    const timer = setTimeout(() => void this.kill(), timeoutMs)
    const code = await this.ended
    clearTimeout(timer)
    if (code !== 0) throw this.failure(code === null ? 'did not end in time' : `ended with ${code}`)
    return this.lines.join('\n')
  }

  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    this.#child.kill(signal)
    await this.ended
  }

  failure(what: string): Error {
    return new Error(`${this.name} ${what}. Its last output:\n${this.#lastOutput}`)
  }
}
