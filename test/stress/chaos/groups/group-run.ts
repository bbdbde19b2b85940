import assert from 'node:assert/strict'
import { join } from 'node:path'
import { eventually } from '../../../support/eventually.ts'
import { GroupHistoryChecker, type GroupVerdict } from '../../../support/history/groups/check-groups.ts'
import type { GroupOperation } from '../../../support/history/groups/operation.ts'
import { checkFileWith, HistoryFile } from '../../../support/history/history-file.ts'
import { showPlace } from '../../../support/history/observed-log.ts'
import type { StoredValue } from '../../../system/read-all.ts'
import type { ClientOptions } from './caller.ts'
import { Consumer, type ConsumerFault } from './consumer.ts'
import { GroupAdmin } from './group-admin.ts'
import { HttpWorker } from './http-worker.ts'
import { runLibraryWorker } from './library-worker.ts'
import { checkOutputs } from './outputs.ts'
import { JOB_PARTITIONS, type GroupPlan } from './plan.ts'
import { runMember } from './session-member.ts'

interface GroupRunOptions extends ClientOptions {
  readonly folder: string
  /** Aborted when the faults end. */
  readonly faults: AbortSignal
  /** Reads a whole topic after the faults. */
  read(topic: string): Promise<readonly StoredValue[]>
}

export interface GroupReport extends GroupVerdict {
  readonly name: string
  readonly consumerFaults: Readonly<Record<ConsumerFault, number>>
  readonly coordinatorFaults: Readonly<Record<ConsumerFault, number>>
  readonly seeks: number
  /** Parked or dead-lettered. A `harmless` job is neither poison nor lethal, and lost its attempts to faults. */
  readonly parked: { readonly all: number; readonly harmless: number }
  readonly outputs: number | undefined
}

const CONSUMERS = 3

/** One group with its consumers, its administrator and its history. */
export class GroupRun {
  readonly admin: GroupAdmin
  readonly coordinatorFaults = { killed: 0, frozen: 0 }
  readonly #consumerFaults = { killed: 0, frozen: 0 }
  readonly #plan: GroupPlan
  readonly #options: GroupRunOptions
  readonly #history: HistoryFile<GroupOperation>
  readonly #watching: Promise<void>
  readonly #consuming: readonly Promise<void>[]
  #parked: readonly StoredValue[] = []
  #outputs: number | undefined

  constructor(plan: GroupPlan, options: GroupRunOptions) {
    this.#plan = plan
    this.#options = options
    this.#history = new HistoryFile(join(options.folder, `group-${plan.name}.jsonl`))
    const record = (operation: GroupOperation): void => this.#history.add(operation)
    const suffered = (fault: ConsumerFault): void => void this.#consumerFaults[fault]++
    this.admin = new GroupAdmin(plan, { ...options, random: options.random.fork(plan.name) }, record)
    this.#watching = this.admin.runUntil(options.faults)
    this.#consuming = Array.from({ length: CONSUMERS }, (_, index) => {
      const name = `${plan.name}${index + 1}`
      const consumer = new Consumer({
        ...options,
        random: options.random.fork(name),
        name,
        plan,
        record,
        suffered,
      })
      if (plan.consumers === 'library') return runLibraryWorker(consumer)
      return plan.consumers === 'http'
        ? new HttpWorker(consumer).run()
        : runMember(consumer, index === 0 ? name : undefined)
    })
  }

  /** Waits until the group has processed all jobs, and checks the topics that it wrote. */
  async drain(jobs: readonly StoredValue[], timeoutMs: number): Promise<void> {
    const { outputTopic, deadLetterTopic } = this.#plan
    const ends = Array.from({ length: JOB_PARTITIONS }, () => 0)
    for (const { partition, offset } of jobs) ends[partition] = offset + 1
    await this.#watching
    await this.admin.drain(ends, timeoutMs)
    // A failed request must not count as an empty list, or each parked job would be reported as skipped.
    const listParked = async () =>
      (await this.admin.parked()) ?? assert.fail('No broker lists the parked jobs.')
    const parked = new Set((await eventually(listParked, { timeoutMs })).map(showPlace))
    const dead = new Set(await this.#values(deadLetterTopic))
    this.#parked = jobs.filter((job) => parked.has(showPlace(job)) || dead.has(job.value))
    this.#history.add({ type: 'parked', records: this.#parked })
    const outputs = await this.#values(outputTopic)
    if (outputs === undefined) return
    this.#outputs = outputs.length
    for (const sentence of checkOutputs(jobs, outputs))
      this.#options.wrong(`Outputs in ${outputTopic}: ${sentence}`)
  }

  /** Call this after both signals were aborted. */
  async finish(): Promise<GroupReport> {
    await Promise.all([this.#watching, ...this.#consuming])
    await this.#history.close()
    const harmless = this.#parked.filter(({ value }) => value.startsWith('job')).length
    return {
      ...(await checkFileWith(new GroupHistoryChecker(this.#plan), this.#history.path)),
      name: this.#plan.name,
      consumerFaults: this.#consumerFaults,
      coordinatorFaults: this.coordinatorFaults,
      seeks: this.admin.seeks,
      parked: { all: this.#parked.length, harmless },
      outputs: this.#outputs,
    }
  }

  async #values(topic: string | undefined): Promise<readonly string[] | undefined> {
    return topic === undefined ? undefined : (await this.#options.read(topic)).map(({ value }) => value)
  }
}
