import { crc32 } from 'node:zlib'
import { DEFAULT_TUNING, type PaxosTuning } from '../../src/consensus/paxos/options.ts'
import type { Message } from '../../src/consensus/paxos/messages.ts'
import { ENTRY_KIND, initialState, type Entry } from '../../src/consensus/paxos/state.ts'
import { NO_STAGES } from '../../src/base/observability/stages.ts'
import { CatchUpPace } from '../../src/replication/replica/catch-up-pace.ts'
import { Snapshots } from '../../src/replication/replica/snapshots.ts'
import { Loop } from '../../src/replication/replica/loop.ts'
import { Replica } from '../../src/replication/replica/replica.ts'
import type { StateMachine } from '../../src/replication/replica/state-machine.ts'
import { MemoryIdentityFile, MemoryNotes, openMemoryStore } from '../support/memory/log-store.ts'
import { brokerId, groupId, NO_SLOT, storeId, type BrokerId, type GroupId } from '../../src/base/ids.ts'
import { ADMITTED } from '../support/admitted.ts'
import { PausableKeyValue } from '../support/memory/pausable-key-value.ts'
import { turns, VirtualClock } from '../support/virtual-clock.ts'

export interface Sent {
  readonly to: BrokerId
  readonly group: GroupId
  readonly message: Message
}

/** Remembers the bodies that were applied, and answers each with its text. */
class TextMachine implements StateMachine<string> {
  readonly applied: string[] = []
  apply(entry: Entry): string {
    const text = Buffer.from(entry.body).toString()
    if (text === 'broken') throw new Error('The machine contradicts itself.')
    this.applied.push(text)
    return text
  }
  takeRows() {
    return []
  }
  allRows() {
    return []
  }
  restore(): void {}
  checksumOf = () => 0
}

export interface LoneOptions {
  readonly isUrgent?: boolean
  readonly voterCount?: number
  readonly tuning?: Partial<PaxosTuning>
  readonly bytesMax?: number
  readonly journal?: PausableKeyValue
}

const SELF = { broker: brokerId(1), store: storeId('1'.repeat(32)) }

/** The host of broker 1, with an in-memory disk and one empty group. It collects the messages that are sent. */
export async function openHost(options: LoneOptions = {}) {
  const clock = new VirtualClock()
  const journal = options.journal ?? new PausableKeyValue()
  const failures: unknown[] = []
  const sent: Sent[] = []
  const opened: { loop?: Loop } = {}
  const store = await openMemoryStore(
    { journal, index: new PausableKeyValue(), identity: new MemoryIdentityFile(), notes: new MemoryNotes() },
    {
      brokerId: SELF.broker,
      randomStoreId: () => SELF.store,
      nowMs: () => clock.nowMs(),
      schedule: (run, delayMs) => void clock.later(run, delayMs),
      onFailure: (error) => failures.push(error),
      onIdle: () => opened.loop?.writerIdle(),
    },
  )
  await store.recover()
  const loop = new Loop(clock, () => !store.isSyncing)
  opened.loop = loop
  const host = {
    loop,
    store,
    pace: new CatchUpPace(store, loop),
    snapshots: new Snapshots(store, loop),
    checksum: (data: Uint8Array, seed: number) => crc32(data, seed),
    bootNumber: 1,
    suspectMs: 1_000,
    queued: { bytes: 0, bytesMax: options.bytesMax ?? 1e9 },
    stages: NO_STAGES,
    send: (to: BrokerId, group: GroupId, message: Message) => void sent.push({ to, group, message }),
    links: () => undefined,
    applied: () => {},
    fatal: (error: unknown) => void failures.push(error),
  }
  const voters = Array.from({ length: options.voterCount ?? 1 }, (_, place) => ({
    broker: brokerId(place + 1),
    store: storeId(String(place + 1).repeat(32)),
  }))
  const state = initialState({ number: 1, voters, learners: [], fromSlot: NO_SLOT })
  const group = groupId(1)
  store.append({ group, writes: [{ kind: 'state', state }], onDurable: () => {} })
  const recovered = { state, commit: NO_SLOT, chainAtCommit: 0, tail: [] }
  return {
    clock,
    journal,
    store,
    loop,
    host,
    sent,
    failures,
    replicaOptions: { group, self: SELF, recovered, logBytes: 0, host },
  }
}

/** Broker 1's replica of a group, with a state machine that records the applied values. */
export async function openReplica(options: LoneOptions = {}) {
  const { replicaOptions, ...opened } = await openHost(options)
  const machine = new TextMachine()
  const replica = new Replica<string>({
    ...replicaOptions,
    machine,
    isUrgent: options.isUrgent,
    tuning: { ...DEFAULT_TUNING, ...options.tuning },
    listener: { applied: () => {}, turnEnded: () => {}, roleChanged: () => {} },
  })
  replica.onStoreStatus(ADMITTED.storeStatus)
  const propose = (text: string, timeoutMs = 1_000) =>
    replica.propose({ kind: ENTRY_KIND.DATA, recordCount: 0, body: Buffer.from(text), timeoutMs })
  /** With one voter it leads after this. */
  const settle = async () => {
    replica.wake()
    await turns(8)
  }
  await settle()
  return { ...opened, replica, machine, propose, settle }
}
