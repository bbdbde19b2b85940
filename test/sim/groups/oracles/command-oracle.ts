import { isDeepStrictEqual } from 'node:util'
import type { ShardCommand } from '../../../../src/services/groups/machine/commands.ts'
import type { ConsumerGroup } from '../../../../src/services/groups/machine/state.ts'
import type { Rule } from '../../harness/judge.ts'
import type { Stage } from '../clients/caller.ts'
import type { TestedGroup } from '../tested-group.ts'

function snapshot({ revision, paused, partitions, members, deliveries }: ConsumerGroup) {
  return {
    revision,
    paused,
    members: new Map([...members].map(([name, { instance }]) => [name, instance])),
    deliveries: [...deliveries.values()].map(({ id }) => id),
    partitions: partitions.map(({ index, next, start, fence, seekFence, attempts, records }) => ({
      index,
      next,
      start,
      fence,
      seekFence,
      attempts,
      records: new Map(records?.byOffset),
    })),
  }
}

type Snapshot = ReturnType<typeof snapshot>
type PartitionSnapshot = Snapshot['partitions'][number]

const openCount = ({ partitions }: Snapshot) => partitions.reduce((sum, { records }) => sum + records.size, 0)

/** A gap is a fact, whichever delivery reports it. The history shows whether it was one. */
function isInGap(command: ShardCommand, index: number, offset: number): boolean {
  const gaps = command.kind === 'settle' ? (command.gaps ?? []) : []
  return gaps.some(
    ([partition, first, count]) => partition === index && offset >= first && offset < first + count,
  )
}

/** Compares a group before and after each command. It checks the rules that clients cannot observe reliably. */
export class CommandOracle {
  readonly #tested: TestedGroup
  readonly #stage: Stage
  readonly #appliedRequests = new Set<string>()
  #state: Snapshot
  #command: ShardCommand = { kind: 'tick' }

  constructor(tested: TestedGroup, stage: Stage, group: ConsumerGroup) {
    this.#tested = tested
    this.#stage = stage
    this.#state = snapshot(group)
  }

  /** The caller reports the passing of time as a separate `tick`. */
  applied(command: ShardCommand, group: ConsumerGroup): void {
    const before = this.#state
    const after = (this.#state = snapshot(group))
    this.#command = command
    if (command.kind === 'skip')
      this.#stage.injected.add(openCount(after) < openCount(before) ? 'open record vanished' : 'gap passed')
    if (command.kind === 'settle' && command.gaps !== undefined)
      this.#stage.injected.add('leased record vanished')
    this.#checkBounds(after)
    this.#checkDeliveries(before, after)
    this.#checkMembers(before, after)
    if (after.revision !== before.revision) this.#checkChange(before)
    for (const old of before.partitions) {
      const current = after.partitions[old.index]!
      if (current.seekFence !== old.seekFence) {
        this.#checkSeek(old, current)
        continue
      }
      this.#demand(current.next >= old.next, 'G4', `moved partition ${old.index} back`)
      this.#checkStale(old, current)
      this.#checkParked(old, current)
    }
  }

  #checkBounds({ partitions, deliveries }: Snapshot): void {
    const { config, mode } = this.#tested
    const open = partitions.flatMap(({ records }) => [...records.values()])
    this.#demand(open.length <= config.maxOpen, 'G7', `left ${open.length} records open`)
    const holders =
      mode === 'queue'
        ? open.filter(({ state }) => state === 'running').map(({ delivery }) => delivery)
        : partitions.map(({ fence }) => fence)
    this.#demand(
      deliveries.every((id) => holders.includes(id)),
      'G7',
      'left a delivery that holds nothing',
    )
  }

  #checkDeliveries(before: Snapshot, after: Snapshot): void {
    const command = this.#command
    const { leases, failedDeliveries } = this.#tested
    // A late extension can revive an expired delivery, which hands out no record.
    if (before.paused && command.kind !== 'settle')
      this.#demand(after.deliveries.length <= before.deliveries.length, 'G8', 'ignored the pause')
    // A seek ends a delivery early if all its remaining records were reported as lost.
    const hasSought = before.partitions.some(
      ({ index, seekFence }) => after.partitions[index]!.seekFence !== seekFence,
    )
    if (command.kind === 'tick' && !hasSought)
      for (const id of before.deliveries.filter((old) => !after.deliveries.includes(old))) {
        this.#stage.injected.add('delivery expired')
        leases.expired(`delivery ${id}`)
      }
    if (command.kind !== 'settle') return
    if (after.deliveries.includes(command.delivery)) leases.rejoined(`delivery ${command.delivery}`)
    const isCounted =
      (command.nack?.length ?? 0) > 0 || command.rest?.as === 'failed' || command.rest?.as === 'abandoned'
    this.#demand(
      !isCounted || failedDeliveries.has(command.delivery),
      'G5',
      'counted an attempt that no worker made',
    )
  }

  #checkMembers(before: Snapshot, after: Snapshot): void {
    const command = this.#command
    if (command.kind === 'join') this.#tested.leases.rejoined(`member ${command.instance}`)
    for (const [member, instance] of before.members) {
      if (after.members.has(member)) continue
      const why =
        command.kind === 'leave' &&
        command.members.some((named) => named.instance === instance) &&
        command.why
      this.#demand(why !== false, 'G12', `removed instance ${instance} of ${member}`)
      this.#stage.injected.add(`member ${why}`)
      if (why === 'expired') this.#tested.leases.expired(`member ${instance}`)
      if (why === 'removed') this.#tested.removals.push({ member, atMs: this.#stage.context.queue.nowMs })
    }
  }

  #checkChange({ revision }: Snapshot): void {
    const command = this.#command
    if (command.kind !== 'alter') return this.#demand(false, 'G8', 'changed the revision')
    this.#demand(!this.#appliedRequests.has(command.request), 'G8', 'took effect twice')
    this.#demand((command.ifRevision ?? revision) === revision, 'G8', `overwrote revision ${revision}`)
    this.#appliedRequests.add(command.request)
  }

  /** The command that lets a waiting seek take effect can also acknowledge records, so this skips its delivery. */
  #checkSeek(old: PartitionSnapshot, current: PartitionSnapshot): void {
    const command = this.#command
    for (const [offset, { state, delivery, key, attempts }] of old.records) {
      if (command.kind === 'alter' && current.next === old.next && key !== undefined && attempts === 0)
        continue
      if (offset >= current.next || offset < current.start) continue
      if (command.kind === 'settle' && command.delivery === delivery) continue
      if (isInGap(command, old.index, offset)) continue
      if (state === 'parked' || current.next <= old.next)
        this.#demand(current.records.has(offset), 'G2', `dropped the ${state} record ${old.index}@${offset}`)
    }
    this.#checkParked(old, current)
  }

  #checkStale(old: PartitionSnapshot, current: PartitionSnapshot): void {
    const command = this.#command
    if (command.kind !== 'settle' && command.kind !== 'commit') return
    const fences =
      command.kind === 'settle'
        ? [command.delivery]
        : [command.positions, command.failed, command.release].flatMap((claims = []) =>
            claims.map(({ fence }) => fence),
          )
    if (this.#tested.mode === 'queue') {
      for (const [offset, record] of old.records)
        if (
          !fences.includes(record.delivery) &&
          !isInGap(command, old.index, offset) &&
          !isDeepStrictEqual(record, current.records.get(offset))
        )
          this.#demand(false, 'G12', `changed ${old.index}@${offset} of delivery ${record.delivery}`)
    } else if (!fences.includes(old.fence) && !isInGap(command, old.index, old.next)) {
      const isUnchanged = current.next <= Math.max(old.next, old.start) && current.attempts <= old.attempts
      this.#demand(isUnchanged, 'G12', `changed partition ${old.index}, whose fence was ${old.fence}`)
    }
  }

  /** Clients can miss a parked record, because a seek or a trim may remove it at once. So the history gets it from here. */
  #checkParked(old: PartitionSnapshot, { index: partition, records }: PartitionSnapshot): void {
    const { history, config, dismissed } = this.#tested
    for (const [offset, { state, attempts }] of records) {
      if (state !== 'parked' || old.records.get(offset)?.state === 'parked') continue
      this.#demand(
        attempts === config.maxAttempts,
        'G5',
        `parked ${partition}@${offset} after ${attempts} attempts`,
      )
      history.push({ type: 'parked', records: [{ partition, offset }] })
    }
    if (this.#command.kind === 'act')
      for (const offset of old.records.keys()) if (!records.has(offset)) dismissed.push({ partition, offset })
  }

  #demand(isKept: boolean, rule: Rule, what: string): void {
    this.#stage.context.judge.demand(
      isKept,
      rule,
      () => `in ${this.#tested.name}, ${JSON.stringify(this.#command)} ${what}`,
    )
  }
}
