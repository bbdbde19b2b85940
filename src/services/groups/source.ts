import type { GroupId } from '../../base/ids.ts'

/**
 * Names the input of a worker's outputs (`Assignment.source`). Output topics store it as a producer id, so the format
 * must never change.
 */
export function outputSource(shard: GroupId, group: number, partition: number, seekFence: number): string {
  return `_group.${shard}.${group}.${partition}.${seekFence}`
}
