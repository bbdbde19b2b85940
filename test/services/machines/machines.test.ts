import assert from 'node:assert/strict'
import type { StateMachine } from '../../../src/replication/replica/state-machine.ts'
import { KeyBacklogs } from '../../../src/services/groups/machine/key-backlogs.ts'
import { OpenRecords } from '../../../src/services/groups/machine/open-records.ts'
import { TIMESTAMP_BLOCK_BYTES } from '../../../src/services/log/records/timestamp-index.ts'
import { runContract, type Subject } from './contract.ts'
import { Draw } from './draw.ts'
import { GROUPS } from './groups.ts'
import { METADATA } from './metadata.ts'
import { RECORDS } from './records.ts'
import { TRANSACTIONS } from './transactions.ts'
import { test } from '../../support/runner/tiers.ts'

const FIRST_SEED = Number(process.env['FIRST_SEED'] ?? 1)
const ENTRY_COUNT = 150

function testMachine<Machine extends StateMachine<Result>, Result>(
  name: string,
  subject: Subject<Machine, Result>,
  seedCount: number,
): void {
  test(`the suite has every kind of command of ${name}`, () => {
    const kinds = Object.keys(subject.generators(new Draw(1), subject.create()))
    assert.deepEqual(kinds.sort(), subject.kinds.toSorted())
  })

  test(`no mixture of commands breaks the machine of ${name} @long`, () => {
    for (let count = 0; count < Number(process.env['SEEDS'] ?? seedCount); count++)
      runContract(subject, FIRST_SEED + count, ENTRY_COUNT)
  })
}

testMachine('records', RECORDS, 20)
testMachine('groups', GROUPS, 20)
testMachine('transactions', TRANSACTIONS, 10)
testMachine('the metadata', METADATA, 4)

/** Why the first run that fails does so. */
function firstFailure<Machine extends StateMachine<Result>, Result>(
  subject: Subject<Machine, Result>,
): string {
  for (let seed = 1; seed <= 500; seed++) {
    try {
      runContract(subject, seed, ENTRY_COUNT)
    } catch (error) {
      return `${seed}: ${String((error as Error).cause)}`
    }
  }
  return 'No run fails.'
}

test('the suite finds a size that overflows after a restore to a high offset @long', (t) => {
  const { max } = TIMESTAMP_BLOCK_BYTES
  t.after(() => (TIMESTAMP_BLOCK_BYTES.max = max))
  TIMESTAMP_BLOCK_BYTES.max = Infinity
  assert.match(firstFailure(RECORDS), /A u64 must be/)
})

test('the suite finds a refill that overwrites a record from restored progress @long', (t) => {
  const { refill } = KeyBacklogs.prototype
  t.mock.method(
    KeyBacklogs.prototype,
    'refill',
    function (this: KeyBacklogs, ...given: Parameters<typeof refill>) {
      const blind = t.mock.method(OpenRecords.prototype, 'get', () => undefined)
      refill.apply(this, given)
      blind.mock.restore()
    },
  )
  assert.match(firstFailure(GROUPS), /free key is ready|one running record/)
})
