import { Option } from 'commander'
import { WebSocket } from 'ws'
import {
  createSynodClient,
  SynodProblem,
  type Handler,
  type WorkOptions,
} from '../../../clients/typescript/src/client.ts'
import { GROUP_MODES, type GroupMode } from '../../types/group-settings.ts'
import { TOPIC_NAME, TOPIC_NAME_HINT } from '../../types/topic.ts'
import { POSITIONS, type ClientOptions } from '../commands/client-options.ts'
import { CommandError, EXIT } from '../exit-codes.ts'
import { ProblemError } from '../http.ts'
import { countText, type Output } from '../output.ts'
import { getTopic } from '../topic-api.ts'

export interface WorkerOptions
  extends ClientOptions, Pick<WorkOptions, 'group' | 'mode' | 'from' | 'concurrency' | 'signal'> {}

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

/** Runs the client library's worker until `signal` aborts. If the handler throws, the command ends with that error. */
export async function runWorker(
  topic: string,
  options: WorkerOptions,
  output: Output,
  handler: Handler,
): Promise<void> {
  const { url, group, concurrency = 1, signal } = options
  if (!TOPIC_NAME.test(group))
    throw new CommandError(EXIT.usage, `'${group}' is not a valid group name.`, { hint: TOPIC_NAME_HINT })
  const client = createSynodClient(url, { WebSocket, onWarning: output.note })
  try {
    // The library would keep trying a wrong URL.
    const { partitions } = await getTopic(url, topic, { signal })
    let hasJoined = false
    const onOpen = (_: string, mode: GroupMode): void => {
      if (hasJoined) return output.note('Reconnected.')
      hasJoined = true
      output.note(`Joined group ${group} of ${topic} in ${mode} mode. Waiting for records; Ctrl-C stops.`)
      if (mode === 'ordered' && concurrency > partitions.length)
        output.note(
          `An ordered group handles one record per partition at a time, and ${topic} has ${countText(partitions.length, 'partition')}. ` +
            `To run ${concurrency} at once, use a new group with --mode queue.`,
        )
    }
    await client.work(topic, { ...options, onOpen, onError: rethrow }, handler)
  } catch (error) {
    if (error === signal?.reason) return
    if (!(error instanceof SynodProblem)) throw error
    const { problem } = error
    throw new ProblemError(problem.status, { ...problem, hint: HINTS[problem.code] ?? problem.hint })
  }
}

function rethrow(error: unknown): never {
  throw error
}
