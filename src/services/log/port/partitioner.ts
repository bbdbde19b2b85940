import { crc32 } from 'node:zlib'
import type { TextOrBytes } from './record.ts'
import type { TopicConfig } from '../../../base/topic-settings.ts'

export type Partitioner = TopicConfig['partitioner']

/** Chooses the partition of a key. The result must never change, because clients compute it too (clients/CONFORMANCE.md). */
export function hashPartition(partitioner: Partitioner, key: TextOrBytes, partitionCount: number): number {
  if (partitionCount === 1) return 0
  return (partitioner === 'murmur2' ? murmur2(Buffer.from(key)) & 0x7fffffff : crc32(key)) % partitionCount
}

const KAFKA_SEED = 0x9747b28c
const MULTIPLIER = 0x5bd1e995

/** 32-bit MurmurHash2, as a signed integer. */
export function murmur2(bytes: Buffer): number {
  const tailStart = bytes.length & ~3
  let hash = KAFKA_SEED ^ bytes.length
  for (let at = 0; at < tailStart; at += 4) {
    const word = Math.imul(bytes.readInt32LE(at), MULTIPLIER)
    hash = Math.imul(hash, MULTIPLIER) ^ Math.imul(word ^ (word >>> 24), MULTIPLIER)
  }
  if (tailStart < bytes.length)
    hash = Math.imul(hash ^ bytes.readUIntLE(tailStart, bytes.length - tailStart), MULTIPLIER)
  hash = Math.imul(hash ^ (hash >>> 13), MULTIPLIER)
  return hash ^ (hash >>> 15)
}
