import assert from 'node:assert/strict'
import type { Ports } from '../../src/api/service/ports.ts'
import type { FilePage } from '../../src/services/log/port/archive.ts'
import { within } from './eventually.ts'

/** Settings with which a real broker keeps records only in the archive after about two seconds. */
export const SOON_RELEASED = { archive: true, localRetentionMs: 1_000 } as const

/** Waits until the records below `end` are only in the archive. Resolves with the partition's files. */
export function released(ports: Ports, name: string, end: number, partition = 0): Promise<FilePage> {
  const ref = { topic: ports.topics.known(name)!, partition }
  return within(30_000, async () => {
    const page = await ports.archive.files(ref, { from: 0, limit: 100 })
    assert.ok(page.localFrom >= end, `Only the offsets below ${page.localFrom} are released.`)
    return page
  })
}
