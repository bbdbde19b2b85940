import { Option } from 'commander'
import { WebSocket } from 'ws'
import {
  createSynodClient,
  SynodProblem,
  type Handler,
  type WorkOptions,
} from '../../../clients/typescript/src/client.ts'
import { GROUP_MODES, type GroupMode } from '../../types/group-settings.ts'
import type { ClientOptions } from '../commands/client-options.ts'
import { ProblemError } from '../http.ts'
import { countText, type Output } from '../output.ts'
import { getTopic } from '../topic-api.ts'

export interface WorkerOptions
  extends ClientOptions, Pick<WorkOptions, 'group' | 'mode' | 'from' | 'concurrency' | 'signal'> {}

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
    throw error instanceof SynodProblem ? new ProblemError(error.problem.status, error.problem) : error
  }
}

function rethrow(error: unknown): never {
  throw error
}
