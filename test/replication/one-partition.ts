import { crc32 } from 'node:zlib'
import { emptyGroup } from '../../src/replication/hosting/stored-group.ts'
import { TaskRunner } from '../../src/base/time/background-task.ts'
import { SerialQueue } from '../../src/base/time/serial-queue.ts'
import { Partition } from '../../src/services/log/replica/partition.ts'
import { BatchSource } from '../../src/services/log/batches/batch-source.ts'
import { NO_BALLOT, type Ballot } from '../../src/consensus/paxos/ballot.ts'
import { chainEntry } from '../../src/consensus/paxos/entry.ts'
import type { LinkView } from '../../src/consensus/paxos/link-view.ts'
import type { Message, MessageKind } from '../../src/consensus/paxos/messages.ts'
import { ENTRY_KIND, type Entry } from '../../src/consensus/paxos/state.ts'
import { brokerId, slot } from '../../src/base/ids.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../src/base/topic-settings.ts'
import { ADMITTED } from '../support/admitted.ts'
import type { PausableKeyValue } from '../support/memory/pausable-key-value.ts'
import { turns } from '../support/virtual-clock.ts'
import { batch } from './entries.ts'
import { openHost, type Sent } from './lone-replica.ts'

/** Broker 1's replica of a partition with three voters. The test plays the other two, and can pause the disk. */
export class OnePartition {
  readonly journal: PausableKeyValue
  readonly sent: Sent[]
  readonly failures: unknown[]
  readonly partition: Partition

  static async open(): Promise<OnePartition> {
    const one = new OnePartition(await openHost({ voterCount: 3 }))
    await turns(4)
    return one
  }

  private constructor({ journal, sent, failures, replicaOptions }: Awaited<ReturnType<typeof openHost>>) {
    this.journal = journal
    this.sent = sent
    this.failures = failures
    this.partition = new Partition({
      replays: new SerialQueue(),
      rounds: new SerialQueue(),
      reservations: { reserve: async () => {}, release: async () => {} },
      tasks: new TaskRunner(
        replicaOptions.host.loop.clock,
        { set() {} },
        { error: ({ error }) => void failures.push(error) },
      ),
      target: undefined as never,
      nameOf: String,
      topicOf: () => undefined,
      ...replicaOptions,
      ...emptyGroup(replicaOptions.group, replicaOptions.recovered.state),
      config: DEFAULT_TOPIC_CONFIG,
      batches: new BatchSource({
        store: replicaOptions.host.store,
        bytesMax: 4 * 1024 * 1024,
        nowMs: () => 0,
      }),
      time: { nowMs: () => 1_700_000_000_000, settlesInMs: 0 },
      onLeaderChange: () => {},
    })
    this.partition.replica.onStoreStatus(ADMITTED.storeStatus)
  }

  /** Delivers the messages in one turn of the loop, and waits until they are processed. */
  async receive(...messages: readonly (readonly [from: number, message: Message])[]): Promise<void> {
    for (const [from, message] of messages) this.partition.replica.receive(brokerId(from), message)
    await turns(6)
  }

  /** Returns the messages of this kind that were sent since the last call. */
  take<K extends MessageKind>(kind: K): Extract<Message, { kind: K }>[] {
    const messages = this.sent.splice(0).map(({ message }) => message)
    return messages.filter((message): message is Extract<Message, { kind: K }> => message.kind === kind)
  }

  /** Makes this replica the leader. The first voter of a new group campaigns as soon as its peers are connected. */
  async lead(): Promise<Ballot> {
    this.partition.replica.links(fullyLinked())
    await turns(6)
    const { promised: ballot } = this.partition.replica.paxos
    const promise: Message = {
      kind: 'promise',
      ballot,
      accepted: NO_BALLOT,
      lastSlot: slot(0),
      commit: slot(0),
      base: slot(0),
      suffix: [],
      nonVoting: false,
      tooFar: false,
    }
    await this.receive([2, promise], [3, promise])
    await this.receive([2, accepted(ballot, 0)], [3, accepted(ballot, 0)])
    this.sent.length = 0
    return ballot
  }
}

export function accepted(ballot: Ballot, lastSlot: number): Message {
  return { kind: 'accepted', ballot, lastSlot: slot(lastSlot), commit: slot(0) }
}

/** A log of one-record batches, all proposed at `origin`. */
export function logOf(origin: Ballot, values: readonly string[]): readonly Entry[] {
  const entries: Entry[] = []
  for (const [place, value] of values.entries()) {
    const body = batch({ values: [value] })
    const facts = { slot: slot(place + 1), origin, kind: ENTRY_KIND.DATA, recordCount: 1, crc: crc32(body) }
    entries.push(chainEntry(entries.at(-1)?.chain ?? 0, facts, body, crc32))
  }
  return entries
}

function fullyLinked(): LinkView {
  const links = new Set([1, 2, 3].map(brokerId))
  const peer = { alive: true, bootId: 'boot', stalled: false, draining: false, full: false, links }
  return {
    selfStalled: false,
    selfDraining: false,
    selfFull: false,
    peers: new Map([2, 3].map((id) => [brokerId(id), peer])),
  }
}
