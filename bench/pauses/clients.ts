// The clients whose pauses are measured. A Kafka program takes the brokers, a group and its settings as arguments. It sends a record to
// the topic `out` twice per second and prints `stored` for each receipt. It prints `record OFFSET` for each record of the topic `in`.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { LANGUAGES, scriptOf, type Language } from '../../test/clients/runner/languages.ts'
import { installedJars, SMALL_JVM } from '../../test/stress/outside/kafka/java.ts'
import { nodePackage, OUTSIDE, pythonEnvironment } from '../../test/stress/outside/prepare.ts'
import { documentedProxies } from '../../test/stress/outside/proxies/proxies.ts'
import { MAIN } from '../../test/support/dev-cluster.ts'
import { within } from '../../test/support/eventually.ts'
import { START_MS_MAX, TICK_MS, workerTopic, type Cluster } from './cluster.ts'

const SOURCES = resolve('bench/pauses')
const BUILT = join(OUTSIDE, '.cache', 'pauses')
const LIBRARY_NAMES = { typescript: 'TypeScript', python: 'Python', go: 'Go', java: 'Java' }

const python = () =>
  join(pythonEnvironment('kafka-python', join(OUTSIDE, 'kafka/python/requirements.txt')), 'python')
const jars = () => join(installedJars('kafka'), '*')

/** Each runs twice: with its defaults, and with the settings that the manual recommends. */
export const KAFKA_CLIENTS = [
  {
    name: 'Java client',
    words: () => ['java', ...SMALL_JVM, '-cp', `${BUILT}:${jars()}`, 'Ticks'],
    tuned: [
      'request.timeout.ms=5000',
      'socket.connection.setup.timeout.ms=2000',
      'socket.connection.setup.timeout.max.ms=2000',
    ],
  },
  {
    name: 'librdkafka',
    words: () => [python(), join(SOURCES, 'ticks.py')],
    tuned: [
      'socket.timeout.ms=5000',
      'socket.connection.setup.timeout.ms=2000',
      'topic.metadata.refresh.interval.ms=3000',
    ],
  },
  {
    name: 'franz-go',
    words: () => [join(BUILT, 'ticks')],
    tuned: [
      'RequestTimeoutOverhead=2s',
      'ProduceRequestTimeout=3s',
      'FetchMaxWait=1s',
      'DialTimeout=2s',
      'MetadataMinAge=1s',
    ],
  },
  {
    name: 'kafkajs',
    words: () => [process.execPath, fileURLToPath(new URL('ticks.js', import.meta.url))],
    tuned: ['socket.setTimeout=5000', 'maxWaitTimeInMs=1000'],
  },
]

/** Installs and builds all clients, which needs the network. */
export function prepareClients(): void {
  const run = (program: string, ...args: string[]) => execFileSync(program, args, { stdio: ['ignore', 2, 2] })
  for (const language of LANGUAGES) run('sh', scriptOf(language, 'conformance/prepare'))
  run('javac', '-proc:none', '-cp', jars(), '-d', BUILT, join(SOURCES, 'Ticks.java'))
  run('go', 'build', '-C', join(OUTSIDE, 'kafka/go'), '-o', join(BUILT, 'ticks'), join(SOURCES, 'ticks.go'))
  python()
  nodePackage('eventsource')
}

/** One row of the table. */
export interface Client {
  readonly name: string
  /** A number that rises whenever the client gets a receipt or a new record. Undefined before the first. */
  progress(): number | undefined
}

/** Follows the last offset that a program has printed, so that records which it gets again count for nothing. */
function byOffset(name: string, lines: readonly string[], pattern = /^record (\d+)/): Client {
  const progress = () => {
    const line = lines.findLast((each) => pattern.test(each))
    return line === undefined ? undefined : Number(pattern.exec(line)![1])
  }
  return { name, progress }
}

/** Clients start one after another. Together they would overload the brokers, and some would leave the first one before its fault. */
async function started(client: Client): Promise<Client> {
  await within(START_MS_MAX, () =>
    assert.ok(client.progress() !== undefined, `The ${client.name} does not start.`),
  )
  return client
}

/** Starts those whose names match. */
export async function startKafkaClients(cluster: Cluster, only: RegExp): Promise<Client[]> {
  const clients: Client[] = []
  for (const { name, words, tuned } of KAFKA_CLIENTS)
    for (const [suffix, settings] of [
      ['', []],
      [', tuned', tuned],
    ] as const) {
      if (!only.test(name + suffix)) continue
      const args = [cluster.kafkaAddresses.join(), await cluster.newGroup(), ...settings]
      const { lines } = cluster.run(name + suffix, [...words(), ...args])
      const progress = () => (lines.includes('stored') ? lines.lastIndexOf('stored') : undefined)
      clients.push(
        await started({ name: `${name} producer${suffix}`, progress }),
        byOffset(`${name} consumer${suffix}`, lines),
      )
    }
  return Promise.all(clients.map(started))
}

/** The libraries run as the callers of their conformance cases, if their names match. */
export async function startSynodClients(cluster: Cluster, only: RegExp): Promise<Client[]> {
  const urls = cluster.urls.join()
  const clients: Client[] = []
  const startCaller = async (name: string, language: Language, args: readonly string[]) => {
    if (!only.test(name)) return
    const program = cluster.run(name, ['sh', scriptOf(language, 'conformance/run'), 'caller', ...args])
    const feed = async () => {
      for (; program.isRunning; await sleep(TICK_MS)) program.write('x\n')
    }
    if (args.includes('feed')) void feed()
    clients.push(await started(byOffset(name, program.lines)))
  }
  for (const language of LANGUAGES) {
    const name = LIBRARY_NAMES[language]
    await startCaller(`${name} producer`, language, [urls, 'out', 'feed'])
    await startCaller(`${name} subscriber`, language, [urls, 'in', 'subscribe'])
    await startCaller(`${name} worker`, language, [urls, workerTopic(language), 'work'])
  }
  // An error of its own broker would send this producer to the failed one.
  const [first, second, third] = cluster.urls
  await startCaller('A producer at another broker', 'typescript', [
    [third, first, second].join(),
    'out',
    'feed',
  ])
  const tail = cluster.run('tail', [process.execPath, MAIN, 'tail', 'in', '--url', urls])
  clients.push(await started(byOffset('`synod tail`', tail.lines, /^0@(\d+)/)))
  return [...clients, await started(startEventSource(cluster))]
}

/** An EventSource knows one address, so it reads through the manual's HAProxy, which here prefers the first broker. */
function startEventSource(cluster: Cluster): Client {
  const { program, file, args, configuration } = documentedProxies().find(
    (each) => each.program === 'haproxy',
  )!
  const adapted = configuration
    .replaceAll(/127\.0\.0\.1:808(\d)/g, (_, index: string) => new URL(cluster.urls[Number(index)]!).host)
    .replace('defaults\n', 'defaults\n  balance first\n')
  writeFileSync(join(cluster.folder, file), adapted)
  const proxy = cluster.run(program, [program, ...args])
  const { EventSource } = nodePackage('eventsource') as {
    EventSource: new (url: string) => {
      readyState: number
      CLOSED: number
      onmessage: () => void
      close(): void
    }
  }
  let count: number | undefined
  // An EventSource gives up after an error page of the proxy, so a page must then open a new one.
  const read = async () => {
    while (proxy.isRunning) {
      const source = new EventSource('http://127.0.0.1:8000/v1/topics/in/events?from=latest')
      source.onmessage = () => void (count = (count ?? 0) + 1)
      while (proxy.isRunning && source.readyState !== source.CLOSED) await sleep(TICK_MS)
      source.close()
    }
  }
  void read()
  return { name: '`EventSource` behind HAProxy', progress: () => count }
}
