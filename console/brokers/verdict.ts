import { listText, plural } from '../../src/base/display/words.ts'
import type { Schemas } from '../api/types.ts'
import { brokersText, upperFirst } from '../ui/format.ts'

type Broker = Pick<
  Schemas['Broker'],
  'id' | 'state' | 'membership' | 'replicaCount' | 'disk' | 'pendingStore'
>
type Check = Schemas['StopCheck']

export interface Verdict {
  readonly title: string
  readonly tone: 'trouble' | 'attention' | ''
  readonly text: string
}

/** Says whether this broker can be stopped safely. `check` is undefined if the stop check failed, or the user may not run it. */
export function verdictOn(
  broker: Broker,
  check: Check | undefined,
  all: readonly Broker[],
  hasController: boolean,
): Verdict {
  const { id, state } = broker
  if (state === 'fenced')
    return {
      title: `Broker ${id} is fenced and does not vote.`,
      tone: 'trouble',
      text: fencedAdvice(broker, hasController, check),
    }
  if (state === 'dead') return { title: `Broker ${id} is down.`, tone: 'trouble', text: downText(check, all) }
  if (state === 'draining')
    return {
      title: `Broker ${id} is shutting down.`,
      tone: 'attention',
      text: 'It is handing its partitions to other leaders.',
    }
  if (check === undefined) return { title: `Broker ${id} is up.`, tone: '', text: '' }
  if (check.safe) return { title: `You can stop broker ${id}.`, tone: '', text: safeText(broker, check, all) }

  const stopped = affected(check, 'stops')
  const text =
    stopped === ''
      ? `No leader has reported for ${affected(check, 'unknown')}, so writes may depend on this broker.`
      : `Without it, ${stopped} would not accept writes.`
  return {
    title: `Do not stop broker ${id} now.`,
    tone: 'attention',
    text: `${text} ${remedy(broker, check, all)}`,
  }
}

/** Lists what stopping the broker affects in one of the given ways, such as "3 partitions and the metadata". */
function affected(
  { partitions, metadata, internalTopics }: Check,
  ...impacts: ('stops' | 'unknown')[]
): string {
  const count = impacts.reduce((sum, impact) => sum + partitions[impact], 0)
  const has = (impact: string) => impacts.some((each) => each === impact)
  return listText([
    ...(count > 0 ? [plural(count, 'partition')] : []),
    ...(has(internalTopics) ? ['the internal topics'] : []),
    ...(has(metadata) ? ['the metadata'] : []),
  ])
}

/** Warns of full disks. The stop check only says that a stop makes nothing worse, so it passes even if they already block writes. */
function fullDisksText(all: readonly Broker[]): string | undefined {
  const alive = all.filter(({ state, disk }) => state === 'alive' && disk !== 'stalled')
  const full = alive.filter(({ disk }) => disk === 'full').map(({ id }) => id)
  if (full.length === 0) return undefined
  return full.length === alive.length
    ? 'Writes have stopped, because the disks are nearly full.'
    : `Partitions reject writes if their only running replicas are on ${brokersText(full)}, for lack of disk space.`
}

function safeText({ replicaCount }: Broker, check: Check, all: readonly Broker[]): string {
  const full = fullDisksText(all)
  const start =
    full !== undefined
      ? `That makes nothing worse. ${full}`
      : replicaCount === 0
        ? 'It holds no partitions, so no write depends on it.'
        : 'Writes to its partitions continue, because enough other replicas are in sync.'
  return hasNoSpare(check)
    ? `${start} Keep the other brokers running until it is back.`
    : `${start} The cluster would survive another failure.`
}

function hasNoSpare({ partitions, metadata, internalTopics }: Check): boolean {
  return partitions.noSpare > 0 || metadata === 'no-spare' || internalTopics === 'no-spare'
}

function downText(check: Check | undefined, all: readonly Broker[]): string {
  const advice = 'Start it again, or remove it if it is permanently lost.'
  if (check === undefined) return advice
  const full = fullDisksText(all)
  if (check.safe && full !== undefined) return `${full} ${advice}`
  if (check.safe)
    return `Writes continue without it${hasNoSpare(check) ? ', but may stop if another broker fails' : ''}. ${advice}`
  const stopped = affected(check, 'stops')
  return stopped === ''
    ? `No leader has reported for ${affected(check, 'unknown')}, so writes may have stopped. Start it again.`
    : `Without it, ${stopped} cannot accept writes. Start it again.`
}

function remedy({ id }: Broker, { examples, partitions }: Check, all: readonly Broker[]): string {
  const missing = all.filter(
    (other) => other.id !== id && (other.state !== 'alive' || other.disk === 'stalled'),
  )
  if (missing.length > 0) return `First bring ${brokersText(missing.map((other) => other.id))} back.`
  const full = all.filter((other) => other.id !== id && other.disk === 'full')
  if (full.length > 0) return `First free some disk space on ${brokersText(full.map((other) => other.id))}.`
  if (all.length < 3) return 'A cluster needs three brokers to run without one of them.'
  if (examples.some(({ replicaCount }) => replicaCount < 3))
    return 'A partition needs three replicas to run without one of them. Add replicas, or drain this broker first.'
  return partitions.stops > 0
    ? 'Wait until the other replicas are in sync, or lower minInSync.'
    : 'Wait until the other replicas are in sync.'
}

/** Says when to restart a fenced broker. Only a majority can restore it; without one, a restart could discard the newest copy. */
function fencedAdvice({ pendingStore }: Broker, hasController: boolean, check: Check | undefined): string {
  if (!hasController) return 'Do not restart it until the other brokers have a majority.'
  return pendingStore === undefined
    ? `Restart it${check?.safe === true ? '' : ' once every partition has a majority without it'}. It then copies the data from the other brokers, and votes again.`
    : 'Leave it running. It votes again when it has caught up.'
}

/** The broker's state as a short label for a table, such as "Down" or "Draining". */
export function stateOf({ state, disk, membership, replicaCount }: Broker): Omit<Verdict, 'text'> {
  if (state === 'dead' || state === 'fenced')
    return { title: state === 'dead' ? 'Down' : 'Fenced', tone: 'trouble' }
  if (disk === 'full' || disk === 'stalled')
    return { title: disk === 'full' ? 'Low on disk space' : 'Stalled on its disk', tone: 'trouble' }
  if (state === 'draining') return { title: 'Shutting down', tone: 'attention' }
  return { title: membership === 'active' ? 'Up' : replicaCount > 0 ? 'Draining' : 'Drained', tone: '' }
}

/** Summarizes the brokers' states, such as "Broker 2 is down. Brokers 3 and 4 are drained." */
export function listSummary(all: readonly Broker[]): string {
  const titles = new Set(all.map((broker) => stateOf(broker).title))
  titles.delete('Up')
  const sentences = [...titles].map((title) => {
    const some = all.filter((broker) => stateOf(broker).title === title)
    return `${upperFirst(brokersText(some.map(({ id }) => id)))} ${some.length > 1 ? 'are' : 'is'} ${title.toLowerCase()}.`
  })
  return sentences.join(' ') || (all.length > 1 ? 'All are up.' : 'It is up.')
}
