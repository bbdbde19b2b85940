import { ENTRY_KIND } from '../../../../src/consensus/paxos/state.ts'
import { encodeTrim } from '../../../../src/consensus/paxos/trim/trim-body.ts'
import { clog, crash, partition, pause, stall, type Fault, type FaultTools } from '../../harness/faults.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import type { RecordReplica } from '../broker/observed-replica.ts'
import type { CoreContext } from '../context.ts'
import { scrub } from './corruption.ts'

type Tools = FaultTools<CoreContext, SimulatedBroker>

export const FAULTS: readonly Fault<CoreContext, SimulatedBroker>[] = [
  { name: 'crash', everyMs: (swarm) => swarm.crashEveryMs, inject: crash },
  { name: 'partition', everyMs: (swarm) => swarm.partitionEveryMs, inject: partition },
  { name: 'pause', everyMs: (swarm) => swarm.pauseEveryMs, inject: pause },
  { name: 'clog', everyMs: (swarm) => swarm.clogEveryMs, inject: clog },
  {
    name: 'stall',
    everyMs: (swarm) => swarm.stallEveryMs,
    inject: (tools) => stall(tools, 1.5 * tools.context.swarm.stalledMs),
  },
  { name: 'resign', everyMs: (swarm) => swarm.resignEveryMs, inject: resign },
  { name: 'transfer', everyMs: (swarm) => swarm.transferEveryMs, inject: transfer },
  { name: 'trim', everyMs: (swarm) => swarm.trimEveryMs, inject: trim },
  { name: 'wrongView', everyMs: (swarm) => swarm.wrongViewEveryMs, inject: wrongView },
  { name: 'corrupt', everyMs: (swarm) => swarm.bitFlipEveryMs, inject: flipBit },
  { name: 'scrub', everyMs: (swarm) => swarm.scrubEveryMs, inject: scrubDisk },
]

function resign(tools: Tools): void {
  atLeaders(tools, (replica) => replica.resign())
}

function transfer(tools: Tools): void {
  const to = tools.any().id
  atLeaders(tools, (replica) => replica.transfer(to))
}

/** Proposes a mark that may trim up to an earlier one. Unlike a real leader, it ignores what followers still need. */
function trim(tools: Tools): void {
  const index = tools.random.integer(4)
  const timeoutMs = tools.context.swarm.proposeTimeoutMs
  atLeaders(tools, (replica) => {
    const body = encodeTrim({ upTo: (replica.paxos.checkpoints[index]?.slot ?? 1) - 1, beforeOffset: 0 })
    return replica.propose({ kind: ENTRY_KIND.TRIM, recordCount: 0, body, timeoutMs })
  })
}

/** For a while, one broker's replicas see a live peer as dead, or a dead peer as alive. */
function wrongView({ random, ids, any }: Tools): void {
  const peer = random.pick(ids)
  const durationMs = random.exponential(300)
  any().run(({ heartbeats, registry, clock }) => {
    const { view } = heartbeats
    if (view === undefined) return
    const known = view.peers.get(peer)
    const healthy = { alive: true, bootId: known?.bootId ?? '', stalled: false, draining: false, full: false }
    const wrong = known?.alive === true ? { ...known, alive: false } : { ...healthy, links: new Set(ids) }
    registry.linksChanged({ ...view, peers: new Map([...view.peers, [peer, wrong]]) }, 'self')
    clock.later(() => registry.linksChanged(heartbeats.view!, 'self'), durationMs)
  })
}

function flipBit({ context, random, note }: Tools): void {
  if (context.faultyDisks.corrupted.size === 0) return
  const id = random.pick([...context.faultyDisks.corrupted])
  note(`a bit flips on the disk of broker ${id}`)
  context.brokers.get(id)?.disk.flipBit()
}

function scrubDisk({ context, random }: Tools): void {
  if (context.faultyDisks.corrupted.size > 0)
    void scrub(context, random.pick([...context.faultyDisks.corrupted]))
}

/** Calls every replica of a random group that considers itself the leader. */
function atLeaders({ context, random }: Tools, call: (replica: RecordReplica) => unknown): void {
  const group = random.pick(context.groups)
  for (const broker of context.brokers.values()) if (broker.replica(group)?.isLeader) broker.call(group, call)
}
