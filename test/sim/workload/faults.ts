import { SynodError } from '../../../src/base/errors.ts'
import { SCHEDULES_TOPIC } from '../../../src/base/topic.ts'
import { UNREAD } from '../../../src/replication/replica/readership.ts'
import { Replica } from '../../../src/replication/replica/replica.ts'
import { ArchiveTarget } from '../../../src/services/log/archive/target.ts'
import { ARCHIVE_PAGE } from '../../../src/services/log/archive/uploads.ts'
import { ROW_GROUP } from '../../../src/services/log/blocks/block.ts'
import { LatestOffsets } from '../../../src/services/log/compaction/latest-offsets.ts'
import { PartitionLog } from '../../../src/services/log/partition-log.ts'
import { ENDED_TRANSACTIONS } from '../../../src/services/log/port/participation.ts'
import { isCompactionStep } from '../../../src/services/log/records/compaction-steps.ts'
import { MarkerSender } from '../../../src/services/transactions/marker-sender.ts'
import type { Random } from '../../support/random.ts'
import type { Plan } from '../../workload/plan.ts'
import type { SimulatedBroker } from '../brokers/broker/broker.ts'
import type { BrokersContext } from '../brokers/context.ts'
import { OWN_TOPIC_PREFIX } from '../brokers/oracles/settled.ts'
import { crash, type Fault, type FaultTools } from '../harness/faults.ts'
import { replaced, together, wrapping } from '../harness/mutant.ts'
import { drawStoreFaults, type StoreFaults } from './archive-store.ts'
import { drawCloneAct, type CloneAct } from './clone.ts'

type Tools = FaultTools<BrokersContext, SimulatedBroker>

const CLOCK_ERRORS_MS = [300, 900, 10_000, 240_000, -10_000, -240_000]

/** The faults that only the simulator can aim. They come on top of those of every run of whole brokers. */
export interface AimedFaults {
  readonly leaderCrashEveryMs: number
  readonly deposeEveryMs: number
  readonly wrongClockEveryMs: number
  /** A leader dies just after it has proposed a step of compaction or of the archive, or a restored segment. */
  readonly stepCrashRate: number
  /** A round of compaction has room for this many keys. */
  readonly roundKeysMax: number
  /** A broker sends a transaction's write or marker late, or again. */
  readonly repeatRate: number
  /** Participants remember only one ended transaction. The rules assume that no marker is that late. */
  readonly isForgetful: boolean
  /** A follower counts as unread after this many Accepts without a read. */
  readonly unreadAfterAccepts: number
  readonly store: StoreFaults
  /** The archive reads, and ends a row group or a file, after a few records. */
  readonly hasTinyBlocks: boolean
  /** What a clone that shares the archive does. Undefined if there is none. */
  readonly clone: CloneAct | undefined
}

export function drawAimedFaults(random: Random, { features }: Plan): AimedFaults {
  // Retention and compaction follow the time of records, which one wrong clock can move.
  const needsClocks = features.includes('retention') || features.includes('compaction')
  return {
    leaderCrashEveryMs: random.pick([2_000, Infinity, Infinity]),
    deposeEveryMs: random.pick([2_000, Infinity, Infinity]),
    wrongClockEveryMs: features.includes('schedules') && !needsClocks ? 2_500 : Infinity,
    stepCrashRate: random.pick([0, 0.05, 0.2]),
    roundKeysMax: random.pick([3, Infinity]),
    repeatRate: random.pick([0, 0.1]),
    isForgetful: random.chance(0.3),
    unreadAfterAccepts: random.fork('unread').pick([1, UNREAD.afterAccepts]),
    store: drawStoreFaults(random),
    hasTinyBlocks: random.chance(0.5),
    clone: features.includes('archive') ? drawCloneAct(random.fork('clone')) : undefined,
  }
}

export function timedFaults(aimed: AimedFaults): Fault<BrokersContext, SimulatedBroker>[] {
  return [
    { name: 'crash a leader', everyMs: () => aimed.leaderCrashEveryMs, inject: atLeader(crash) },
    { name: 'depose a leader', everyMs: () => aimed.deposeEveryMs, inject: atLeader(depose) },
    { name: 'set one clock far off', everyMs: () => aimed.wrongClockEveryMs, inject: setClock },
  ]
}

export function crashSoon(context: BrokersContext, random: Random): void {
  // The simulator may be stopping a broker to damage its disk, and a restart would get in the way.
  if (context.swarm.dataLoss !== 'none') return
  const ids = [...context.brokers.keys()]
  const any = () => context.brokers.get(random.pick(ids))!
  context.queue.after(random.between(0, random.pick([30, 300])), () =>
    atLeader(crash)({ context, random, ids, any, note() {} }),
  )
}

function atLeader(inject: (tools: Tools, leader: SimulatedBroker) => void) {
  return (tools: Tools): void => {
    const name = tools.random.pick([
      `${OWN_TOPIC_PREFIX}inputs`,
      `${OWN_TOPIC_PREFIX}inputs`,
      SCHEDULES_TOPIC,
    ])
    const leaders = [...tools.context.brokers.values()].filter(({ process, isReady }) => {
      const node = isReady ? process!.composition.node : undefined
      return node?.metadata
        .topic(name)
        ?.partitions.some(({ group }) => node.registry.replica(group)?.isLeader)
    })
    if (leaders.length > 0) inject(tools, tools.random.pick(leaders))
  }
}

/** The broker resumes in the belief that it leads, and for a while no message can correct it. */
function depose({ context, random, ids, note }: Tools, broker: SimulatedBroker): void {
  const { network, queue, swarm } = context
  // The end of an earlier cut would end this one too.
  if (ids.some((id) => network.isCut(id, broker.id) || network.isCut(broker.id, id))) return
  const pauseMs = random.between(1, 2) * swarm.suspectMs
  broker.pause(pauseMs)
  for (const id of ids.filter((other) => other !== broker.id)) {
    network.cut(broker.id, id)
    network.cut(id, broker.id)
  }
  note(`leader ${broker.id} is cut off, and paused for ${pauseMs.toFixed(0)} ms`)
  queue.after(pauseMs + 500, () => {
    if (!context.isHealed) network.reconnect()
  })
}

/** It is always the same broker, so that a majority of clocks is right. */
function setClock({ context, random, note }: Tools): void {
  if (context.founders.length < 3) return
  const victim = context.brokers.get(context.founders[1]!)!
  const errorMs = random.pick(CLOCK_ERRORS_MS)
  victim.setClockWrongBy(errorMs)
  note(`the clock of broker ${victim.id} is set wrong by ${errorMs} ms`)
  // A running broker ignores a jump, but believes the clock that it starts with.
  if (random.chance(0.5)) return
  victim.crash()
  victim.start()
}

export const installTinyBlocks = together(
  () => replaced(ARCHIVE_PAGE as { recordsMax: number }, 'recordsMax', () => 3),
  () => replaced(ROW_GROUP, 'bytes', () => 2_000),
  wrapping(ArchiveTarget, 'noteUpload', (_, target) => () => void (target.fileBytes = 2_000)),
)

/** Installs the faults that strike inside the brokers' code. Returns the function that removes them. */
export function installInnerFaults(context: BrokersContext, aimed: AimedFaults, random: Random): () => void {
  const { queue } = context
  const sometimesLater = (rate: number, delayMs: number, run: () => void): boolean => {
    const isChosen = !context.isHealed && random.chance(rate)
    if (isChosen) queue.after(random.exponential(delayMs), run)
    return isChosen
  }
  return together(
    () => replaced(UNREAD, 'afterAccepts', () => aimed.unreadAfterAccepts),
    wrapping(Replica, 'propose', (propose, replica) => (value) => {
      const leader =
        isCompactionStep(value.body) &&
        [...context.brokers.values()].find(
          ({ process }) => process?.composition.node.registry.replica(replica.group) === replica,
        )
      if (leader)
        sometimesLater(aimed.stepCrashRate, 10, () => {
          if (context.isHealed) return
          leader.crash()
          queue.after(random.exponential(500), () => context.isHealed || leader.start())
        })
      return propose(value)
    }),
    () =>
      replaced(
        LatestOffsets.prototype,
        'isFull',
        () =>
          function (this: LatestOffsets) {
            return this.size >= aimed.roundKeysMax
          },
      ),
    wrapping(PartitionLog, 'append', (append) => (request, ...rest) => {
      const again = () => void append(request, ...rest).catch(() => {})
      if (request.transaction === undefined) return append(request, ...rest)
      // Only a write with an identity may arrive twice.
      if (
        sometimesLater(aimed.repeatRate, 200, again) &&
        (request.idempotency === undefined || random.chance(0.5))
      )
        return Promise.reject(new SynodError('outcome-unknown', 'The simulator delays this write.'))
      return append(request, ...rest)
    }),
    aimed.isForgetful
      ? () => replaced(ENDED_TRANSACTIONS, 'max', () => 1)
      : wrapping(MarkerSender, 'send', (send) => (participants, marker, isWanted, done) => {
          sometimesLater(2 * aimed.repeatRate, 200, () => send(participants, marker, isWanted, () => {}))
          send(participants, marker, isWanted, done)
        }),
  )()
}
