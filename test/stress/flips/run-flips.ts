import assert from 'node:assert/strict'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { eventually } from '../../support/eventually.ts'
import { Random } from '../../support/random.ts'
import { launchBroker, type Ending, type ServedBroker } from '../../support/served-broker.ts'
import { call, json, produce } from '../../system/api.ts'
import { readAll } from '../../system/read-all.ts'
import type { Flip, Outcome } from './outcomes.ts'
import { flipIn, KINDS } from './file-damage.ts'

const TOPIC = 'ledger'
const PARTITIONS = 2
/** Records produced between two cluster shutdowns. */
const RECORDS = 15
/** A damaged broker must recover within this many startups. */
const STARTS_MAX = 3

export interface FlipOptions {
  readonly folder: string
  /** Total number of flips. */
  readonly count: number
  readonly seed: number
  /** Brokers damaged at once, a minority: 1 of three or 2 of five. */
  readonly victims: 1 | 2
  readonly say?: (line: string) => void
}

/**
 * Repeatedly restores a cluster of real brokers from a snapshot of their folders, with one bit flipped on each broker
 * of a minority. A flip counts as wrong if any broker does not serve exactly the acknowledged records, or a damaged
 * broker does not recover as documented.
 */
export async function runFlips(options: FlipOptions): Promise<readonly Flip[]> {
  const { folder, count, seed, victims, say } = options
  const ports = await freePorts(victims * 2 + 1, '127.0.0.1', new Set())
  const cluster = new FlippedCluster(folder, new Random(seed), ports)
  const flips: Flip[] = []
  try {
    await cluster.makeFolders()
    while (flips.length < count) {
      const made = await cluster.flipOnce(Math.min(victims, count - flips.length), flips.length)
      for (const flip of made) {
        flips.push(flip)
        say?.(`${flips.length}  ${flip.what}: ${flip.outcome}`)
      }
    }
  } finally {
    await cluster.endAll('SIGKILL')
  }
  return flips
}

/** How the brokers stopped before the snapshot. SIGTERM closes the index, and SIGKILL leaves it behind the journal. */
type End = 'SIGTERM' | 'SIGKILL'

/** A damaged broker, with its output from all startups. */
interface Victim {
  readonly id: number
  readonly kind: string
  readonly what: string
  starts: number
  output: string
}

class FlippedCluster {
  readonly #folder: string
  readonly #random: Random
  readonly #ports: readonly number[]
  readonly #ids: readonly number[]
  readonly #running = new Map<number, ServedBroker>()
  readonly #starting = new Set<Promise<ServedBroker>>()
  #isEnding = false
  /** The acknowledged values in each snapshot. */
  readonly #values: Record<End, readonly string[]> = { SIGTERM: [], SIGKILL: [] }

  constructor(folder: string, random: Random, ports: readonly number[]) {
    this.#folder = folder
    this.#random = random
    this.#ports = ports
    this.#ids = ports.map((_, at) => at + 1)
  }

  /** Creates snapshots that have records in both the tables and the logs of each database. */
  async makeFolders(): Promise<void> {
    await this.#launchAll()
    const { status } = await call(
      this.#url(2),
      `/v1/topics/${TOPIC}`,
      json('PUT', { partitions: PARTITIONS, replicationFactor: this.#ids.length }),
    )
    assert.equal(status, 201)
    const values: string[] = []
    for (const end of ['SIGTERM', 'SIGTERM', 'SIGTERM', 'SIGKILL'] as const) {
      if (this.#running.size === 0) await this.#launchAll()
      for (let count = 0; count < RECORDS; count++) await this.#produce(values)
      assert.deepEqual(await this.endAll(end), [], 'No broker has ended by itself.')
      this.#values[end] = values.slice()
      for (const id of this.#ids) {
        rmSync(this.#kept(end, id), { recursive: true, force: true })
        cpSync(this.#dataOf(id), this.#kept(end, id), { recursive: true })
      }
    }
  }

  /**
   * Damages some brokers and reads all records from every broker. `before` counts earlier flips and selects the files.
   */
  async flipOnce(victimCount: number, before: number): Promise<readonly Flip[]> {
    const kinds = Array.from({ length: victimCount }, (_, at) => KINDS[(before + at) % KINDS.length]!)
    const end = kinds.some(({ needsStop }) => needsStop) || this.#random.chance(0.5) ? 'SIGTERM' : 'SIGKILL'
    for (const id of this.#ids) {
      rmSync(this.#dataOf(id), { recursive: true })
      cpSync(this.#kept(end, id), this.#dataOf(id), { recursive: true })
    }
    const victims = kinds.map(({ name }, at) => this.#flip(at + 1, name, end))
    const values = this.#values[end]
    this.#isEnding = false
    const runs = victims.map((victim) => this.#runDamaged(victim))
    try {
      const others = this.#ids.slice(victimCount).map((id) => this.#launch(id))
      // Wait for every victim, so that one's failure is not attributed to another.
      const [settled] = await Promise.all([
        Promise.allSettled(victims.map((victim, at) => this.#checkDamaged(victim, runs[at]!, values))),
        Promise.all(others),
      ])
      const flips = victims.map((victim, at) => flipOf(victim, settled[at]!))
      const isWrong = flips.some(({ outcome }) => outcome === 'wrong')
      if (isWrong) return flips
      await Promise.race([this.#check(this.#ids, values), ...runs])
      const ended = await this.endAll('SIGKILL')
      assert.deepEqual(
        ended.filter((id) => id > victimCount),
        [],
        'Only damaged brokers end by themselves.',
      )
      await Promise.all(runs)
      return flips
    } catch (error) {
      return victims.map(({ kind, what }) => ({ kind, what: `${what}: ${String(error)}`, outcome: 'wrong' }))
    } finally {
      await this.endAll('SIGKILL')
      await Promise.allSettled(runs)
    }
  }

  /** Stops all brokers, including those still starting. Returns the ids of those that had already exited. */
  async endAll(signal: End): Promise<readonly number[]> {
    this.#isEnding = true
    await Promise.allSettled(this.#starting)
    const running = [...this.#running]
    const ended = running.filter(([, broker]) => !broker.kill(signal)).map(([id]) => id)
    await Promise.all(running.map(([, broker]) => broker.ended))
    this.#running.clear()
    return ended
  }

  /** Keeps restarting a damaged broker until `endAll`. Each exit must have a documented cause. */
  async #runDamaged(victim: Victim): Promise<void> {
    while (victim.starts < STARTS_MAX && !this.#isEnding) {
      victim.starts++
      const started = await this.#launch(victim.id).catch((error: unknown) => String(error))
      if (typeof started === 'string') {
        assertDocumentedExit(started)
        victim.output += started
        continue
      }
      const ending = await started.ended
      victim.output += ending.stderr
      if (ending.signal === 'SIGKILL') return
      this.#running.delete(victim.id)
      assertDocumentedExit(describe(ending))
    }
    if (!this.#isEnding) throw new Error(`The broker ended ${STARTS_MAX} times.\n${victim.output}`)
  }

  /** Checks that the damaged broker serves all records and has finished its repairs, and classifies the outcome. */
  async #checkDamaged(victim: Victim, run: Promise<void>, values: readonly string[]): Promise<Outcome> {
    const checked = this.#check([victim.id], values).then(() => this.#repaired(victim.id))
    const repaired = await Promise.race([checked, run])
    const output = victim.output + (this.#running.get(victim.id)?.stderr() ?? '')
    return outcomeOf(output, { repaired: repaired ?? 0, starts: victim.starts })
  }

  /** Checks that each broker serves every record, even if its own copy is damaged. */
  async #check(ids: readonly number[], values: readonly string[]): Promise<void> {
    for (const id of ids) {
      await eventually(
        async () => {
          const stored = await readAll(this.#url(id), TOPIC, PARTITIONS)
          const read = new Set(stored.map(({ value }) => value))
          const lost = values.filter((value) => !read.has(value)).map((value) => value.slice(0, 20))
          assert.deepEqual(lost, [], `Broker ${id} serves all that was acknowledged.`)
          assert.equal(stored.length, values.length, `Broker ${id} serves each record once.`)
        },
        { timeoutMs: 40_000 },
      )
    }
  }

  /** Waits until no damaged entries remain, and returns the number of repairs. */
  async #repaired(id: number): Promise<number> {
    return await eventually(
      async () => {
        const { body } = await call(this.#url(id), '/metrics')
        const read = (name: string): number => {
          const line = new RegExp(`^synod_${name} (\\d+)$`, 'm').exec(String(body['text']))
          return Number(line?.[1] ?? NaN)
        }
        assert.equal(read('damaged_entries'), 0)
        return read('repaired_entries_total')
      },
      { timeoutMs: 20_000 },
    )
  }

  /** Flips one bit in a file of this kind, or of the next kind of which there is one. */
  #flip(id: number, kindName: string, end: End): Victim {
    const first = KINDS.findIndex(({ name }) => name === kindName)
    for (let step = 0; ; step++) {
      const kind = KINDS[(first + step) % KINDS.length]!
      if (kind.needsStop && end === 'SIGKILL') continue
      const what = flipIn(this.#dataOf(id), kind, this.#random)
      if (what !== undefined) {
        return { id, kind: kind.name, what: `${end} broker ${id} ${what}`, starts: 0, output: '' }
      }
    }
  }

  async #produce(values: string[]): Promise<void> {
    const value = `record ${values.length} ${'x'.repeat(this.#random.integer(2_000))}`
    await eventually(
      async () => {
        const headers = { 'idempotency-key': `k${values.length}` }
        assert.equal((await produce(this.#url(2), TOPIC, value, headers)).status, 201)
      },
      { timeoutMs: 20_000 },
    )
    values.push(value)
  }

  async #launchAll(): Promise<void> {
    await Promise.all(this.#ids.map((id) => this.#launch(id)))
  }

  async #launch(id: number): Promise<ServedBroker> {
    const seeds = this.#ids.map((seed) => `${seed}=127.0.0.1:${this.#ports[seed - 1]}`).join(',')
    const port = String(this.#ports[id - 1])
    const args = ['--broker-id', String(id), '--internal-port', port, '--seeds', seeds]
    const starting = launchBroker(this.#dataOf(id), args)
    this.#starting.add(starting)
    try {
      const broker = await starting
      this.#running.set(id, broker)
      return broker
    } finally {
      this.#starting.delete(starting)
    }
  }

  #dataOf(id: number): string {
    return join(this.#folder, `broker-${id}`)
  }

  #kept(end: End, id: number): string {
    return join(this.#folder, `kept-${end}-${id}`)
  }

  #url(id: number): string {
    const broker = this.#running.get(id)
    assert.ok(broker !== undefined, `Broker ${id} does not run.`)
    return broker.url
  }
}

function flipOf({ kind, what }: Victim, result: PromiseSettledResult<Outcome>): Flip {
  if (result.status === 'fulfilled') return { kind, what, outcome: result.value }
  return { kind, what: `${what}: ${String(result.reason)}`, outcome: 'wrong' }
}

function describe({ code, signal, stderr }: Ending): string {
  return `The broker ended with code ${code}, signal ${signal}:\n${stderr}`
}

function outcomeOf(
  output: string,
  { repaired, starts }: { readonly repaired: number; readonly starts: number },
): Outcome {
  if (/set aside as .*damaged-/.test(output)) return 'given up'
  if (starts > 1) return 'restarted'
  if (repaired > 0) return 'repaired'
  return /rebuilt (from the journal|at the next start)/.test(output) ? 'index rebuilt' : 'harmless'
}

/** The broker must exit with the code for storage failures, unless LevelDB crashed on corrupt files. */
function assertDocumentedExit(text: string): void {
  if (/signal SIG(ABRT|SEGV)/.test(text)) return
  assert.match(text, /code 73/)
}
