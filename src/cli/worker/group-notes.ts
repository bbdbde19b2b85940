import { setTimeout as delay } from 'node:timers/promises'
import type { SynodClient } from '../../../clients/typescript/src/client.ts'
import { groupPath, type GroupName, type GroupStatusJson } from '../group/group-api.ts'
import { pausedText } from '../commands/group/text.ts'
import { countText, durationText } from '../process/output.ts'
import type { WorkerOutput } from './worker-output.ts'

/** A normal handover ends before the first check. */
const FIRST_CHECK_MS = 1_000
const CHECK_INTERVAL_MS = 10_000
const STATUS_TIMEOUT_MS = 3_000

/** Tells the user what a worker's frames do not show. It reads the group's status, and tolerates any failure to do so. */
export class GroupNotes {
  readonly #client: SynodClient
  readonly #group: GroupName
  readonly #output: WorkerOutput

  constructor(client: SynodClient, group: GroupName, output: WorkerOutput) {
    this.#client = client
    this.#group = group
    this.#output = output
  }

  /** A mistyped name creates a group and repeats the whole history, so this must stand out. */
  async created(mode: string, from = 'the earliest record'): Promise<void> {
    const { topic, name } = this.#group
    const status = await this.#status()
    const isKnown = status?.partitions.every(({ lag }) => lag !== undefined) === true
    const backlog = isKnown ? `: ${countText(status.lag, 'record')} to process` : ''
    this.#output.note(
      `Created group ${name} of ${topic} (${mode}), starting at ${from}${backlog}. Ctrl-C stops.`,
    )
  }

  /** Reports why the worker gets no records, whenever the reason changes. */
  async watch(member: string | undefined, signal: AbortSignal): Promise<void> {
    let reported: string | undefined
    await delay(FIRST_CHECK_MS, undefined, { ref: false })
    while (!signal.aborted) {
      const status = await this.#status()
      const text = status === undefined ? reported : idleText(status, member)
      if (text !== reported && !signal.aborted) this.#output.note(text ?? 'This worker is active now.')
      reported = text
      await delay(CHECK_INTERVAL_MS, undefined, { ref: false })
    }
  }

  #status(): Promise<GroupStatusJson | undefined> {
    return this.#client.get(`/${groupPath(this.#group)}`, { timeoutMs: STATUS_TIMEOUT_MS }).then(
      (status) => {
        this.#output.limits = (status as GroupStatusJson).config
        return status as GroupStatusJson
      },
      () => undefined,
    )
  }
}

function idleText(group: GroupStatusJson, member: string | undefined): string | undefined {
  const { mode, paused, members, partitions, config } = group
  if (paused) return pausedText(group)
  if (mode === 'queue' || partitions.some(({ owner }) => owner === member)) return undefined
  const advice =
    members.length > partitions.length
      ? ' To share the work, use a new group with --mode queue, or a topic with more partitions.'
      : ''
  return (
    `On standby: other workers hold all partitions.${advice}\n` +
    `A killed worker keeps its partitions for ${durationText(config.leaseMs)}, unless it restarts with the same --member name.`
  )
}
