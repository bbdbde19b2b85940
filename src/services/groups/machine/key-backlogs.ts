import { GROUP_LIMITS } from '../port/settings.ts'
import { forgetPassed } from './cancellations.ts'
import type { RefillCommand } from './commands.ts'
import { UNTRIED } from './open-records.ts'
import type { ShardState } from './shard-state.ts'
import type { Backlog, ConsumerGroup, GroupPartition } from './state.ts'

/** The most waiting records of one key that are tracked individually. `HEADROOM_SHARE` of the group's free capacity caps it too. */
const WAITING_PER_KEY_MAX = 32
const HEADROOM_SHARE = 1 / 100

/**
 * Keeps a busy key from filling `maxOpen`. Only its next few records are tracked individually (open). The rest are its backlog, stored as a
 * start offset and a count. The coordinator looks them up in the log when they are needed.
 */
export class KeyBacklogs {
  readonly #state: ShardState

  constructor(state: ShardState) {
    this.#state = state
  }

  isBusy({ group, records, backlogs }: GroupPartition, key: number): boolean {
    return (records?.isKeyBusy(key) ?? group.keyLimit.isReached(key)) || backlogs?.has(key) === true
  }

  /** Puts a new record behind the earlier ones of its key. */
  enqueue(partition: GroupPartition, offset: number, key: number): void {
    const state = this.#state
    const { group, index, records, backlogs } = partition
    const backlog = backlogs?.get(key)
    const mayAdd =
      group.backlogCount < GROUP_LIMITS.backlogsPerGroup &&
      state.totals.backlogs < GROUP_LIMITS.backlogsPerShard
    if (backlog !== undefined) {
      backlog.count++
      backlog.last = offset
      state.save(backlog)
    } else if (mayAdd && (records?.waitingCountOf(key) ?? 0) >= this.#waitingMax(group, index))
      state.addBacklog({
        kind: 'backlog',
        group,
        partition: index,
        key,
        from: offset,
        last: offset,
        count: 1,
        wasCut: false,
        wasTrimmed: false,
      })
    else state.setRecord(partition, offset, { ...UNTRIED, time: state.now, key })
  }

  /** A lease has come to a cancelled record. If its key has a backlog, a refill will come to it too, so the cancellation must stay. */
  passCancelled(partition: GroupPartition, offset: number): void {
    const cancellation = partition.cancellations!.get(offset)!
    const { key } = cancellation
    if (key !== undefined && partition.backlogs?.has(key)) this.enqueue(partition, offset, key)
    else this.#state.removeCancellation(cancellation)
  }

  /** How many records to load from a key's backlog. It is 0 until half of the key's tracked records are gone, to keep loads rare. */
  wantedCount({ group, partition, key }: Backlog): number {
    const { records, seekTo } = group.partitions[partition]!
    if (seekTo !== undefined || this.#state.headroom(group, partition) === 0) return 0
    const waitingMax = this.#waitingMax(group, partition)
    if (records?.isKeyBusy(key) !== true) return Math.max(1, waitingMax)
    const waiting = records.waitingCountOf(key)
    return waiting < waitingMax / 2 ? waitingMax - waiting : 0
  }

  refill(group: ConsumerGroup, { partition: index, key, from, to, offsets }: RefillCommand): void {
    const state = this.#state
    const partition = group.partitions[index]
    const backlog = partition?.backlogs?.get(key)
    if (partition === undefined || backlog?.from !== from) return
    const isCancelled = (offset: number) => partition.cancellations?.has(offset) === true
    // Skip offsets that the group already tracks as unfinished records. A group restored from a backup can have some, under any key.
    const found = [...new Set(offsets)].filter(
      (offset) =>
        offset >= from &&
        offset < partition.next &&
        partition.records?.get(offset) === undefined &&
        !isCancelled(offset),
    )
    const opened = found.slice(0, this.wantedCount(backlog))
    for (const offset of opened) state.setRecord(partition, offset, { ...UNTRIED, time: state.now, key })
    backlog.count -= opened.length
    const next = found[opened.length] ?? to
    backlog.count -= offsets.filter((offset) => offset < next && isCancelled(offset)).length
    // Keep the count above 0 until the backlog's last offset is reached. It can run out early if the records were counted on a compacted
    // replica, but are now read from one that has not compacted yet and so has more.
    if (next <= backlog.last) backlog.count = Math.max(1, backlog.count)
    this.#moveTo(backlog, next)
    forgetPassed(state, partition)
  }

  /** After a trim, advances each key's backlog to the new log start. Trimmed records count as lost only once the backlog is drained. */
  trim({ backlogs, start }: GroupPartition): void {
    for (const backlog of backlogs?.values() ?? []) {
      if (backlog.from >= start) continue
      backlog.wasTrimmed = true
      this.#moveTo(backlog, start)
    }
  }

  /** Drops or shortens the backlog of each key for a seek to `offset`. Call it before the position moves. */
  seek({ backlogs, next }: GroupPartition, offset: number): void {
    for (const backlog of backlogs?.values() ?? []) {
      if (offset > next || offset <= backlog.from) this.#state.removeBacklog(backlog)
      else if (offset < next) {
        backlog.count = Math.min(backlog.count, offset - backlog.from)
        backlog.last = Math.min(backlog.last, offset - 1)
        backlog.wasCut = true
        this.#state.save(backlog)
      }
    }
  }

  #moveTo(backlog: Backlog, offset: number): void {
    const state = this.#state
    const { group, count, wasCut, wasTrimmed } = backlog
    backlog.from = Math.max(backlog.from, offset)
    if (count > 0 && offset < group.partitions[backlog.partition]!.next) return state.save(backlog)
    if (count > 0 && wasTrimmed && !wasCut) state.countLost(group, count)
    state.removeBacklog(backlog)
  }

  #waitingMax(group: ConsumerGroup, partition: number): number {
    const share = Math.floor(this.#state.headroom(group, partition) * HEADROOM_SHARE)
    // An urgent record must be open when its key becomes free. Otherwise a less urgent one would start during the refill.
    return Math.min(WAITING_PER_KEY_MAX, Math.max(share, group.hasPriorities ? 1 : 0))
  }
}
