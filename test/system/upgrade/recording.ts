import assert from 'node:assert/strict'
import { join } from 'node:path'

import { eventually } from '../../support/eventually.ts'
import { launchBroker } from '../../support/served-broker.ts'
import { call, json, produce } from '../api.ts'

/** Each recording has the folders `data`, `archive` and `backup`, and what its broker served. They are never changed: a new version adds one. */
export const RECORDINGS = 'test/system/upgrade/recordings'

const PRODUCER = { 'Producer-Id': 'loader', 'Producer-Epoch': '0', 'Producer-Seq': '0' }

export function launchRecorded(folder: string) {
  return launchBroker(join(folder, 'data'), ['--archive-target', join(folder, 'archive')])
}

/** The request that a recording holds under a producer's sequence number. */
export function produceNumbered(url: string) {
  return produce(url, 'logs', 'numbered', PRODUCER)
}

/** Creates, changes and deletes topics, and stores every form of record, a trim, and records that are only in the archive. */
export async function fill(url: string): Promise<void> {
  const records = [
    { key: 'ada', value: { amount: 12 }, headers: { trace: 'a' } },
    { text: 'é' },
    { base64: 'AP8=' },
    { key: 'bob' },
  ]
  const steps: [string, RequestInit][] = [
    ['logs', json('PUT', {})],
    ['orders', json('PUT', { partitions: 2, config: { maxLagMs: 5_000 } })],
    ['logs', { method: 'DELETE' }],
    ['logs', json('PUT', {})],
    ['orders', json('PATCH', { partitions: 3, config: { cleanup: 'none' } })],
    ['orders/batches', json('POST', { records })],
    ['history', json('PUT', { config: { archive: true, localRetentionMs: 1_000 } })],
    ['history/batches', json('POST', { records })],
    ['logs/records', json('POST', 'trimmed')],
    ['logs/records', json('POST', 'kept')],
    ['logs/partitions/0/trim', json('POST', { beforeOffset: 1 })],
  ]
  for (const [path, init] of steps)
    assert.ok((await call(url, `/v1/topics/${path}`, init)).status < 300, path)
  assert.equal((await produceNumbered(url)).status, 201)
  for (const mode of ['ordered', 'queue']) await fillGroup(url, mode)
  await eventually(async () =>
    assert.match(JSON.stringify((await call(url, '/v1/topics/history')).body), /"localFrom":4\b/),
  )
}

/** Leaves one record done, one parked and one leased. */
async function fillGroup(url: string, mode: string): Promise<void> {
  const path = `/v1/topics/orders/groups/${mode}`
  await call(url, path, json('PUT', { mode, config: { maxAttempts: 1, leaseMs: 3_600_000 } }))
  const fetchOne = async (query: string) => {
    const { body } = await call(url, `${path}/fetch?limit=1&${query}`, { method: 'POST' })
    assert.equal(typeof body['delivery'], 'string')
    return String(body['delivery'])
  }
  const first = await fetchOne('done=')
  const second = await fetchOne(`done=${first}`)
  await fetchOne(`failed=${second}`)
}

async function groupState(url: string, group: { topic: string; name: string }): Promise<unknown> {
  const { body } = await call(url, `/v1/topics/${group.topic}/groups/${group.name}`)
  const fields = ['name', 'id', 'mode', 'lag', 'partitions', 'nextOffset', 'running', 'parked']
  // The recordings have this count only for each partition.
  return JSON.parse(JSON.stringify({ ...body, running: undefined }, fields))
}

/** Each topic with its id, its records, and the settings that `fill` chose. Then each consumer group. */
export async function contents(url: string): Promise<unknown[]> {
  const topics = (await call(url, '/v1/topics')).body['items'] as {
    name: string
    id: string
    partitionCount: number
    config: Record<string, unknown>
  }[]
  const groups = (await call(url, '/v1/groups')).body['items'] as { topic: string; name: string }[]
  return Promise.all([
    ...topics.map(async ({ name, id, partitionCount, config: { maxLagMs, cleanup } }) => {
      const { records } = (await call(url, `/v1/topics/${name}/records?consistency=linearizable`)).body
      return { name, id, partitionCount, maxLagMs, cleanup, records }
    }),
    ...groups.map((group) => groupState(url, group)),
  ])
}
