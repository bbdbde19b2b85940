import { crc32 } from 'node:zlib'
import type { AppliedBatch } from '../../../../src/services/log/records/record-machine.ts'
import type { Write } from '../../../../src/consensus/paxos/effects.ts'
import type { Message } from '../../../../src/consensus/paxos/messages.ts'
import type { Checkpoint, Configuration, Entry } from '../../../../src/consensus/paxos/state.ts'
import type { RecoveredGroup } from '../../../../src/replication/storage/log-store.ts'
import type { AppliedPosition } from '../../../../src/replication/digest.ts'
import type { BrokerId, GroupId } from '../../../../src/base/ids.ts'
import type { Judge } from '../../harness/judge.ts'
import { requestOf, type Request } from '../requests.ts'
import { checkMessage } from './message-checks.ts'
import { ProtocolOracle } from './protocol-oracle.ts'
import { describeRecovery, isFound, shadowOf } from './recovered-state.ts'
import { ShadowLog } from './shadow-log.ts'

/** The result of first applying a slot. Every other replica must get the same result. */
interface Outcome {
  readonly chain: number
  readonly result: string
  readonly nextOffset: number
}

/** The client-visible history of one group, and its protocol oracle. */
class GroupOracle {
  readonly protocol: ProtocolOracle
  readonly outcomes: (Outcome | undefined)[] = [undefined]
  /** Offset of each request that was stored, by the request's id. */
  readonly stored = new Map<number, number>()
  readonly refused = new Set<number>()
  readonly lastSeq = new Map<string, number>()
  /** For each broker, the unapplied slots that recovery found damaged and that are not repaired yet. */
  readonly damaged = new Map<BrokerId, Set<number>>()
  /** The first written version of each checkpoint. */
  readonly checkpoints = new Map<string, string>()

  constructor(first: Configuration, brokers: readonly BrokerId[], judge: Judge) {
    this.protocol = new ProtocolOracle(first, brokers, judge)
  }
}

/** Checks everything that brokers write, send, apply and respond. The checks use no internal state of the core. */
export class Oracles {
  private readonly groups = new Map<GroupId, GroupOracle>()
  private readonly judge: Judge
  /** How often a replica was reset to a peer's checkpoint. */
  resetCount = 0

  constructor(groups: readonly GroupId[], first: Configuration, brokers: readonly BrokerId[], judge: Judge) {
    this.judge = judge
    for (const group of groups) this.groups.set(group, new GroupOracle(first, brokers, judge))
  }

  of(group: GroupId): GroupOracle {
    return this.groups.get(group) as GroupOracle
  }

  hasLostWrites(broker: BrokerId): boolean {
    return [...this.groups.values()].some(({ protocol }) => protocol.hasLostWrites(broker))
  }

  /** The highest slot that any replica has applied. */
  appliedThrough(group: GroupId): number {
    return this.of(group).outcomes.length - 1
  }

  wrote(broker: BrokerId, group: GroupId, writes: readonly Write[]): void {
    const oracle = this.of(group)
    oracle.protocol.wrote(broker, writes)
    for (const write of writes) {
      if (write.kind === 'rows')
        this.mustAgree(oracle, `rows ${write.slot}.${write.part}`, String(crc32(write.bytes)))
      if (write.kind !== 'state') continue
      for (const checkpoint of [write.state.logStart, ...write.state.checkpoints])
        this.mustAgree(oracle, `checkpoint ${checkpoint.slot}`, factsOf(checkpoint))
    }
  }

  /** Checkpoints and their rows depend only on the log, so all replicas must write the same ones. */
  private mustAgree(oracle: GroupOracle, what: string, value: string): void {
    const known = oracle.checkpoints.get(what) ?? value
    oracle.checkpoints.set(what, known)
    this.judge.demand(known === value, 'agreement', () => `${what} is ${value} and ${known}`)
  }

  madeDurable(broker: BrokerId, group: GroupId, writes: readonly Write[]): void {
    const { protocol, damaged } = this.of(group)
    protocol.madeDurable(broker, writes)
    const slots = damaged.get(broker)
    if (slots === undefined) return
    const { lastSlot } = protocol.durableOf(broker)
    for (const write of writes) {
      if (write.kind === 'rows') continue
      if (write.kind === 'state') {
        const end = Math.min(lastSlot, write.state.lastSlot)
        for (const slot of slots) if (slot > end || slot < write.state.logStart.slot) slots.delete(slot)
      } else {
        slots.delete(write.entry.slot)
        if (write.kind === 'entry') for (const slot of slots) if (slot > write.entry.slot) slots.delete(slot)
      }
    }
  }

  sent(broker: BrokerId, group: GroupId, message: Message): void {
    const { protocol, damaged } = this.of(group)
    checkMessage({ broker, protocol, damaged: damaged.get(broker), judge: this.judge }, message)
  }

  /** A broker may be fenced only if it really lost writes. */
  fenced(broker: BrokerId): void {
    for (const [group, { protocol }] of this.groups)
      this.judge.demand(
        protocol.hasLostWrites(broker),
        'fenced',
        () => `broker ${broker} is fenced in g${group} but has lost no writes`,
      )
  }

  /** A position in a consistency check must match the result of applying the chosen log. */
  reported(broker: BrokerId, place: AppliedPosition): void {
    const outcome = this.of(place.group).outcomes[place.slot]
    const matches =
      place.slot === 0 || (outcome?.chain === place.chain && outcome.nextOffset === place.nextOffset)
    this.judge.demand(
      matches,
      'deterministic-apply',
      () => `broker ${broker} reports a wrong position at slot ${place.slot}`,
    )
  }

  /**
   * Recovery must find the durable state plus a prefix of `pending`, the persists that were in flight at the crash
   * (docs/explanation/protocol.md#effects).
   */
  recovered(broker: BrokerId, found: RecoveredGroup, pending: readonly (readonly Write[])[]): void {
    const { judge } = this
    const { protocol, outcomes } = this.of(found.group)
    if (protocol.hasLostWrites(broker) && protocol.adoptAfterLoss(broker, shadowOf(found, protocol))) return
    const expected = protocol.durableOf(broker).copy()
    let count = 0
    while (!isFound(found, expected) && count < pending.length)
      expected.apply(pending[count++] as readonly Write[], judge, protocol.chosen)
    judge.demand(isFound(found, expected), 'recovery', () =>
      describeRecovery(broker, found, protocol.durableOf(broker), pending.length),
    )
    for (const writes of pending.slice(0, count)) protocol.madeDurable(broker, writes)
    protocol.started(broker)
    const { applied } = found
    const damaged = found.damaged.map(({ slot }) => slot as number).filter((slot) => slot > applied.slot)
    this.of(found.group).damaged.set(broker, new Set(damaged))
    const outcome = outcomes[applied.slot]
    const isKnown =
      applied.slot === 0 ||
      (outcome?.nextOffset === applied.nextOffset && outcome.chain === found.chainAtApplied)
    judge.demand(isKnown, 'recovery', () => {
      return `broker ${broker} finds slot ${applied.slot} applied with offset ${applied.nextOffset}, it is ${outcome?.nextOffset}`
    })
  }

  /** A group may be missing after recovery only if it had no durable promise or entry. */
  foundNothing(broker: BrokerId, group: GroupId): void {
    const { protocol } = this.of(group)
    if (protocol.adoptAfterLoss(broker, new ShadowLog())) return
    const durable = protocol.durableOf(broker)
    this.judge.demand(
      durable.promised.round === 0 && durable.lastSlot === 0,
      'recovery',
      () => `broker ${broker} has lost group ${group}`,
    )
    protocol.started(broker)
  }

  /** Records that a replica was deleted durably. */
  dropped(broker: BrokerId, group: GroupId): void {
    this.of(group).protocol.dropped(broker)
  }

  applied(broker: BrokerId, group: GroupId, entry: Entry, batch: AppliedBatch, nextOffset: number): void {
    const { judge } = this
    const oracle = this.of(group)
    judge.demand(
      oracle.protocol.isChosen(entry),
      'chosen',
      () => `broker ${broker} applies slot ${entry.slot}, it is not chosen`,
    )
    const result = JSON.stringify(batch)
    const known = oracle.outcomes[entry.slot]
    if (known !== undefined) {
      judge.demand(
        known.chain === entry.chain,
        'agreement',
        () => `broker ${broker} applies another value at slot ${entry.slot}`,
      )
      judge.demand(known.result === result && known.nextOffset === nextOffset, 'deterministic-apply', () => {
        return `broker ${broker} applies slot ${entry.slot} as ${result} up to ${nextOffset}, another ${known.result} up to ${known.nextOffset}`
      })
      return
    }
    judge.demand(
      oracle.outcomes.length === entry.slot,
      'deterministic-apply',
      () => `slot ${entry.slot} is applied before the slot below it`,
    )
    const before = oracle.outcomes[entry.slot - 1]?.nextOffset ?? 0
    oracle.outcomes.push({ chain: entry.chain, result, nextOffset })
    if (batch.kind === 'appended') this.appended(oracle, entry, before, batch.baseOffset, nextOffset)
    else this.addedNothing(oracle, entry, batch, before === nextOffset)
  }

  /** After a reset to a checkpoint, the offset must equal the result of applying all earlier entries. */
  resetTo({ group, slot, nextOffset: offset }: AppliedPosition): void {
    this.resetCount++
    const outcome = this.of(group).outcomes[slot]
    this.judge.demand(outcome?.nextOffset === offset, 'offsets', () => {
      return `the checkpoint after slot ${slot} has offset ${offset}, it is ${outcome?.nextOffset}`
    })
  }

  private appended(
    oracle: GroupOracle,
    entry: Entry,
    before: number,
    baseOffset: number,
    nextOffset: number,
  ): void {
    const { judge } = this
    const { slot } = entry
    const request = requestOf(entry)
    const count = request?.recordCount ?? 0
    judge.demand(count > 0, 'offsets', () => `slot ${slot} appends records that no client produced`)
    judge.demand(baseOffset === before && nextOffset === before + count, 'offsets', () => {
      return `slot ${slot} appends ${count} records at ${baseOffset} up to ${nextOffset}, the offset before is ${before}`
    })
    if (request === undefined) return
    const { id, idempotency } = request
    judge.demand(
      !oracle.stored.has(id),
      'exactly-once',
      () => `request ${id} is stored again in slot ${slot}`,
    )
    judge.demand(
      !oracle.refused.has(id),
      'refused',
      () => `request ${id} was refused and is stored in slot ${slot}`,
    )
    oracle.stored.set(id, before)
    if (idempotency?.kind !== 'producer') return
    const last = oracle.lastSeq.get(idempotency.id) ?? -1
    judge.demand(
      idempotency.seq === last + 1,
      'order',
      () => `producer ${idempotency.id} stores ${idempotency.seq} after ${last}`,
    )
    oracle.lastSeq.set(idempotency.id, last + count)
  }

  private addedNothing(oracle: GroupOracle, entry: Entry, batch: AppliedBatch, isUnmoved: boolean): void {
    this.judge.demand(isUnmoved, 'offsets', () => `slot ${entry.slot} adds no record but moves the offset`)
    const request = requestOf(entry)
    if (batch.kind !== 'duplicate' || request === undefined) return
    const first = oracle.stored.get(request.id)
    this.judge.demand(first !== undefined && (batch.baseOffset ?? first) === first, 'exactly-once', () => {
      return `request ${request.id} is called a duplicate at ${batch.baseOffset}, stored at ${first}`
    })
  }

  /** An acknowledged request must be stored at the acknowledged offset. */
  acknowledged(group: GroupId, request: Request, baseOffset: number | undefined): void {
    const stored = this.of(group).stored.get(request.id)
    this.judge.demand(stored !== undefined && (baseOffset ?? stored) === stored, 'acknowledged', () => {
      return `request ${request.id} is acknowledged at ${baseOffset}, stored at ${stored}`
    })
  }

  /** A request that was rejected and is not retried must never be stored. */
  refused(group: GroupId, request: Request): void {
    const oracle = this.of(group)
    this.judge.demand(
      !oracle.stored.has(request.id),
      'refused',
      () => `request ${request.id} is refused and stored`,
    )
    oracle.refused.add(request.id)
  }

  /** The entries on disk must equal the chosen entries byte for byte. */
  stored(
    broker: BrokerId,
    group: GroupId,
    { from, to }: { readonly from: number; readonly to: number },
    entries: readonly Entry[],
  ): void {
    const { protocol } = this.of(group)
    this.judge.demand(entries.length === to + 1 - from, 'repair', () => {
      return `broker ${broker} can read only ${entries.length} of the slots ${from} to ${to}`
    })
    for (const { slot, chain, body } of entries) {
      const chosen = protocol.chosen[slot]?.entry
      const isSame = chosen?.chain === chain && Buffer.compare(chosen.body, body) === 0
      this.judge.demand(isSame, 'repair', () => `broker ${broker} reads a different entry in slot ${slot}`)
    }
  }

  /** A linearizable read must cover every slot that was applied before it started (docs/explanation/protocol-leaders.md#reads). */
  read(appliedWhenAsked: number, slot: number): void {
    this.judge.demand(
      slot >= appliedWhenAsked,
      'read',
      () => `a read answers slot ${slot}, slot ${appliedWhenAsked} was applied before it`,
    )
  }
}

function factsOf(checkpoint: Checkpoint): string {
  const { chain, configuration, partCount, offset, lastAppendedAtMs, logBytes } = checkpoint
  // A replica that started as a learner knows the first configuration as number 0.
  return [chain, Math.max(1, configuration.number), partCount, offset, lastAppendedAtMs, logBytes].join(' ')
}
