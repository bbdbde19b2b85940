import { sh } from '../../base/codec/shell-word.ts'
import { plural } from '../../base/display/words.ts'
import { isLoopbackUrl } from '../../base/loopback.ts'
import { STANDBY_AGE_MS_MAX, standbyAgeMs } from '../../base/standby.ts'
import type { ClusterRole } from '../../services/metadata/port/role.ts'
import { durationText } from '../../base/time/duration.ts'
import { isArchiveWork } from './archive.ts'
import { ok, problem, reported, warning, type Finding } from './finding.ts'
import type { BrokerView, ProbedCluster } from './probe.ts'

/** The largest clock difference without a warning. It allows for network delay and the one-second resolution of the `Date` header. */
const CLOCK_APART_MS_MAX = 2_000
/** The smallest cluster or partition that tolerates a failure. */
export const BROKERS_WANTED = 3

export function checkCluster(cluster: ProbedCluster): readonly Finding[] {
  return [...findingsOf(cluster)]
}

/** Says nothing about an ordinary cluster. */
export function* checkRole({ standby: state, closedTopics }: ClusterRole): Generator<Finding> {
  if (closedTopics !== undefined)
    yield warning(
      'cluster',
      `${closedTopics.includes('*') ? 'All topics' : `The topics ${closedTopics.join(', ')}`} are closed for a switch to another cluster.`,
      'Unless the standby is promoted already, promote it or call off the switch. To reuse this cluster, see docs/guides/second-region.md#failing-back.',
    )
  if (state === undefined) return
  const ageMs = standbyAgeMs(state, Date.now())
  const except = state.outdatedCount
    ? `, except for ${plural(state.outdatedCount, 'rewritten topic')}, which a promotion would copy whole`
    : ''
  const sentence = `This cluster is a standby. It has copied a backup from ${durationText(ageMs)} ago${except}.`
  const follower = 'See the output of `synod backup restore --follow`'
  if (state.pinned !== undefined)
    yield problem(
      'cluster',
      'The promotion of this standby is unfinished.',
      'Unless it is still running, run `synod backup restore --promote` again.',
    )
  else if (state.copiedMs === 0)
    yield warning(
      'cluster',
      'This cluster is a standby, but has not finished its first copy.',
      `${follower}.`,
    )
  else if (ageMs <= STANDBY_AGE_MS_MAX) yield ok('cluster', sentence)
  else
    yield problem(
      'cluster',
      sentence,
      `${follower}, and of \`synod backup create --every\` beside the source.`,
    )
}

function* findingsOf(cluster: ProbedCluster): Generator<Finding> {
  const { brokers } = cluster
  const hasController = brokers.some(({ report }) => report?.controller !== undefined)
  yield* checkController(cluster)
  for (const broker of brokers) {
    const faults = [...checkBroker(broker, cluster, hasController)]
    yield* faults.length > 0 ? faults : [healthy(broker)]
  }
  yield* checkLinks(brokers)
  yield* checkKafkaPorts(brokers)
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

function* checkKafkaPorts(brokers: readonly BrokerView[]): Generator<Finding> {
  const idsBy = (keysOf: (broker: BrokerView) => readonly (string | undefined)[]) => {
    const ids = new Map<string, string[]>()
    for (const broker of brokers)
      for (const key of keysOf(broker))
        if (key !== undefined) ids.set(key, [...(ids.get(key) ?? []), broker.id])
    return ids
  }
  for (const [address, ids] of idsBy(({ kafka, kafkaSecond }) => [kafka, kafkaSecond]))
    if (ids.length > 1)
      yield warning(
        'cluster',
        `Brokers ${ids.join(' and ')} advertise the same Kafka address, ${address}. Its clients cannot fail over.`,
        'Give each broker its own kafka.advertised and kafka.second.advertised, unless all use onlyAddress.',
      )
  const variants = [...idsBy(({ report }) => [report?.kafkaSettings]).values()]
  if (variants.length > 1)
    yield warning(
      'cluster',
      `The kafka settings differ between ${variants.map((ids) => `broker${ids.length > 1 ? 's' : ''} ${ids.join(', ')}`).join(' and ')}. A new topic keeps the defaults of the broker that creates it.`,
      'Give all brokers the same kafka settings, except for the ports and addresses.',
    )
}

function* checkController({ id, brokers }: ProbedCluster): Generator<Finding> {
  const [controller, ...rivals] = new Set(brokers.flatMap(({ report }) => report?.controller ?? []))
  if (controller === undefined)
    return yield problem(
      'cluster',
      `Cluster ${id} has no controller: no majority of its brokers is connected.`,
      'Start the missing brokers, or repair the network between them. A broker with an empty disk does not count: if most disks are lost, see `synod cluster recover`.',
    )
  if (rivals.length === 0)
    yield ok('cluster', `Broker ${controller} is the controller of cluster ${id} (size ${brokers.length}).`)
  else
    yield warning(
      'cluster',
      `The brokers name different controllers: ${[controller, ...rivals].join(', ')}.`,
      'This ends with the current election. If it lasts, check the network between the brokers.',
    )
}

/** The finding for a healthy broker. In a container or behind a load balancer, even a correct public URL may not reach it from here. */
function healthy({ id, url, state, own }: BrokerView): Finding {
  const health = state === 'draining' ? 'draining' : 'alive'
  if (own.broker === id) return ok('cluster', `Broker ${id} at ${url} is ${health} and ready.`)
  return ok('cluster', `Broker ${id} is ${health} and ready. Its URL ${url} cannot be checked from here.`)
}

function* checkBroker(
  broker: BrokerView,
  cluster: ProbedCluster,
  hasController: boolean,
): Generator<Finding> {
  const { id, url, state, reason, pendingStore, report, own } = broker
  // Report a TLS failure separately: the broker is running, so the advice to start or remove it would be wrong.
  if (own.tlsFailure !== undefined)
    yield problem(
      'cluster',
      `The TLS handshake with broker ${id} fails. ${own.tlsFailure.message}`,
      'Check its publicUrl and its public.tls.certFile. `synod tls show FILE` describes a certificate.',
    )
  if (!isSending(broker, cluster.brokers)) {
    if (own.tlsFailure === undefined) yield silent(broker, cluster.asked, hasController)
    return
  }
  const fence =
    state === 'fenced' ? { message: reason } : report?.conditions.find(({ name }) => name === 'fenced')
  if (fence !== undefined)
    yield problem(
      'cluster',
      `Broker ${id} is fenced and does not vote: ${inSentence(fence.message ?? 'its disk lost writes')}.`,
      fencedAdvice(pendingStore !== undefined, hasController),
    )
  else if (report?.ready === false)
    yield (state === 'draining' ? warning : problem)(
      'cluster',
      `Broker ${id} is not ready: ${inSentence(report.reason ?? 'it gives no reason')}.`,
      'If it is starting or stopping, wait; otherwise see its log.',
    )
  else if (hasController && report !== undefined && report.controller === undefined)
    yield problem(
      'cluster',
      `Broker ${id} reaches no controller, although other brokers do.`,
      'Check its link to the controller.',
    )
  if (own.broker === undefined && own.tlsFailure === undefined && !isLoopbackUrl(url))
    yield warning(
      'cluster',
      `Broker ${id} runs, but does not respond at ${url} from here.`,
      'If clients cannot reach it either, check its publicUrl and its public port.',
    )
  yield* checkOwnView(broker)
  const apartMs = own.broker === id ? Math.abs(own.clockAheadMs ?? 0) : 0
  if (apartMs > CLOCK_APART_MS_MAX)
    yield warning(
      'clock',
      `The clock of broker ${id} differs from the local clock by ${(apartMs / 1_000).toFixed(0)} s.`,
      'Synchronize both with NTP. Timestamps and retention depend on the clock.',
    )
}

/** The finding for a broker whose heartbeats reach no other broker, and which has sent no report. */
function silent({ id, url, state, own }: BrokerView, asked: string, hasController: boolean): Finding {
  if (own.broker === id || state !== 'dead')
    return problem(
      'cluster',
      `Broker ${id} runs, but no other broker gets its heartbeats.${own.broker === id && own.reason ? ` ${own.reason}` : ''}`,
      'If it is starting, wait. Otherwise check its log, its internal port, and that all brokers use the same cluster secret.',
    )
  // Without a controller, the queried broker may be the one that is cut off, so the silent one is not certainly down.
  return hasController
    ? problem(
        'cluster',
        `Broker ${id} at ${url} is down.`,
        sh`Start it, unless its supervisor does. If its process exists, it is cut off, or frozen and has to be killed. If its disk is permanently lost, run: synod broker remove ${id} --force`,
      )
    : problem(
        'cluster',
        `Broker ${id} at ${url} is down, or cut off from broker ${asked}.`,
        'Start it. If it runs, check the network, and run doctor on its machine.',
      )
}

/** Reports the faults that a broker sees in itself. Fencing, the controller, partitions and the archive are left to other checks. */
function* checkOwnView({ id, report, failedProbes, disk }: BrokerView): Generator<Finding> {
  for (const { name, message } of report?.conditions ?? []) {
    if (/^(?:fenced|no-controller|partitions-.*)$/.test(name) || isArchiveWork({ name, message })) continue
    const about = /^(?:disk|damaged)/.test(name)
      ? 'disk'
      : /^(?:clock|future)/.test(name)
        ? 'clock'
        : 'cluster'
    yield reported(about, id, name, message)
  }
  if (report === undefined && (disk === 'full' || disk === 'stalled'))
    yield reported('disk', id, `disk-${disk}`, `The disk is ${disk === 'full' ? 'nearly full' : disk}.`)
  if (report === undefined || failedProbes === undefined)
    yield warning(
      'cluster',
      report === undefined
        ? `Broker ${id} runs, but sent no report: its disk, its clock and its links are unknown.`
        : `It is unknown whether large messages from broker ${id} arrive: it sent no results of its probes.`,
      'Run doctor with the URL of that broker.',
    )
}

/** Advice for a fenced broker. It keeps its store until the next start, which sets the store aside and creates an empty one. */
function fencedAdvice(isUnderWay: boolean, hasController: boolean): string {
  // Only a majority can restore the broker's votes. Without one, a restart could discard the newest remaining copy.
  if (!hasController)
    return 'Do not restart it until the other brokers have a majority. If they are lost, see docs/guides/recovery.md#recovering-from-a-lost-majority.'
  return isUnderWay
    ? 'Leave it running. It votes again when it has caught up (docs/guides/recovery.md#replacing-a-disk).'
    : 'Restart it once every partition has a majority without it. It copies the data from the other brokers and then votes again (docs/guides/recovery.md#replacing-a-disk).'
}

/** Removes a final period, so that the reason fits into another sentence. */
function inSentence(reason: string): string {
  return reason.replace(/\.$/, '')
}

const FIREWALL =
  'Check the firewall and the route between their internal ports, and that they use the same cluster secret.'
const MTU =
  'Compare the MTU of both machines with that of the tunnels and routers between them, and let ICMP "fragmentation needed" pass.'

/** Whether the broker is known to send heartbeats. Only then does its silence at another broker point to the link. */
function isSending({ id, report }: BrokerView, brokers: readonly BrokerView[]): boolean {
  return (
    report !== undefined ||
    brokers.some((other) => other.id !== id && other.report?.unheard.includes(id) === false)
  )
}

/** Compares what the brokers hear of each other, and names each link that fails, with its direction. */
function* checkLinks(all: readonly BrokerView[]): Generator<Finding> {
  const brokers = all.filter((broker) => isSending(broker, all))
  const isLost = (from: BrokerView, to: BrokerView) => to.report?.unheard.includes(from.id) === true
  const isCutOff = (one: BrokerView) =>
    brokers.length > 2 &&
    brokers.every((other) => other === one || (isLost(one, other) && isLost(other, one)))
  for (const { id } of brokers.filter(isCutOff))
    yield problem('network', `Broker ${id} runs, but is cut off from all other brokers.`, FIREWALL)
  const connected = brokers.filter((broker) => !isCutOff(broker))
  for (const [at, one] of connected.entries()) {
    for (const other of connected.slice(at + 1)) {
      const directions = [[one, other] as const, [other, one] as const]
      const failures = [
        [isLost, 'is down', FIREWALL],
        [probed('drops-large'), 'drops large packets: small messages arrive, and 16 KiB do not', MTU],
        [probed('no-response'), 'carries heartbeats, but no requests: it may drop large packets', MTU],
      ] as const
      for (const [fails, text, todo] of failures) {
        const [first, second] = directions.filter(([from, to]) => fails(from, to))
        if (first === undefined) continue
        const link =
          second === undefined
            ? `from broker ${first[0].id} to broker ${first[1].id}`
            : `between brokers ${one.id} and ${other.id}, in both directions,`
        yield problem('network', `The link ${link} ${text}.`, todo)
      }
    }
  }
}

function probed(wanted: string) {
  return (from: BrokerView, to: BrokerView): boolean =>
    from.failedProbes?.some(({ peer, outcome }) => peer === to.id && outcome === wanted) === true
}
