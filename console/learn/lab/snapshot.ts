import { formatBallot } from '../../../src/consensus/paxos/ballot.ts'
import type { Broker } from './broker.ts'
import type { Cluster } from './cluster.ts'
import { valueOf, type Request } from './producer.ts'

export interface LogCell {
  readonly value: string
  /** The leader that first proposed it. */
  readonly proposer: number
  /** This broker knows that the entry is chosen. Otherwise it has only accepted it. */
  readonly isChosen: boolean
}

export interface BrokerState {
  readonly id: number
  readonly role: 'leader' | 'candidate' | 'follower' | 'down' | 'halted'
  /** The leader that it follows, if it knows one and hears a majority. */
  readonly leader: number | undefined
  /** The promised ballot. Like `log`, it shows what is on the broker's disk. */
  readonly promised: string
  readonly log: readonly LogCell[]
  readonly isSlow: boolean
}

/** All that the page shows about the cluster at one moment. */
export interface Snapshot {
  readonly brokers: readonly BrokerState[]
  readonly requests: readonly Request[]
  readonly cuts: readonly string[]
  readonly losses: number
}

export function snapshotOf({ brokers, producer, cuts, losses }: Cluster): Snapshot {
  return { brokers: brokers.map(stateOf), requests: producer.requests, cuts: [...cuts], losses }
}

function stateOf({ id, process, hasHalted, state, log, chosen, isSlow }: Broker): BrokerState {
  const role = process?.paxos.role ?? (hasHalted ? 'halted' : 'down')
  return {
    id,
    role: role === 'retired' ? 'follower' : role,
    leader: process?.isOutnumbered ? undefined : process?.paxos.leader,
    promised: formatBallot(state.promised),
    log: log.map((entry, index) => ({
      value: valueOf(entry),
      proposer: entry.origin.broker,
      isChosen: chosen[index]?.chain === entry.chain,
    })),
    isSlow,
  }
}

export function isUp({ role }: BrokerState): boolean {
  return role !== 'down' && role !== 'halted'
}

export function upCount({ brokers }: Snapshot): number {
  return brokers.filter(isUp).length
}

export function leadersIn({ brokers }: Snapshot): BrokerState[] {
  return brokers.filter(({ role }) => role === 'leader')
}

/** For each slot from 1 on, the values that some broker knows as chosen. With correct quorums, a slot never has more than one. */
export function chosenIn({ brokers }: Snapshot): string[][] {
  const slots: string[][] = []
  for (const { log } of brokers) {
    for (const [index, { value, isChosen }] of log.entries())
      if (isChosen) slots[index] = [...new Set([...(slots[index] ?? []), value])]
  }
  return slots
}

/** The first slot with two chosen values, or 0. */
export function conflictIn(snapshot: Snapshot): number {
  return chosenIn(snapshot).findIndex((values) => values.length > 1) + 1
}

export function holdersOf({ brokers }: Snapshot, value: string): number[] {
  return brokers.filter(({ log }) => log.some((cell) => cell.value === value)).map(({ id }) => id)
}
