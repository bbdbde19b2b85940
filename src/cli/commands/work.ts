import { InvalidArgumentError, type Command } from 'commander'
import { sh } from '../../base/codec/shell-word.ts'
import { plural, withCommas } from '../../base/display/words.ts'
import { durationText, parseDuration } from '../../base/time/duration.ts'
import { countUpTo, POSITIONS } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { memberOption, modeOption, runWorker, type GroupWorkerOptions } from '../worker/group-worker.ts'
import { RecordCommand } from '../worker/record-command.ts'
import { resultLine, type Report } from '../worker/record-results.ts'
import { WorkerOutput, WorkerStop } from '../worker/worker-output.ts'
import { withClientOptions } from './options.ts'

interface WorkOptions extends GroupWorkerOptions {
  /** In milliseconds. */
  readonly stopTimeout?: number
}

const HELP = `
The command gets the record's value on standard input, and these variables:
  SYNOD_RECORD_KEY     the key; SYNOD_RECORD_KEY_BASE64 has it for any bytes
  SYNOD_HEADER_A_B     the header a-b; SYNOD_HEADERS has all of them as JSON,
                       and SYNOD_HEADERS_BASE64 those that are not text
  SYNOD_OMITTED        1 if key and headers are left out, above 80 KiB
  SYNOD_TOMBSTONE      1 if the record has no value, otherwise empty
  TRACEPARENT          the record's trace, if it has one; also TRACESTATE
  SYNOD_CONTENT_TYPE, SYNOD_TIMESTAMP, SYNOD_TOPIC, SYNOD_TOPIC_ID,
  SYNOD_PARTITION, SYNOD_OFFSET, SYNOD_ATTEMPT, SYNOD_SOURCE, SYNOD_FENCE,
  SYNOD_TERM, SYNOD_RUN_ID, SYNOD_URL, and the worker's credentials (SYNOD_API_KEY)

Its exit code decides what happens to the record:
  0      done
  65     parked at once, because another attempt cannot succeed
  75     released: it comes again in 1 s, and this attempt does not count
  other  failed: it is tried again, or parked after the group's maxAttempts
The reason is the last message on its standard error.

A line on file descriptor 3 overrides the exit code: done, fail REASON,
park REASON or release DELAY. To postpone a record, by at most 12 hours:
  echo release 10m >&3

With --batch, the command gets one line of JSON per record. Its exit code is
for all of them, except those that it names by their "id":
  echo "0@17 park no such customer" >&3
Such a line counts at once, even if the command later hangs or crashes.
Exit code 65 parks only if one record is left, and is otherwise a failure.

Limits belong to the group, and hold for all its workers:
  synod group set TOPIC NAME timeoutMs=60000 maxAttempts=5
  synod group set TOPIC NAME ratePerSecond=10 maxConcurrency=4   (in a queue)
At the time limit, the command gets SIGTERM, and SIGKILL 2 s later.

Ctrl-C, SIGTERM and SIGHUP let the running commands finish. A second signal
kills them. The worker also stops if it cannot start a command or write its
output. None of this uses an attempt. Commands die with their worker.

Example:
  synod work orders --group mailer --mode queue --concurrency 4 -- ./send-mail`

export function addWork(program: Command): void {
  withClientOptions(
    program
      .command('work')
      .description('run a command for each record of a consumer group')
      .usage('<topic> --group <name> [options] -- <command...>')
      .argument('<topic>')
      .argument('<command...>')
      .requiredOption('--group <name>', 'the consumer group; it is created on first use')
      .addOption(modeOption())
      .addOption(memberOption())
      .option('--from <position>', `where a new group starts: ${POSITIONS} (default: earliest)`)
      .option('--concurrency <count>', 'how many commands run at once', countUpTo(1_000), 1)
      .option('--batch <count>', 'give each command up to this many records', countUpTo(1_000))
      .option(
        '--batch-wait <duration>',
        'how long to wait for a batch to fill (default: 100ms)',
        durationUpTo('1m'),
      )
      .option(
        '--stop-timeout <duration>',
        'on a stop, end the commands after this time, such as 25s, and release their records (default: no limit)',
        durationUpTo('1d'),
      )
      .showHelpAfterError(
        "Options go before -- and the command after it: synod work TOPIC --group NAME -- sh -c '…'\n" +
          'Limits on time, attempts and rate are settings of the group: synod group set --help\n' +
          'So are --key, --key-prefix and --filter: synod group create TOPIC NAME --key KEY',
      )
      .addHelpText('after', HELP),
  ).action(work)
}

function durationUpTo(max: string): (text: string) => number {
  return (text) => {
    const ms = parseDuration(text)
    if (ms === undefined || ms > (parseDuration(max) ?? 0))
      throw new InvalidArgumentError(`Use a duration such as 500ms or 25s, up to ${max}.`)
    return ms
  }
}

async function work(topic: string, words: string[], options: WorkOptions): Promise<void> {
  if (options.batchWait !== undefined && options.batch === undefined)
    throw new CommandError(EXIT.usage, '--batch-wait needs --batch.')
  const stop = new WorkerStop()
  const output = new WorkerOutput(stop)
  const command = new RecordCommand(words, options, stop, output)
  const counts = { done: 0, failed: 0, parked: 0, released: 0, lost: 0 }
  let isInterrupted = false
  stop.listen(() => {
    if (command.runningCount === 0 || isInterrupted) process.exit(EXIT.interrupted)
    isInterrupted = true
    command.terminateAll(0)
  })
  stop.signal.addEventListener('abort', () => {
    const { stopTimeout } = options
    if (stopTimeout !== undefined) setTimeout(() => command.terminateAll(), stopTimeout).unref()
    if (command.runningCount === 0) return
    const limit = stopTimeout === undefined ? '' : ` up to ${durationText(stopTimeout)}`
    output.note(
      `Waiting${limit} for ${plural(command.runningCount, 'command')} to finish. Press Ctrl-C again to stop at once.`,
    )
  })
  const report: Report = (results) => {
    const lines = results.map(([record, result]) => {
      // The broker parks a record whose last attempt has failed.
      const isLast = result.outcome === 'failed' && record.attempt >= (output.limits.maxAttempts ?? Infinity)
      const outcome = isLast ? 'parked' : result.outcome
      counts[outcome]++
      return resultLine(record, { ...result, outcome }, options.json === true)
    })
    void (options.json === true ? output.out : output.err).write(lines.join(''))
  }
  await runWorker(topic, { ...options, signal: stop.signal }, output, (records, brokerUrl) =>
    command.run(records, brokerUrl, report),
  )
  const summary = Object.entries(counts)
    .filter(([outcome, number]) => number > 0 || outcome === 'done')
    .map(([outcome, number]) => `${withCommas(number)} ${outcome}`)
    .join(', ')
  if (!isInterrupted) output.note(`Stopped: ${summary}.`)
  if (counts.failed + counts.parked > 0)
    output.note(sh`To check for stuck or parked records: synod group show ${topic} ${options.group}`)
  await output.close()
  if (isInterrupted) throw new CommandError(EXIT.interrupted, `Interrupted: ${summary}.`)
  if (stop.trouble !== undefined) throw stop.trouble
}
