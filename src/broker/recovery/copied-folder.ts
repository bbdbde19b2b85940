import { inParts } from '../../base/collections.ts'
import { SynodError } from '../../base/errors.ts'
import { majority } from '../../base/majority.ts'
import { sleep } from '../../base/time/clock.ts'
import type { Chore } from '../../base/time/chore.ts'
import type { Topic } from '../../base/topic.ts'
import type { Node } from '../../replication/node.ts'
import type { ConsumerGroups } from '../../services/groups/port/groups.ts'
import type { Log } from '../../services/log/port/log.ts'
import type { Metadata } from '../../services/metadata/machine/metadata.ts'
import type { MetadataGroup } from '../../services/metadata/machine/metadata-group.ts'
import type { TopicDirectory } from '../../services/metadata/topics.ts'
import { cutTopics, type CutTopic } from './recovery-plan.ts'

/** How long the broker delays its readiness for the new terms. */
const START_MS = 10_000
const POLL_MS = 20
const ASK_MS = 2_000
const TOPICS_AT_ONCE = 20

/** The contents of the store's `folder` note. */
interface FolderNote {
  readonly storeId: string
  readonly stamp: string
  /** When a broker first started on this copy, in epoch milliseconds. It is removed once the cluster has dealt with the copy. */
  readonly copySinceMs?: number | undefined
}

/**
 * `current`: the folder has all that its broker ever stored. `new`: it says nothing about the past. A new folder whose broker has
 * caught up with the cluster knows the time from `knowsSinceMs` on.
 */
type FolderState = 'current' | 'new' | { readonly knowsSinceMs: number } | { readonly copySinceMs: number }

interface Uses {
  readonly metadataGroup: MetadataGroup
  readonly directory: TopicDirectory
  readonly log: Pick<Log, 'resolve'>
  readonly groups: Pick<ConsumerGroups, 'enterTerm'>
}

/**
 * Notices that the data folder was put back from a copy. If one broker's folder is current, the protocol deals with the others. If
 * none is, the whole cluster may have gone back in time, so every topic gets a new term. For folders that were only moved, that
 * term changes no name.
 */
export class CopiedFolder {
  readonly #node: Node<Metadata>
  /** The topics whose new term has been opened. */
  readonly #done = new Set<string>()
  #note: FolderNote | undefined
  #state: FolderState = 'new'
  #chore: Chore | undefined

  constructor(node: Node<Metadata>) {
    this.#node = node
  }

  /** `stamp` distinguishes the folder from its copies, and `nowMs` is wall-clock time. Call this before the broker can append. */
  async check(stamp: string | undefined, nowMs: number): Promise<void> {
    if (stamp === undefined) return
    const { notes, identity } = this.#node.store
    const { storeId } = identity
    const before = (await notes.read('folder')) as FolderNote | undefined
    const isKnown = before?.storeId === storeId
    const isCopy = isKnown && before.stamp !== stamp
    const copySinceMs = isCopy ? nowMs : isKnown ? before.copySinceMs : undefined
    this.#note = { storeId, stamp, copySinceMs }
    if (isKnown) this.#state = copySinceMs === undefined ? 'current' : { copySinceMs }
    if (!isKnown || isCopy) await notes.write('folder', this.#note)
  }

  /** Answers other brokers from now on. */
  start(uses: Uses): void {
    const { router, chores, metadata, self } = this.#node
    const call = router.calls.define<null, FolderState>({
      name: 'folder-state',
      effect: 'read-only',
      run: () => this.#state,
    })
    const run = async () => {
      const others = metadata.brokers().flatMap(({ id }) => (id === self.broker ? [] : id))
      const states = (await router.calls.askAll(others, call, null, { timeoutMs: ASK_MS })).set(
        self.broker,
        this.#state,
      )
      const { voters } = uses.metadataGroup
      const sinceMs = Math.min(...[...states.values()].map(copySinceMsOf))
      const isWitness = (state: FolderState) =>
        state === 'current' ||
        (typeof state === 'object' && 'knowsSinceMs' in state && state.knowsSinceMs < sinceMs)
      if (![...states.values()].some(isWitness)) {
        if (voters.filter((voter) => states.has(voter)).length < majority(voters.length))
          throw new SynodError('no-quorum', 'Too few brokers have said whether their folders are copies.')
        await this.#openTerms(uses, sinceMs)
      }
      await this.#node.store.notes.write('folder', { ...this.#note, copySinceMs: undefined })
      this.#state = 'current'
    }
    const subject = () => 'The new term for a data folder that was put back'
    if (copySinceMsOf(this.#state) !== Infinity)
      this.#chore = chores.add({ subject, run, pauseMs: { min: 200, max: 5_000 } })
  }

  /** Call this when the metadata is up to date. It resolves early if a partition has no leader, and the work then goes on. */
  async settle(): Promise<void> {
    const { clock, wallMs } = this.#node
    if (this.#state === 'new') this.#state = { knowsSinceMs: wallMs() }
    const endMs = clock.nowMs() + START_MS
    this.#chore?.wake()
    while (this.#chore?.isBusy === true && clock.nowMs() < endMs) await sleep(clock, POLL_MS)
  }

  stop(): void {
    this.#chore?.stop()
  }

  /** The terms begin with the first records since `sinceMs`, because clients and schedules may have appended some already. */
  async #openTerms({ directory, log, groups }: Uses, sinceMs: number): Promise<void> {
    const { metadata, store, logger } = this.#node
    const startsOf = async (topic: Topic) => {
      const starts: number[] = []
      for (const { partition } of topic.partitions)
        starts.push(
          await log.resolve(
            topic,
            partition,
            { kind: 'time', timeMs: sinceMs },
            { consistency: 'linearizable' },
          ),
        )
      return starts
    }
    const open = async ({ topic }: CutTopic) => {
      const ends = await startsOf(topic)
      // All brokers derive the same id, so that together they open only one term.
      const seed = `${store.identity.clusterId} ${topic.id} ${sinceMs}`
      // The groups are as old as the logs. Moving them back to the term's start would only repeat their work since then.
      await groups.enterTerm(await directory.openTerm(topic, ends, undefined, seed))
      this.#done.add(topic.id)
    }
    const waiting = cutTopics(metadata, new Map(), true).filter(
      ({ topic }) => topic.createdAtMs < sinceMs && !this.#done.has(topic.id),
    )
    const outcomes = []
    for (const part of inParts(waiting, TOPICS_AT_ONCE))
      outcomes.push(...(await Promise.allSettled(part.map(open))))
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason
    logger.warn(
      {},
      'The data folders are copies, so every topic has begun a new term. Readers of records that the copies lack get `history-lost`.',
    )
  }
}

function copySinceMsOf(state: FolderState): number {
  return typeof state === 'object' && 'copySinceMs' in state ? state.copySinceMs : Infinity
}
