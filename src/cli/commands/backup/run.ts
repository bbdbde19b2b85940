import type { SingleBar } from 'cli-progress'
import { withCommas } from '../../../base/display/words.ts'
import type { ObjectStore } from '../../../base/object-store/store.ts'
import { CodecThread } from '../../../services/log/blocks/codec-thread.ts'
import type { BackupJob, BackupReporter, SkippedItem } from '../../backup/job.ts'
import { openRetryingStore } from '../../backup/retrying-store.ts'
import type { ClusterClient } from '../../client/cluster-client.ts'
import { warningText } from '../../client/owned-work.ts'
import type { RetryPolicy } from '../../client/retry.ts'
import { RETRY_MS } from '../../process/arguments.ts'
import type { Output } from '../../process/output.ts'
import { recordProgressBar } from '../../process/progress-bar.ts'
import { printable } from '../../process/text.ts'

export interface RunOptions {
  readonly json?: boolean
  readonly retryFor?: number
}

export interface ClusterRunOptions extends RunOptions {
  readonly cluster: ClusterClient
}

/** It needs no stop, because an idle thread does not keep the process alive. */
const CODEC = new CodecThread()

/** One backup command: its target, its progress bar, its warnings and its result. */
export class BackupRun implements BackupReporter {
  readonly store: ObjectStore
  readonly codec = CODEC
  readonly leftOut: SkippedItem[] = []
  readonly #output: Output
  readonly #isJson: boolean
  readonly #retry: RetryPolicy
  readonly #startMs = performance.now()
  readonly #warnings = new Set<string>()
  #lastNote = ''
  #bar: SingleBar | undefined
  #recordCount = 0

  constructor(target: string, { json, retryFor = RETRY_MS }: RunOptions, output: Output) {
    this.#output = output
    this.#isJson = json === true
    this.#retry = { forMs: retryFor, note: (text) => this.note(text) }
    this.store = openRetryingStore(target, this.#retry)
  }

  get elapsedMs(): number {
    return performance.now() - this.#startMs
  }

  jobAt(cluster: ClusterClient): BackupJob {
    return {
      cluster: cluster.with({ retry: this.#retry, isRepeatable: true }),
      store: this.store,
      codec: this.codec,
      reporter: this,
    }
  }

  withProgress<Result>(work: Promise<Result>): Promise<Result> {
    return work.finally(() => this.#endBar())
  }

  begin(total: number): void {
    this.#endBar()
    if (total > 0) this.#bar = recordProgressBar(total)
  }

  advance(amount: number, recordCount: number): void {
    this.#recordCount += recordCount
    this.#bar?.increment(amount, { recordCount: withCommas(this.#recordCount) })
  }

  warn(sentence: string): void {
    this.#warnings.add(sentence)
    this.note(warningText(printable(sentence)))
  }

  leaveOut(item: SkippedItem): void {
    const { kind, name, topic, reason } = item
    this.leftOut.push(item)
    // Line breaks are removed, because untrusted text on its own line could pass for a suggested command.
    const sentence = `The ${kind} ${name}${topic === undefined ? '' : ` of ${topic}`} is NOT restored. ${reason}`
    this.warn(sentence.replaceAll('\n', ' '))
  }

  /** Prints a message unless it repeats the last one, because concurrent requests all report the same outage. */
  note(text: string): void {
    if (text === this.#lastNote) return
    this.#lastNote = text
    // The message replaces the bar, which then appears below it.
    this.#output.note(this.#bar === undefined ? text : `\r\u001b[K${text}`)
  }

  print(result: object, text: string): void {
    this.#output.line(this.#isJson ? JSON.stringify({ ...result, warnings: [...this.#warnings] }) : text)
    // A command that keeps running prints a result for each round.
    this.#warnings.clear()
    this.#lastNote = ''
    this.#recordCount = 0
  }

  #endBar(): void {
    this.#bar?.stop()
    this.#bar = undefined
  }
}
