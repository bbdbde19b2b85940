import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts } from '../../src/cli/dev/ports.ts'
import { runSynod, type Run } from '../cli/run-synod.ts'
import { BARE_ENV, MAIN } from '../support/dev-cluster.ts'
import { within } from '../support/eventually.ts'
import { call, json, topicOf } from './api.ts'
import { assertAcknowledged } from './assert-stored.ts'
import type { Acknowledged } from './producers.ts'
import { readAll } from './read-all.ts'

const TOPIC = 'orders'
const PARTITIONS = 10
const PATIENCE_MS = 90_000
const WRITE_EVERY_MS = 150

/** A broker as an operator runs it: `synod serve` with a file of settings. */
export class Machine {
  readonly id: string
  readonly url: string
  readonly configFile: string
  readonly dataFolder: string
  log = ''
  /** Resolves with the exit code of the latest process. */
  ended: Promise<unknown> = Promise.resolve()
  #kill = () => {}

  constructor(id: number, folder: string, ports: readonly number[]) {
    const count = ports.length / 2
    this.id = String(id)
    this.url = `http://127.0.0.1:${ports[id - 1]}`
    this.configFile = join(folder, `broker-${id}.yaml`)
    this.dataFolder = join(folder, `data-${id}`)
    const settings = {
      brokerId: id,
      dataFolder: this.dataFolder,
      public: { port: ports[id - 1] },
      internal: { port: ports[count + id - 1] },
      seeds: ports.slice(count).map((port, at) => `${at + 1}=127.0.0.1:${port}`),
      clusterSecret: 'ab'.repeat(32),
      groupShards: 4,
    }
    writeFileSync(this.configFile, JSON.stringify(settings), { mode: 0o600 })
  }

  start(args = ['serve', '--config', this.configFile]): void {
    const child = spawn(process.execPath, [MAIN, ...args], {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: BARE_ENV,
    })
    child.stderr.on('data', (data: Buffer) => (this.log += data.toString()))
    this.ended = once(child, 'close').then(([code]) => code as unknown)
    this.#kill = () => void child.kill('SIGKILL')
  }

  async kill(): Promise<void> {
    this.#kill()
    await this.ended
  }

  async ready(): Promise<void> {
    await within(PATIENCE_MS, async () => {
      const { status } = await call(this.url, '/readyz')
      assert.equal(status, 200, `Broker ${this.id} is not ready:\n${this.log.slice(-2_000)}`)
    })
  }
}

/** Runs `use` with a new cluster, and kills the brokers afterwards. */
export async function withMachines<Result>(
  folder: string,
  count: number,
  use: (machines: readonly Machine[]) => Promise<Result>,
): Promise<Result> {
  mkdirSync(folder, { recursive: true })
  const ports = await freePorts(2 * count, '127.0.0.1', new Set())
  const machines = Array.from({ length: count }, (_, at) => new Machine(at + 1, folder, ports))
  try {
    for (const machine of machines) machine.start()
    const ended = await Promise.race([
      Promise.all(machines.map((machine) => machine.ready())).then(() => undefined),
      ...machines.map((machine) => machine.ended.then(() => machine)),
    ])
    if (ended === undefined) return await use(machines)
    assert.match(ended.log, /is taken by another process/, `Broker ${ended.id} has ended:\n${ended.log}`)
  } finally {
    await Promise.all(machines.map((machine) => machine.kill()))
  }
  // A concurrent test has picked the same port.
  return withMachines(join(folder, 'again'), count, use)
}

/** The commands of the manual's steps, with this machine's file and the ids of the lost brokers filled in. */
function manualSteps(lost: readonly Machine[]): ((at: Machine) => string[])[] {
  const manual = readFileSync(new URL('../../../docs/guides/recovery.md', import.meta.url), 'utf8')
  const [steps = ''] = manual.split('\n## Recovering from a lost majority\n')[1]!.split('\n#')
  const lines = [...steps.matchAll(/^ +synod (.*)$/gm)].map(([, line]) => line!)
  assert.equal(lines.length, 4, 'The manual has other commands than this round runs.')
  const ids = lost.map(({ id }) => id).join(',')
  return lines.map(
    (line) => (at) =>
      line.split(' ').map((word) => ({ 'broker.yaml': at.configFile, '4,5': ids })[word] ?? word),
  )
}

async function succeeds(args: readonly string[]): Promise<Run> {
  const run = await runSynod(args)
  assert.equal(run.code, 0, `synod ${args.join(' ')}\n${run.out}${run.err}`)
  return run
}

/** One writer for each partition, so that a partition without a majority holds up no other. */
class Load {
  readonly acknowledged: Acknowledged[] = []
  #isOver = false
  readonly #writers: Promise<void>[]

  constructor(machines: readonly Machine[]) {
    this.#writers = Array.from({ length: PARTITIONS }, (_, partition) => this.#write(machines, partition))
  }

  /** Waits until every partition has acknowledged further records. */
  async reachesAll(): Promise<void> {
    const from = this.acknowledged.length
    await within(PATIENCE_MS, () => {
      const fresh = this.acknowledged.slice(from)
      for (let at = 0; at < PARTITIONS; at++)
        assert.ok(fresh.filter(({ partition }) => partition === at).length >= 3, `${at} takes no writes.`)
    })
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await Promise.all(this.#writers)
  }

  async #write(machines: readonly Machine[], partition: number): Promise<void> {
    for (let count = 0; !this.#isOver; count++) {
      const value = `${partition}-${count}`
      const { url } = machines[count % machines.length]!
      const request = { method: 'POST', body: value, headers: { 'content-type': 'text/plain' } }
      const path = `/v1/topics/${TOPIC}/records?partition=${partition}`
      const answer = await call(url, path, request).catch(() => undefined)
      if (answer?.status === 201)
        this.acknowledged.push({ value, partition, offset: Number(answer.body['offset']) })
      await sleep(WRITE_EVERY_MS)
    }
  }
}

/**
 * Two of the brokers lose their disks under load, and an operator follows "Recovering from a lost majority" in
 * docs/guides/recovery.md. `round` chooses the brokers. Throws unless the cluster is whole afterwards.
 */
export function recoveryRound(folder: string, brokerCount: number, round = 0) {
  return withMachines(folder, brokerCount, async (machines) => {
    const { url } = machines[0]!
    const create = (path: string, body: object) =>
      within(PATIENCE_MS, async () =>
        assert.ok((await call(url, path, json('PUT', body))).status < 300, path),
      )
    await create(`/v1/topics/${TOPIC}`, { partitions: PARTITIONS })
    await create(`/v1/topics/${TOPIC}/groups/workers`, {})
    const load = new Load(machines)
    try {
      // The group must be old enough for every replica to have it. A recovery may lose the latest changes.
      await within(PATIENCE_MS, () => assertNoneIsNeeded(url, machines))
      await load.reachesAll()
      return await loseAndRecover(machines, load, round)
    } finally {
      await load.stop()
    }
  })
}

async function loseAndRecover(machines: readonly Machine[], load: Load, round: number) {
  const { partitions } = await topicOf(machines[0]!.url, TOPIC)
  const lost = machines.filter(({ id }) => partitions[round % PARTITIONS]!.replicas.slice(0, 2).includes(id))
  const survivor = machines.find((machine) => !lost.includes(machine))!
  const hit = partitions.flatMap(({ replicas }, at) =>
    lost.every(({ id }) => replicas.includes(id)) ? [at] : [],
  )
  await Promise.all(lost.map((machine) => machine.kill()))
  for (const { dataFolder } of lost) rmSync(dataFolder, { recursive: true })
  const [dryRun, recover, serve, rebalance] = manualSteps(lost)

  const { out: shown } = await succeeds(dryRun!(survivor))
  assert.ok(shown.includes(`  synod ${recover!(survivor).join(' ')}`), shown)
  const rows = [...shown.matchAll(/^orders\/(\d+) .* records from offset (\d+) on$/gm)]
  const keptBelow = new Map(rows.map(([, partition, offset]) => [Number(partition), Number(offset)]))
  assert.deepEqual([...keptBelow.keys()], hit, shown)
  const atRisk = new Set(
    load.acknowledged.filter(({ partition, offset }) => offset >= (keptBelow.get(partition) ?? Infinity)),
  )
  const startedMs = performance.now()
  await succeeds(recover!(survivor))
  await load.reachesAll()
  const writableMs = performance.now() - startedMs
  for (const machine of lost) machine.start(serve!(machine))
  await Promise.all(lost.map((machine) => machine.ready()))
  await succeeds(rebalance!(survivor))
  await within(PATIENCE_MS, () => assertWhole(survivor, machines.length))
  const wholeMs = performance.now() - startedMs

  await load.reachesAll()
  await load.stop()
  const created = await call(lost[0]!.url, '/v1/topics/after', json('PUT', {}))
  assert.equal(created.status, 201)
  assert.equal((await topicOf(survivor.url, 'after')).partitions[0]!.replicas.length, 3)
  const promised = load.acknowledged.filter((each) => !atRisk.has(each))
  await within(PATIENCE_MS, async () => {
    assertAcknowledged(await readAll(lost[0]!.url, TOPIC, PARTITIONS), promised, `broker ${lost[0]!.id}`)
    // The list asks every shard of the consumer groups.
    const { body } = await call(survivor.url, '/v1/groups')
    assert.equal((body['items'] as unknown[]).length, 1, `The group is gone.\n${shown}`)
  })
  return {
    shown,
    hitCount: hit.length,
    keptCount: promised.length,
    atRiskCount: atRisk.size,
    writableMs,
    wholeMs,
  }
}

/** All partitions, including the internal ones, have three replicas, and each broker has its share. */
async function assertWhole({ url }: Machine, brokerCount: number): Promise<void> {
  for (const { inSync } of (await topicOf(url, TOPIC)).partitions) assert.equal(inSync?.length, 3)
  const items = async (path: string) => (await call(url, path)).body['items'] as Record<string, unknown>[]
  assert.deepEqual(
    (await items('/v1/operations')).filter(({ state }) => state === 'running'),
    [],
  )
  const brokers = await items('/v1/brokers')
  const counts = brokers.map(({ replicaCount }) => Number(replicaCount))
  assert.equal(counts.length, brokerCount)
  assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, `The brokers hold ${counts.join(', ')} replicas.`)
  await assertNoneIsNeeded(url, brokers)
}

/** All replicas, including those of the internal topics, are in sync. */
async function assertNoneIsNeeded(url: string, brokers: readonly { readonly id?: unknown }[]): Promise<void> {
  for (const { id } of brokers)
    assert.equal((await call(url, `/v1/brokers/${String(id)}/stop-check`)).body['safe'], true)
}
