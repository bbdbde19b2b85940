import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { call } from '../../../system/api.ts'
import type { ChaosCluster } from '../chaos-cluster.ts'
import { storeIdIn } from './damage.ts'
import type { DamagedDisks, Incident } from './damaged-disks.ts'

interface OperatorOptions {
  readonly cluster: ChaosCluster
  readonly damagedDisks: DamagedDisks
  readonly topic: string
  say(sentence: string): void
}

interface BrokerBody {
  readonly id: string
  readonly state: string
  readonly pendingStore?: string
}

interface OperationBody {
  readonly kind: string
  readonly state: string
  readonly broker?: string
  readonly store?: string
}

interface PartitionBody {
  readonly partition: number
  readonly replicas: readonly string[]
  readonly inSync?: readonly string[] | null
}

const ROUND_MS = 500
const ASK_MS_MAX = 3_000

/**
 * Follows docs/guides/troubleshooting.md for brokers with a damaged disk: it only restarts those that exited or were fenced.
 * Reports when each one has recovered.
 */
export class Operator {
  readonly #options: OperatorOptions
  readonly #done: Promise<void>
  #isStopping = false
  #reason = ''

  constructor(options: OperatorOptions) {
    this.#options = options
    this.#done = this.#run()
  }

  /** Returns the reason why a disk still counts as damaged, or undefined if all have recovered. */
  get whyNotWell(): string | undefined {
    return this.#options.damagedDisks.incidents.length === 0 ? undefined : this.#reason
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    await this.#done
  }

  async #run(): Promise<void> {
    const { cluster, damagedDisks } = this.#options
    while (!this.#isStopping) {
      await new Promise((resolve) => setTimeout(resolve, ROUND_MS))
      for (const id of damagedDisks.everDamaged) await cluster.revive(id)
      for (const incident of damagedDisks.incidents) await this.#examine(incident)
    }
  }

  async #examine(incident: Incident): Promise<void> {
    const id = incident.broker
    const { cluster, damagedDisks, say } = this.#options
    const folder = cluster.dataFolderOf(id)
    const storeId = storeIdIn(folder)
    try {
      for (const url of cluster.urls)
        await this.#ask(url, id, storeId === incident.storeId ? undefined : storeId)
      const { text } = (await this.#get(cluster.urlOf(id), '/metrics')) as { readonly text?: string }
      if (!/^synod_damaged_entries 0$/m.test(text ?? '')) throw new Error('It knows of damaged entries.')
      if (storeIdIn(folder) !== storeId || storeId === undefined || !cluster.isRunning(id))
        throw new Error('It has just changed.')
    } catch (error) {
      this.#reason = `Broker ${id}: ${String(error)}`
      // The next startup sets aside a store that lost writes. A signal during that startup would prevent it every time.
      if ((await this.#isListening(id)) && existsSync(join(folder, 'outsider.json'))) cluster.askToEnd(id)
      return
    }
    const recovery = damagedDisks.markRecovered(incident, storeId)
    if (recovery === undefined) return
    // An erasure waits until the operator has deleted such a store (docs/guides/personal-data.md).
    for (const name of readdirSync(folder))
      if (name.startsWith('damaged-')) rmSync(join(folder, name), { recursive: true, force: true })
    const how = recovery.isReplaced ? ', with a new store' : ''
    say(`  broker ${id} recovered after ${(recovery.healedMs / 1_000).toFixed(1)} s${how}`)
  }

  /**
   * Throws unless `url` reports the broker as a voter that is in sync everywhere. `newStore` is its replacement store.
   */
  async #ask(url: string, id: number, newStore: string | undefined): Promise<void> {
    const { items: brokers } = (await this.#get(url, '/v1/brokers')) as { items: readonly BrokerBody[] }
    const broker = brokers.find((each) => each.id === String(id))
    if (broker?.state !== 'alive' || broker.pendingStore !== undefined)
      throw new Error(`${url} says ${JSON.stringify(broker)}.`)
    const { items } = (await this.#get(url, '/v1/operations')) as { items: readonly OperationBody[] }
    const replacements = items.filter((each) => each.kind === 'replace-store' && each.broker === String(id))
    const isReplaced = replacements.some(({ state, store }) => state === 'done' && store === newStore)
    if (replacements.some(({ state }) => state === 'running') || (newStore !== undefined && !isReplaced))
      throw new Error(`${url} reports no completed replacement by ${newStore}.`)
    const { partitions } = (await this.#get(url, `/v1/topics/${this.#options.topic}`)) as {
      partitions: readonly PartitionBody[]
    }
    for (const { partition, replicas, inSync } of partitions)
      if (replicas.includes(String(id)) && inSync?.includes(String(id)) !== true)
        throw new Error(`${url} says that it is not in sync in partition ${partition}.`)
  }

  #isListening(id: number): Promise<boolean> {
    return this.#get(this.#options.cluster.urlOf(id), '/livez').then(
      () => true,
      () => false,
    )
  }

  async #get(url: string, path: string): Promise<Record<string, unknown>> {
    const { status, body } = await call(url, path, { signal: AbortSignal.timeout(ASK_MS_MAX) })
    if (status !== 200) throw new Error(`${url}${path} answered ${status}.`)
    return body
  }
}
