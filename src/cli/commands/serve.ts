import { Option, type Command } from 'commander'
import { createLogger } from '../../base/observability/logger.ts'
import { loadConfig, type BrokerConfig, type ConfigInput } from '../../broker/config/config.ts'
import { planProcesses, processConfig } from '../../broker/config/processes.ts'
import { configFields, valueAt, type ConfigField } from '../../broker/config/schema.ts'
import { listenerUrl } from '../client/probe.ts'
import { becomeBrokerProcess } from '../process/broker-process.ts'
import { asCommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { STOP_SIGNALS } from '../process/signals.ts'
import { runMachine } from '../supervisor/machine.ts'
import { SupervisorLink } from '../supervisor/supervisor-link.ts'

export type ConfigFlags = ConfigInput['flags']

interface ServeOptions {
  readonly config?: string
  readonly readyJson?: boolean
  /** Set by `synod dev`: its delay in milliseconds before restarting a broker, or 'never'. */
  readonly devRestart?: string
  /** Set by the supervisor of a machine: which of its processes this is, such as '0/4'. */
  readonly process?: string
}

/** The line that `--ready-json` prints for the parent process. */
export type ReadyLine =
  | {
      readonly ready: true
      readonly id: string
      readonly url: string
      readonly kafka?: string | undefined
      readonly pid: number
    }
  | {
      readonly ready: false
      readonly error: string
      readonly hint: string | undefined
      readonly exitCode: number
    }

/** Exit if the shutdown takes longer than this. The log survives an exit at any moment. */
const STOP_TIMEOUT_MS = 8_000

export function addServe(program: Command, output: Output): void {
  const command = program
    .command('serve')
    .description('run a broker, or several with --processes')
    .option('--ready-json', 'print one line of JSON when ready, and stop when standard input ends')
    .addOption(new Option('--dev-restart <ms>').hideHelp())
    .addOption(new Option('--process <index/count>').hideHelp())
  const flags = addConfigFlags(command)
  command.action(async (options: ServeOptions) => serve(options, flags(), output))
}

/** Adds --config and one flag per broker setting. Returns a function that reads the parsed flags. */
export function addConfigFlags(command: Command): () => ConfigFlags {
  command.option('--config <file>', 'YAML or JSON settings; flags and SYNOD_… variables override them')
  // The longest flag leaves fewer columns than commander needs by default to wrap the descriptions.
  command.configureHelp({ ...command.configureHelp(), minWidthToWrap: 30 })
  const paths = new Map<Option, string>()
  for (const field of configFields()) {
    // The cluster secret gets no flag, because every local user can read the command line of a process.
    if (field.path === 'clusterSecret') continue
    const option = new Option(`${field.flag} ${field.isBoolean ? '[true]' : '<value>'}`, docOf(field))
    paths.set(option, field.path)
    command.addOption(option)
  }
  return () =>
    Object.fromEntries(
      [...paths].map(([option, path]) => [
        path,
        command.getOptionValue(option.attributeName()) as string | boolean | undefined,
      ]),
    )
}

function docOf(field: ConfigField): string {
  return field.defaultText === undefined ? field.doc : `${field.doc} (default: ${field.defaultText})`
}

async function serve(options: ServeOptions, flags: ConfigFlags, output: Output): Promise<void> {
  try {
    const { config, warnings } = loadConfig({ file: options.config, env: process.env, flags })
    const named = configFields().map(({ path }) => path.endsWith('File') && valueAt(config, path))
    const files = [options.config, ...named].filter((file) => typeof file === 'string')
    becomeBrokerProcess(config.memory.budgetBytes, files)
    const stopRequested = stopRequest(options.readyJson === true)
    if (options.process !== undefined) {
      const [index = 0, count = 1] = options.process.split('/').map(Number)
      const link = new SupervisorLink(config.public.port)
      return await run(processConfig(config, index, count), stopRequested, options, output, link)
    }
    const logger = createLogger({ level: 'warn', facts: { broker: config.brokerId } })
    for (const warning of warnings) logger.warn({}, warning)
    const { count, note } = planProcesses(config)
    if (note !== undefined) logger.warn({}, note)
    if (count === 1) await run(config, stopRequested, options, output)
    else await runSeveral(config, count, stopRequested, options, output)
  } catch (error) {
    const failure = asCommandError(error)
    if (options.readyJson === true) {
      const line: ReadyLine = {
        ready: false,
        error: failure.message,
        hint: failure.hint,
        exitCode: failure.exitCode,
      }
      output.line(JSON.stringify(line))
    }
    throw failure
  }
}

async function runSeveral(
  config: BrokerConfig,
  count: number,
  stopRequested: Promise<void>,
  { readyJson: isJson = false }: ServeOptions,
  output: Output,
): Promise<void> {
  const id = String(config.brokerId)
  const url = config.publicUrl ?? listenerUrl(config.public)
  const onReady = (ids: readonly string[]): void => {
    const line: ReadyLine = { ready: true, id, url, pid: process.pid }
    output.line(
      isJson
        ? JSON.stringify(line)
        : `Brokers ${ids.join(', ')} serve ${url} (data in ${config.dataFolder}).`,
    )
  }
  const logger = createLogger({ level: config.logLevel === 'error' ? 'warn' : config.logLevel })
  if ((await runMachine({ config, count, logger, stopRequested, onReady })) === 'stopped') return
  output.line(
    isJson
      ? JSON.stringify({ removed: true, id })
      : 'All brokers of this machine were removed from the cluster; its data folder can be deleted.',
  )
}

async function run(
  config: BrokerConfig,
  stopRequested: Promise<void>,
  { readyJson: isJson = false, devRestart }: ServeOptions,
  output: Output,
  machine?: SupervisorLink,
): Promise<void> {
  // Keep the data files private through the umask, because LevelDB has no setting for the mode of its files.
  process.umask(0o077)
  // Imported late, so that other commands do not load the broker's code.
  const { startBroker } = await import('../../broker/broker.ts')
  // Asks the parent `synod dev`, which reads this output, to kill a broker. The parent can do that even if the broker hangs.
  const kill = (id: string) => output.line(JSON.stringify({ kill: id }))
  const dev = devRestart === undefined ? undefined : { restartAfterMs: Number(devRestart) || undefined, kill }
  const starting = startBroker(config, { dev, machine })
  // A stop request must also work while the start hangs.
  const broker = await Promise.race([starting, stopRequested.then(() => undefined)])
  if (broker === undefined) return stopWithin(async () => (await starting).stop())
  machine?.serve(broker)
  const isStopRequested = await Promise.race([
    broker.ready.then(() => false),
    broker.done.then(() => true),
    stopRequested.then(() => true),
  ])
  const id = String(broker.id)
  if (!isStopRequested) {
    const line: ReadyLine = {
      ready: true,
      id,
      url: broker.publicUrl,
      kafka: broker.kafkaAddress,
      pid: process.pid,
    }
    const kafka = line.kafka === undefined ? '' : `, and Kafka clients at ${line.kafka}`
    output.line(
      isJson
        ? JSON.stringify(line)
        : `Broker ${id} serves ${line.url}${kafka} (data in ${config.dataFolder}).`,
    )
    await Promise.race([broker.done, stopRequested])
  }
  await stopWithin(() => broker.stop())
  if (!broker.isRemoved) return
  // A supervisor must learn that it should not restart this broker.
  output.line(
    isJson
      ? JSON.stringify({ removed: true, id })
      : `Broker ${id} was removed from the cluster; its data folder can be deleted.`,
  )
}

/** Resolves on a stop signal or, with `endsWithParent`, when standard input closes. */
function stopRequest(endsWithParent: boolean): Promise<void> {
  return new Promise((resolve) => {
    for (const signal of STOP_SIGNALS) process.on(signal, () => resolve())
    if (!endsWithParent) return
    // The operating system closes the pipe when the parent exits, even after kill -9.
    for (const event of ['end', 'close', 'error']) process.stdin.on(event, () => resolve())
    process.stdin.resume()
  })
}

async function stopWithin(stop: () => Promise<void>): Promise<void> {
  const timer = setTimeout(() => {
    process.stderr.write(`The broker did not stop within ${STOP_TIMEOUT_MS} ms. Exiting now.\n`)
    process.exit(EXIT.internal)
  }, STOP_TIMEOUT_MS)
  try {
    await stop()
  } finally {
    clearTimeout(timer)
  }
}
