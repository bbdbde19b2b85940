import { majority } from '../../src/types/majority.ts'
import type { Cluster } from '../api/cluster-state.ts'
import { countText, durationText, plural } from '../ui/format.ts'
import { brokersText, countWord, failoverOf, operationText, upperFirst } from './words.ts'

/** For this long, the overview still mentions a failure that is over. */
export const RECENT_MS = 120_000

export interface Situation extends Cluster {
  readonly nowMs: number
  /** Some partitions have been unable to store records for longer than an election takes. */
  readonly isStuck: boolean
  /** Set if `synod dev` restarts dead brokers. */
  readonly restartAfterMs: number | undefined
}

/** How the cluster is, what that means, and what to do. */
export interface Status {
  readonly title: string
  readonly lead: readonly (string | false)[]
  readonly command?: string | undefined
  /** The broker whose page has the details. */
  readonly broker?: string | undefined
}

type Broker = Cluster['brokers'][number]
type Rule = (situation: Situation) => Status | undefined

const idsOf = (brokers: readonly Broker[]): string[] => brokers.map(({ id }) => id)
const downOf = ({ brokers }: Cluster): Broker[] => brokers.filter(({ state }) => state === 'dead')
const sumOf = (copies: Cluster['copies']): number =>
  copies.reduce((sum, each) => sum + each.partitionCount, 0)
/** "Broker 2 is", or "Brokers 2 and 3 are". */
const subject = (brokers: readonly Broker[], one: string, many: string): string =>
  `${upperFirst(brokersText(idsOf(brokers)))} ${brokers.length === 1 ? one : many}`

/** The partitions that lack a leader with a majority in sync. */
export function unwritable({ copies }: Cluster): Cluster['copies'] {
  return copies.filter(({ replicaCount, inSyncCount }) => inSyncCount < majority(replicaCount))
}

const noMajority: Rule = (situation) => {
  if (situation.majority) return undefined
  const { brokers, broker, partitionCount } = situation
  const voters = brokers.filter(({ voter }) => voter)
  const missing = voters.filter(({ state }) => state === 'dead' || state === 'fenced')
  const stopped = sumOf(unwritable(situation))
  // With few brokers, every partition has the same voters as the metadata, though its leader may not know yet.
  const isTotal =
    stopped === partitionCount || situation.copies.every((each) => each.replicaCount === brokers.length)
  return {
    title: isTotal ? 'Writes have stopped. There is no majority.' : 'The cluster has no majority.',
    lead: [
      `Broker ${broker} gets no vote from ${brokersText(idsOf(missing))}, and every decision needs ${majority(voters.length)} of ${voters.length}.`,
      !isTotal && `Topics cannot be changed, and ${plural(stopped, 'partition')} cannot store records.`,
      'Synod stops rather than risk a record. What is stored here can still be read.',
      restartText(situation),
    ],
    command: startCommand(situation),
  }
}

const noLeader: Rule = (situation) => {
  const affected = unwritable(situation)
  const down = downOf(situation)
  if (affected.length === 0 || (down.length === 0 && !situation.isStuck)) return undefined
  const count = sumOf(affected)
  const canElect = affected.every(({ replicaCount }) => replicaCount - down.length >= majority(replicaCount))
  if (canElect && !situation.isStuck)
    return {
      title: `${subject(down, 'is', 'are')} down. Electing new leaders…`,
      lead: [`Writes to ${plural(count, 'partition')} wait for the election.`],
    }
  return {
    title: `${plural(count, 'partition')} cannot store records.`,
    lead: [
      down.length > 0 && `${subject(down, 'is', 'are')} down.`,
      `A partition needs a leader and a majority of its replicas in sync.`,
      count < situation.partitionCount && 'Writes to the other partitions continue.',
      down.length > 0 ? restartText(situation) : 'This command looks for the cause:',
    ],
    command: down.length > 0 ? startCommand(situation) : 'synod doctor',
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
    command: startCommand(situation),
  }
}

/** A rule for a condition of some brokers that are alive. */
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

const fullDisk = brokerRule(
  ({ disk }) => disk === 'full',
  (brokers) => [
    `${subject(brokers, 'is', 'are')} running out of disk space.`,
    'Free some space, shorten the retention of a topic, or add a broker.',
  ],
)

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
    ],
    command: `synod operation show ${first.id}`,
  }
}

function healthy(situation: Situation): Status {
  const { brokers, events, nowMs } = situation
  const death = events.findLast((event) => event.type === 'broker' && event.state === 'dead')
  const back = brokers.find(({ id }) => death?.type === 'broker' && id === death.broker)
  const backMs = Date.parse(back?.since ?? '')
  const count = brokers.length
  const lead =
    death !== undefined && back !== undefined && nowMs - backMs < RECENT_MS
      ? [
          `Broker ${back.id} was down for ${durationText(backMs - Date.parse(death.time))}, and is back.`,
          failoverText(situation, [{ ...back, since: death.time }]),
          'No acknowledged record was lost.',
        ]
      : [
          count === 1
            ? 'One broker stores every record.'
            : `${upperFirst(countWord(count))} brokers keep the log.`,
        ]
  return { title: 'Everything is up.', lead: [...lead, toleranceText(situation)] }
}

/** Worst first. */
const RULES = [noMajority, noLeader, brokerDown, fenced, stalledDisk, lagging, fullDisk, operation]

export function statusOf(situation: Situation): Status {
  return RULES.map((rule) => rule(situation)).find(Boolean) ?? healthy(situation)
}

function failoverText({ events, topics }: Situation, brokers: readonly Broker[]): string | false {
  const elections = brokers.flatMap(({ id, since }) => failoverOf(events, id, since))
  if (elections.length === 0) return false
  const slowest = durationText(Math.max(...elections.map(({ leaderlessMs = 0 }) => leaderlessMs)))
  const its = brokers.length === 1 ? 'Its' : 'Their'
  if (elections.length === 1) return `${its} partition had a new leader after ${slowest}.`
  // The history of a large cluster is incomplete, so it cannot be counted.
  return `${its} ${topics ? `${elections.length} ` : ''}partitions had new leaders within ${slowest}.`
}

/** How many more brokers may fail. */
function toleranceText({ brokers, copies }: Cluster): string {
  const isWell = ({ state, disk, laggingCount }: Broker) =>
    state === 'alive' && disk !== 'stalled' && laggingCount === 0
  const isHealthy = brokers.every(isWell)
  const voters = brokers.filter(({ voter }) => voter)
  // In a healthy cluster, a replica is out of sync only for the moment of an election.
  const spareOf = ({ replicaCount, inSyncCount }: Cluster['copies'][number]) =>
    (isHealthy ? replicaCount : inSyncCount) - majority(replicaCount)
  const votersSpare = voters.filter(isWell).length - majority(voters.length)
  const spare = Math.min(votersSpare, ...copies.map(spareOf))
  if (spare > 0)
    return `Writes continue if any ${countWord(spare)} ${isHealthy ? 'of them' : 'more'} ${spare === 1 ? 'fails' : 'fail'}.`
  const exposed = sumOf(copies.filter((each) => spareOf(each) <= 0))
  const scope = votersSpare > 0 ? ` to ${plural(exposed, 'partition')}` : ''
  if (!isHealthy) return `Another failure would stop writes${scope}.`
  return `A failure would stop writes${scope}: it takes three replicas to survive one.`
}

function restartText(situation: Situation): string | false {
  const down = downOf(situation)
  if (down.length === 0) return false
  if (isRestarting(situation))
    return `synod dev restarts a killed broker after ${durationText(situation.restartAfterMs)}.`
  const isSilent = down.every(({ cause }) => cause === 'silent')
  return isSilent ? 'Check the process and the network:' : `Start ${brokersText(idsOf(down))} again:`
}

function isRestarting(situation: Situation): boolean {
  return situation.restartAfterMs !== undefined && downOf(situation).some(({ cause }) => cause !== 'silent')
}

function startCommand(situation: Situation): string | undefined {
  if (isRestarting(situation)) return undefined
  return downOf(situation).every(({ cause }) => cause === 'silent')
    ? 'synod doctor'
    : 'synod serve --config broker.yaml'
}
