import type { RecordId } from '../../../../src/services/groups/port/status.ts'
import { showPlace } from '../../../support/history/observed-log.ts'
import type { Caller } from './caller.ts'
import type { Job } from './consumer.ts'

const EXAMPLES_MAX = 10

/** Writes the id of an ordered job to the topic. Returns whether it is certainly stored. */
export async function storeOutput(
  caller: Caller,
  topic: string,
  job: Job,
  isWanted: () => boolean,
): Promise<boolean> {
  const headers = {
    'content-type': 'text/plain',
    'producer-id': job.source,
    'producer-epoch': String(job.fence),
    'producer-seq': String(job.offset),
    'producer-gaps': 'true',
  }
  const request = { method: 'POST', headers, body: showPlace(job), expected: 'producer-fenced' }
  const reply = await caller.retried(`/v1/topics/${topic}/records?key=${job.key}`, request, isWanted)
  return reply !== undefined && reply.status < 300
}

/** Returns nothing if the outputs hold the id of each job exactly once, and otherwise one sentence per kind of error. */
export function checkOutputs(jobs: readonly RecordId[], outputs: readonly string[]): readonly string[] {
  const expected = new Set(jobs.map(showPlace))
  const missing = new Set(expected)
  const surplus = outputs.filter((id) => !missing.delete(id))
  return Object.entries({
    missing: [...missing],
    repeated: surplus.filter((id) => expected.has(id)),
    unknown: surplus.filter((id) => !expected.has(id)),
  })
    .filter(([, ids]) => ids.length > 0)
    .map(([kind, ids]) => `${ids.length} ${kind}, such as ${ids.slice(0, EXAMPLES_MAX).join(', ')}.`)
}
