import { resolve } from 'node:path'
import { Option, type Command } from 'commander'
import { localUrl } from '../client/probe.ts'
import { brokerSpecs, type BrokerOptions } from '../dev/broker-specs.ts'
import { lockFolder } from '../dev/cluster-file.ts'
import { runForTests, type SetUp } from '../dev/for-tests.ts'
import { forgetBroker, prepareCluster } from '../dev/prepare.ts'
import { untilReady, watchCluster, watchSlowStart } from '../dev/watch.ts'
import { prepareAccess, welcomeText, type DevAccess, type DevCluster } from '../dev/welcome.ts'
import { parseWhole } from '../process/arguments.ts'
import { asCommandError } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { stopRequest } from '../process/signals.ts'
import { Supervisor, type BrokerEvent, type RunningProcess } from '../supervisor/supervisor.ts'

interface DevOptions extends BrokerOptions {
  readonly brokers?: number
  readonly port?: number
  readonly kafkaPort?: number
  readonly data: string
  readonly archiveTarget?: string
  readonly apply?: string
  readonly json?: boolean
  readonly restart: boolean
  readonly forTests?: boolean
}

const RESTART_DELAY_MS = 5_000
const KILL_AFTER_MS = 10_000
const SLOW_START_MS = 10_000

export function addDev(program: Command, output: Output): void {
  program
    .command('dev')
    .description('run a cluster on this machine, with one process per broker')
    .option(
      '--brokers <count>',
      'number of brokers; a higher number adds brokers to an existing cluster (default: 3)',
      parseWhole,
    )
    .option(
      '--port <port>',
      'first of the consecutive public ports; 0 picks free ports (default: 8080)',
      parseWhole,
    )
    .option(
      '--kafka-port <port>',
      'the same for Kafka clients (default: 9092, or free ports with --port)',
      parseWhole,
    )
    .option(
      '--host <host>',
      'address to listen on for clients; beyond loopback, they need an API key',
      '127.0.0.1',
    )
    .option('--data <folder>', 'data folder of the cluster', './data')
    .option('--memory <size>', 'memory budget per broker, such as 512MiB (default: 1GiB)')
    .option('--allowed-origins <list>', 'browser origins to allow in addition to localhost')
    .option('--any-origin-topics <list>', 'topics that every web page may write and read', 'demo')
    .option('--webhooks-allow <list>', 'internal networks that webhooks may call in addition to localhost')
    .option(
      '--archive-target <target>',
      'folder or s3://bucket/prefix for archived records (default: the last one, or archive in --data)',
    )
    .option('--apply <file>', 'topics, groups and more to set up at each start, as with `synod apply`')
    .option('--json', 'print JSON lines')
    .option('--no-restart', 'do not restart brokers that exit')
    .addOption(
      new Option(
        '--for-tests',
        'use free ports and a temporary folder, and take commands on standard input until it closes',
      ).conflicts(['data', 'port', 'host']),
    )
    .action(async (options: DevOptions) => {
      try {
        const setUp: SetUp = async (urls, clusterSecret) => {
          if (options.apply === undefined) return {}
          return (await import('./apply.ts')).applyAtStart(options.apply, urls, clusterSecret, output)
        }
        await (options.forTests === true ? runForTests : dev)(options, output, setUp)
      } catch (error) {
        throw asCommandError(error)
      }
    })
}

/** Runs until Ctrl-C or SIGTERM. An error is thrown only after all brokers have stopped. */
async function dev(options: DevOptions, output: Output, setUp: SetUp): Promise<void> {
  const folder = resolve(options.data)
  const lock = await lockFolder(folder)
  let forgotten = Promise.resolve()
  try {
    const { cluster, notes } = await prepareCluster(folder, options)
    notes.forEach((text) => output.note(text))
    const reporter = options.json === true ? jsonReporter(output) : textReporter(output, options)
    const restartDelayMs = options.restart ? RESTART_DELAY_MS : undefined
    const supervisor = new Supervisor(brokerSpecs(folder, cluster, options, restartDelayMs), {
      restartDelayMs,
      killAfterMs: KILL_AFTER_MS,
      onEvent: (event) => {
        const report = (): void => reporter.event(event, supervisor.running)
        if (event.kind === 'removed')
          forgotten = forgotten.then(() => forgetBroker(folder, event.id)).then(report)
        else report()
      },
    })
    const stopRequested = stopRequest(() => supervisor.kill())
    const slowStart = watchSlowStart({
      urls: new Map(
        cluster.brokers.map(({ id, publicPort }) => [
          String(id),
          localUrl({ host: options.host, port: publicPort }),
        ]),
      ),
      afterMs: SLOW_START_MS,
      everyMs: 1_000,
      report: (sentence) => output.note(sentence),
    })
    try {
      const entry = await Promise.race([
        bringUp(supervisor, { folder, host: options.host, clusterSecret: cluster.clusterSecret }, setUp),
        stopRequested.then(() => undefined),
      ]).finally(() => slowStart.stop())
      if (entry !== undefined) {
        reporter.ready(supervisor.running, entry.access)
        const watch = watchCluster(() => supervisor.running.map(({ url }) => url), {
          key: entry.key,
          everyMs: 1_000,
          onChange: (change) => reporter.change(change),
        })
        await stopRequested
        watch.stop()
      }
      reporter.stopping()
    } finally {
      await supervisor.stop()
      await forgotten
    }
    reporter.stopped()
  } finally {
    await lock.release()
  }
}

async function bringUp(
  supervisor: Supervisor,
  cluster: Omit<DevCluster, 'urls'>,
  setUp: SetUp,
): ReturnType<typeof prepareAccess> {
  await supervisor.start()
  await untilReady(supervisor.running)
  const urls = supervisor.running.map(({ url }) => url)
  await setUp(urls, cluster.clusterSecret)
  return prepareAccess({ ...cluster, urls })
}

interface Reporter {
  ready(running: readonly RunningProcess[], access: DevAccess): void
  event(event: BrokerEvent, running: readonly RunningProcess[]): void
  change(change: string): void
  stopping(): void
  stopped(): void
}

/** Prints one JSON object per line. `brokers` lists the running processes. */
function jsonReporter(output: Output): Reporter {
  let isReady = false
  const report = (line: object): void => output.line(JSON.stringify(line))
  return {
    ready(brokers, access) {
      isReady = true
      report({ ready: true, brokers, access })
    },
    event(event, brokers) {
      if (isReady) report({ event: event.kind, id: event.id, pid: event.pid, brokers })
    },
    change: (change) => report({ event: 'changed', change }),
    stopping: () => report({ event: 'stopping' }),
    stopped: () => report({ event: 'stopped' }),
  }
}

function textReporter(output: Output, options: DevOptions): Reporter {
  let isReady = false
  const report = (text: string): void => output.line(`${new Date().toLocaleTimeString('en-GB')}  ${text}`)
  return {
    ready(running, access) {
      isReady = true
      output.line(welcomeText(running, options.data, access))
    },
    event(event) {
      // Print no broker events during startup: the welcome message or the startup error covers them.
      if (!isReady) return
      if (event.kind === 'ready') return report(`broker ${event.id} is back (pid ${event.pid})`)
      if (event.kind === 'removed')
        return report(`broker ${event.id} (pid ${event.pid}) was removed from the cluster`)
      const next = options.restart ? `; restarting it in ${RESTART_DELAY_MS / 1_000} s` : ''
      report(`broker ${event.id} (pid ${event.pid}) stopped: ${event.reason}${next}`)
    },
    change: report,
    stopping: () => report('stopping the brokers; press Ctrl-C again to kill them'),
    stopped: () => report(`stopped; the data stays in ${options.data}`),
  }
}
