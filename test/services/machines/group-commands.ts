import { toBytes } from '../../../src/base/codec/layout.ts'
import type { LogRange, RecordRun, ShardCommand } from '../../../src/services/groups/machine/commands.ts'
import { encodeProgress, PROGRESS } from '../../../src/services/groups/machine/progress.ts'
import type { KafkaCommand } from '../../../src/services/groups/machine/kafka/commands.ts'
import { recordsInRuns, toRuns } from '../../../src/services/groups/machine/runs.ts'
import type { ShardMachine } from '../../../src/services/groups/machine/shard-machine.ts'
import type { ConsumerGroup, GroupPartition } from '../../../src/services/groups/machine/state.ts'
import { KAFKA_GROUP_LIMITS } from '../../../src/services/groups/port/kafka.ts'
import { GROUP_SETTINGS, type GroupConfig } from '../../../src/services/groups/port/settings.ts'
import type { Draw } from './draw.ts'
import type { CommandMakers } from './shard-entries.ts'

/** So few that Kafka's groups and the others meet. */
export const GROUP_NAMES = ['a', 'b']
export const TOPIC_IDS = ['t1', 't2']
const KEY_COUNT = 3

/** The commands of Synod's own API and of the coordinator. Most of them fit the state, and the others come late or contradict it. */
export class GroupCommands {
  readonly #draw: Draw
  readonly #machine: ShardMachine
  /** Where the logs of this run begin. */
  readonly #base: number
  /** Workers also settle deliveries that have ended. */
  readonly #tokens: { readonly group: number; readonly id: number; readonly runs: readonly RecordRun[] }[] =
    []
  #serial = 1

  constructor(draw: Draw, machine: ShardMachine) {
    this.#draw = draw
    this.#machine = machine
    this.#base = draw.pick([0, 0, 0, 2 ** 47, Number.MAX_SAFE_INTEGER - 12])
  }

  makers(): CommandMakers<Exclude<ShardCommand, KafkaCommand>> {
    const draw = this.#draw
    const to = this.#toGroup.bind(this)
    const member = (group: ConsumerGroup) => {
      const known = draw.maybe(draw.among(group.members.values()), 0.7)
      return {
        member: known?.name ?? `m${draw.integer(3)}`,
        instance: draw.maybe(known?.instance, 0.8) ?? `i${draw.integer(3)}`,
      }
    }
    return {
      create: () => this.#create(),
      alter: to(({ mode, partitions }) => ({
        request: this.#request(),
        config: draw.maybe(this.#config(mode)),
        paused: draw.maybe(draw.chance(0.2)),
        seek: draw.maybe(this.#positions(partitions)),
      })),
      delete: () => (draw.chance(0.3) ? to(() => ({}))() : undefined),
      deleteTopic: () => draw.maybe({ topicId: draw.pick(TOPIC_IDS) }, 0.2),
      expire: () => ({
        groups: draw
          .some(this.#machine.groups(), 0.3)
          .map(({ id, usedAtMs }) => ({ id, usedAtMs: draw.near(usedAtMs) })),
      }),
      grow: to(() => ({ partitions: 1 + draw.integer(3) })),
      trim: to(({ partitions }) => ({
        logs: this.#positions(partitions).map(({ partition, nextOffset }) => ({
          partition,
          start: nextOffset,
        })),
      })),
      tick: () => ({ level: draw.maybe(1) }),
      recover: () => ({
        topics: draw.some(this.#machine.groups()).map(({ topicId, partitions }) =>
          draw.pick([
            { topicId, ends: this.#positions(partitions) },
            { topicId, term: this.#request() },
          ]),
        ),
      }),
      lease: to((group) => ({
        request: this.#request(),
        limit: draw.pick([1, 2, 5]),
        partitions: draw.maybe([draw.integer(3)], 0.1),
        logs: draw.some(group.partitions.slice(0, 3), 0.8).map((partition) => this.#log(partition)),
      })),
      settle: () => this.#settle(),
      stage: () => this.#stage(),
      marker: () => ({ transaction: this.transaction(), isCommit: draw.chance(0.6) }),
      skip: to((group) => ({ gaps: this.#runs(group), lost: draw.maybe(this.#runs(group)) })),
      act: to((group) => ({
        request: this.#request(),
        action: draw.pick(['retry', 'park', 'replay', 'dismiss'] as const),
        runs: this.#runs(group),
        waiting: draw.maybe(
          this.#runs(group).map(([partition, offset]) => ({ partition, offset, key: draw.maybe(1) })),
        ),
        isNamed: draw.chance(0.5),
      })),
      refill: () => this.#refill(),
      join: to((group) => ({ ...member(group), isResumed: draw.chance(0.3) })),
      leave: to((group) => ({
        members: [member(group)],
        why: draw.pick(['left', 'expired', 'removed', 'draining'] as const),
        silentMs: draw.maybe(100),
      })),
      commit: to((group) => this.#commit(group)),
    }
  }

  transaction() {
    const draw = this.#draw
    const open = draw.maybe(draw.among(this.#machine.openTransactions()), 0.7)
    return { producerId: open?.producerId ?? 1 + draw.integer(3), serial: open?.serial ?? this.#serial++ }
  }

  /** Near the position. */
  offset(partition?: GroupPartition): number {
    const offset = Math.max(partition?.next ?? 0, this.#base) + this.#draw.integer(9) - 5
    return Math.max(0, Math.min(Number.MAX_SAFE_INTEGER, offset))
  }

  #toGroup<Fields>(make: (group: ConsumerGroup) => Fields): () => (Fields & { group: number }) | undefined {
    return () => {
      const group = this.#draw.among(this.#machine.groups())
      return group && { group: group.id, ...make(group) }
    }
  }

  #request(): string {
    return `r${this.#draw.integer(this.#draw.pick([3, 1e6, 1e6, 1e6]))}`
  }

  #create() {
    const draw = this.#draw
    const mode = draw.pick(['ordered', 'queue'] as const)
    const partitions = 1 + draw.integer(2)
    const starts = Array.from({ length: partitions }, (_, partition) => ({
      partition,
      nextOffset: this.#base + draw.pick([0, 3, 6, 6]),
    }))
    const source = draw.among(this.#machine.groups())
    const progress =
      source && draw.chance(0.3) ? encodeProgress(source, this.#machine.now) : this.#inventedProgress()
    return {
      request: this.#request(),
      topicId: draw.pick(TOPIC_IDS),
      name: draw.pick(GROUP_NAMES),
      mode,
      selection: draw.maybe({ keys: ['k'] }, 0.1),
      config: {
        ...this.#config(mode),
        order: mode === 'queue' && draw.chance(0.6) ? 'key' : 'none',
      } as const,
      partitions,
      starts,
      restored: draw.maybe({ paused: false, progress, ends: [{ partition: 0, nextOffset: this.#base + 4 }] }),
    }
  }

  /** What a forged backup can hold. It need not agree with the log, or with itself. */
  #inventedProgress(): string {
    const draw = this.#draw
    const u32 = (usual: number) => draw.near(usual, 2 ** 32 - 1)
    const failures = () => ({
      attempts: u32(draw.integer(3)),
      expiries: u32(draw.integer(3)),
      reason: draw.maybe(draw.integer(2)),
    })
    const offset = () => draw.near(this.#base + draw.integer(5))
    const place = () => ({ partition: Number(draw.chance(0.2)), key: u32(draw.integer(KEY_COUNT)) })
    const metadata = () => draw.maybe('m'.repeat(draw.near(1, KAFKA_GROUP_LIMITS.offsetMetadataChars)))
    return toBytes(PROGRESS, {
      version: 1,
      reasons: ['It failed.'],
      positions: draw.list(3, () => ({
        ...failures(),
        retryInMs: draw.near(0),
        isUnset: draw.chance(0.2),
        metadata: metadata(),
        leaderEpoch: draw.maybe(-1),
      })),
      records: draw.list(8, () => ({
        ...place(),
        ...failures(),
        offset: offset(),
        isParked: draw.chance(0.3),
        timeMs: draw.near(0),
      })),
      cancellations: draw.list(3, () => ({ ...place(), offset: offset() })),
      backlogs: draw.list(4, () => ({
        ...place(),
        from: offset(),
        last: offset(),
        count: draw.near(draw.integer(4)),
      })),
    }).toString('base64')
  }

  /** Some of the numeric settings, at the ends of their ranges or small. */
  #config(mode: ConsumerGroup['mode']): Partial<GroupConfig> {
    const draw = this.#draw
    const isAllowed = (name: string) =>
      mode === 'queue' || !['maxConcurrency', 'ratePerSecond'].includes(name)
    // The scenarios of queues cover concurrencyPerKey. With it, this suite needs many more seeds to find its planted bug.
    const settings = Object.entries(GROUP_SETTINGS).filter(([name]) => name !== 'concurrencyPerKey')
    const chosen = draw
      .some(settings, 0.25)
      .flatMap(([name, setting]) =>
        setting.kind === 'number' && isAllowed(name)
          ? [[name, draw.pick([setting.min, setting.min + 2, setting.min + 99, setting.max])]]
          : [],
      )
    return Object.fromEntries(chosen) as Partial<GroupConfig>
  }

  #positions(partitions: readonly GroupPartition[]) {
    return this.#draw
      .some(partitions.slice(0, 3))
      .map((each) => ({ partition: each.index, nextOffset: this.offset(each) }))
  }

  #log({ index, next, start, group }: GroupPartition): LogRange {
    const draw = this.#draw
    const from = Math.max(next, start)
    const end = Math.min(Number.MAX_SAFE_INTEGER, from + draw.integer(9))
    const all = Array.from({ length: end - from }, (_, step) => from + step)
    const sparse = draw.maybe({ from, offsets: draw.some(all, 0.6) }, 0.25)
    const hashes = (sparse?.offsets ?? all).map((offset) => (offset % 7 === 6 ? null : offset % KEY_COUNT))
    return {
      partition: index,
      start,
      end,
      sparse,
      keys: group.config.order === 'key' ? { from, hashes } : undefined,
    }
  }

  #runs(group: ConsumerGroup): RecordRun[] {
    const draw = this.#draw
    return draw.list(3, () => {
      const partition = draw.pick(group.partitions.slice(0, 3))
      const open = draw.among(partition.records?.byOffset.keys())
      return [
        partition.index,
        draw.pick([open ?? partition.next, partition.next, this.offset(partition)]),
        draw.pick([1, 1, 3]),
      ]
    })
  }

  #token() {
    const live = this.#machine
      .groups()
      .flatMap(({ id: group, deliveries }) =>
        Array.from(deliveries.values(), ({ id, runs }) => ({ group, id, runs })),
      )
    this.#tokens.push(...live)
    return this.#draw.among(this.#draw.chance(0.7) && live.length > 0 ? live : this.#tokens.slice(-12))
  }

  #failure() {
    const draw = this.#draw
    return {
      delayMs: draw.maybe(500),
      delayMsMin: draw.maybe(900),
      reason: draw.maybe('é'.repeat(150)),
      park: draw.chance(0.2),
      mayDismiss: draw.chance(0.2),
    }
  }

  #settle() {
    const draw = this.#draw
    const token = this.#token()
    if (token === undefined) return undefined
    const records = () => draw.some(recordsInRuns(token.runs).slice(0, 9), 0.25)
    return {
      group: token.group,
      delivery: token.id,
      runs: token.runs,
      ack: toRuns(records()),
      release: draw.maybe(toRuns(records())),
      nack: draw.maybe(records().map((id) => ({ ...id, ...this.#failure() }))),
      rest: draw.maybe(
        { ...this.#failure(), as: draw.pick(['done', 'failed', 'released', 'abandoned'] as const) },
        0.3,
      ),
      delayMs: draw.maybe(100),
      extend: draw.chance(0.4),
      unlessRepeated: draw.chance(0.1),
      gaps: draw.maybe(toRuns(records()), 0.1),
      lost: draw.maybe(toRuns(records()), 0.1),
    }
  }

  #stage() {
    const draw = this.#draw
    const transaction = this.transaction()
    const owned = draw.maybe(
      draw.among(this.#machine.groups().flatMap(({ partitions }) => partitions.filter(({ owner }) => owner))),
    )
    if (owned !== undefined)
      return {
        group: owned.group.id,
        transaction,
        holder: owned.fence,
        done: [[owned.index, owned.next, 1 + draw.integer(2)] as const],
      }
    const token = this.#token()
    const done = token && draw.maybe(toRuns(draw.some(recordsInRuns(token.runs).slice(0, 9), 0.7)))
    return token && { group: token.group, transaction, holder: token.id, runs: token.runs, done }
  }

  /** The log may show other offsets for the key than the group has counted. */
  #refill() {
    const draw = this.#draw
    const partitions = this.#machine.groups().flatMap((group) => group.partitions)
    const backlog = draw.among(partitions.flatMap(({ backlogs }) => [...(backlogs?.values() ?? [])]))
    if (backlog === undefined) return undefined
    const { group, partition, key, from } = backlog
    const offsets = draw.some(Array.from({ length: 6 }, (_, step) => from + step))
    return { group: group.id, partition, key, from, to: from + 6, offsets }
  }

  #commit(group: ConsumerGroup) {
    const draw = this.#draw
    const member = draw.among(group.members.values())
    const claims = <Fields>(probability: number, make: (partition: GroupPartition) => Fields) =>
      draw
        .some([...(member?.partitions ?? [])].slice(0, 3), probability)
        .map((each) => ({ partition: each.index, fence: each.fence, ...make(each) }))
    return {
      member: member?.name ?? 'm0',
      positions: claims(0.5, (each) => ({
        nextOffset: this.offset(each),
        logStart: draw.chance(0.2) ? this.offset(each) : 0,
      })),
      failed: claims(0.3, (each) => ({
        offset: this.offset(each),
        ...this.#failure(),
        isReleased: draw.chance(0.2),
      })),
      release: claims(0.2, () => ({})),
      extend: claims(0.2, () => ({})),
      silent: claims(0.2, (each) => ({ endOffset: this.offset(each), isAlone: draw.chance(0.5) })),
    }
  }
}
