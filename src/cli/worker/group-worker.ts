import { Option } from 'commander'
import { WebSocket } from 'ws'
import {
  createSynodClient,
  SynodProblem,
  type GroupBatch,
  type WorkOptions,
} from '../../../clients/typescript/src/client.ts'
import { GROUP_MODES } from '../../services/groups/port/settings.ts'
import { TOPIC_NAME, TOPIC_NAME_HINT } from '../../base/topic.ts'
import { credential, isDowngrade, variable } from '../client/credentials.ts'
import { POSITIONS, type ClientOptions } from '../process/arguments.ts'
import { readCluster } from '../commands/cluster.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { groupPath, type GroupInfoJson } from '../group/group-api.ts'
import { callJson, isUnauthenticated, ProblemError } from '../client/errors.ts'
import { countText } from '../process/output.ts'
import { getTopic } from '../client/calls.ts'
import { GroupNotes } from './group-notes.ts'
import type { WorkerOutput } from './worker-output.ts'

export interface WorkerOptions
  extends ClientOptions, Pick<WorkOptions, 'group' | 'mode' | 'from' | 'member' | 'concurrency'> {
  readonly batch?: number
  /** In milliseconds. */
  readonly batchWait?: number
}

type RunOptions = WorkerOptions & { readonly signal: AbortSignal }

const PROBE_TIMEOUT_MS = 2_000

/** The broker's hints name HTTP calls. */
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
  const { url, group, from, member, concurrency = 1, batch, batchWait, signal } = options
  if (!TOPIC_NAME.test(group))
    throw new CommandError(EXIT.usage, `'${group}' is not a valid group name.`, { hint: TOPIC_NAME_HINT })
  // The library does not wait for a handler that it has aborted.
  const handlers = new Set<Promise<void>>()
  try {
    // The library would keep trying a wrong URL.
    const { partitions } = await getTopic(url, topic, { signal })
    const [urls, found] = await Promise.all([brokerUrls(options), findGroup(topic, options)])
    if (typeof found === 'object') output.limits = found.config
    const client = createSynodClient(urls, {
      WebSocket,
      onWarning: output.note,
      // A new token in SYNOD_KEY_FILE renews the open session.
      token: credential() === undefined ? undefined : () => credential() ?? '',
      caFile: variable('SYNOD_CA_FILE'),
    })
    const notes = new GroupNotes(client, { topic, name: group }, output)
    let brokerUrl = url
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
          `An ordered group handles one record per partition at a time, and ${topic} has ${countText(partitions.length, 'partition')}. ` +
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
      // A slow reader slows the worker down, instead of filling its memory.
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
    const { problem } = error
    throw new ProblemError(problem.status, { ...problem, hint: HINTS[problem.code] ?? problem.hint })
  } finally {
    await Promise.allSettled(handlers)
  }
}

/** `url`, then the other brokers that respond. Behind a tunnel, their addresses could lead to a different cluster. */
async function brokerUrls({ url, signal }: RunOptions): Promise<string[]> {
  const { id, brokers } = await readCluster(url, { signal }).catch((error: unknown) => {
    // An anonymous caller may not list the brokers.
    if (isUnauthenticated(error)) return { id: '', brokers: [] }
    throw error
  })
  const probes = brokers
    .filter((broker) => !isDowngrade(url, broker.url))
    .map((broker) =>
      callJson<{ id: string }>(broker.url, 'v1/cluster', { signal, timeoutMs: PROBE_TIMEOUT_MS }).then(
        (cluster) => (cluster.id === id ? [broker.url] : []),
        () => [],
      ),
    )
  return [...new Set([url, ...(await Promise.all(probes)).flat()])]
}

/** The worker does not create the group with PUT, because that would bypass `autoCreateGroups`. */
function findGroup(
  topic: string,
  { url, group, signal }: RunOptions,
): Promise<GroupInfoJson | 'missing' | 'unknown'> {
  return callJson<GroupInfoJson>(url, groupPath({ topic, name: group }), { signal }).catch(
    (error: unknown) =>
      error instanceof ProblemError && error.problem.code === 'group-not-found' ? 'missing' : 'unknown',
  )
}

function rethrow(error: unknown): never {
  throw error
}
