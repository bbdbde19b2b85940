import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { ChaosCluster } from '../chaos/chaos-cluster.ts'
import { inflict } from '../chaos/faults.ts'
import { untilInSync } from '../chaos/final-state.ts'
import { DAMAGE_KINDS, MACHINE_KINDS, schedule, SHIM_KINDS, showFault } from '../chaos/schedule.ts'
import { within } from '../../support/eventually.ts'
import { Random } from '../../support/random.ts'
import { call, json } from '../../system/api.ts'
import { Client } from './client.ts'
import { EndClients } from './end-clients.ts'
import { History } from './history.ts'
import { RegisterClients } from './register-clients.ts'
import { TopicClients } from './topic-clients.ts'

/**
 * Checks with Porcupine (Go) that topic operations, linearizable reads of partition ends, and the values of keys with
 * conditional writes are linearizable under kills, pauses and network partitions.
 * Usage: `npm run stress -- linearizable --minutes 2 [--brokers 3] [--seed S] [--keep]`.
 */
const CHECKER = fileURLToPath(new URL('../../../../test/stress/linearizable/checker', import.meta.url))
const TOPIC = 'ends'
const KEYED_TOPIC = 'registers'
const PARTITIONS = 4
const NAMES = 4
const TOPIC_CLIENTS = 5
const APPENDERS = 4
const LOOKERS = 4
const KEYS = 6
const REGISTER_CLIENTS = 6
const DURATION_MS = { min: 1_500, max: 5_000 }
const QUIET_MS = { min: 1_000, max: 3_000 }
const HEAL_MS_MAX = 90_000

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      minutes: { type: 'string', default: '2' },
      brokers: { type: 'string', default: '3' },
      seed: { type: 'string', default: String(Math.floor(Math.random() * 2 ** 31)) },
      keep: { type: 'boolean', default: false },
    },
  })
  if (spawnSync('go', ['version']).status !== 0) {
    console.error('The checker needs Go, which is not installed (Debian: apt-get install golang-go).')
    return 2
  }
  // First verify that the checker finds each planted anomaly.
  if (
    spawnSync('go', ['test', './...'], { cwd: CHECKER, stdio: ['ignore', 'inherit', 'inherit'] }).status !== 0
  )
    return 2
  const folder = mkdtempSync(join(tmpdir(), 'synod-linearizable-'))
  const minutes = Number(values.minutes)
  console.log(`seed ${values.seed}, ${values.brokers} brokers, ${minutes} minutes, in ${folder}`)
  const histories = await load(
    folder,
    Number(values.brokers),
    minutes * 60_000,
    new Random(Number(values.seed)),
  )
  const codes = histories.map(
    ({ kind, path }) =>
      spawnSync('go', ['run', '.', kind, path], { cwd: CHECKER, stdio: ['ignore', 'inherit', 'inherit'] })
        .status ?? 2,
  )
  const worst = Math.max(...codes)
  if (worst === 0 && !values.keep) rmSync(folder, { recursive: true })
  else console.log(`The histories are in ${folder}.`)
  return worst
}

async function load(
  folder: string,
  brokers: number,
  faultsMs: number,
  random: Random,
): Promise<readonly { readonly kind: 'topic' | 'end' | 'register'; readonly path: string }[]> {
  const cluster = await ChaosCluster.start({ folder, brokers })
  try {
    const { urls } = cluster
    for (const [name, config] of [
      [TOPIC, {}],
      [KEYED_TOPIC, { cleanup: 'compact', compactWithinMs: 5_000 }],
    ] as const)
      await within(30_000, async () => {
        const { status } = await call(
          urls[0]!,
          `/v1/topics/${name}`,
          json('PUT', { partitions: PARTITIONS, config }),
        )
        if (status !== 200 && status !== 201)
          throw new Error(`Creating the topic failed with status ${status}.`)
      })
    const [topics, ends, registers] = [
      new History(join(folder, 'topics.jsonl')),
      new History(join(folder, 'ends.jsonl')),
      new History(join(folder, 'registers.jsonl')),
    ]
    const topicClients = new TopicClients(topics, { urls, random: random.fork('topics'), names: NAMES })
    const endClients = new EndClients(ends, {
      urls,
      topic: TOPIC,
      partitions: PARTITIONS,
      random: random.fork('ends'),
      appendsMax: 1_000,
    })
    const registerClients = new RegisterClients(registers, {
      urls,
      topic: KEYED_TOPIC,
      keys: KEYS,
      random: random.fork('registers'),
    })
    const running = [
      ...Array.from({ length: REGISTER_CLIENTS }, () => registerClients.run(new Client())),
      ...Array.from({ length: TOPIC_CLIENTS }, () => topicClients.run(new Client())),
      ...Array.from({ length: APPENDERS }, (_, index) =>
        endClients.append(new Client(), `appender-${index}`),
      ),
      ...Array.from({ length: LOOKERS }, () => endClients.look(new Client())),
    ]
    await spoil(cluster, random.fork('faults'), faultsMs)
    await untilInSync(urls, TOPIC, { replicas: Math.min(brokers, 3), timeoutMs: HEAL_MS_MAX })
    topicClients.stop()
    endClients.stop()
    registerClients.stop()
    await Promise.all(running)
    const { stored, absent } = await endClients.resolveUnknown()
    await Promise.all([topics.close(), ends.close(), registers.close()])
    console.log(`appends without an answer: ${stored} were stored, ${absent} were not`)
    return [
      { kind: 'topic', path: topics.path },
      { kind: 'end', path: ends.path },
      { kind: 'register', path: registers.path },
    ]
  } finally {
    await cluster.stop()
  }
}

async function spoil(cluster: ChaosCluster, random: Random, faultsMs: number): Promise<void> {
  const endMs = performance.now() + faultsMs
  const episodes = schedule({
    random,
    ids: cluster.ids,
    durationMs: DURATION_MS,
    quietMs: QUIET_MS,
    without: [...SHIM_KINDS, ...MACHINE_KINDS, ...DAMAGE_KINDS, 'move-replicas'],
  })
  for (const { faults, durationMs, quietMs } of episodes) {
    if (performance.now() > endMs) return
    console.log(faults.map(showFault).join(' and '))
    const heals = await Promise.all(
      faults.map((fault) => inflict(cluster, fault, { topic: TOPIC, partitions: PARTITIONS })),
    )
    await pause(durationMs)
    await Promise.all(heals.map((heal) => heal()))
    await pause(quietMs)
  }
}

function pause(delayMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, delayMs))
}

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))
process.exitCode = await main()
