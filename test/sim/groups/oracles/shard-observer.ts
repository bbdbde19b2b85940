import { MemberRequests } from '../../../../src/services/groups/coordinator/member-requests.ts'
import { ShardTopic } from '../../../../src/services/groups/coordinator/shard.ts'
import type { ShardCommand, MemberInstance } from '../../../../src/services/groups/machine/commands.ts'
import { decodeEntry, encodeCommands } from '../../../../src/services/groups/machine/entry-codec.ts'
import { stampEntry } from '../../../../src/replication/shards/command-entries.ts'
import { ShardMachine } from '../../../../src/services/groups/machine/shard-machine.ts'
import type { ConsumerGroup } from '../../../../src/services/groups/machine/state.ts'
import { ENTRY_KIND, type Entry } from '../../../../src/consensus/paxos/state.ts'
import type { GroupId } from '../../../../src/base/ids.ts'
import { replaced } from '../../harness/mutant.ts'
import { TRACED } from '../../harness/trace.ts'
import type { Stage } from '../clients/caller.ts'
import { shardLeaders } from '../faults.ts'
import { LEASE_MS } from '../swarm.ts'
import type { TestedGroup } from '../tested-group.ts'
import { CommandOracle } from './command-oracle.ts'

const COMPARE_EVERY_SLOTS = 8
const POLL_MS = 200
/** A coordinator must notice a pause of this length. */
const LONG_PAUSE_MS = 1_100 + POLL_MS

interface Reference {
  readonly machine: ShardMachine
  slot: number
  readonly rowsBySlot: Map<number, string>
}

/**
 * Keeps a reference machine for each shard. It applies each entry when the first replica does, one command at a time,
 * and is often restored from its own rows. Every replica must match it (G11).
 */
export class ShardObserver {
  readonly #stage: Stage
  readonly #tested: ReadonlyMap<string, TestedGroup>
  readonly #references = new Map<GroupId, Reference>()
  readonly #oracles = new Map<string, CommandOracle>()

  constructor(stage: Stage, tested: ReadonlyMap<string, TestedGroup>) {
    this.#stage = stage
    this.#tested = tested
  }

  /** The newest state of all groups. */
  groups(): ConsumerGroup[] {
    return [...this.#references.values()].flatMap(({ machine }) => machine.groups())
  }

  /** Returns a function that removes the hooks. */
  install(): () => void {
    const follow = this.#follow.bind(this)
    const renewal = this.#renewal.bind(this)
    const removals = [
      replaced(
        ShardTopic.prototype,
        'open',
        (open) =>
          function (this: ShardTopic, start) {
            const shard = open.call(this, start)
            follow(start.group, shard.machine)
            return shard
          },
      ),
      replaced(
        MemberRequests.prototype,
        'heartbeat',
        (heartbeat) =>
          async function (this: MemberRequests, request) {
            const renewals = request.members.map((beat) =>
              beat.client === 'silent' ? undefined : renewal(beat),
            )
            const reply = await heartbeat.call(this, request)
            for (const [index, state] of reply.states.entries())
              if (typeof state !== 'string') renewals[index]?.()
            return reply
          },
      ),
    ]
    this.#countPauses()
    return () => removals.forEach((remove) => remove())
  }

  /** Returns a function that records a member's new lease, counted from now. Its name starts with that of its group. */
  #renewal({ member, instance }: MemberInstance): () => void {
    const leases = [...this.#tested.values()].find(({ name }) => member.startsWith(name))?.leases
    const fromMs = leases?.nowMs
    return () => this.#guard(() => leases?.promised(`member ${instance}`, LEASE_MS, fromMs))
  }

  #countPauses(): void {
    const { context } = this.#stage
    const leaders = shardLeaders(context)
    for (const [id, { machine }] of this.#references) {
      const own = leaders.filter(({ shard }) => shard.replica.group === id)
      if (own.length === 0 || own.some(({ broker }) => (broker.machine.pausedForMs ?? 0) < LONG_PAUSE_MS))
        continue
      for (const { name, topic, leases } of this.#tested.values())
        if (machine.find(topic.id, name) !== undefined) leases.pausedMs += POLL_MS
    }
    if (!context.isHealed) context.queue.after(POLL_MS, () => this.#countPauses())
  }

  #follow(shard: GroupId, machine: ShardMachine): void {
    const reference = this.#references.get(shard) ?? {
      machine: new ShardMachine(),
      slot: 0,
      rowsBySlot: new Map<number, string>(),
    }
    this.#references.set(shard, reference)
    const apply = machine.apply.bind(machine)
    machine.apply = (entry: Entry) => {
      const result = apply(entry)
      this.#guard(() => {
        if (entry.slot > reference.slot) this.#advance(shard, reference, entry)
        const rows = reference.rowsBySlot.get(entry.slot)
        this.#stage.context.judge.demand(
          rows === undefined || rows === rowsOf(machine),
          'G11',
          () => `a replica of g${shard} has ${rowsOf(machine)} at slot ${entry.slot}, instead of ${rows}`,
        )
      })
      return result
    }
  }

  #advance(shard: GroupId, reference: Reference, { slot, kind, body }: Entry): void {
    const { machine } = reference
    reference.slot = slot
    if (kind !== ENTRY_KIND.DATA) return
    const { at, wallMs, commands } = decodeEntry(body)
    const isDue = (machine.nextDeadline ?? Infinity) <= Math.max(at, machine.now)
    for (const command of isDue ? [{ kind: 'tick' } as const, ...commands] : commands) {
      const single = encodeCommands([command])
      stampEntry(single, at, wallMs)
      const { results, changed } = machine.apply({ kind, body: single })
      this.#stage.context.trace.note(
        TRACED.APPLY,
        shard,
        slot,
        () => `shard g${shard} at ${at}: ${JSON.stringify(command)} gives ${JSON.stringify(results[0])}`,
      )
      for (const group of changed) this.#check(command, group)
    }
    if (slot % COMPARE_EVERY_SLOTS !== 0) return
    reference.rowsBySlot.set(slot, rowsOf(machine))
    machine.restore([...machine.allRows()].reverse())
  }

  #check(command: ShardCommand, group: ConsumerGroup): void {
    const tested = this.#tested.get(group.name)
    if (tested === undefined) return
    const oracle = this.#oracles.get(group.name) ?? new CommandOracle(tested, this.#stage, group)
    this.#oracles.set(group.name, oracle)
    oracle.applied(command, group)
  }

  /** The hooks run inside brokers, which must not catch a violation. */
  #guard(check: () => void): void {
    try {
      check()
    } catch (error) {
      this.#stage.context.failed(error)
    }
  }
}

function rowsOf(machine: ShardMachine): string {
  return Array.from(machine.allRows(), ({ key, value }) => `${String(key)}=${String(value)}`)
    .sort()
    .join(' ')
}
