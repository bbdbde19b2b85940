import { setTimeout as delay } from 'node:timers/promises'
import { Option } from 'commander'
import { WebSocket } from 'ws'
import { sh } from '../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/api'
import {
  createSynodClient,
  SynodProblem,
  type GroupBatch,
  type SynodClient,
  type WorkOptions,
} from 'synod-client'
import { plural } from '../../base/display/words.ts'
import { durationText } from '../../base/time/duration.ts'
import { GROUP_NAME_HINT, isGroupName } from '../../services/groups/port/name.ts'
import { GROUP_MODES } from '../../services/groups/port/settings.ts'
import { getGroup, getTopic, readCluster, type NamedGroup } from '../client/calls.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { isDowngrade, type ClientCredentials } from '../client/credentials.ts'
import { explainFailure, isProblemWith, isAuthFailure, withHint } from '../client/errors.ts'
import { POSITIONS } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { WorkerOutput } from './worker-output.ts'

export interface GroupWorkerOptions extends Pick<
  WorkOptions,
  'group' | 'mode' | 'from' | 'member' | 'concurrency'
> {
  readonly cluster: ClusterClient
  readonly json?: boolean
  readonly batch?: number
  /** In milliseconds. */
  readonly batchWait?: number
}

type RunOptions = GroupWorkerOptions & { readonly signal: AbortSignal }

const DISCOVERY_TIMEOUT_MS = 2_000

const HINTS: Readonly<Record<string, string>> = {
  'group-config-differs': 'The mode of a group is fixed. Leave out --mode, or use another group.',
  'group-not-found': 'Create the group with `synod group create`.',
  'invalid-offset': `A position is ${POSITIONS}.`,
}

export function modeOption(): Option {
  return new Option(
    '--mode <mode>',
    'ordered (the default for a new group) shares partitions, queue shares records',
  ).choices(GROUP_MODES)
}

export function memberOption(): Option {
  return new Option(
    '--member <name>',
    'a unique name, with which an ordered worker gets its partitions back at once after a restart',
  )
}

/**
 * Runs the client library's worker until `signal` aborts and all handlers have ended. Without `batch`, a handler gets one
 * record. If it throws, the command ends with that error.
 */
export async function runWorker(
  topic: string,
  options: RunOptions,
  output: WorkerOutput,
  handler: (records: GroupBatch, brokerUrl: string) => Promise<void>,
): Promise<void> {
  const { group, from, member, concurrency = 1, batch, batchWait, signal } = options
  const cluster = options.cluster.with({ signal })
  if (!isGroupName(group))
    throw new CommandError(EXIT.usage, `'${group}' is not a valid group name.`, { hint: GROUP_NAME_HINT })
  // Track the running handlers to await them at the end, because the client library does not wait for one that it has aborted.
  const handlers = new Set<Promise<void>>()
  try {
    // This first request also fails early on a wrong URL, which the client library's worker would retry forever.
    const { partitions } = await getTopic(cluster, topic)
    const [urls, found] = await Promise.all([brokerUrls(cluster), findGroup(cluster, { topic, name: group })])
    if (typeof found === 'object') output.limits = found.config
    const client = sessionClient(urls, cluster.credentials, output)
    const notes = new GroupNotes(options.cluster.at(urls), { topic, name: group }, output)
    let brokerUrl = cluster.url
    let hasJoined = false
    let announced: Promise<void> | undefined
    const onOpen: WorkOptions['onOpen'] = (openedUrl, mode, memberId) => {
      brokerUrl = openedUrl
      if (hasJoined) return output.note(`Reconnected to ${brokerUrl}.`)
      hasJoined = true
      if (found === 'missing') announced = notes.created(mode, from)
      else output.note(`Joined group ${group} of ${topic} (${mode}). Waiting for records; Ctrl-C stops.`)
      void notes.watch(memberId, signal)
      if (mode === 'ordered' && concurrency > partitions.length)
        output.note(
          `An ordered group handles one record per partition at a time, and ${topic} has ${plural(partitions.length, 'partition')}. ` +
            `To run ${concurrency} at once, use a new group with --mode queue.`,
        )
    }
    const workOptions = {
      group,
      mode: options.mode,
      from,
      member,
      concurrency,
      signal,
      onOpen,
      onError: rethrow,
      limit: batch ?? 1,
      waitMs: batch === undefined ? 0 : batchWait,
    }
    await client.workBatch(topic, workOptions, async (records) => {
      await announced
      // Wait for earlier output to be written, so that a slow reader of it slows the worker down instead of filling its memory.
      await output.flushed()
      if (signal.aborted || records.some((record) => record.signal.aborted)) {
        for (const record of records) record.release({ delayMs: 0 })
        return
      }
      const handling = handler(records, brokerUrl)
      handlers.add(handling)
      await handling.finally(() => handlers.delete(handling))
    })
  } catch (error) {
    if (error === signal.reason) return
    if (!(error instanceof SynodProblem)) throw error
    throw withHint(explainFailure(error), HINTS)
  } finally {
    await Promise.allSettled(handlers)
  }
}

/** A client for WebSocket sessions. It gets the key as a function, so a new key in SYNOD_API_KEY_FILE renews the open session. */
export function sessionClient(
  urls: readonly string[],
  { key, tls }: ClientCredentials,
  output: Pick<WorkerOutput, 'note'>,
): SynodClient {
  let last = key()
  const apiKey = (): string | undefined => {
    try {
      last = key()
    } catch {
      // The file is probably being replaced. If the last key no longer works, the broker says so.
    }
    return last
  }
  return createSynodClient(urls, { WebSocket, onWarning: output.note, apiKey, tls: tls() })
}

/** The URLs of --url, plus the advertised broker URLs that answer with the same cluster id. From here, one may lead to another cluster. */
async function brokerUrls(cluster: ClusterClient): Promise<string[]> {
  const { id, brokers } = await readCluster(cluster).catch((error: unknown) => {
    // An anonymous caller may not list the brokers.
    if (isAuthFailure(error)) return { id: '', brokers: [] }
    throw error
  })
  const probes = brokers
    .filter(({ url }) => !isDowngrade(cluster.url, url))
    .map(({ url }) =>
      dataOf(cluster.at([url]).with({ tryMs: DISCOVERY_TIMEOUT_MS }).api.GET('/v1/cluster')).then(
        (found) => (found.id === id ? [url] : []),
        () => [],
      ),
    )
  return [...new Set([cluster.url, ...cluster.urls, ...(await Promise.all(probes)).flat()])]
}

/** Looks up the group's status. A missing group is not created here with PUT, because that would bypass `autoCreateGroups`. */
function findGroup(
  cluster: ClusterClient,
  group: NamedGroup,
): Promise<Schemas['GroupStatus'] | 'missing' | 'unknown'> {
  return getGroup(cluster, group).catch((error: unknown) =>
    isProblemWith(error, 'group-not-found') ? 'missing' : 'unknown',
  )
}

function rethrow(error: unknown): never {
  throw error
}

/** The delay before first checking why a worker is idle. A normal handover of partitions has ended by then. */
const FIRST_CHECK_MS = 1_000
const CHECK_INTERVAL_MS = 10_000
const STATUS_TIMEOUT_MS = 3_000

/** Prints notes about the group, such as why this worker is idle. It polls the group's status, and ignores any failure to do so. */
class GroupNotes {
  readonly #cluster: ClusterClient
  readonly #group: NamedGroup
  readonly #output: WorkerOutput

  constructor(cluster: ClusterClient, group: NamedGroup, output: WorkerOutput) {
    this.#cluster = cluster.with({ tryMs: STATUS_TIMEOUT_MS })
    this.#group = group
    this.#output = output
  }

  /** Announces that the group was just created. The user must notice, since a mistyped name would process the whole topic again. */
  async created(mode: string, from = 'the earliest record'): Promise<void> {
    const { topic, name } = this.#group
    const status = await this.#status()
    const isKnown = status?.partitions.every(({ lag }) => lag !== undefined) === true
    const backlog = isKnown ? `: ${plural(status.lag, 'record')} to process` : ''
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

  async #status(): Promise<Schemas['GroupStatus'] | undefined> {
    const status = await getGroup(this.#cluster, this.#group).catch(() => undefined)
    if (status !== undefined) this.#output.limits = status.config
    return status
  }
}

function idleText(group: Schemas['GroupStatus'], member: string | undefined): string | undefined {
  const { topic, name, mode, paused, members, partitions, config } = group
  if (paused) return sh`The group is paused. To continue: synod group resume ${topic} ${name}`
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
