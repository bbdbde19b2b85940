import type { CreatedBackup } from '../../src/cli/backup/create.ts'
import { RunningSynod } from '../../test/cli/running-synod.ts'
import { upTo } from '../../test/support/lists.ts'
import { call, json } from '../../test/system/api.ts'
import { sizedRecords } from '../support/json-records.ts'

export const EVERY_MS = 10_000
export const RECORD_BYTES = 1_024

export function startBackups(url: string, target: string, ...more: readonly string[]) {
  return new RunningSynod<CreatedBackup>(
    [url],
    'backup',
    'create',
    target,
    '--every',
    `${EVERY_MS}ms`,
    ...more,
  )
}

let drawnCount = 0

/** Order events, which go to the partitions in turn. */
export function drawRecords(count: number, partitions: number): { text: string; partition: number }[] {
  const events = sizedRecords(RECORD_BYTES)
  return upTo(count).map((index) => ({
    text: events[drawnCount++ % events.length]!,
    partition: index % partitions,
  }))
}

export async function addRecords(
  url: string,
  topic: string,
  count: number,
  partitions: number,
): Promise<void> {
  for (let left = count; left > 0; left -= 600) {
    const records = drawRecords(Math.min(left, 600), partitions)
    const { status, body } = await call(url, `/v1/topics/${topic}/batches`, json('POST', { records }))
    if (status !== 201) throw new Error(JSON.stringify(body))
  }
}
