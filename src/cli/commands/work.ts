import { setTimeout as delay } from 'node:timers/promises'
import { InvalidArgumentError, type Command } from 'commander'
import { CommandError, EXIT } from '../exit-codes.ts'
import { countText, type Output } from '../output.ts'
import { stopRequest } from '../signals.ts'
import { memberOption, modeOption, runWorker, type WorkerOptions } from '../worker/group-worker.ts'
import { RecordCommand } from '../worker/record-command.ts'
import { POSITIONS, wholeNumber, withClientOptions } from './client-options.ts'

/** A released record comes back at once, so without a pause the command would spin. */
const RELEASE_PAUSE_MS = 1_000

const HELP = `
The command gets the record's value on standard input, and these variables:
SYNOD_RECORD_KEY, SYNOD_RECORD_KEY_BASE64, SYNOD_TOPIC, SYNOD_PARTITION,
SYNOD_OFFSET, SYNOD_ATTEMPT and SYNOD_URL. It inherits the worker's credentials
(SYNOD_KEY). Its exit code decides what happens to the record:
  0      done
  75     released: it is tried again, and this attempt does not count
  other  failed: it is tried again, or parked after the group's attemptsMax
The last line of its standard error is kept as the reason for a failure.

If its broker fails, the worker continues on another one.
Ctrl-C lets the running commands finish. A second Ctrl-C kills them.

Example:
  synod work orders --group mailer --mode queue --concurrency 4 -- ./send-mail`

export function addCommand(program: Command, output: Output): void {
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
      .option('--concurrency <count>', 'how many commands run at once', concurrency, 1)
      .showHelpAfterError(
        "Options go before -- and the command after it: synod work TOPIC --group NAME -- sh -c '…'",
      )
      .addHelpText('after', HELP),
  ).action((topic: string, words: string[], options: WorkerOptions) =>
    work(topic, new RecordCommand(words, options), options, output),
  )
}

function concurrency(text: string): number {
  const count = wholeNumber(text)
  if (count < 1 || count > 1_000) throw new InvalidArgumentError('Use a number from 1 to 1000.')
  return count
}

async function work(
  topic: string,
  command: RecordCommand,
  options: WorkerOptions,
  output: Output,
): Promise<void> {
  const stop = new AbortController()
  const counts = { done: 0, failed: 0, released: 0, lost: 0 }
  let isInterrupted = false
  // No command may go on without a worker that extends its lease.
  process.once('exit', () => command.killAll())
  void stopRequest(() => {
    if (command.runningCount === 0) process.exit(EXIT.interrupted)
    isInterrupted = true
    command.killAll()
  }).then(() => {
    stop.abort()
    if (command.runningCount > 0)
      output.note(
        `Waiting for ${countText(command.runningCount, 'command')} to finish. Press Ctrl-C again to stop at once.`,
      )
  })
  await runWorker(topic, { ...options, signal: stop.signal }, output, async (record, brokerUrl) => {
    const { partition, offset, attempt } = record
    const { outcome, reason } = await command.run(record, brokerUrl)
    counts[outcome]++
    if (options.json !== true)
      output.note(
        `${partition}@${offset} ${outcome}${attempt > 1 ? ` on attempt ${attempt}` : ''}${reason === undefined ? '' : `: ${reason}`}`,
      )
    else if (!(await output.deliver(JSON.stringify({ partition, offset, attempt, outcome, reason }))))
      stop.abort()
    if (outcome === 'failed') record.fail({ reason })
    if (outcome !== 'released') return
    if (!stop.signal.aborted) await delay(RELEASE_PAUSE_MS)
    record.release()
  })
  const summary = Object.entries(counts)
    .filter(([outcome, count]) => count > 0 || outcome === 'done')
    .map(([outcome, count]) => `${count.toLocaleString('en')} ${outcome}`)
    .join(', ')
  if (isInterrupted) throw new CommandError(EXIT.interrupted, `Interrupted: ${summary}.`)
  output.note(`Stopped: ${summary}.`)
  if (counts.failed > 0)
    output.note(`To check for stuck or parked records: synod group show ${topic} ${options.group}`)
}
