import { setImmediate as nextTurn } from 'node:timers/promises'
import type { AnyReplica } from '../../../../src/replication/hosting/group-kind.ts'
import { RecordMachine } from '../../../../src/services/log/records/record-machine.ts'
import type { Checkpoint } from '../../../../src/consensus/paxos/state.ts'
import { decodeRows } from '../../../../src/replication/storage/index/checkpoint-rows.ts'
import type { Row } from '../../../../src/replication/storage/log-store.ts'
import { slot as toSlot, type GroupId, type Slot } from '../../../../src/base/ids.ts'
import type { ReadResult } from '../../../../src/services/log/port/log.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../../src/base/topic-settings.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import type { BrokerProcess, SimulatedBroker } from '../broker/broker.ts'
import { rejectionOf } from '../broker/connection.ts'
import { ALL_NAMES, type Clients } from '../clients/clients.ts'
import { sleep, type BrokersContext } from '../context.ts'
import { seenRecords } from './histories.ts'
import { replicasOf, sharedTopicsOf, whyNotConverged } from './settled.ts'

/** More than a run writes. */
const ALL = 1_000_000_000
const LOCATIONS_MAX = 1_000_000

/** Compares the entries, offsets and state machine rows of all replicas of each group. */
export async function compareReplicas(context: BrokersContext, indexedWithinMs: number): Promise<void> {
  for (;;) {
    const commits = commitsOf(context)
    let difference = await findDifference(context)
    // The index may still lack an entry that a broker has written by itself, such as an event of the audit log.
    if (difference !== undefined)
      difference = await sleep(context, indexedWithinMs).then(() => findDifference(context))
    // Retention may trim during the comparison, so the result counts only if nothing was committed meanwhile.
    if (whyNotConverged(context) === undefined && commits === commitsOf(context)) {
      context.judge.demand(difference === undefined, 'replicas', () => difference ?? '')
      return
    }
    // Let the simulation advance.
    await nextTurn()
  }
}

interface Copied {
  readonly broker: SimulatedBroker
  readonly paxos: AnyReplica['paxos']
  readonly machine: AnyReplica['machine']
}

function copiesOf(context: BrokersContext): ReadonlyMap<GroupId, readonly Copied[]> {
  const copies = new Map<GroupId, Copied[]>()
  for (const broker of context.brokers.values())
    for (const { group, paxos, machine } of replicasOf(broker.process as BrokerProcess))
      copies.set(group, [...(copies.get(group) ?? []), { broker, paxos, machine }])
  return copies
}

function commitsOf(context: BrokersContext): string {
  const commits = [...copiesOf(context)].map(([group, copies]) => [
    group,
    copies.map(({ paxos }) => paxos.commit),
  ])
  return JSON.stringify(commits)
}

async function findDifference(context: BrokersContext): Promise<string | undefined> {
  for (const [group, copies] of copiesOf(context)) {
    const newest = copies
      .map(({ paxos }) => paxos.logStart)
      .reduce((one, other) => (other.slot > one.slot ? other : one))
    let first: { readonly id: number; readonly facts: Facts } | undefined
    for (const { broker, paxos, machine } of copies) {
      const { id } = broker
      // Clients must see the same first offset on every replica, even if one keeps its log longer.
      if (
        machine instanceof RecordMachine &&
        !machine.rounds.hasBegun &&
        machine.shownFrom < paxos.logStart.offset
      )
        return `group ${group} of broker ${id} has trimmed up to ${paxos.logStart.offset}, and its log hides only what is below ${machine.shownFrom}`
      const facts = await factsOf(broker.process as BrokerProcess, group, {
        commit: paxos.commit,
        from: newest,
      })
      if (machine instanceof RecordMachine) {
        const rows = await replayedRows(broker.process as BrokerProcess, group, paxos)
        if (rows !== facts.rows)
          return `the log start of group ${group} at broker ${id} leads to the rows ${rows}, but it has ${facts.rows}`
      }
      // A replica keeps its log longer if it lacks the trim's checkpoint, because it crashed or joined late.
      const start = startOf(paxos.logStart.slot < newest.slot ? newest : paxos.logStart)
      const all = { ...facts, start }
      first ??= { id, facts: all }
      for (const part of PARTS)
        if (first.facts[part] !== all[part])
          return `the ${part} of group ${group} differ: broker ${first.id} has ${first.facts[part]}, broker ${id} has ${all[part]}`
    }
  }
  return undefined
}

const PARTS = ['start', 'entries', 'locations', 'rows'] as const
type Facts = Readonly<Record<(typeof PARTS)[number], string>>

/** Reads a replica's state, starting at a checkpoint that all replicas of the group still cover. */
async function factsOf(
  { store }: BrokerProcess,
  group: GroupId,
  { commit, from }: { readonly commit: Slot; readonly from: Checkpoint },
): Promise<Omit<Facts, 'start'>> {
  const entries = from.slot > commit ? [] : await store.readEntries(group, from.slot, commit, ALL)
  const locations = await store.readLocations(group, from.offset, LOCATIONS_MAX)
  const rows = await store.recoverRows(group)
  return {
    entries: entries
      .map((entry) => ({ ...entry, body: hex(entry.body) }))
      .map((entry) => JSON.stringify(entry))
      .join(' '),
    locations: JSON.stringify(locations),
    rows: rowsText(rows),
  }
}

/** The state that a new replica would reach from this replica's log start. */
async function replayedRows(
  { store }: BrokerProcess,
  group: GroupId,
  { logStart, commit }: Copied['paxos'],
): Promise<string> {
  const { slot, partCount, offset: nextOffset, lastAppendedAtMs } = logStart
  const parts = await Promise.all(
    Array.from({ length: partCount }, (_, part) => store.readPart(group, slot, part)),
  )
  const machine = new RecordMachine(DEFAULT_TOPIC_CONFIG)
  machine.restore(decodeRows(parts.filter((part) => part !== undefined)), {
    slot: toSlot(slot - 1),
    nextOffset,
    lastAppendedAtMs,
  })
  for (const entry of slot > commit ? [] : await store.readEntries(group, slot, commit, ALL))
    machine.apply(entry)
  return rowsText([...machine.allRows()])
}

function rowsText(rows: readonly Row[]): string {
  return rows
    .map(({ key, value }) => `${hex(key)}=${value === undefined ? '' : hex(value)}`)
    .sort()
    .join(' ')
}

function startOf({
  slot,
  chain,
  partCount,
  offset,
  lastAppendedAtMs,
  logBytes,
  configuration,
}: Checkpoint): string {
  // A replica that started as a learner knows the first configuration as number 0.
  const number = Math.max(1, configuration.number)
  return [slot, chain, partCount, offset, lastAppendedAtMs, logBytes, number].join(' ')
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex')
}

/** Reads every partition to its end on every broker, and adds the reads to the histories. */
export async function readEverything(context: BrokersContext, clients: Clients): Promise<void> {
  const { histories, topicOracle } = clients
  for (const broker of context.brokers.values()) {
    const process = broker.process as BrokerProcess
    const span = { startMs: context.queue.nowMs, endMs: context.queue.nowMs }
    const topics = sharedTopicsOf(process)
    for (const name of ALL_NAMES)
      topicOracle.found(
        name,
        topics.find((topic) => topic.name === name),
        span,
        undefined,
      )
    for (const topic of topics) {
      const reader = `end-${broker.id}`
      const begins: number[] = []
      for (const { partition } of topic.partitions)
        begins.push(await beginOf(broker, topic, partition, clients))
      histories.reads(topic, reader, Object.fromEntries(begins.entries()))
      const ends: number[] = []
      for (const { partition } of topic.partitions) {
        let position = begins[partition] as number
        for (;;) {
          const read = await readFrom(broker, { topic, partition }, position)
          if ('beginsAt' in read) {
            clients.trims.reported(topic, partition, read.beginsAt)
            position = read.beginsAt
            begins[partition] = position
            const next = [...ends, ...begins.slice(ends.length)]
            histories.reads(topic, reader, Object.fromEntries(next.entries()))
            continue
          }
          const { batches, highWatermark } = read
          const records = seenRecords(partition, batches, position)
          histories.saw(topic, reader, records)
          position += records.length
          if (records.length === 0 || position >= highWatermark) break
        }
        ends.push(position)
      }
      histories.ends(topic, reader, ends, context.judge)
    }
  }
}

/** Returns the records, or the new first offset if the partition was trimmed meanwhile. */
async function readFrom(
  broker: SimulatedBroker,
  place: { readonly topic: Topic; readonly partition: number },
  fromOffset: number,
): Promise<ReadResult | { readonly beginsAt: number }> {
  try {
    return await broker.ask(({ log }) =>
      log.read({
        ...place,
        fromOffset,
        recordsMax: LOCATIONS_MAX,
        bytesMax: ALL,
        waitMs: 0,
        signal: undefined,
      }),
    )
  } catch (error) {
    const { logStart } = rejectionOf(error)
    if (logStart === undefined) throw error
    return { beginsAt: logStart }
  }
}

/** Returns the partition's first offset on this broker, and checks it against the acknowledged trims. */
async function beginOf(
  broker: SimulatedBroker,
  topic: Topic,
  partition: number,
  { context, trims }: Clients,
): Promise<number> {
  const logStart = await broker.ask(({ log }) => log.resolve(topic, partition, { kind: 'earliest' }))
  trims.reported(topic, partition, logStart)
  const shownFrom = trims.shownFrom(topic, partition)
  context.judge.demand(
    logStart >= shownFrom,
    'retention',
    () =>
      `${topic.name}/${partition} begins at ${logStart} at broker ${broker.id}, and was trimmed up to ${shownFrom}`,
  )
  return logStart
}
