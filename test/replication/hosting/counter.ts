// The smallest complete state machine: a replicated counter. ARCHITECTURE.md uses it as its example.
import { z } from 'zod'
import { u64 } from '../../../src/base/codec/layout.ts'
import type { TopicDirectory } from '../../../src/services/metadata/topics.ts'
import type { InternalTopic } from '../../../src/replication/hosting/group-kind.ts'
import { MachineGroup } from '../../../src/replication/hosting/machine-group.ts'
import { Cell, RowMachine } from '../../../src/replication/replica/row-machine.ts'
import { ENTRY_KIND, type Entry } from '../../../src/replication/replica/state-machine.ts'
import { jsonCodec } from '../../../src/replication/routing/call.ts'
import type { Node, RunningService } from '../../../src/replication/node.ts'
import { unknownFeature } from '../../../src/base/feature-level.ts'

const encode = (value: number) => Buffer.from(String(value))

class Counter extends RowMachine<number> {
  readonly total = new Cell(this.stored, 1, u64, 0)

  apply({ kind, body }: Entry): number {
    if (kind !== ENTRY_KIND.DATA) return this.total.value
    const amount = Number(Buffer.from(body).toString())
    if (!Number.isInteger(amount)) throw unknownFeature('a newer command of the counter')
    // The bounds of the row must hold after every command, whatever a caller sends.
    this.total.set(Math.max(0, Math.min(this.total.value + amount, Number.MAX_SAFE_INTEGER)))
    return this.total.value
  }
}

/** A class of its own, so that the registry can tell these groups from others. */
export class CounterGroup extends MachineGroup<Counter, number> {}

export const COUNTER_TOPIC: InternalTopic = {
  name: '_synod.counter',
  partitions: 1,
  // The default interval is far longer than a test.
  open: (start) => new CounterGroup(start, new Counter(), { checkpointEntries: 5 }),
}

/** Both calls work at any broker, and resolve with the total. */
export interface CounterPort {
  add(amount: number): Promise<number>
  get(): Promise<number>
}

/** Runs before the stored partitions are replayed. The function that it returns runs once the metadata does. */
export function counterService({ hosting, router, registry }: Node) {
  hosting.addKind(COUNTER_TOPIC)
  const add = router.calls.define({
    name: 'counter.add',
    request: jsonCodec(z.int()),
    effect: 'not-idempotent',
    async run(amount, { group, timeoutMs }) {
      const { result } = await registry.leading(group, CounterGroup).propose(encode(amount), timeoutMs)
      return result
    },
  })
  const get = router.calls.define<undefined, number>({
    name: 'counter.get',
    effect: 'read-only',
    async run(_request, { group }) {
      const { replica, machine } = registry.leading(group, CounterGroup)
      // Without the barrier, a deposed leader could return an old total.
      await replica.readBarrier()
      return machine.total.value
    },
  })
  return ({ directory }: { readonly directory: TopicDirectory }) => {
    const placement = async () => (await directory.internal(COUNTER_TOPIC)).partitions[0]!
    const counter: CounterPort = {
      add: async (amount) => router.atLeader(await placement(), add, amount, 5_000),
      get: async () => router.atLeader(await placement(), get, undefined, 5_000),
    }
    return { ports: { counter }, provides: {} } satisfies RunningService
  }
}
