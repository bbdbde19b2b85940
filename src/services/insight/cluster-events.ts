import { addToSum } from '../../base/collections.ts'
import { Throttle } from '../../base/time/throttle.ts'
import { Waiters } from '../../base/time/waiters.ts'
import type {
  BrokerChange,
  BrokerSummary,
  ClusterChange,
  ClusterEvent,
  ClusterFeedOptions,
  ClusterSnapshot,
  CopiesCount,
  PartitionSummary,
} from './port/cluster-events.ts'
import type { Feed } from './port/feed.ts'
import type { BrokerId } from '../../base/ids.ts'
import { inSyncNeeded, majority } from '../../base/majority.ts'
import { ChangeLog, isFromFollower, type KeyedChange, ChangeRecorder, type RecorderParts } from './changes.ts'
import { ClusterView, type Survey } from './cluster-view.ts'
import { isInternalTopic, type Topic } from '../../base/topic.ts'
import { PeerReports, POLL_MS, type ReportPosition, type PeerReport } from './peer-reports.ts'

/** How long the first snapshot waits for the peers' reports. It is short, so that a stalled peer cannot delay it much. */
const FIRST_REPORTS_MS = 500
/** The pause between two batches of a feed, so that a burst of changes becomes one batch. */
const PAUSE_MS = 25
/** The most partitions that a cluster snapshot lists individually. With more, it contains only their counts. */
const LISTED_PARTITIONS_MAX = 200
/** The change types that are accepted from peers. A newer peer may send others, which are ignored. */
const CHANGE_TYPES: readonly string[] = ['broker', 'leader', 'controller', 'replica', 'topic', 'operation']

interface Parts extends RecorderParts {
  readonly survey: Survey
}

/** The feed of cluster events: this broker's own changes, merged with those of its peers. See DESIGN.md. */
export class ClusterEvents {
  readonly #parts: Parts
  readonly #log = new ChangeLog()
  readonly #recorder: ChangeRecorder
  readonly #peers: PeerReports
  readonly #throttle: Throttle
  readonly #waiters = new Waiters<'own' | 'any' | 'pause'>()
  readonly #latest = new Map<BrokerId, BrokerChange & { readonly timeMs: number }>()
  /** Incremented whenever the report that this broker serves to its peers changes. */
  #ownVersion = 0
  /** Incremented on anything that may give the watching clients something new. */
  #version = 0
  #states: PartitionStates | undefined
  #watcherCount = 0
  #isStopped = false

  constructor(parts: Parts) {
    this.#parts = parts
    this.#throttle = new Throttle(parts.clock)
    this.#peers = new PeerReports({
      calls: parts.router.calls,
      clock: parts.clock,
      peers: () => this.#liveBrokers().filter((id) => id !== parts.self.broker),
      report: (position, signal) => this.#report(position, signal),
      onReport: (changes) => this.#merge(changes),
    })
    this.#recorder = new ChangeRecorder(parts, (key, change) => {
      if (this.#add({ key, change }, true)) this.#ownChanged()
    })
    parts.replicaEvents.on('leaderState', () => this.#ownChanged())
    parts.heartbeats.events.on('change', () => this.#followPeers())
    parts.group.events.on('applied', () => this.#followPeers())
  }

  /** Call this once the broker has caught up with the metadata. */
  caughtUp(): void {
    this.#recorder.caughtUp()
  }

  stop(): void {
    this.#isStopped = true
    this.#followPeers()
    this.#waiters.wake('own')
  }

  async *watch(options: ClusterFeedOptions): Feed<ClusterEvent> {
    const { clock, bootId } = this.#parts
    const { signal } = options
    if (this.#watcherCount++ === 0) this.#followPeers()
    try {
      await this.#peers.answered(FIRST_REPORTS_MS, signal)
      const [cursorBootId, cursorSequence] = options.after?.split('.') ?? []
      let sequence = cursorBootId === bootId ? Number(cursorSequence) : Number.NaN
      let sent: string | undefined
      const secondHand = new Set<string>()
      const isOver = () => signal.aborted || this.#isStopped
      let version = 0
      const news = (): ClusterEvent[] => {
        version = this.#version
        const isReset = !this.#log.isComplete(sequence)
        const state = this.#state(options)
        const text = JSON.stringify(state)
        const events: ClusterEvent[] = this.#changes(isReset ? undefined : sequence, secondHand, options)
        if (isReset || text !== sent)
          events.unshift({ type: 'snapshot', timeMs: this.#parts.wallMs(), isReset, ...state })
        sent = text
        sequence = this.#log.sequence
        return events
      }
      while (!isOver()) {
        const events = await this.#throttle.run(() => (isOver() ? [] : news()))
        if (events.length > 0) yield { events, cursor: `${bootId}.${sequence}` }
        await this.#waiters.next('pause', PAUSE_MS, clock, signal)
        if (version === this.#version) await this.#waiters.next('any', POLL_MS, clock, signal)
      }
    } finally {
      if (--this.#watcherCount === 0) this.#followPeers()
    }
  }

  /**
   * The changes that the caller may see after `sequence`, or the whole history without one. Elections reported by a follower appear only in
   * the history. Their keys go into `secondHand`, so that the same election is not sent again when the leader's own report arrives.
   */
  #changes(
    sequence: number | undefined,
    secondHand: Set<string>,
    { seesTopic, seesOperations }: ClusterFeedOptions,
  ): ClusterChange[] {
    if (sequence === undefined) secondHand.clear()
    return this.#log.after(sequence ?? 0).flatMap(({ key, change }) => {
      if (sequence !== undefined && (isFromFollower(change) || secondHand.delete(key))) return []
      if (isFromFollower(change)) secondHand.add(key)
      if (change.type === 'operation') return seesOperations() ? change : []
      return 'topic' in change && !seesTopic(change.topic) ? [] : change
    })
  }

  #state(options: ClusterFeedOptions): Omit<ClusterSnapshot, 'type' | 'timeMs' | 'isReset'> {
    const { self, status, group } = this.#parts
    const states = (this.#states ??= this.#partitionStates())
    const { voters, metadata } = group
    const brokers = status.brokers().map(({ id, publicUrl, state, membership, disk }): BrokerSummary => {
      const latest = this.#latest.get(id)
      const { timeMs: sinceMs, cause } = latest?.state === state ? latest : {}
      const leaderCount = states.leaderCounts.get(id) ?? 0
      const laggingCount = states.laggingCounts.get(id) ?? 0
      const isVoter = voters.includes(id)
      return { id, publicUrl, state, membership, disk, sinceMs, cause, isVoter, leaderCount, laggingCount }
    })
    const voting = brokers.filter(({ isVoter, state }) => isVoter && state !== 'dead' && state !== 'fenced')
    return {
      broker: self.broker,
      controller: status.controller(),
      hasMajority: voting.length >= majority(voters.length),
      brokers,
      ...states.visible(options.seesTopic),
      operations: options.seesOperations() ? metadata.runningOperations() : [],
    }
  }

  #partitionStates(): PartitionStates {
    const { self, metadata, router, survey } = this.#parts
    const reports = this.#liveBrokers().map(
      (id) => [id, id === self.broker ? survey.ownRows(undefined) : this.#peers.ledBy(id)] as const,
    )
    return new PartitionStates(metadata.topics(), new ClusterView(reports, (group) => router.leaderOf(group)))
  }

  #liveBrokers(): BrokerId[] {
    return this.#parts.status.brokers().flatMap(({ id, state }) => (state === 'dead' ? [] : id))
  }

  async #report(known: ReportPosition | undefined, signal: AbortSignal | undefined): Promise<PeerReport> {
    const { bootId, clock } = this.#parts
    const from = known?.bootId === bootId ? known : undefined
    if (from?.version === this.#ownVersion && !this.#isStopped)
      await this.#waiters.next('own', POLL_MS, clock, signal)
    const own = this.#log.after(from?.sequence ?? 0).filter(({ isOwn }) => isOwn)
    return {
      position: { bootId, sequence: this.#log.sequence, version: this.#ownVersion },
      changes: own.map(({ key, change }) => ({ key, change })),
      leaders: this.#parts.survey.ownRows(undefined),
    }
  }

  #merge(changes: readonly KeyedChange[]): void {
    for (const keyed of changes) {
      const { change } = keyed
      // Accept a peer's reports of brokers going up or down only for the time before this broker could observe them itself. Otherwise a
      // peer with a broken link would report a broker as dead that this one sees alive.
      const isOpinion = change.type === 'broker' && change.timeMs >= this.#recorder.caughtUpAtMs
      if (!isOpinion && CHANGE_TYPES.includes(change.type)) this.#add(keyed, false)
    }
    this.#changed()
  }

  #add(keyed: KeyedChange, isOwn: boolean): boolean {
    if (!this.#log.add(keyed, isOwn)) return false
    const { change } = keyed
    if (change.type === 'broker' && (isOwn || change.timeMs > (this.#latest.get(change.broker)?.timeMs ?? 0)))
      this.#latest.set(change.broker, change)
    return true
  }

  #followPeers(): void {
    this.#peers.follow(this.#watcherCount > 0 && !this.#isStopped)
    this.#changed()
  }

  #ownChanged(): void {
    this.#ownVersion++
    this.#waiters.wake('own')
    this.#changed()
  }

  #changed(): void {
    this.#version++
    this.#states = undefined
    this.#waiters.wake('any')
  }
}

type TopicSummary = NonNullable<ClusterSnapshot['topics']>[number] & Pick<Topic['config'], 'minInSync'>

/** The leader and the in-sync count of every partition, as a snapshot shows them. */
export class PartitionStates {
  readonly leaderCounts = new Map<BrokerId, number>()
  readonly laggingCounts = new Map<BrokerId, number>()
  readonly #topics: TopicSummary[] = []

  constructor(topics: Iterable<Topic>, view: ClusterView) {
    for (const { name, partitions, config } of topics) {
      if (isInternalTopic(name)) continue
      const summaries = partitions.map(({ group, replicas }): PartitionSummary => {
        const [leader, claim] = [view.leader(group), view.claims(group)[0]]
        if (leader !== undefined) addToSum(this.leaderCounts, leader, 1)
        for (const broker of claim?.lagging ?? []) addToSum(this.laggingCounts, broker, 1)
        return {
          leader,
          replicaCount: replicas.length,
          inSyncCount: leader === undefined ? 0 : claim?.inSync.length,
        }
      })
      this.#topics.push({ name, partitions: summaries, minInSync: config.minInSync })
    }
  }

  /** The part of a snapshot that depends on which topics the caller may see. */
  visible(
    seesTopic: (name: string) => boolean,
  ): Pick<ClusterSnapshot, 'topicCount' | 'partitionCount' | 'copies' | 'topics'> {
    const topics = this.#topics.filter(({ name }) => seesTopic(name))
    const partitionCount = topics.reduce((sum, { partitions }) => sum + partitions.length, 0)
    const listed =
      partitionCount <= LISTED_PARTITIONS_MAX
        ? topics.map(({ name, partitions }) => ({ name, partitions }))
        : undefined
    return { topicCount: topics.length, partitionCount, copies: countCopies(topics), topics: listed }
  }
}

/** Counts partitions by their numbers of copies, the fewest copies first. */
function countCopies(topics: readonly TopicSummary[]): CopiesCount[] {
  const counts = new Map<number, number>()
  for (const { partitions, minInSync } of topics)
    for (const { replicaCount, inSyncCount } of partitions)
      if (inSyncCount !== undefined)
        addToSum(counts, (inSyncCount << 16) | (replicaCount << 8) | inSyncNeeded(replicaCount, minInSync), 1)
  return [...counts]
    .sort(([one], [other]) => one - other)
    .map(([key, partitionCount]) => ({
      replicaCount: (key >> 8) % 256,
      inSyncCount: key >> 16,
      inSyncNeeded: key % 256,
      partitionCount,
    }))
}
