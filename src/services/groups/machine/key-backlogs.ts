import { GROUP_LIMITS } from '../port/settings.ts'
import type { RefillCommand } from './commands.ts'
import { UNTRIED } from './open-records.ts'
import type { ShardState } from './shard-state.ts'
import type { Backlog, ConsumerGroup, GroupPartition } from './state.ts'

/** The most open records that wait for one key, and the share of the group's capacity that they may take. */
const WAITING_PER_KEY_MAX = 32
const ROOM_SHARE = 1 / 100

/**
 * Keeps a busy key from filling `openMax`. Only its next few records are open. Of the others, the group remembers where
 * they begin and how many there are, and the coordinator looks them up in the log when their turn comes.
 */
export class KeyBacklogs {
  readonly #state: ShardState

  constructor(state: ShardState) {
    this.#state = state
  }

  isBusy({ records, backlogs }: GroupPartition, key: number): boolean {
    return records?.isKeyBusy(key) === true || backlogs?.has(key) === true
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
    } else if (mayAdd && records!.waitingCountOf(key) >= this.#waitingMax(group))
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

  /** How many records a refill would open. It is 0 until half of the open ones are gone, so that refills are rare. */
  wantedCount({ group, partition, key }: Backlog): number {
    const { records, seekTo } = group.partitions[partition]!
    if (seekTo !== undefined || this.#state.room(group) === 0) return 0
    const waitingMax = this.#waitingMax(group)
    if (records?.isKeyBusy(key) !== true) return Math.max(1, waitingMax)
    const waiting = records.waitingCountOf(key)
    return waiting < waitingMax / 2 ? waitingMax - waiting : 0
  }

  refill(group: ConsumerGroup, { partition: index, key, from, to, offsets }: RefillCommand): void {
    const state = this.#state
    const partition = group.partitions[index]
    const backlog = partition?.backlogs?.get(key)
    if (partition === undefined || backlog?.from !== from) return
    // Restored progress can have an offset of the backlog open already, even under another key. That record stays as it is.
    const found = [...new Set(offsets)].filter(
      (offset) => offset >= from && offset < partition.next && partition.records?.get(offset) === undefined,
    )
    const opened = found.slice(0, this.wantedCount(backlog))
    for (const offset of opened) state.setRecord(partition, offset, { ...UNTRIED, time: state.now, key })
    backlog.count -= opened.length
    const next = found[opened.length] ?? to
    // A replica that has not compacted yet can show records that were never counted. They must not end the backlog early.
    if (next <= backlog.last) backlog.count = Math.max(1, backlog.count)
    this.#moveTo(backlog, next)
  }

  /** How many records of a key were trimmed shows only when its backlog ends too early. */
  trim({ backlogs, start }: GroupPartition): void {
    for (const backlog of backlogs?.values() ?? []) {
      if (backlog.from >= start) continue
      backlog.wasTrimmed = true
      this.#moveTo(backlog, start)
    }
  }

  /** Call it before the position moves. */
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

  #waitingMax(group: ConsumerGroup): number {
    return Math.min(WAITING_PER_KEY_MAX, Math.floor(this.#state.room(group) * ROOM_SHARE))
  }
}
