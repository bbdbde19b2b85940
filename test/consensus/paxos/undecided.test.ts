import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Message } from '../../../src/consensus/paxos/messages.ts'
import { DEFAULT_TUNING } from '../../../src/consensus/paxos/options.ts'
import { FRAME_BYTES_MAX } from '../../../src/replication/transport/limits.ts'
import { VirtualCluster } from './virtual-cluster.ts'

const RECORD_BYTES = 1_000
const UNCOMMITTED_BYTES_MAX = 4_096
const TAIL_BYTES_MAX = 2_048
/** A generous allowance for the entry headers in one frame. */
const HEADS_BYTES_MAX = 1024 * 1024

function bytesOf(message: Message): number {
  const entries =
    message.kind === 'promise' ? message.suffix : message.kind === 'acceptSync' ? message.entries : []
  return entries.reduce((sum, { body }) => sum + body.length, 0)
}

/** Runs until a replica leads, without delivering its log to any follower. */
function electUnheard(cluster: VirtualCluster): number {
  for (let passedMs = 0; passedMs < 10_000 && cluster.leader === undefined; passedMs += 5) {
    cluster.pass(5)
    for (const { id } of cluster.replicas) cluster.makeDurable(id)
    for (const letter of cluster.wire.slice()) cluster.deliver(letter)
  }
  const leader = cluster.leader?.id
  assert.ok(leader !== undefined)
  while (cluster.makeDurable(leader));
  cluster.wire = []
  return leader
}

/**
 * All brokers lose power, and their indexes forget what was applied. The first new leader stores its ballot and fails
 * before any follower adopts it. Two disks now have different ballots, so the undecided part of the log must be sent.
 * If that were the whole log, it would not fit in a frame, and the group would be stuck forever.
 */
test('the undecided tail after a restart stays within the limit of a leader, however long the log is', () => {
  let longest = 0
  const cluster = new VirtualCluster({
    size: 3,
    tuning: {
      uncommittedBytesMax: UNCOMMITTED_BYTES_MAX,
      tailBytesMax: TAIL_BYTES_MAX,
      windowBytesMax: TAIL_BYTES_MAX,
    },
    onEffect: (_, effect) => {
      if (effect.kind === 'send') longest = Math.max(longest, bytesOf(effect.message))
    },
  })
  cluster.crash(3)
  cluster.link()
  cluster.run(3_000)
  const writer = cluster.leader?.id ?? 0
  for (let count = 0; count < 40; count++) {
    cluster.propose(writer, 'x'.repeat(RECORD_BYTES))
    cluster.run(5)
  }
  const chosen = cluster.paxos(writer).commit
  assert.ok(chosen >= 40)

  for (const id of [1, 2]) cluster.crash(id)
  for (const id of [1, 2]) cluster.start(id)
  cluster.link()
  const unheard = electUnheard(cluster)
  cluster.crash(unheard)
  cluster.start(unheard)
  const [first, second] = [1, 2].map((id) => cluster.replica(id).state.acceptedBallot)
  assert.notDeepEqual(first, second)
  cluster.link()
  cluster.run(10_000)
  assert.ok((cluster.leader?.paxos?.commit ?? 0) >= chosen)
  assert.ok(longest <= UNCOMMITTED_BYTES_MAX + TAIL_BYTES_MAX, `${longest} bytes of records in one message`)
})

test('a frame fits the largest undecided tail plus the chosen entries in memory', () => {
  const { uncommittedBytesMax, tailBytesMax, windowBytesMax } = DEFAULT_TUNING
  const keptBytesMax = Math.max(tailBytesMax, windowBytesMax)
  assert.ok(uncommittedBytesMax + keptBytesMax + HEADS_BYTES_MAX <= FRAME_BYTES_MAX)
})
