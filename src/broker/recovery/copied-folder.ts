import { inParts } from '../../base/collections.ts'
import { SynodError } from '../../base/errors.ts'
import { majority } from '../../base/majority.ts'
import { sleep } from '../../base/time/clock.ts'
import type { BackgroundTask } from '../../base/time/background-task.ts'
import type { Topic } from '../../base/topic.ts'
import type { Node } from '../../replication/node.ts'
import type { LogStore } from '../../replication/storage/log-store.ts'
import type { ConsumerGroups } from '../../services/groups/port/groups.ts'
import type { Log } from '../../services/log/port/log.ts'
import type { Metadata } from '../../services/metadata/machine/metadata.ts'
import type { MetadataGroup } from '../../services/metadata/machine/metadata-group.ts'
import type { TopicDirectory } from '../../services/metadata/topics.ts'
import { cutTopics, type CutTopic } from './recovery-plan.ts'

/** The longest that a broker on a restored data folder delays its readiness while new terms are opened for the topics. */
const START_MS = 10_000
const POLL_MS = 20
const ASK_MS = 2_000
const TOPICS_AT_ONCE = 20

/** The data that the store keeps on disk about its folder, to detect at the next start that the folder is a copy. */
interface FolderNote {
  readonly storeId: string
  readonly stamp: string
  /** When a broker first started on this copied folder, in epoch milliseconds. Cleared once the cluster has handled the restore. */
  readonly copySinceMs?: number | undefined
}

/**
 * The state of a data folder. `current`: it has all that its broker ever stored. `new`: it started empty. `knowsSinceMs`: it started empty,
 * and caught up with the metadata at that time. `copySinceMs`: it was restored from a copy, and first used at that time.
 */
type FolderState = 'current' | 'new' | { readonly knowsSinceMs: number } | { readonly copySinceMs: number }

interface Uses {
  readonly metadataGroup: MetadataGroup
  readonly directory: TopicDirectory
  readonly log: Pick<Log, 'resolve'>
  readonly groups: Pick<ConsumerGroups, 'enterTerm'>
}

/**
 * Detects that the data folder was restored from a copy. If any broker's folder is current, replication repairs the others. If none is, the
 * whole cluster may have gone back in time, so every topic gets a new term. If the folders were only moved, that is harmless: existing
 * records keep their terms.
 */
export class CopiedFolder {
  readonly #node: Node<Metadata>
  /** The topics whose new term has been opened. */
  readonly #done = new Set<string>()
  #note: FolderNote | undefined
  #state: FolderState = 'new'
  #task: BackgroundTask | undefined

  constructor(node: Node<Metadata>) {
    this.#node = node
  }

  /** Whether the folder is a copy, and the cluster has yet to deal with that. */
  get isUnsettledCopy(): boolean {
    return copySinceMsOf(this.#state) !== Infinity
  }

  /** Detects a copied folder by comparing `stamp` with the saved one. `nowMs` is wall-clock time. Call it before the broker can append. */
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

  /** Starts answering peers' queries about this folder. If it is a copy, also sets up the task that opens new terms where needed. */
  start(uses: Uses): void {
    const { router, tasks, metadata, self } = this.#node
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
    if (this.isUnsettledCopy) this.#task = tasks.add({ subject, run, pauseMs: { min: 200, max: 5_000 } })
  }

  /** If the folder is a copy, waits up to `START_MS` while the topics get new terms. Call it once the metadata is up to date. */
  async settle(): Promise<void> {
    const { clock, wallMs } = this.#node
    if (this.#state === 'new') this.#state = { knowsSinceMs: wallMs() }
    const endMs = clock.nowMs() + START_MS
    this.#task?.wake()
    while (this.#task?.isBusy === true && clock.nowMs() < endMs) await sleep(clock, POLL_MS)
  }

  stop(): void {
    this.#task?.stop()
  }

  /** Opens a new term in each topic, backdated to the first start on the copy (`sinceMs`), as records may have been appended since. */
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
      // Derive the term's id from values that all brokers share, so that together they open only one term.
      const seed = `${store.identity.clusterId} ${topic.id} ${sinceMs}`
      // Do not rewind the consumer groups: they were restored together with the logs, and would only repeat their work since then.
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

/** Makes the first broker that starts on this store treat it as a copy, which may lack records that readers have seen. */
export function markAsCopy({ notes, identity }: LogStore): Promise<void> {
  return notes.write('folder', { storeId: identity.storeId, stamp: '' } satisfies FolderNote)
}

function copySinceMsOf(state: FolderState): number {
  return typeof state === 'object' && 'copySinceMs' in state ? state.copySinceMs : Infinity
}
