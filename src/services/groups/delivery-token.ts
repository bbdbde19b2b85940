import { crc32 } from 'node:zlib'
import { SynodError } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import type { GroupRef } from './port/groups.ts'
import { GROUP_LIMITS } from './port/settings.ts'
import { countInRuns, type RecordRun } from './machine/commands.ts'

/** The contents of a delivery's token. It has all that an ack needs, so it works at any broker, even after the lease expired. */
export interface DeliveryToken {
  readonly group: number
  readonly delivery: number
  readonly runs: readonly RecordRun[]
}

// The layout, in bytes: checksum 4, group 6, delivery 6, and per offset range: partition 2, first offset 6, count 2.
const HEAD_BYTES = 16
const RUN_BYTES = 10
/** Names the format, and keeps a token from beginning with a dash like a command-line option. */
const PREFIX = 'd'

export function encodeToken(ref: GroupRef, { group, delivery, runs }: DeliveryToken): string {
  const bytes = Buffer.allocUnsafe(HEAD_BYTES + runs.length * RUN_BYTES)
  bytes.writeUIntBE(group, 4, 6)
  let at = bytes.writeUIntBE(delivery, 10, 6)
  for (const [partition, first, count] of runs) {
    at = bytes.writeUInt16BE(partition, at)
    at = bytes.writeUIntBE(first, at, 6)
    at = bytes.writeUInt16BE(count, at)
  }
  bytes.writeUInt32BE(checksum(ref, bytes))
  return PREFIX + bytes.toString('base64url')
}

/** Parses a delivery token. It needs no signature, as the shard checks which records a delivery holds. Error: 'invalid-delivery'. */
export function decodeToken(ref: GroupRef, token: string): DeliveryToken {
  const bytes = Buffer.from(token.slice(PREFIX.length), 'base64url')
  const runCount = (bytes.length - HEAD_BYTES) / RUN_BYTES
  const isWhole = Number.isInteger(runCount) && runCount >= 1 && runCount <= GROUP_LIMITS.runsPerDelivery
  if (!token.startsWith(PREFIX) || !isWhole || bytes.readUInt32BE() !== checksum(ref, bytes))
    throw invalid(ref, token)
  const runs: RecordRun[] = []
  for (let at = HEAD_BYTES; at < bytes.length; at += RUN_BYTES)
    runs.push([bytes.readUInt16BE(at), bytes.readUIntBE(at + 2, 6), bytes.readUInt16BE(at + 8)])
  if (countInRuns(runs) > GROUP_LIMITS.recordsPerDelivery) throw invalid(ref, token)
  return { group: bytes.readUIntBE(4, 6), delivery: bytes.readUIntBE(10, 6), runs }
}

function checksum({ topic, name }: GroupRef, bytes: Buffer): number {
  return crc32(bytes.subarray(4), crc32(`${topic.id}/${name}`))
}

function invalid({ topic, name }: GroupRef, token: string): SynodError {
  const detail = `'${token.slice(0, 80)}' is not a delivery of group '${name}' of topic '${topic.name}'.`
  return new SynodError('invalid-delivery', detail)
}

/**
 * Builds the producer id under which workers write their results for one input partition. Output topics store it, so the format must never
 * change. It includes the topic id because shard and group ids repeat in other clusters, where an output topic may end up.
 */
export function outputSource(
  topicId: string,
  shard: GroupId,
  group: number,
  partition: number,
  seekFence: number,
): string {
  // Use base 36, because in decimal the largest numbers would exceed the 64 bytes of a producer id.
  return `_group.${topicId}.${shard}.${group.toString(36)}.${partition}.${seekFence.toString(36)}`
}
