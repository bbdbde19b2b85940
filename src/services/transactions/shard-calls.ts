import { jsonCodec, type Call } from '../../replication/routing/call.ts'
import type { Node } from '../../replication/node.ts'
import type { TransactionRef } from '../log/port/transaction.ts'
import type { TransactionCoordinator } from './coordinator.ts'
import type { EnlistCommand, ProducerCommand } from './machine/commands.ts'
import { isOpen, isSingle, type IdState } from './machine/id-table.ts'
import { ownerName, type Owner } from './machine/room.ts'
import type { TransactionSummary } from './port/transactions.ts'
import { TransactionShard } from './shard.ts'

const LISTED_PER_CALL = 2_000

/** A list comes in parts, so that no reply is large. The first reply says how many there are. */
interface ListPart {
  readonly part: number
  readonly parts: number | undefined
}

export type ShardCalls = ReturnType<typeof defineShardCalls>

/** The calls that run at the coordinator of a shard. Refusals are replies, because they also hold after a lost reply. */
export function defineShardCalls({ router, registry }: Node) {
  const define = <Request, Reply>(
    name: string,
    effect: 'idempotent' | 'read-only',
    run: (coordinator: TransactionCoordinator, request: Request) => Promise<Reply>,
  ): Call<Request, Reply> =>
    router.calls.define({
      name: `transactions.${name}`,
      request: jsonCodec<Request>(),
      reply: jsonCodec<Reply>(),
      effect: () => effect,
      run: (request, { group }) => run(registry.leading(group, TransactionShard).coordinator, request),
    })

  return {
    run: define('run', 'idempotent', (coordinator, command: ProducerCommand) => coordinator.run(command)),
    verify: define('verify', 'read-only', (coordinator, command: Omit<EnlistCommand, 'kind'>) =>
      coordinator.verify(command),
    ),
    holds: define('holds', 'read-only', (coordinator, transactions: readonly TransactionRef[]) =>
      coordinator.holds(transactions),
    ),
    abortAll: define('abortAll', 'idempotent', async (coordinator, owner: Owner) => {
      await coordinator.confirm()
      const own = [...coordinator.machine.unfinished.values()].filter(
        (state) => isSingle(state) && isOpen(state) && ownerName(state.owner) === ownerName(owner),
      )
      const abort = ({ id, producerId, epoch, serial }: IdState) =>
        coordinator.run({ kind: 'end', id, producerId, epoch, serial, freshId: producerId, isCommit: false })
      return (await Promise.all(own.map(abort))).length
    }),
    describe: define('describe', 'read-only', async (coordinator, id: string) => {
      await coordinator.confirm()
      const state = coordinator.machine.get(id)
      if (state === undefined) return undefined
      const { timeoutMs, serial, unfinished } = state
      return { ...summaryOf(state), timeoutMs, serial, participants: unfinished?.participants ?? [] }
    }),
    list: define('list', 'read-only', async (coordinator, request: ListPart) => {
      await coordinator.confirm()
      const { machine } = coordinator
      const parts = request.parts ?? Math.ceil(machine.idCount / LISTED_PER_CALL)
      const summaries: TransactionSummary[] = []
      for (const state of machine.states())
        if (!isSingle(state) && (state.producerId >>> 8) % parts === request.part)
          summaries.push(summaryOf(state))
      return { parts, summaries }
    }),
  }
}

function summaryOf({ id, producerId, epoch, unfinished, last }: IdState): TransactionSummary {
  const state = unfinished === undefined ? stateAfter(last?.isCommit) : stateDuring(unfinished.isCommit)
  return { id: id.slice(1), producerId, epoch, state, startedAtMs: unfinished?.startedAtMs }
}

function stateDuring(isCommit: boolean | undefined): TransactionSummary['state'] {
  if (isCommit === undefined) return 'open'
  return isCommit ? 'committing' : 'aborting'
}

function stateAfter(isCommit: boolean | undefined): TransactionSummary['state'] {
  if (isCommit === undefined) return 'empty'
  return isCommit ? 'committed' : 'aborted'
}
