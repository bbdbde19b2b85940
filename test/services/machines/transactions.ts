import assert from 'node:assert/strict'
import { groupId } from '../../../src/base/ids.ts'
import {
  ANY_OWNER,
  TRANSACTION_COMMANDS,
  type TransactionCommand,
} from '../../../src/services/transactions/machine/commands.ts'
import { isOpen } from '../../../src/services/transactions/machine/id-table.ts'
import {
  EPOCH_MAX,
  TransactionMachine,
  type AppliedCommands,
} from '../../../src/services/transactions/machine/transaction-machine.ts'
import { TRANSACTION_LIMITS } from '../../../src/services/transactions/port/transactions.ts'
import type { Subject } from './contract.ts'
import type { Draw } from './draw.ts'
import { shardGenerators, type CommandMakers } from './shard-entries.ts'

export const TRANSACTIONS: Subject<TransactionMachine, AppliedCommands> = {
  kinds: Object.keys(TRANSACTION_COMMANDS),
  create: () => new TransactionMachine(),
  generators: (draw, machine) => shardGenerators(draw, machine, makers(draw, machine)),
  observe: (machine, result) => [result, machine.nextTimeout, machine.nextExpiryMs],
  checkBounds(machine) {
    const unfinished = [...machine.states()].filter((state) => state.unfinished !== undefined)
    assert.equal(machine.unfinished.size, unfinished.length)
    assert.equal(machine.nextTimeout !== undefined, unfinished.some(isOpen))
    for (const state of unfinished) {
      assert.equal(machine.unfinished.get(state.serial), state)
      assert.ok(state.unfinished!.participants.length <= TRANSACTION_LIMITS.participants)
    }
    for (const { epoch, serial } of machine.states())
      assert.ok(epoch <= EPOCH_MAX + 1 && Number.isSafeInteger(serial))
  },
}

function makers(draw: Draw, machine: TransactionMachine): CommandMakers<TransactionCommand> {
  const freshId = () => 1 + draw.integer(draw.pick([5, 2 ** 52]))
  const sender = () => draw.pick(['key:a', 'key:a', 'key:b'])
  const caller = (id = sender()) => ({ account: [id, id] as const, owner: { id, group: id } })
  const participants = () =>
    Array.from(
      { length: draw.chance(0.02) ? TRANSACTION_LIMITS.participants : draw.integer(3) },
      (_, index) => groupId(1 + index + draw.integer(3)),
    )
  const producer = () => {
    const state = draw.among(machine.states())
    const { producerId = 0, epoch = 0 } = draw.maybe(state?.previous, 0.2) ?? state ?? {}
    return { id: state?.id ?? 'k0', producerId, epoch, sender: draw.maybe(sender()) }
  }
  const serial = () => draw.among(machine.states())?.serial ?? 0
  return {
    init() {
      const { id, producerId, epoch } = producer()
      return {
        ...caller(),
        id: id.startsWith('k') && draw.chance(0.5) ? id : `k${draw.integer(4)}`,
        freshId: freshId(),
        takesFrom: draw.maybe(draw.pick([sender(), ANY_OWNER])),
        timeoutMs: draw.pick([1, 5_000, TRANSACTION_LIMITS.timeoutMs]),
        expiryMs: draw.pick([1_000, 604_800_000]),
        previous: draw.maybe({ producerId, epoch }),
      }
    },
    begin: () => ({
      ...caller(),
      id: `s${draw.integer(4)}`,
      freshId: freshId(),
      participants: participants(),
      fingerprint: draw.pick([undefined, 'f', 'g']),
    }),
    enlist: () => ({
      ...producer(),
      participants: participants(),
      groups: draw.maybe([`${draw.integer(3)}/g`]),
      addsOnlyGroups: draw.maybe(true, 0.1),
    }),
    end() {
      const from = producer()
      const ending = {
        isCommit: draw.chance(0.5),
        serial: draw.maybe(machine.get(from.id)?.serial),
        receipts: draw.maybe('[]'),
      }
      return { ...from, ...ending, freshId: freshId() }
    },
    abort() {
      const state = draw.among(machine.unfinished.values())
      return { producerId: state?.unfinished?.producerId ?? 1, serial: state?.serial ?? serial() }
    },
    done: () => ({ serial: serial() }),
    tick: () => ({}),
    recover: () => ({}),
  }
}
