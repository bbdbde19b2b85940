import { CLUSTER_OWNER } from '../../support/operator.ts'
import { ownerKey } from '../../../src/services/access/owner.ts'
import assert from 'node:assert/strict'
import { IncompatibleVersionError } from '../../../src/base/feature-level.ts'
import { groupId } from '../../../src/base/ids.ts'
import { ENTRY_KIND } from '../../../src/replication/replica/state-machine.ts'
import { stampEntry, writeCommands } from '../../../src/replication/shards/command-entries.ts'
import type {
  ProducerGrant,
  TransactionCommand,
  Verdict,
} from '../../../src/services/transactions/machine/commands.ts'
import { OPEN_TRANSACTIONS_MAX } from '../../../src/services/log/port/participation.ts'
import type { Account } from '../../../src/services/transactions/machine/quota.ts'
import {
  EPOCH_MAX,
  TransactionMachine,
} from '../../../src/services/transactions/machine/transaction-machine.ts'
import {
  TRANSACTION_LIMITS,
  type ProducerEpoch,
  TRANSACTION_SHARDS,
} from '../../../src/services/transactions/port/transactions.ts'
import { test } from '../../support/runner/tiers.ts'

const ACCOUNT: Account = ['key', 'ada']
const [owner, sender] = [CLUSTER_OWNER, ownerKey(CLUSTER_OWNER)]
const participants = [groupId(5)]
const MINUTE = 60_000
const TIMES = { timeoutMs: 1_000, expiryMs: 7 * 24 * 60 * MINUTE }

class TestShard {
  machine = new TransactionMachine()
  nowMs = 0
  #freshId = 0

  apply(...commands: readonly TransactionCommand[]): Verdict {
    const body = writeCommands(commands)
    stampEntry(body, this.nowMs, 1_700_000_000_000 + this.nowMs)
    return this.machine.apply({ kind: ENTRY_KIND.DATA, body }).results.at(-1)!
  }

  fresh(id: string) {
    return { id, freshId: ++this.#freshId }
  }

  init(id = 'ka', previous?: ProducerEpoch, account = ACCOUNT): Verdict {
    return this.apply({ kind: 'init', ...this.fresh(id), account, owner, ...TIMES, previous })
  }

  enlist({ producerId, epoch }: ProducerEpoch, wanted = participants, id = 'ka'): Verdict {
    return this.apply({ kind: 'enlist', id, producerId, epoch, sender, participants: wanted })
  }

  /** Under protocol 2. */
  end({ producerId, epoch }: ProducerEpoch, isCommit: boolean): Verdict {
    return this.apply({ kind: 'end', ...this.fresh('ka'), producerId, epoch, sender, isCommit })
  }

  pass(ms: number): void {
    this.nowMs += ms
    this.apply({ kind: 'tick' })
  }

  finishAll(): void {
    this.apply(...Array.from(this.machine.unfinished.keys(), (serial) => ({ kind: 'done', serial }) as const))
  }

  /** Replaces the machine with one that is restored from its rows. */
  restore(edit = (row: string) => row): void {
    const rows = Array.from(this.machine.allRows(), ({ key, value }) => ({
      key,
      value: Buffer.from(edit(Buffer.from(value!).toString('latin1')), 'latin1'),
    }))
    this.machine = new TransactionMachine()
    this.machine.restore(rows)
  }
}

function accepted(verdict: Verdict): ProducerGrant {
  assert.equal(typeof verdict, 'object', JSON.stringify(verdict))
  return verdict as ProducerGrant
}

function atLastEpoch() {
  const shard = new TestShard()
  const { producerId } = accepted(shard.init())
  shard.restore((row) => row.replace('"epoch":0', `"epoch":${EPOCH_MAX}`))
  const last = accepted(shard.enlist({ producerId, epoch: EPOCH_MAX }))
  return { shard, last }
}

test('a commit at the last epoch draws a new producer id, marks the old one, and can be repeated', () => {
  const { shard, last } = atLastEpoch()
  const next = accepted(shard.end(last, true))
  assert.deepEqual([next.epoch, next.producerId === last.producerId], [0, false])
  assert.ok(shard.machine.holds(last))
  assert.equal(shard.enlist(next), 'busy')
  shard.finishAll()
  shard.restore()
  assert.deepEqual(shard.end(last, true), next)
  assert.equal(shard.end(last, false), 'not-open')
  assert.equal(shard.enlist(last), 'fenced')
  assert.equal(accepted(shard.enlist(next)).serial, last.serial + 1)
})

test('after a timeout at the last epoch, no epoch of that producer id works, and its producer gets a new one', () => {
  const { shard, last } = atLastEpoch()
  shard.pass(1_000)
  shard.finishAll()
  assert.equal(shard.enlist({ ...last, epoch: EPOCH_MAX + 1 }), 'fenced')
  assert.equal(accepted(shard.init('ka', last)).epoch, 0)
})

test('a repeated init fences no producer, whether the router or the producer repeats it', () => {
  const shard = new TestShard()
  const command = { kind: 'init', ...shard.fresh('ka'), account: ACCOUNT, owner, ...TIMES } as const
  const first = accepted(shard.apply(command))
  assert.deepEqual(shard.apply(command), first)
  const second = accepted(shard.init('ka', first))
  const open = accepted(shard.enlist(second))
  assert.deepEqual(shard.init('ka', first), open)
  assert.equal(accepted(shard.end(open, true)).epoch, 2)
})

test('an id is forgotten after 7 idle days, and the receipts of a key after 10 minutes', () => {
  const shard = new TestShard()
  const producer = accepted(shard.init())
  const begin = (fingerprint: string) =>
    shard.apply({ kind: 'begin', ...shard.fresh('sa'), account: ACCOUNT, participants, fingerprint })
  shard.apply({ kind: 'end', ...shard.fresh('sa'), ...accepted(begin('one')), isCommit: true, receipts: '7' })
  shard.finishAll()
  shard.restore()
  shard.pass(10 * MINUTE - 1)
  assert.equal(accepted(begin('one')).receipts, '7')
  assert.equal(begin('other'), 'key-reused')
  shard.pass(1)
  assert.equal(shard.machine.idCount, 1)
  shard.pass(TIMES.expiryMs - 10 * MINUTE)
  assert.equal(shard.enlist(producer), 'unknown-producer')
})

test('a transaction without a key leaves no row', () => {
  const shard = new TestShard()
  const begun = accepted(shard.apply({ kind: 'begin', ...shard.fresh('sa'), account: ACCOUNT, participants }))
  shard.apply({ kind: 'end', ...shard.fresh('sa'), ...begun, isCommit: true })
  shard.finishAll()
  assert.equal(shard.machine.idCount, 0)
})

test('a caller that fills its room leaves some for the others, and then loses only its own idle ids @long', () => {
  const shard = new TestShard()
  const longId = (number: number) => `k${number}`.padEnd(TRANSACTION_LIMITS.idBytes)
  const neighbour = accepted(shard.init('ka', undefined, ['key', 'bob']))
  shard.pass(1)
  let count = 0
  while (shard.init(longId(count)) !== 'no-room') count++
  assert.ok(count > 10_000 && count < 11_000, String(count))
  accepted(shard.init(longId(-1), undefined, ['key', 'bob']))
  accepted(shard.init(longId(-2), undefined, ['other key', '']))
  shard.restore()
  assert.equal(shard.init(longId(count)), 'no-room')
  shard.pass(10 * MINUTE)
  accepted(shard.init(longId(count)))
  assert.equal(shard.machine.get(longId(0)), undefined)
  assert.ok(shard.machine.idCount > count - 5)
  accepted(shard.enlist(neighbour))
})

test('all callers together cannot open as many transactions as a participant accepts', () => {
  const shard = new TestShard()
  const openAll = (account: Account) => {
    const before = shard.machine.unfinished.size
    while (
      shard.apply({ kind: 'begin', ...shard.fresh(`s${shard.machine.idCount}`), account, participants }) !==
      'no-room'
    );
    return shard.machine.unfinished.size - before
  }
  const [first, second] = ['a', 'b', 'c', 'd', 'e', 'f', 'g'].map((key) => openAll([key, '']))
  assert.ok(first! > 500 && second! > 100, `${first} and ${second}`)
  assert.ok(shard.machine.unfinished.size * TRANSACTION_SHARDS < OPEN_TRANSACTIONS_MAX)
})

test('a transaction has at most 5,000 participants', () => {
  const shard = new TestShard()
  const producer = accepted(shard.init())
  const many = Array.from({ length: TRANSACTION_LIMITS.participants }, (_, index) => groupId(index + 1))
  accepted(shard.enlist(producer, [...many, ...many]))
  assert.equal(shard.enlist(producer, [groupId(9_000)]), 'too-many-participants')
})

test('after an unsafe recovery, serials exceed all that the lost entries can have given out', () => {
  const shard = new TestShard()
  const producer = accepted(shard.init())
  shard.apply({ kind: 'recover' })
  assert.ok(accepted(shard.enlist(producer)).serial > 2 ** 50)
})

test('a command of a newer version stops the broker', () => {
  assert.throws(() => new TestShard().apply({ kind: 'prepare' } as never), IncompatibleVersionError)
})
