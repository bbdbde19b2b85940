import { ok, problem, warning, type Finding } from './finding.ts'

/** A broker as the cluster reports it, plus the broker's own response. */
export interface BrokerView {
  readonly id: string
  readonly url: string
  readonly state: string
  readonly reason?: string
  /** The new store, while it is replacing a lost one. */
  readonly pendingStore?: string
  readonly version?: string
  readonly disk?: string
  readonly own: Readiness
}

/** A broker's response to /readyz. */
export interface Readiness {
  readonly hasResponded: boolean
  readonly isReady: boolean
  readonly reason: string | undefined
  readonly clockWarning?: string | undefined
  /** The broker's clock minus the local clock, accurate to about a second. Undefined without a `Date` header. */
  readonly clockAheadMs: number | undefined
  /** Set if the port is open, but the TLS handshake failed. */
  readonly tlsFailure?: { readonly message: string } | undefined
}

export interface ClusterView {
  readonly id: string
  readonly controller: string | undefined
  readonly brokers: readonly BrokerView[]
}

/** Allows for network delay and for the one-second resolution of the `Date` header. */
const CLOCK_APART_MS_MAX = 2_000
/** The smallest cluster or partition that tolerates a failure. */
export const BROKERS_WANTED = 3

export function checkCluster(cluster: ClusterView): readonly Finding[] {
  return [...findingsOf(cluster)]
}

function* findingsOf({ id, controller, brokers }: ClusterView): Generator<Finding> {
  if (controller === undefined)
    yield problem(
      'cluster',
      `Cluster ${id} has no controller: no majority of its brokers is connected.`,
      'Start the missing brokers.',
    )
  else
    yield ok('cluster', `Broker ${controller} is the controller of cluster ${id} (size ${brokers.length}).`)
  for (const broker of brokers) {
    const faults = [...checkBroker(broker, controller !== undefined)]
    if (faults.length > 0) yield* faults
    else yield ok('cluster', `Broker ${broker.id} at ${broker.url} is ${broker.state} and ready.`)
  }
  const versions = [...new Set(brokers.map(({ version }) => version ?? 'unknown'))]
  if (versions.length > 1)
    yield warning(
      'cluster',
      `Brokers run different versions: ${versions.join(', ')}.`,
      'Finish the upgrade, one broker at a time.',
    )
  if (brokers.length < BROKERS_WANTED)
    yield warning(
      'cluster',
      `A cluster of ${brokers.length === 1 ? 'one broker' : 'two brokers'} tolerates no failure.`,
      'Run at least three brokers, on separate machines.',
    )
}

function* checkBroker(
  { id, url, state, reason, pendingStore, disk, own }: BrokerView,
  hasController: boolean,
): Generator<Finding> {
  // Such a broker runs, so the advice to start or remove it would be wrong.
  if (own.tlsFailure !== undefined)
    return yield problem(
      'cluster',
      `The TLS handshake with broker ${id} fails. ${own.tlsFailure.message}`,
      'Check its publicUrl and its public.tls.certFile. `synod tls show FILE` describes a certificate.',
    )
  if (state === 'dead' && own.hasResponded)
    return yield problem(
      'cluster',
      `Broker ${id} responds at ${url}, but the other brokers cannot reach it.`,
      'Check its log, that its internal port is reachable, and that all brokers use the same cluster secret.',
    )
  if (state === 'dead')
    return yield problem(
      'cluster',
      `Broker ${id} at ${url} is down.`,
      `Start it. If it is permanently lost, run: synod broker remove ${id} --force`,
    )
  if (state === 'fenced')
    yield problem(
      'cluster',
      `Broker ${id} is fenced and does not vote: ${inSentence(reason ?? 'its disk lost writes')}.`,
      fencedAdvice(pendingStore !== undefined, hasController),
    )
  if (!own.hasResponded)
    yield problem(
      'cluster',
      `Broker ${id} does not respond at ${url}, although the other brokers reach it.`,
      'Check its publicUrl, and that clients can reach its public port.',
    )
  else if (!own.isReady)
    yield (state === 'alive' ? problem : warning)(
      'cluster',
      `Broker ${id} is not ready: ${inSentence(own.reason ?? 'it gives no reason')}.`,
      'If it is starting or stopping, wait; otherwise see its log.',
    )
  yield* checkDisk(id, disk)
  yield* checkClock(id, own)
}

function* checkDisk(id: string, disk: string | undefined): Generator<Finding> {
  if (disk === 'full')
    yield problem(
      'disk',
      `The disk of broker ${id} is nearly full: partitions that no other broker can lead refuse writes.`,
      'Add space, or delete or trim topics.',
    )
  if (disk === 'stalled')
    yield problem(
      'disk',
      `The disk of broker ${id} does not complete writes.`,
      'Check the disk and its mount.',
    )
}

function* checkClock(id: string, own: Readiness): Generator<Finding> {
  if (own.clockWarning !== undefined)
    yield warning('clock', `Broker ${id} reports: ${own.clockWarning}`, 'Check its time service (NTP).')
  const apartMs = Math.abs(own.clockAheadMs ?? 0)
  if (apartMs > CLOCK_APART_MS_MAX)
    yield warning(
      'clock',
      `The clock of broker ${id} differs from the local clock by ${(apartMs / 1_000).toFixed(0)} s.`,
      'Synchronize both with NTP. Timestamps and retention depend on the clock.',
    )
}

/** A fenced broker keeps its store until the next start, which sets the store aside and creates an empty one. */
function fencedAdvice(isUnderWay: boolean, hasController: boolean): string {
  // Only a majority can restore the broker's votes. Without one, a restart could discard the newest remaining copy.
  if (!hasController)
    return 'Do not restart it until the other brokers have a majority. If they are lost, see docs/operations.md#recovering-from-a-lost-majority.'
  return isUnderWay
    ? 'Leave it running. It votes again when it has caught up (docs/operations.md#replacing-a-disk).'
    : 'Restart it once every partition has a majority without it. It copies the data from the other brokers and then votes again (docs/operations.md#replacing-a-disk).'
}

/** Removes a final period, so that the reason fits into another sentence. */
function inSentence(reason: string): string {
  return reason.replace(/\.$/, '')
}
