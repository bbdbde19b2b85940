import { sh } from '../../src/base/codec/shell-word.ts'
import { plural } from '../../src/base/display/words.ts'
import { majority } from '../../src/base/majority.ts'
import type { Cluster } from '../api/cluster-state.ts'
import type { Schemas } from '../api/types.ts'
import { brokersText, countText, durationText, upperFirst } from '../ui/format.ts'
import { operationText } from '../ui/operation-text.ts'
import { countWord, failoverOf } from './words.ts'

/** For this long, the overview still mentions a failure that is over. */
export const RECENT_MS = 120_000

const SPACE_ADVICE = 'Free some space, shorten the retention of a topic, or add a broker.'

export interface Situation extends Cluster {
  readonly nowMs: number
  /** Some partitions have been unable to store records for longer than an election takes. */
  readonly isStuck: boolean
  /** For longer than an election takes, a partition's state has been unknown, a replica out of sync, or the controller missing. */
  readonly isInDoubt: boolean
  readonly dev: Schemas['Cluster']['dev']
  /** The consumer groups. `unavailable` if they could not be loaded, and undefined if they were not checked. */
  readonly groups?: Schemas['GroupList'] | 'unavailable' | undefined
}

/** The overview's headline about the cluster's health, with its explanation and advice. */
export interface Status {
  readonly title: string
  /** Sentences. Backticks enclose a command. */
  readonly lead: readonly (string | false)[]
  /** Some writes are failing. */
  readonly isStopped?: true
  /** The broker whose page has the details. */
  readonly broker?: string | undefined
}

type Broker = Cluster['brokers'][number]
type Rule = (situation: Situation) => Status | undefined

const idsOf = (brokers: readonly Broker[]): string[] => brokers.map(({ id }) => id)
const downOf = ({ brokers }: Cluster): Broker[] => brokers.filter(({ state }) => state === 'dead')
const sumOf = (copies: Cluster['copies']): number =>
  copies.reduce((sum, each) => sum + each.partitionCount, 0)
/** Whether these partitions need more than a majority in sync, because of their topic's `minInSync`. */
const isStrict = ({ replicaCount, inSyncNeeded }: Cluster['copies'][number]): boolean =>
  inSyncNeeded > majority(replicaCount)
/** "Broker 2 is", or "Brokers 2 and 3 are". */
const subject = (brokers: readonly Broker[], one: string, many: string): string =>
  `${upperFirst(brokersText(idsOf(brokers)))} ${brokers.length === 1 ? one : many}`

/** The partitions that lack a leader, or enough replicas in sync. */
export function unwritable({ copies }: Cluster): Cluster['copies'] {
  return copies.filter(({ inSyncCount, inSyncNeeded }) => inSyncCount < inSyncNeeded)
}

const unknownCount = ({ partitionCount, copies }: Cluster): number => partitionCount - sumOf(copies)
const shortCount = ({ copies }: Cluster): number =>
  sumOf(copies.filter(({ inSyncCount, replicaCount }) => inSyncCount < replicaCount))

/** Whether a partition's state is unknown, a replica is out of sync, or no controller is known. Briefly normal in an election. */
export function hasDoubts(cluster: Cluster): boolean {
  return unknownCount(cluster) > 0 || shortCount(cluster) > 0 || cluster.controller === undefined
}

const noMajority: Rule = (situation) => {
  if (situation.majority) return undefined
  const { brokers, broker, partitionCount } = situation
  const voters = brokers.filter(({ voter }) => voter)
  const missing = voters.filter(({ state }) => state === 'dead' || state === 'fenced')
  const stopped = sumOf(unwritable(situation))
  // If every partition is on all brokers, each has lost its majority along with the metadata, even if its leader has not noticed.
  const isTotal =
    stopped === partitionCount || situation.copies.every((each) => each.replicaCount === brokers.length)
  return {
    title: isTotal ? 'Writes have stopped. There is no majority.' : 'The cluster has no majority.',
    lead: [
      `Every decision needs ${majority(voters.length)} of ${voters.length} votes, but broker ${broker} gets none from ${brokersText(idsOf(missing))}.`,
      !isTotal && `Topics cannot be changed, and ${plural(stopped, 'partition')} cannot store records.`,
      'Stored records can still be read.',
      restartText(situation),
    ],
    isStopped: true,
  }
}

const noLeader: Rule = (situation) => {
  const affected = unwritable(situation)
  const down = downOf(situation)
  if (affected.length === 0 || (down.length === 0 && !situation.isStuck)) return undefined
  const count = sumOf(affected)
  const canElect = affected.every(
    ({ replicaCount, inSyncNeeded }) => replicaCount - down.length >= inSyncNeeded,
  )
  if (canElect && !situation.isStuck)
    return {
      title: `${subject(down, 'is', 'are')} down. Electing new leaders…`,
      lead: [`Writes to ${plural(count, 'partition')} wait for the election.`],
    }
  return {
    title: `${plural(count, 'partition')} cannot store records.`,
    lead: [
      down.length > 0 && `${subject(down, 'is', 'are')} down.`,
      affected.some(isStrict)
        ? 'A partition needs a leader, and as many replicas in sync as the `minInSync` of its topic.'
        : 'A partition needs a leader and a majority of its replicas in sync.',
      count < situation.partitionCount && 'Writes to the other partitions continue.',
      restartText(situation),
    ],
    isStopped: true,
  }
}

const noSpace: Rule = ({ brokers }) => {
  const alive = brokers.filter(({ state, disk }) => state === 'alive' && disk !== 'stalled')
  if (alive.length === 0 || alive.some(({ disk }) => disk !== 'full')) return undefined
  return {
    title: 'Writes have stopped. The disks are nearly full.',
    lead: ['Stored records can still be read.', SPACE_ADVICE],
    isStopped: true,
  }
}

const unknown: Rule = (situation) => {
  const count = unknownCount(situation)
  if (count === 0 || !situation.isInDoubt) return undefined
  const down = downOf(situation)
  return {
    title: `The state of ${plural(count, 'partition')} is unknown.`,
    lead: [
      down.length > 0 && `${subject(down, 'is', 'are')} down.`,
      `Broker ${situation.broker} gets no reports from some leaders. Look for the cause with \`synod doctor\`.`,
    ],
  }
}

/** The status when some brokers have full disks and others cannot lead. It can only warn, as the snapshot does not list replicas. */
const someWithoutSpace: Rule = (situation) => {
  const { brokers, copies } = situation
  const full = brokers.filter(({ state, disk }) => state === 'alive' && disk === 'full')
  const isOut = ({ state, disk }: Broker) => state === 'dead' || state === 'fenced' || disk === 'stalled'
  const out = brokers.filter(isOut)
  if (full.length === 0 || out.length === 0) return undefined
  const isAtRisk = copies.some(({ replicaCount }) => replicaCount <= full.length + out.length)
  const down = downOf(situation)
  const others =
    down.length === out.length
      ? subject(down, 'is down', 'are down')
      : subject(out, 'cannot lead', 'cannot lead')
  return {
    title: `${others}, and ${brokersText(idsOf(full))} ${full.length === 1 ? 'is' : 'are'} running out of disk space.`,
    lead: [
      isAtRisk
        ? 'Partitions that have no other replica reject writes.'
        : 'Each partition still has a replica with space.',
      SPACE_ADVICE,
      restartText(situation),
    ],
    broker: full[0]?.id,
  }
}

const brokerDown: Rule = (situation) => {
  const down = downOf(situation)
  if (down.length === 0) return undefined
  return {
    title: `${subject(down, 'is', 'are')} down. Writes continue.`,
    lead: [
      failoverText(situation, down),
      'No acknowledged record was lost.',
      toleranceText(situation),
      restartText(situation),
    ],
  }
}

/** Builds a status rule that reports the running brokers for which `applies` is true. */
function brokerRule(
  applies: (broker: Broker) => boolean,
  describe: (brokers: readonly Broker[]) => readonly [title: string, ...lead: string[]],
): Rule {
  return (situation) => {
    const brokers = situation.brokers.filter(applies)
    if (brokers.length === 0) return undefined
    const [title, ...lead] = describe(brokers)
    return { title, lead: [...lead, toleranceText(situation)], broker: brokers[0]?.id }
  }
}

const fenced = brokerRule(
  ({ state }) => state === 'fenced',
  (brokers) => [
    `${subject(brokers, 'is', 'are')} fenced. Writes continue.`,
    'A broker whose disk has lost data does not vote until its replicas are rebuilt from the others.',
  ],
)

const stalledDisk = brokerRule(
  ({ disk }) => disk === 'stalled',
  (brokers) => [
    `${subject(brokers, 'has a stalled disk', 'have stalled disks')}. Writes continue.`,
    'The other brokers lead until the disk completes its writes again.',
  ],
)

const shuttingDown = brokerRule(
  ({ state }) => state === 'draining',
  (brokers) => [`${subject(brokers, 'is', 'are')} shutting down.`, 'Other brokers take over as leaders.'],
)

const lagging = brokerRule(
  ({ laggingCount }) => laggingCount > 0,
  (brokers) => {
    const count = brokers.reduce((sum, { laggingCount }) => sum + laggingCount, 0)
    return [
      `${subject(brokers, 'is', 'are')} behind. Writes continue.`,
      `${plural(count, 'replica lags', 'replicas lag')} by more than MaxLag, and must catch up to be in sync again.`,
    ]
  },
)

const fullDisk: Rule = (situation) => {
  const brokers = situation.brokers.filter(({ disk }) => disk === 'full')
  if (brokers.length === 0) return undefined
  return {
    title: `${subject(brokers, 'is', 'are')} running out of disk space.`,
    lead: ['A partition rejects writes if none of its replicas has space.', SPACE_ADVICE],
    broker: brokers[0]?.id,
  }
}

const incomplete: Rule = (situation) => {
  if (!situation.isInDoubt || !hasDoubts(situation)) return undefined
  const count = shortCount(situation)
  return {
    title:
      count > 0
        ? `${plural(count, 'partition has', 'partitions have')} a replica that is not in sync.`
        : `Broker ${situation.broker} reaches no controller.`,
    lead: ['No broker is down, so a link between two may be. Look for the cause with `synod doctor`.'],
  }
}

const operation: Rule = (situation) => {
  const [first, ...others] = situation.operations
  if (first === undefined) return undefined
  return {
    title: `${operationText(first)}.`,
    lead: [
      `${countText(first.stepsDone)} of ${plural(first.stepsTotal, 'step is', 'steps are')} done. Writes continue.`,
      first.problem ?? false,
      others.length > 0 &&
        `${plural(others.length, 'other operation is', 'other operations are')} running too.`,
      sh`Follow it with \`synod operation wait ${first.id}\`.`,
    ],
  }
}

function healthy(situation: Situation): Status {
  const { brokers, events, nowMs } = situation
  const death = events.findLast((event) => event.type === 'broker' && event.state === 'dead')
  const back = brokers.find(({ id }) => death?.type === 'broker' && id === death.broker)
  const backMs = Date.parse(back?.since ?? '')
  const lead =
    death !== undefined && back !== undefined && nowMs - backMs < RECENT_MS
      ? [
          `Broker ${back.id} was down for ${durationText(backMs - Date.parse(death.time))}, and is back.`,
          failoverText(situation, [{ ...back, since: death.time }]),
          'No acknowledged record was lost.',
        ]
      : [sizeText(situation)]
  return { title: upTitle(situation), lead: [...lead, toleranceText(situation)] }
}

function upTitle({ groups, brokers }: Situation): string {
  const up = brokers.length === 1 ? 'The broker is up' : 'The brokers are up'
  if (groups === undefined) return `${up}.`
  const { totals, incomplete: isPartial } =
    groups === 'unavailable' ? { totals: undefined, incomplete: true } : groups
  const count = (totals?.problems ?? 0) + (totals?.warnings ?? 0)
  if (count > 0)
    return `${up}, but ${isPartial ? 'at least ' : ''}${plural(count, 'consumer group needs', 'consumer groups need')} attention.`
  return isPartial ? `${up}, but the state of some consumer groups is unknown.` : 'Everything is up.'
}

/** The status rules, most severe first. The first that applies gives the overview's headline. */
const RULES = [
  noMajority,
  noLeader,
  noSpace,
  unknown,
  someWithoutSpace,
  brokerDown,
  fenced,
  stalledDisk,
  fullDisk,
  shuttingDown,
  lagging,
  operation,
  incomplete,
]

export function statusOf(situation: Situation): Status {
  return RULES.map((rule) => rule(situation)).find(Boolean) ?? healthy(situation)
}

function failoverText({ events, topics }: Situation, brokers: readonly Broker[]): string | false {
  const elections = brokers.flatMap(({ id, since }) => failoverOf(events, id, since))
  if (elections.length === 0) return false
  const slowest = durationText(Math.max(...elections.map(({ leaderlessMs = 0 }) => leaderlessMs)))
  const its = brokers.length === 1 ? 'Its' : 'Their'
  if (elections.length === 1) return `${its} partition had a new leader after ${slowest}.`
  // Omit the number of partitions in a large cluster, whose event history is incomplete.
  return `${its} ${topics ? `${elections.length} ` : ''}partitions had new leaders within ${slowest}.`
}

/** How many more brokers may fail. */
function toleranceText({ brokers, copies }: Cluster): string {
  const isWell = ({ state, disk, laggingCount }: Broker) =>
    state === 'alive' && disk !== 'stalled' && laggingCount === 0
  const isHealthy = brokers.every(isWell)
  const voters = brokers.filter(({ voter }) => voter)
  // If all brokers are healthy, count all replicas as in sync, because they drop out only briefly during an election.
  const spareOf = ({ replicaCount, inSyncCount, inSyncNeeded }: Cluster['copies'][number]) =>
    (isHealthy ? replicaCount : inSyncCount) - inSyncNeeded
  const votersSpare = voters.filter(isWell).length - majority(voters.length)
  const spare = Math.min(votersSpare, ...copies.map(spareOf))
  if (spare > 0)
    return `Writes continue if any ${countWord(spare)} ${isHealthy ? '' : 'more '}${spare === 1 ? 'broker fails' : 'brokers fail'}.`
  const exposed = sumOf(copies.filter((each) => spareOf(each) <= 0))
  const scope = votersSpare > 0 ? ` to ${plural(exposed, 'partition')}` : ''
  if (!isHealthy && scope !== '')
    return `Another failure could stop writes to up to ${plural(exposed, 'partition')}.`
  if (!isHealthy) return 'Another failure would stop writes.'
  return copies.some((each) => isStrict(each) && spareOf(each) <= 0)
    ? `A failure would stop writes${scope}, because \`minInSync\` asks for all replicas.`
    : `A failure would stop writes${scope}: it takes three replicas to survive one.`
}

function restartText(situation: Situation): string {
  const { dev } = situation
  const ended = downOf(situation).filter(({ cause }) => cause !== 'silent')
  if (ended.length === 0) return 'Look for the cause with `synod doctor`.'
  const brokers = brokersText(idsOf(ended))
  if (dev === undefined) return `Start ${brokers} again with \`synod serve\`.`
  if (dev.restartAfterMs === undefined) return `Restart \`synod dev\` to get ${brokers} back.`
  return `A killed broker restarts after ${durationText(dev.restartAfterMs)}.`
}

function sizeText({ brokers: { length: count }, copies }: Cluster): string {
  if (count === 1) return 'One broker stores every record.'
  if (count > 3 || copies.some(({ replicaCount }) => replicaCount !== count))
    return `${upperFirst(countWord(count))} brokers share the partitions.`
  return `A record is stored once ${countWord(majority(count))} of the ${countWord(count)} brokers have it on disk.`
}
