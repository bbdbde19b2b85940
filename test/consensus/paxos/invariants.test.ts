import assert from 'node:assert/strict'
import { test } from 'node:test'
import { crc32 } from 'node:zlib'
import { Core } from '../../../src/consensus/paxos/core.ts'
import { FIRST_CHAIN } from '../../../src/consensus/paxos/entry.ts'
import { learnChosen, learnChunk } from '../../../src/consensus/paxos/log/learner.ts'
import type { SyncChunk } from '../../../src/consensus/paxos/messages.ts'
import { DEFAULT_TUNING } from '../../../src/consensus/paxos/options.ts'
import { Rules } from '../../../src/consensus/paxos/rules.ts'
import { initialState, type Entry } from '../../../src/consensus/paxos/state.ts'
import { slot } from '../../../src/base/ids.ts'
import { chunkFrom } from './fixtures.ts'
import { ballot, LoneReplica, logOf } from './lone-replica.ts'
import { configurationOf, replicaOf } from './virtual-cluster.ts'

const A = ballot(1, 1)
const B = ballot(2, 3)
const LOG = logOf(['a', A], ['b', A], ['c', A])

function chunkOf(entries: readonly Entry[]): SyncChunk {
  return chunkFrom(1, entries, entries.length)
}

class ForgetsTail extends Rules {
  override keptAboveLearned(): readonly Entry[] {
    return []
  }
}

/** The state of a replica that accepted all of `LOG` at ballot A. */
function coreOf(log = LOG): Core {
  const state = { ...initialState(configurationOf(3)), promised: B, acceptedBallot: A, lastSlot: slot(3) }
  const core = new Core(
    { self: replicaOf(2), tuning: DEFAULT_TUNING, checksum: crc32, bootNumber: 1 },
    { state, commit: slot(0), chainAtCommit: FIRST_CHAIN, tail: log },
    new Rules(),
  )
  core.begin({ nowMs: 1_000, random: 0 })
  return core
}

test('I5: a replica that would forget what it accepted above a chunk stops', () => {
  const state = { promised: A, acceptedBallot: A }
  const honest = new LoneReplica({ state, log: LOG })
  honest.receive(3, chunkOf(LOG.slice(0, 1)))
  assert.deepEqual([honest.paxos.commit, honest.paxos.lastSlot], [1, 3])
  const broken = new LoneReplica({ state, log: LOG, rules: new ForgetsTail() })
  assert.throws(() => broken.receive(3, chunkOf(LOG.slice(0, 1))), /I5: entries above learned/)
})

test('I5: dropping the entries above a contradicted entry is allowed', () => {
  const other = logOf(['x', B])
  const replica = new LoneReplica({ state: { promised: B, acceptedBallot: A }, log: LOG })
  replica.receive(3, chunkOf(other))
  assert.deepEqual([replica.paxos.commit, replica.paxos.lastSlot], [1, 1])
  assert.deepEqual(replica.paxos.acceptedBallot, A)
})

test('I5: a replica whose accepted ballot changes while it learns stops', () => {
  class RaisesBallot extends Rules {
    core: Core | undefined
    override keptAboveLearned(above: readonly Entry[]): readonly Entry[] {
      if (this.core !== undefined) this.core.acceptedBallot = B
      return above
    }
  }
  const rules = new RaisesBallot()
  const core = Object.assign(coreOf(), { rules })
  rules.core = core
  assert.throws(() => learnChunk(core, chunkOf(LOG.slice(0, 2))), /I5: learning does not change/)
})

test('I6: the commit index of another ballot is not applied to the local log', () => {
  const core = coreOf()
  assert.throws(() => learnChosen(core, 2, B), /I6/)
  assert.equal(core.log.commit, 0)
  assert.equal(learnChosen(core, 2, A), true)
  assert.equal(learnChosen(core, 3, 'chunk'), true)
  assert.equal(core.log.commit, 3)
})
