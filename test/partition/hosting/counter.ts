// The smallest complete state machine: a replicated counter. CONTRIBUTING.md uses it as its example.
import { z } from 'zod'
import type { TopicDirectory } from '../../../src/controller/topics.ts'
import type { InternalTopic } from '../../../src/partition/hosting/group-kind.ts'
import { MachineGroup } from '../../../src/partition/hosting/machine-group.ts'
import type { Registry } from '../../../src/partition/hosting/registry.ts'
import {
  ENTRY_KIND,
  type Entry,
  type Row,
  type StateMachine,
} from '../../../src/partition/replica/state-machine.ts'
import { json } from '../../../src/partition/routing/call.ts'
import type { Router } from '../../../src/partition/routing/router.ts'

const encode = (value: number) => Buffer.from(String(value))
const decode = (bytes: Uint8Array | undefined) => Number(Buffer.from(bytes ?? []).toString())

class Counter implements StateMachine<number> {
  total = 0

  apply({ kind, body }: Entry): number {
    if (kind === ENTRY_KIND.DATA) this.total += decode(body)
    return this.total
  }

  takeRows(): Row[] {
    return this.allRows()
  }

  allRows(): Row[] {
    return [{ key: Buffer.from('total'), value: encode(this.total) }]
  }

  restore(rows: readonly Row[]): void {
    this.total = decode(rows[0]?.value)
  }
}

export class CounterGroup extends MachineGroup<Counter, number> {}

export const COUNTER_TOPIC: InternalTopic = {
  name: '_synod.counter',
  level: 2,
  partitions: 1,
  // The default interval is far longer than a test.
  open: (start) => new CounterGroup(start, new Counter(), { checkpointEntries: 5 }),
}

export function counterService(
  { router, registry }: { router: Router; registry: Registry },
  directory: TopicDirectory,
) {
  const add = router.calls.define({
    name: 'counter.add',
    request: json(z.int()),
    reply: json<number>(),
    effect: () => 'not-idempotent',
    async run(amount, { group, timeoutMs }) {
      const { result } = await registry.leading(group, CounterGroup).propose(encode(amount), timeoutMs)
      return result
    },
  })
  return {
    /** Works at any broker, and resolves with the new total. */
    async add(amount: number): Promise<number> {
      const { partitions } = await directory.internal(COUNTER_TOPIC)
      return router.atLeader(partitions[0]!, add, amount, 5_000)
    },
  }
}
