import { statfs } from 'node:fs/promises'
import type { DiskSpace } from './log-store.ts'

const MEBIBYTE = 1024 * 1024

/**
 * LevelDB loses acknowledged writes on a full disk, so the disk counts as full once less than this share is free. The
 * lower bound leaves a small disk room for its next compaction. The upper bound avoids waste on a large disk.
 */
const FULL_SHARE = 1 / 20
const FULL_BYTES_MIN = 512 * MEBIBYTE
const FULL_BYTES_MAX = 10 * 1024 * MEBIBYTE
/**
 * Hysteresis: a full disk needs this multiple of the threshold to recover, because compactions make free space vary.
 */
const RECOVERY_FACTOR = 1.2

export function isFull(freeBytes: number, totalBytes: number, wasFull: boolean): boolean {
  const bound = Math.min(Math.max(totalBytes * FULL_SHARE, FULL_BYTES_MIN), FULL_BYTES_MAX)
  return freeBytes < (wasFull ? bound * RECOVERY_FACTOR : bound)
}

/** Returns a function that measures the free space on the folder's disk. */
export function spaceOf(folder: string): () => Promise<DiskSpace> {
  let full = false
  return async () => {
    const { bavail, blocks, bsize } = await statfs(folder)
    const freeBytes = bavail * bsize
    const sizeBytes = blocks * bsize
    full = isFull(freeBytes, sizeBytes, full)
    return { freeBytes, sizeBytes, full }
  }
}
