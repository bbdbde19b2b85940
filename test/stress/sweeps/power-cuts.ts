// Cuts the power after each sync, rename and removal. The broker is alone, so that no peer can make up for what it loses.
import assert from 'node:assert/strict'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { MAIN } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { LoopDisk, type FileSystem } from '../../support/hosts/loop-disk.ts'
import { call, createTopic, json } from '../../system/api.ts'
import { buildDiskShim, ShimmedDisk } from '../chaos/disk/disk-shim.ts'
import { Ledger } from './ledger.ts'
import { restoreFolder, type Trials } from './trials.ts'

/** The network namespace is private, so the port is free. */
const PORT = '8080'
const BROKER_URL = `http://127.0.0.1:${PORT}`
const TOPIC = 'ledger'
const WAIT_MS_MAX = 90_000
/** The first records of the topic, which share a key. They fill more than a write buffer of LevelDB. */
const OLD = { count: 10, bytes: 512 * 1024 }

interface Scenario {
  /** Runs `synod dev` without a folder. The other scenarios run `synod serve` on the folder of a killed broker. */
  readonly isFirst?: boolean
  /** Whether the cuts fall into the start and the shutdown too. */
  readonly cutsStart?: boolean
  /** The request that removes old records. The broker is then asked to purge them from its files. */
  readonly removal?: readonly [path: string, request: RequestInit]
}

const SCENARIOS: Record<string, Scenario> = {
  'first start': { isFirst: true, cutsStart: true },
  restart: { cutsStart: true },
  compaction: { removal: ['', json('PATCH', { config: { cleanup: 'compact', compactWithinMs: 1_000 } })] },
  trim: { removal: ['/partitions/0/trim', json('POST', { beforeOffset: OLD.count - 1 })] },
}

export async function sweepPowerCuts(
  folder: string,
  types: readonly FileSystem[],
  trials: Trials,
): Promise<void> {
  const built = buildDiskShim(folder)
  if ('missing' in built) throw new Error(built.missing)
  const shim = new ShimmedDisk(built.library, join(folder, 'shim'))
  for (const type of types) {
    const disk = new LoopDisk(join(folder, type), type)
    const broker = new LoneBroker(disk, shim)
    await broker.makeSnapshot()
    for (const [title, scenario] of Object.entries(SCENARIOS))
      for (const keepsNames of [true, false]) {
        const name = `${title} on ${type}, unsynced names ${keepsNames ? 'kept' : 'lost'}`
        if (!trials.includes(name)) continue
        for (let count = trials.every, isOver = false; !isOver; count += trials.every) {
          const step = await broker.cutAfter(count, scenario, keepsNames)
          isOver = step === undefined
          await trials.judge(`${name}, cut after ${isOver ? 'the end' : `step ${count} (${step})`}`, () =>
            broker.check(scenario),
          )
        }
      }
    await disk.unmount()
  }
}

class LoneBroker {
  readonly #disk: LoopDisk
  readonly #shim: ShimmedDisk
  readonly #folder: string
  readonly #snapshot: string
  readonly #inSnapshot = new Ledger(TOPIC)
  #ledger = this.#inSnapshot
  /** Whether a reader has seen that the old records are gone. */
  #hasRemoved = false
  #process: { readonly child: ChildProcess; readonly ended: Promise<unknown> } | undefined

  constructor(disk: LoopDisk, shim: ShimmedDisk) {
    this.#disk = disk
    this.#shim = shim
    this.#folder = join(disk.path, 'data')
    this.#snapshot = `${disk.path}-snapshot`
  }

  async makeSnapshot(): Promise<void> {
    await this.#start({})
    await createTopic(BROKER_URL, TOPIC, { partitions: 1, config: { keyIndex: true } })
    for (let count = 0; count < OLD.count; count++)
      await this.#ledger.store(BROKER_URL, 'old', '.'.repeat(OLD.bytes))
    for (let count = 0; count < 20; count++) await this.#ledger.append(BROKER_URL, 4_000)
    await this.#end('SIGKILL')
    cpSync(this.#folder, this.#snapshot, { recursive: true })
  }

  /** Plays the scenario up to this step, cuts the power, and returns the step. Returns undefined if the scenario had fewer steps. */
  async cutAfter(stepCount: number, scenario: Scenario, keepsNames: boolean): Promise<string | undefined> {
    restoreFolder(this.#disk, this.#folder, scenario.isFirst ? undefined : this.#snapshot)
    this.#ledger = scenario.isFirst ? new Ledger(TOPIC) : this.#inSnapshot.copy()
    this.#hasRemoved = false
    if (!scenario.cutsStart) await this.#start(scenario)
    this.#shim.behave({ kind: 'die', stepCount })
    const lastStep = (): string | undefined => this.#shim.steps[stepCount - 1]
    await this.#play(scenario, () => lastStep() !== undefined).catch((error: unknown) => {
      if (lastStep() === undefined) throw error
    })
    await this.#end('SIGKILL')
    this.#disk.cutPower({ keepsNames })
    await this.#disk.remount()
    this.#shim.behave({ kind: 'sound' })
    return lastStep()?.replace(this.#disk.path, '').replace(/ +/, ' ')
  }

  /** Rejects unless the folder starts at the first attempt, takes a record, and has kept all that was confirmed. */
  async check(scenario: Scenario): Promise<string> {
    try {
      await this.#start(scenario)
      await this.#ledger.append(BROKER_URL)
      const served = await this.#ledger.check(BROKER_URL)
      assert.ok(scenario.isFirst || served.has(OLD.count - 1), 'The latest record of the old key is lost.')
      if (this.#hasRemoved) assert.ok(!served.has(0), 'Removed records have returned.')
      if (scenario.removal === undefined) assert.ok(served.has(0), 'The first record is lost.')
      return `serves ${served.size} records`
    } finally {
      // `synod dev` must have the time to stop its broker.
      await this.#end(scenario.isFirst ? 'SIGTERM' : 'SIGKILL')
    }
  }

  async #play(scenario: Scenario, isCut: () => boolean): Promise<void> {
    const until = (isDone: () => Promise<boolean>) =>
      within(WAIT_MS_MAX, async () => assert.ok(isCut() || (await isDone()), 'The scenario does not finish.'))
    if (scenario.cutsStart) await this.#start(scenario, isCut)
    await this.#ledger.append(BROKER_URL)
    if (scenario.removal === undefined) return this.#end('SIGTERM')
    await callTopic(...scenario.removal)
    await until(async () => {
      const { records } = await callTopic('/partitions/0/records?from=earliest&limit=1')
      return (this.#hasRemoved = (records as { offset: number }[])[0]!.offset > 0)
    })
    const { id } = await callTopic('/erase', json('POST', { keys: [] }))
    await this.#ledger.append(BROKER_URL)
    await until(async () => (await call(BROKER_URL, `/v1/operations/${String(id)}`)).body['state'] === 'done')
  }

  /** Rejects with the last words of a process that ends instead. */
  async #start({ isFirst }: Scenario, isCut = () => false): Promise<void> {
    const args = isFirst
      ? ['dev', '--json', '--no-restart', '--brokers', '1', '--data', this.#folder, '--port', PORT]
      : ['serve', '--ready-json', '--broker-id', '1', '--data-folder', this.#folder, '--public-port', PORT]
    const child = spawn(process.execPath, [MAIN, ...args], {
      env: { ...process.env, ...this.#shim.environment },
    })
    let [output, hasEnded] = ['', false]
    this.#process = { child, ended: once(child, 'close').then(() => (hasEnded = true)) }
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += String(data)))
    await within(WAIT_MS_MAX, async () => {
      if (hasEnded || isCut()) return
      assert.match(output, /"ready":true/)
      if (!isFirst) assert.equal((await call(BROKER_URL, '/readyz')).status, 200)
    })
    assert.ok(!hasEnded, `The folder does not start: ${output.slice(-400).trim()}`)
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    this.#process?.child.kill(signal)
    await this.#process?.ended
  }
}

async function callTopic(path: string, request?: RequestInit): Promise<Record<string, unknown>> {
  const { status, body } = await call(BROKER_URL, `/v1/topics/${TOPIC}${path}`, request)
  assert.ok(status < 300, `The broker answered ${status}: ${String(body['detail'])}`)
  return body
}
