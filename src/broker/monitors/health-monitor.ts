import { PauseDetector } from '../../base/time/pause-detector.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { ConditionName } from '../../base/observability/health.ts'
import { CONTROLLER_GROUP, type BrokerId, type GroupId } from '../../base/ids.ts'
import type { Engine } from '../../replication/node.ts'
import { takeCensus } from './partition-census.ts'

const INTERVAL_MS = 1_000
/** Longer than an election, a leader transfer, or the first contact with a peer. */
const HOLD_MS = 3_000
/** A disk that is slow now and then counts as slow throughout. */
const SLOW_DISK_REPORTED_MS = 30_000
/** After a shorter pause, the other brokers have hardly reacted. */
const PAUSE_MS_MIN = 3_000
const EXAMPLES_MAX = 3

/** Turns what the failure detector and the replicas know into conditions: peers, links, disk, controller, partitions. */
export class HealthMonitor {
  readonly #engine: Engine
  readonly #ticker: Ticker
  /** An outage can be shorter than the interval. */
  readonly #onChange = () => this.#checkView()
  readonly #pauses = new PauseDetector(INTERVAL_MS + PAUSE_MS_MIN)
  #peers: readonly BrokerId[] = []

  constructor(engine: Engine) {
    this.#engine = engine
    this.#ticker = new Ticker(engine.clock, INTERVAL_MS, () => this.#check())
  }

  start(): void {
    this.#engine.heartbeats.events.on('change', this.#onChange)
    this.#ticker.start()
  }

  stop(): void {
    this.#engine.heartbeats.events.off('change', this.#onChange)
    this.#ticker.stop()
  }

  #check(): void {
    const { conditions, heartbeats, router, registry, clock, logger } = this.#engine
    const overdueMs = this.#pauses.check(clock.nowMs())
    if (overdueMs > 0)
      logger.warn(
        { pausedMs: Math.round(overdueMs + PAUSE_MS_MIN) },
        'This process did not run for several seconds. Check for a CPU limit, swapping, or a suspended machine.',
      )
    this.#checkView()
    conditions.set(
      'disk-slow',
      clock.nowMs() - heartbeats.diskSlowAtMs < SLOW_DISK_REPORTED_MS
        ? 'The disk is slow: syncs repeatedly take more than 0.5 s. Writes that need this broker wait for them.'
        : undefined,
    )
    if (registry.damagedCount === 0) conditions.end('damaged-entries')
    conditions.set(
      'no-controller',
      router.reachesLeader(CONTROLLER_GROUP)
        ? undefined
        : 'This broker reaches no controller, so it cannot change topics, keys or brokers.',
      { holdMs: HOLD_MS },
    )
    const { withoutLeader, belowMinInSync, underReplicated } = takeCensus(this.#engine)
    this.#setPartitions('partitions-without-leader', withoutLeader, 'no leader that this broker reaches')
    this.#setPartitions('partitions-below-min-in-sync', belowMinInSync, 'too few replicas in sync to write')
    this.#setPartitions('partitions-under-replicated', underReplicated, 'a replica that is not in sync')
  }

  #setPartitions(name: ConditionName, groups: readonly GroupId[], what: string): void {
    const { conditions, metadata } = this.#engine
    if (groups.length === 0) return conditions.end(name)
    const examples = groups.slice(0, EXAMPLES_MAX).map((group) => {
      const found = metadata.partition(group)
      return found === undefined ? `group ${group}` : `${found.topic.name}/${found.placement.partition}`
    })
    const subject = groups.length === 1 ? '1 partition has' : `${groups.length} partitions have`
    const more = groups.length > EXAMPLES_MAX ? ' and others' : ''
    conditions.set(name, `${subject} ${what}: ${examples.join(', ')}${more}.`, { holdMs: HOLD_MS })
  }

  #checkView(): void {
    const { conditions, heartbeats, metadata, self } = this.#engine
    conditions.set(
      'disk-stalled',
      heartbeats.view?.selfStalled === true
        ? 'The disk does not complete writes, so this broker leads nothing.'
        : undefined,
    )
    for (const peer of this.#peers) {
      if (metadata.broker(peer) !== undefined) continue
      for (const name of ['peer-down', 'link-down'] as const)
        conditions.end(name, peer, `Broker ${peer} is no longer a member.`)
    }
    this.#peers = metadata.brokers().flatMap(({ id }) => (id === self.broker ? [] : id))
    for (const peer of this.#peers) this.#checkPeer(peer)
  }

  #checkPeer(peer: BrokerId): void {
    const { conditions, heartbeats, self } = this.#engine
    const peers = heartbeats.view?.peers
    const view = peers?.get(peer)
    const isUp =
      view?.alive === true ||
      [...(peers?.values() ?? [])].some(({ alive, links }) => alive && links.has(peer))
    if (!isUp) {
      const { heardAtMs, isRefused } = heartbeats.lastContact(peer)
      const silence = isRefused ? 'its port refuses connections' : 'it is silent, or cut off from this broker'
      const cause = view?.draining === true ? 'it has shut down' : silence
      const holdMs = heardAtMs === -Infinity ? HOLD_MS : 0
      conditions.end(
        'link-down',
        peer,
        `The link to broker ${peer} is not checked while that broker is down.`,
      )
      return conditions.set('peer-down', `Broker ${peer} is down: ${cause}.`, { peer, holdMs })
    }
    conditions.end('peer-down', peer, `Broker ${peer} is up again.`)
    if (view?.links.has(self.broker) === true) return conditions.end('link-down', peer)
    const message = heartbeats.isHeard(peer)
      ? `Broker ${peer} does not receive the heartbeats of this broker, although its own arrive.`
      : `Broker ${peer} runs, but its heartbeats do not arrive. It is still starting, or the link is down.`
    conditions.set('link-down', message, { peer, holdMs: HOLD_MS })
  }
}
