import type { Finding } from './finding.ts'
import { ok, problem, warning } from './finding.ts'

/** A broker as the one that was asked tells of it, and as it answers itself. */
export interface BrokerView {
  readonly id: string
  readonly url: string
  readonly state: string
  readonly reason?: string
  /** Its new store, while that is given the votes of the lost one. */
  readonly pendingStore?: string
  readonly version?: string
  readonly disk?: string
  readonly own: OwnAnswer
}

/** What a broker says of itself when it is asked directly. */
export interface OwnAnswer {
  readonly hasAnswered: boolean
  readonly isReady: boolean
  readonly reason: string | undefined
  readonly clockWarning?: string | undefined
  /** Its clock minus the one of this machine, to a second or so; undefined when it did not tell. */
  readonly clockAheadMs: number | undefined
}

export interface ClusterView {
  readonly id: string
  readonly controller: string | undefined
  readonly brokers: readonly BrokerView[]
}

/** The `Date` of an answer has whole seconds, and the way takes its time. */
const CLOCK_APART_MS_MAX = 2_000
/** With fewer, of a cluster or of a partition, nobody may fail. */
export const BROKERS_WANTED = 3

export function judgeCluster(cluster: ClusterView): readonly Finding[] {
  const { controller, brokers, id } = cluster
  const findings: Finding[] = []
  if (controller === undefined)
    findings.push(
      problem(
        'cluster',
        `Nobody controls cluster ${id}: no majority of its brokers hear each other.`,
        'Start the brokers that are missing.',
      ),
    )
  else findings.push(ok('cluster', `Broker ${controller} controls cluster ${id} of ${brokers.length}.`))
  for (const broker of brokers) findings.push(...judgeBroker(broker, controller !== undefined))
  const versions = [...new Set(brokers.map(({ version }) => version ?? 'unknown'))]
  if (versions.length > 1)
    findings.push(
      warning(
        'cluster',
        `Brokers run different versions: ${versions.join(', ')}.`,
        'Finish the upgrade, one broker after the other.',
      ),
    )
  if (brokers.length < BROKERS_WANTED)
    findings.push(
      warning(
        'cluster',
        `With ${brokers.length === 1 ? 'one broker' : 'two brokers'} none may fail.`,
        'Add brokers until there are three, on machines of their own.',
      ),
    )
  return findings
}

function judgeBroker(
  { id, url, state, reason, pendingStore, disk, own }: BrokerView,
  isControlled: boolean,
): readonly Finding[] {
  if (state === 'dead' && own.hasAnswered)
    return [
      problem(
        'cluster',
        `Broker ${id} answers at ${url}, but the others do not hear it.`,
        'Check that they reach its internal port, that all have one cluster secret, and its log.',
      ),
    ]
  if (state === 'dead')
    return [
      problem(
        'cluster',
        `Broker ${id} at ${url} is silent.`,
        `Start it, or remove it if it is gone for good: synod broker remove ${id} --force`,
      ),
    ]
  const findings: Finding[] = []
  if (state === 'fenced')
    findings.push(
      problem(
        'cluster',
        `Broker ${id} takes part in no vote: ${inSentence(reason ?? 'its disk forgot something')}.`,
        voteAgain(pendingStore !== undefined, isControlled),
      ),
    )
  if (!own.hasAnswered)
    findings.push(
      problem(
        'cluster',
        `Broker ${id} does not answer at ${url}, though the others hear it.`,
        'Check its publicUrl, and that clients can reach its public port.',
      ),
    )
  else if (!own.isReady)
    findings.push(
      (state === 'alive' ? problem : warning)(
        'cluster',
        `Broker ${id} is not ready: ${inSentence(own.reason ?? 'it does not say why')}.`,
        'If it is starting or stopping, wait; otherwise see its log.',
      ),
    )
  findings.push(...judgeDisk(id, disk), ...judgeClock(id, own))
  return findings.length > 0 ? findings : [ok('cluster', `Broker ${id} at ${url} is ${state} and ready.`)]
}

function judgeDisk(id: string, disk: string | undefined): readonly Finding[] {
  if (disk === 'full')
    return [
      problem(
        'disk',
        `The disk of broker ${id} is nearly full: partitions that no other broker can lead refuse writes.`,
        'Add space, or delete or trim topics.',
      ),
    ]
  if (disk === 'stalled')
    return [
      problem('disk', `The disk of broker ${id} does not complete writes.`, 'Check the disk and its mount.'),
    ]
  return []
}

function judgeClock(id: string, own: OwnAnswer): readonly Finding[] {
  const findings: Finding[] = []
  if (own.clockWarning !== undefined)
    findings.push(
      warning('clock', `Broker ${id} reports: ${own.clockWarning}`, 'Check its time service (NTP).'),
    )
  const apartMs = Math.abs(own.clockAheadMs ?? 0)
  if (apartMs > CLOCK_APART_MS_MAX)
    findings.push(
      warning(
        'clock',
        `The clock of broker ${id} is ${(apartMs / 1_000).toFixed(0)} s apart from the one of this machine.`,
        'Let both keep time with NTP: timestamps and retention go by them.',
      ),
    )
  return findings
}

/** Whose store forgot something stays as it is until the next start, which sets it aside and begins with an empty one. */
function voteAgain(isUnderWay: boolean, isControlled: boolean): string {
  // Only a majority gives votes back. Without one a start would spoil what may be the newest copy that is left.
  if (!isControlled)
    return 'Do not start it again before a majority of the others is there. If they are lost: docs/operations.md, "When a majority is lost for good".'
  return isUnderWay
    ? 'Leave it running: it learns again and is given its votes back (docs/operations.md, "a disk died").'
    : 'Start it again: it learns everything anew and is given its votes back (docs/operations.md, "a disk died").'
}

/** Reasons are sentences of their own, or parts of one. */
function inSentence(reason: string): string {
  return reason.replace(/\.$/, '')
}
