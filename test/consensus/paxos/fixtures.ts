import assert from 'node:assert/strict'
import type { Ballot } from '../../../src/consensus/paxos/ballot.ts'
import type { LinkView, PeerView } from '../../../src/consensus/paxos/link-view.ts'
import type { Accept, Message } from '../../../src/consensus/paxos/messages.ts'
import type { Entry } from '../../../src/consensus/paxos/state.ts'
import { brokerId, slot } from '../../../src/base/ids.ts'
import { VirtualCluster, type VirtualClusterOptions } from './virtual-cluster.ts'

/** A cluster, of three voters by default, that has elected replica 1. */
export function electedCluster(options: Partial<VirtualClusterOptions> = {}): VirtualCluster {
  const cluster = new VirtualCluster({ size: 3, ...options })
  cluster.link()
  cluster.run(100)
  assert.equal(cluster.leader?.id, 1)
  return cluster
}

/** Like `electedCluster`, with the value 'a' chosen. */
export function clusterWithValue(options: Partial<VirtualClusterOptions> = {}): VirtualCluster {
  const cluster = electedCluster(options)
  cluster.propose(1, 'a')
  cluster.run(100)
  assert.equal(cluster.leader?.id, 1)
  return cluster
}

/** A view of healthy peers that each have links to the brokers in `linked`, except for the overrides. */
export function viewOf(
  ids: readonly number[],
  linked: readonly number[],
  overrides: (id: number) => Partial<PeerView> = () => ({}),
): LinkView {
  const links = new Set(linked.map(brokerId))
  const healthy = { alive: true, stalled: false, draining: false, full: false, links }
  const peers = new Map(ids.map((id) => [brokerId(id), { ...healthy, bootId: `${id}#1`, ...overrides(id) }]))
  return { selfStalled: false, selfDraining: false, selfFull: false, peers }
}

export function acceptAfter(previous: number, ballot: Ballot, entries: readonly Entry[], commit = 0): Accept {
  return { kind: 'accept', ballot, previous: slot(previous), entries, commit: slot(commit) }
}

/** An AcceptSync with the entries of `log` above `base`. */
export function syncAfter(base: number, ballot: Ballot, log: readonly Entry[], commit: number): Message {
  const chainAtBase = log[base - 1]?.chain ?? 0
  return {
    kind: 'acceptSync',
    ballot,
    base: slot(base),
    chainAtBase,
    entries: log.slice(base),
    commit: slot(commit),
  }
}

export function chunkFrom(from: number, entries: readonly Entry[], commit: number) {
  return { kind: 'syncChunk', fromSlot: slot(from), entries, commit: slot(commit) } as const
}

export function pullFrom(from: number): Message {
  return { kind: 'syncRequest', fromSlot: slot(from), resetSlot: slot(0), part: 0 }
}

/** The voting promise of a replica whose log is chosen up to its last slot. */
export function promiseOf(ballot: Ballot, accepted: Ballot, last: number) {
  const log = { accepted, lastSlot: slot(last), commit: slot(last), base: slot(last), suffix: [] }
  return { kind: 'promise', ballot, ...log, nonVoting: false, tooFar: false } as const
}

export function kinds(messages: readonly Message[]): string[] {
  return messages.map((message) => message.kind)
}

/** Asserts that there is exactly one message, of this kind, and returns it. */
export function only<Kind extends Message['kind']>(messages: readonly Message[], kind: Kind) {
  assert.deepEqual(kinds(messages), [kind])
  return messages[0] as Extract<Message, { kind: Kind }>
}
