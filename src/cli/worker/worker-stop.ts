import { EXIT, type CommandError } from '../process/errors.ts'
import { STOP_SIGNALS, stopRequest } from '../process/signals.ts'

/** The end of a worker: on a signal, or because it has trouble of its own, for which no record may be blamed. */
export class WorkerStop {
  /** The first trouble. The worker exits with it after it has given its records back. */
  trouble: CommandError | undefined
  readonly #abort = new AbortController()
  readonly signal = this.#abort.signal

  /** `onRepeated` is called for each signal after the first. */
  listen(onRepeated: () => void = () => process.exit(EXIT.interrupted)): void {
    void stopRequest(onRepeated, [...STOP_SIGNALS, 'SIGHUP']).then(() => this.request())
  }

  request(trouble?: CommandError): void {
    this.trouble ??= trouble
    this.#abort.abort()
  }
}
