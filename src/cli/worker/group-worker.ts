import { Option } from 'commander'
import { WebSocket } from 'ws'
import {
  createSynodClient,
  SynodProblem,
  type GroupRecord,
  type WorkOptions,
} from '../../../clients/typescript/src/client.ts'
import { GROUP_MODES } from '../../types/group-settings.ts'
import { TOPIC_NAME, TOPIC_NAME_HINT } from '../../types/topic.ts'
import { credential, isDowngrade, variable } from '../access/credentials.ts'
import { POSITIONS, type ClientOptions } from '../commands/client-options.ts'
import { readCluster } from '../commands/cluster.ts'
import { CommandError, EXIT } from '../exit-codes.ts'
import { groupPath } from '../group/group-api.ts'
import { callJson, isUnauthenticated, ProblemError } from '../http.ts'
import { countText, type Output } from '../output.ts'
import { getTopic } from '../topic-api.ts'
import { GroupNotes } from './group-notes.ts'

export interface WorkerOptions
  extends ClientOptions, Pick<WorkOptions, 'group' | 'mode' | 'from' | 'member' | 'concurrency' | 'signal'> {}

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

/** Runs the client library's worker until `signal` aborts. If the handler throws, the command ends with that error. */
export async function runWorker(
  topic: string,
  options: WorkerOptions & { readonly signal: AbortSignal },
  output: Output,
  handler: (record: GroupRecord, brokerUrl: string) => Promise<void>,
): Promise<void> {
  const { url, group, from, member, concurrency = 1, signal } = options
  if (!TOPIC_NAME.test(group))
    throw new CommandError(EXIT.usage, `'${group}' is not a valid group name.`, { hint: TOPIC_NAME_HINT })
  try {
    // The library would keep trying a wrong URL.
    const { partitions } = await getTopic(url, topic, { signal })
    const [urls, isNew] = await Promise.all([brokerUrls(options), isMissing(topic, options)])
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
      if (isNew) announced = notes.created(mode, from)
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
    }
    await client.work(topic, workOptions, async (record) => {
      await announced
      if (signal.aborted || record.signal.aborted) record.release()
      else await handler(record, brokerUrl)
    })
  } catch (error) {
    if (error === signal.reason) return
    if (!(error instanceof SynodProblem)) throw error
    const { problem } = error
    throw new ProblemError(problem.status, { ...problem, hint: HINTS[problem.code] ?? problem.hint })
  }
}

/** `url`, then the other brokers that respond. Behind a tunnel, their addresses could lead to a different cluster. */
async function brokerUrls({ url, signal }: WorkerOptions): Promise<string[]> {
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
function isMissing(topic: string, { url, group, signal }: WorkerOptions): Promise<boolean> {
  return callJson(url, groupPath({ topic, name: group }), { signal }).then(
    () => false,
    (error: unknown) => error instanceof ProblemError && error.problem.code === 'group-not-found',
  )
}

function rethrow(error: unknown): never {
  throw error
}
