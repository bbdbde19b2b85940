import type { Logger } from '../../base/observability/logger.ts'
import type { BrokerConfig } from '../../broker/config/config.ts'
import { memoryLimitBytes } from '../../broker/config/memory.ts'
import { isOnlyMachine, processConfig } from '../../broker/config/processes.ts'
import { brokerProcess } from '../process/broker-process.ts'
import { SharedPort } from './shared-port.ts'
import { Supervisor, type BrokerSpec } from './supervisor.ts'

const RESTART_DELAY_MS = 1_000
/** The time from SIGTERM to SIGKILL: after a broker's own shutdown limit of 8 s, and before the usual grace period of 10 s ends. */
const KILL_AFTER_MS = 9_000

interface MachineOptions {
  readonly config: BrokerConfig
  readonly count: number
  readonly logger: Logger
  readonly stopRequested: Promise<void>
  onReady(ids: readonly string[]): void
}

/**
 * Runs `count` brokers behind one port, until a stop request or until the cluster has removed them all. Returns which of the two
 * happened. Rejects if one of them cannot start. In every case, all have exited by then.
 */
export async function runMachine(options: MachineOptions): Promise<'stopped' | 'removed'> {
  const { config, count, logger, stopRequested } = options
  const specs = processSpecs(config, count)
  const members = new Set(specs.map(({ id }) => id))
  const port = new SharedPort([...members])
  await port.listen(config.public, (error) => logger.error({ error }, 'The shared port failed.'))
  if (isOnlyMachine(config))
    logger.warn(
      {},
      'The seeds name no other machine. In a cluster of one machine, all copies of a record are lost with its disk. Take backups, or add two machines and list them in seeds (docs/guides/processes.md#one-machine).',
    )
  let onAllRemoved = (): void => {}
  const ended = Promise.race([stopRequested, new Promise<void>((resolve) => (onAllRemoved = resolve))])
  const supervisor = new Supervisor(specs, {
    restartDelayMs: RESTART_DELAY_MS,
    killAfterMs: KILL_AFTER_MS,
    onSpawn: (id, child) => port.add(id, child),
    onEvent: (event) => {
      const facts = { broker: Number(event.id), pid: event.pid }
      if (event.kind === 'ready') return logger.info(facts, 'The process of this broker runs.')
      if (event.kind === 'ended')
        return logger.error({ ...facts, reason: event.reason }, 'The process of this broker has ended.')
      const index = specs.findIndex(({ id }) => id === event.id)
      const { dataFolder } = processConfig(config, index, count)
      const advice =
        index === 0
          ? `Keep ${dataFolder}: it holds the data of the other processes too`
          : `Its folder ${dataFolder} can be deleted`
      logger.info(facts, `This broker was removed from the cluster. ${advice}.`)
      port.remove(event.id)
      members.delete(event.id)
      if (members.size === 0) onAllRemoved()
    },
  })
  try {
    const isReady = await Promise.race([supervisor.start().then(() => true), ended.then(() => false)])
    if (isReady && members.size > 0) options.onReady([...members])
    await ended
  } finally {
    port.close()
    await supervisor.stop()
  }
  return members.size === 0 ? 'removed' : 'stopped'
}

/** Each process gets this command line and environment, and derives its own settings from them. */
function processSpecs(config: BrokerConfig, count: number): BrokerSpec[] {
  const given = { execArgv: [], env: process.env }
  const { execArgv, env } = brokerProcess(
    given,
    config.memory.budgetBytes / count,
    memoryLimitBytes() / count,
  )
  return Array.from({ length: count }, (_, index) => ({
    id: String(processConfig(config, index, count).brokerId),
    command: process.execPath,
    args: [...execArgv, ...process.argv.slice(1), '--ready-json', '--process', `${index}/${count}`],
    env,
  }))
}
