import { constants } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import type { GroupBatch, GroupRecord } from 'synod-client'
import { codeOf } from '../../base/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { innerProblem, setupProblem, startProblem } from './command-check.ts'
import { batchInput, recordId, inheritedVariables, recordInput } from './command-input.ts'
import { CommandProcess, Guard, type CommandExit } from './command-process.ts'
import { Pipes } from './pipes.ts'
import { BatchResults, exitResult, givenBack, STOPPING, type Report, type Result } from './record-results.ts'
import type { WorkerOutput, WorkerStop } from './worker-output.ts'

/**
 * After a command fails, how long to wait for the worker's own stop signal before counting the record as failed. A service manager that
 * stops the worker may signal its child process first, and that is not the record's fault.
 */
const STOP_WAIT_MS = { afterSignal: 1_000, afterOtherFailure: 20 }
const STOP_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const
/** If `spawn` fails with E2BIG, the record is at fault only if its key and headers bring its environment variables above this size. */
const PLAIN_VARIABLES_BYTES = 1_024

export interface CommandOptions {
  readonly json?: boolean
  readonly batch?: number
}

/** The command of `synod work`. It runs once per record or batch, and decides whether a failure is the record's or the worker's. */
export class RecordCommand {
  readonly #words: readonly string[]
  readonly #program: string
  readonly #options: CommandOptions
  readonly #stop: WorkerStop
  readonly #output: WorkerOutput
  readonly #guard: Guard
  readonly #pipes = Pipes.areNeeded ? new Pipes() : undefined
  readonly #inherited = inheritedVariables()
  readonly #running = new Map<CommandProcess, GroupBatch>()
  #isTerminating = false

  /** Throws CommandError if the program cannot run. */
  constructor(words: readonly string[], options: CommandOptions, stop: WorkerStop, output: WorkerOutput) {
    this.#words = words
    this.#program = words[0] ?? ''
    this.#options = options
    this.#stop = stop
    this.#output = output
    const problem = setupProblem(this.#program)
    if (problem !== undefined) throw problem
    this.#guard = new Guard((why) =>
      stop.request(
        new CommandError(EXIT.tryAgain, `The shell that guards the commands has ended (${why}).`, {
          hint: 'Without it, a command could outlive its worker. Start the worker again.',
        }),
      ),
    )
  }

  get runningCount(): number {
    return this.#running.size
  }

  /** Terminates all running commands. Their records are released once the processes have exited. */
  terminateAll(graceMs?: number): void {
    this.#isTerminating = true
    for (const run of this.#running.keys()) run.terminate(graceMs)
  }

  /** Runs the command for these records. Results that it writes to descriptor 3 are reported at once, and the rest when it exits. */
  async run(records: GroupBatch, brokerUrl: string, report: Report): Promise<void> {
    const batch = new BatchResults(records, this.#stop.signal, report)
    const { variables, input } =
      this.#options.batch === undefined ? recordInput(records[0] as GroupRecord) : batchInput(records)
    let ending: CommandExit
    try {
      ending = await this.#execute(batch, { ...this.#inherited, ...variables, SYNOD_URL: brokerUrl }, input)
    } catch (error) {
      if (codeOf(error) === 'E2BIG' && JSON.stringify(variables).length > PLAIN_VARIABLES_BYTES)
        return batch.end({
          outcome: 'failed',
          reason: 'its key and headers do not fit into the environment (E2BIG)',
        })
      this.#stop.request(startProblem(this.#program, error))
      return batch.end(givenBack('the command could not start'))
    }
    if (ending.isOutputLost) return batch.end(givenBack('its output could not be written'))
    const { named, rest } = batch.answers
    const byExit = ending.isCut ? STOPPING : await this.#exitResult(ending, records.length - named.size)
    batch.end(byExit === STOPPING ? byExit : (rest ?? byExit))
  }

  async #execute(
    batch: BatchResults,
    env: NodeJS.ProcessEnv,
    input: Uint8Array | string,
  ): Promise<CommandExit> {
    const { records } = batch
    const { out, err, limits } = this.#output
    const isJson = this.#options.json === true
    const pipes = await this.#pipes?.open()
    // Kill an earlier command for the same records first. A retry can arrive while the timed-out attempt is still shutting down.
    for (const [run, earlier] of this.#running)
      if (run.isTerminating && overlaps(earlier, records)) run.terminate(0)
    const run = new CommandProcess({
      words: this.#words,
      env,
      input,
      pipes,
      guard: this.#guard,
      out: isJson ? err : process.stdout.isTTY ? undefined : out,
      err,
      isOutputNeeded: !isJson,
      onAnswers: (lines) => {
        batch.answer(lines)
        endIfUseless()
      },
    })
    let isOverdue = false
    // Terminate the command only when all its unfinished records are aborted. One lost lease must not end the rest of the batch.
    const endIfUseless = (): void => {
      const { open } = batch
      const isUseless = open.length === 0 ? isOverdue : open.every(({ signal }) => signal.aborted)
      if (this.#isTerminating || isUseless) run.terminate()
    }
    // Enforce the group's time limit with a timer too. The client library only aborts unfinished records, so it would not stop a command
    // that hangs after reporting all its results.
    const onLimit = (): void => {
      isOverdue = true
      endIfUseless()
    }
    const timer = limits.timeoutMs === null ? undefined : setTimeout(onLimit, limits.timeoutMs)
    for (const { signal } of records) signal.addEventListener('abort', endIfUseless)
    endIfUseless()
    this.#running.set(run, records)
    return run.ended.finally(() => {
      clearTimeout(timer)
      this.#running.delete(run)
    })
  }

  /** A failure counts against the records only if the worker itself did not cause it. */
  async #exitResult(ending: CommandExit, recordCount: number): Promise<Result> {
    const result = exitResult(ending, recordCount)
    if (result.outcome !== 'failed') return result
    const problem = setupProblem(this.#program) ?? innerProblem(this.#words, ending)
    if (problem !== undefined) this.#stop.request(problem)
    const isSignal = STOP_SIGNALS.some(
      (name) => ending.signal === name || ending.code === 128 + constants.signals[name],
    )
    const untilMs = performance.now() + (isSignal ? STOP_WAIT_MS.afterSignal : STOP_WAIT_MS.afterOtherFailure)
    while (!this.#stop.signal.aborted && performance.now() < untilMs)
      await delay(STOP_WAIT_MS.afterOtherFailure)
    return this.#stop.signal.aborted ? STOPPING : result
  }
}

/** Whether two batches share a record or, in an ordered group (where `fence` is set), a partition. */
function overlaps(some: GroupBatch, others: GroupBatch): boolean {
  const unitOf = (record: GroupRecord) => (record.fence === undefined ? recordId(record) : record.partition)
  const units = new Set(some.map(unitOf))
  return others.some((record) => units.has(unitOf(record)))
}
