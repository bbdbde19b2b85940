import assert from 'node:assert/strict'
import {
  isRefusal,
  type AlterCommand,
  type ShardCommand,
  type CreateCommand,
  type GroupCommand,
  type Lease,
  type LeaveCommand,
  type LogRange,
  type ResultOf,
  type Results,
  type SettleCommand,
} from '../../../../src/services/groups/machine/commands.ts'
import { stampEntry } from '../../../../src/replication/shards/command-entries.ts'
import { encodeCommands } from '../../../../src/services/groups/machine/entry-codec.ts'
import {
  memberPartitions,
  memberView,
  parkedRecords,
} from '../../../../src/services/groups/machine/queries.ts'
import { recordsInRuns } from '../../../../src/services/groups/machine/runs.ts'
import { ShardMachine, type AppliedEntry } from '../../../../src/services/groups/machine/shard-machine.ts'
import type { ConsumerGroup } from '../../../../src/services/groups/machine/state.ts'
import type { OwnedPartition } from '../../../../src/services/groups/machine/views.ts'
import { ENTRY_KIND, type Row } from '../../../../src/replication/replica/state-machine.ts'
import type { MemberCommit } from '../../../../src/services/groups/port/groups.ts'
import { type GroupConfig, type GroupMode } from '../../../../src/services/groups/port/settings.ts'
import type { RecordId } from '../../../../src/services/groups/port/status.ts'

export const LEASE_MS = 30_000
/** The wall time at shard time 0. */
export const EPOCH_MS = 1_700_000_000_000
export const ALL_DONE = { rest: { as: 'done' } } as const
export const ALL_FAILED = { rest: { as: 'failed', delayMs: 0 } } as const

export type Settle = Omit<SettleCommand, 'kind' | 'group' | 'delivery' | 'runs'>
type Unaddressed<C = GroupCommand> = C extends unknown ? Omit<C, 'group'> : never

export function entryOf(commands: readonly ShardCommand[], at = 0) {
  const body = encodeCommands(commands)
  stampEntry(body, at, EPOCH_MS + at)
  return { kind: ENTRY_KIND.DATA, body }
}

export function createCommand(name: string, fields: Partial<CreateCommand> = {}): CreateCommand {
  return {
    kind: 'create',
    request: `create ${name}`,
    topicId: 't',
    name,
    config: {},
    partitions: 1,
    starts: [],
    ...fields,
  }
}

export function rowTexts(rows: Iterable<Row>): string[] {
  return Array.from(rows, ({ key, value }) => `${String(key)} ${String(value)}`)
}

/** Such as '0@1 0@2'. */
export function text(records: Lease | readonly RecordId[]): string {
  const ids = 'runs' in records ? recordsInRuns(records.runs) : records
  return ids.map(({ partition, offset }) => `${partition}@${offset}`).join(' ')
}

export function accepted<Result extends ResultOf>(result: Result): Exclude<Result, { error: string }> {
  if (isRefusal(result)) assert.fail(result.detail)
  return result as Exclude<Result, { error: string }>
}

export function errorOf(result: ResultOf): string | undefined {
  return isRefusal(result) ? result.error : undefined
}

/** A machine with a clock. A second replica, which restarts whenever `restartFrom` says so, must give the same results. */
export class TestShard {
  readonly machine = new ShardMachine()
  at = 0
  last!: AppliedEntry
  readonly #replica = new ShardMachine()
  readonly #index = new Map<string, Row>()
  readonly #restartFrom: () => 'index' | 'checkpoint' | undefined

  constructor(restartFrom: () => 'index' | 'checkpoint' | undefined = () => 'index') {
    this.#restartFrom = restartFrom
  }

  send<C extends ShardCommand>(command: C): ResultOf<C['kind']> {
    const entry = entryOf([command], this.at)
    const source = this.#restartFrom()
    const checkpoint = source && this.machine.allRows()
    this.last = this.machine.apply(entry)
    // The checkpoint is read only after the machine has moved on.
    if (checkpoint !== undefined) {
      const rows = { checkpoint: [...checkpoint], index: [...this.#index.values()].reverse() }
      assert.deepEqual(rowTexts(rows.index).sort(), rowTexts(rows.checkpoint).sort())
      assert.deepEqual(rowTexts(this.#replica.allRows()).sort(), rowTexts(rows.checkpoint).sort())
      this.#replica.restore(rows[source!])
    }
    assert.equal(JSON.stringify(this.#replica.apply(entry).results), JSON.stringify(this.last.results))
    assert.equal(this.#replica.nextDeadline, this.machine.nextDeadline)
    for (const row of this.#replica.takeRows()) {
      if (row.value === undefined) this.#index.delete(String(row.key))
      else this.#index.set(String(row.key), row)
    }
    return this.last.results[0] as ResultOf<C['kind']>
  }

  advance(ms: number): void {
    this.at += ms
    this.send({ kind: 'tick' })
  }
}

/** One group and the logs of its topic. A member's instance is its name, unless another one is given. */
export class TestGroup {
  readonly shard: TestShard
  readonly state: ConsumerGroup
  readonly logs: { -readonly [Field in keyof LogRange]: LogRange[Field] }[]
  #requests = 0

  /** `ends` has the number of records of each partition. */
  constructor(
    mode: GroupMode,
    ends: readonly number[],
    { hasPriorities, ...config }: Partial<GroupConfig & Pick<CreateCommand, 'hasPriorities'>> = {},
    shard = new TestShard(),
  ) {
    const name = `g${shard.machine.groups().length}`
    accepted(shard.send(createCommand(name, { mode, config, hasPriorities, partitions: ends.length })))
    this.shard = shard
    this.state = shard.machine.find('t', name)!
    this.logs = ends.map((end, partition) => ({ partition, start: 0, end }))
  }

  get availability() {
    return this.shard.machine.availability(this.state, this.logs, this.shard.at)
  }

  get parked() {
    return parkedRecords(this.state, Infinity)
  }

  /** The partitions of each member. */
  get owners(): Record<string, readonly number[]> {
    return Object.fromEntries(
      memberPartitions(this.state).map(({ member, partitions }) => [member, partitions]),
    )
  }

  newRequest(): string {
    return `r${++this.#requests}`
  }

  send<C extends Unaddressed>(command: C): ResultOf<C['kind']> {
    return this.shard.send({ ...command, group: this.state.id } as ShardCommand) as ResultOf<C['kind']>
  }

  tryLease(limit = 10, request = this.newRequest()): Results['lease'] {
    return accepted(this.send({ kind: 'lease', request, limit, logs: this.logs }))
  }

  lease(limit?: number, request?: string): Lease {
    const result = this.tryLease(limit, request)
    return 'why' in result ? assert.fail(result.why) : result
  }

  settle({ delivery, runs }: Pick<Lease, 'delivery' | 'runs'>, how: Settle): Results['settle'] {
    return accepted(this.send({ kind: 'settle', delivery, runs, ...how }))
  }

  alter(change: Partial<AlterCommand>): Results['alter'] {
    return accepted(this.send({ request: this.newRequest(), ...change, kind: 'alter' }))
  }

  seek(partition: number, nextOffset: number): Results['alter'] {
    return this.alter({ seek: [{ partition, nextOffset }] })
  }

  trim(partition: number, start: number): void {
    this.logs[partition]!.start = start
    this.send({ kind: 'trim', logs: [{ partition, start }] })
  }

  join(member: string, instance = member): readonly OwnedPartition[] {
    accepted(this.send({ kind: 'join', member, instance }))
    return this.owned(member, instance)
  }

  leave(member: string, why: LeaveCommand['why'] = 'left', instance = member): void {
    accepted(this.send({ kind: 'leave', members: [{ member, instance }], why }))
  }

  owned(member: string, instance = member): readonly OwnedPartition[] {
    const view = memberView(this.state, { member, instance }, this.shard.at)
    return typeof view === 'string' ? assert.fail(view) : view.partitions
  }

  /** Returns the fenced partitions. */
  commit(member: string, commit: MemberCommit): readonly number[] {
    return accepted(this.send({ kind: 'commit', member, ...commit })).fenced
  }
}
