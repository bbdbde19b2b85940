import assert from 'node:assert/strict'
import type { DevCluster } from '../support/dev-cluster.ts'
import { within } from '../support/eventually.ts'
import type { Acknowledged, LoadProducer } from './producers.ts'
import { readAll, type StoredValue } from './read-all.ts'

/** Each broker serves each acknowledged value at its offset, each value once, and offsets without a gap. */
export async function assertStored(
  cluster: DevCluster,
  topic: string,
  partitionCount: number,
  producers: readonly LoadProducer[],
): Promise<void> {
  const acknowledged = producers.flatMap((producer) => producer.acknowledged)
  for (const { id, url } of cluster.brokers()) {
    await within(15_000, async () => {
      const stored = await readAll(url, topic, partitionCount)
      assertAcknowledged(stored, acknowledged, `broker ${id}`)
    })
  }
}

/** The offsets of each partition count up from 0, without a gap or a repeat. */
export function assertConsecutive(
  records: readonly { partition: number; offset?: number }[],
  source: string,
): void {
  const next = new Map<number, number>()
  for (const { partition, offset } of records) {
    assert.equal(offset, next.get(partition) ?? 0, `${source}: ${partition}@${offset} is out of sequence`)
    next.set(partition, offset + 1)
  }
}

/** Offsets are consecutive, no value repeats, and each acknowledged value is at the offset of its receipt. */
export function assertAcknowledged(
  stored: readonly StoredValue[],
  acknowledged: readonly Acknowledged[],
  source: string,
): void {
  assertConsecutive(stored, source)
  const place = new Map<string, string>()
  for (const { partition, offset, value } of stored) {
    assert.ok(!place.has(value), `${source}: ${value} is stored once`)
    place.set(value, `${partition}@${offset}`)
  }
  for (const { value, partition, offset } of acknowledged)
    assert.equal(place.get(value), `${partition}@${offset}`, `${source}: ${value} is where its receipt says`)
}
