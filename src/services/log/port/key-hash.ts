import { hash } from 'node:crypto'
import type { TextOrBytes } from './record.ts'

/** 128 bits, as 32 hexadecimal digits. It stands for a key wherever the key itself must not be stored. */
export type KeyHash = string

/** Salted with the cluster's id, so that a precomputed table fits only one cluster. The hashes are stored: do not change this. */
export function keyHash(clusterId: string, key: TextOrBytes): KeyHash {
  const salted = typeof key === 'string' ? clusterId + key : Buffer.concat([Buffer.from(clusterId), key])
  return hash('sha256', salted).slice(0, 32)
}
