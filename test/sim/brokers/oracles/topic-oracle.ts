import type { GroupId, TopicId } from '../../../../src/base/ids.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { IDS_SKIPPED } from '../../../../src/broker/recovery/survivor-calls.ts'
import type { Judge } from '../../harness/judge.ts'

/** The times of a request and its response. `endMs` is Infinity while the outcome is unknown. */
interface Span {
  readonly startMs: number
  readonly endMs: number
}

interface Deletion extends Span {
  readonly by: Responder | undefined
}

interface KnownTopic {
  readonly id: TopicId
  readonly name: string
  /** The topic certainly existed at this time. */
  knownMs: number
  /** A deletion that ended before this time cannot have affected the topic. */
  createStartMs: number
  revision: number
}

/** The process that responded. It must reflect its own earlier responses, while other processes may lag. */
export interface Responder {
  readonly broker: number
  readonly incarnation: number
}

/**
 * Checks topic lookups against earlier responses. A created topic must be found everywhere until it may have been
 * deleted. A deleted topic must not be found on the broker that confirmed the deletion, and eventually on none.
 */
export class TopicOracle {
  readonly #judge: Judge
  readonly #topics = new Map<TopicId, KnownTopic>()
  readonly #deletions = new Map<string, Deletion[]>()
  /** The number of create requests that may have succeeded, by name. */
  readonly #creationCounts = new Map<string, number>()
  /** The number of alter requests that may have succeeded, by name. */
  readonly #alterationCounts = new Map<string, number>()
  readonly #groupsByRequest = new Map<number, GroupId>()
  readonly #createdIds = new Set<TopicId>()

  constructor(judge: Judge) {
    this.#judge = judge
  }

  /** Records that a create request returned a new or existing topic. */
  created(topic: Topic, isNew: boolean, { startMs, endMs }: Span): void {
    const { id, name } = topic
    if (isNew) {
      this.#judge.demand(!this.#createdIds.has(id), 'metadata', () => `topic ${id} was created twice`)
      this.#createdIds.add(id)
      this.#mayHaveCreated(name)
    }
    this.#note(topic, endMs, isNew ? startMs : 0)
  }

  /** One request creates at most one topic, however often brokers retry it. A second one would have the same id, but other Paxos groups. */
  createdBy(request: number, { id, partitions }: Topic): void {
    const { group } = partitions[0]!
    const first = this.#groupsByRequest.get(request) ?? group
    this.#groupsByRequest.set(request, first)
    this.#judge.demand(first === group, 'metadata', () => `one request created topic ${id} twice`)
  }

  /** Records a create request with an unknown outcome. */
  maybeCreated(name: string): void {
    this.#mayHaveCreated(name)
  }

  /** Each alter request adds at most one revision. */
  maybeAltered(name: string): void {
    this.#alterationCounts.set(name, (this.#alterationCounts.get(name) ?? 0) + 1)
  }

  /** Returns a callback for the outcome, which takes undefined for a rejection. Until then the outcome is unknown. */
  beginsToDelete(
    name: string,
    startMs: number,
  ): (done: { readonly endMs: number; readonly by: Responder } | undefined) => void {
    const deletions = this.#deletionsOf(name)
    const deletion: Deletion = { startMs, endMs: Infinity, by: undefined }
    deletions.push(deletion)
    return (done) => {
      if (done === undefined) deletions.splice(deletions.indexOf(deletion), 1)
      else Object.assign(deletion, done)
    }
  }

  /** `by` is undefined if the response must be up to date: for linearizable lookups, and after healing. */
  found(name: string, topic: Topic | undefined, { startMs, endMs }: Span, by: Responder | undefined): void {
    if (topic === undefined) return this.#foundNothing(name, startMs, endMs)
    const known = this.#topics.get(topic.id)
    const gone = this.#deletionsOf(name).find(
      (deletion) =>
        known !== undefined &&
        known.knownMs < deletion.startMs &&
        deletion.endMs < startMs &&
        (by === undefined ||
          (by.broker === deletion.by?.broker && by.incarnation === deletion.by.incarnation)),
    )
    this.#judge.demand(
      gone === undefined,
      'metadata',
      () => `topic ${topic.id} '${name}' was found at ${startMs} though it was deleted by ${gone?.endMs}`,
    )
    this.#note(topic, endMs, 0)
  }

  /** Whether the topic certainly still exists. */
  isKept(id: TopicId): boolean {
    const known = this.#topics.get(id)
    return known !== undefined && !this.#mayBeDeleted(known, Infinity)
  }

  mayBeDeleted(name: string): boolean {
    return this.#deletionsOf(name).length > 0
  }

  /** Checks that every topic and revision can be explained by a request that was not rejected. */
  finish(): void {
    const counts = new Map<string, number>()
    const revisionCounts = new Map<string, number>()
    for (const { name, revision } of this.#topics.values()) {
      counts.set(name, (counts.get(name) ?? 0) + 1)
      // Each recovery of the metadata skips revisions.
      revisionCounts.set(name, (revisionCounts.get(name) ?? 0) + ((revision - 1) % IDS_SKIPPED))
    }
    for (const [name, count] of revisionCounts) {
      const alterationCount = this.#alterationCounts.get(name) ?? 0
      this.#judge.demand(
        count <= alterationCount,
        'rejection',
        () => `'${name}' has ${count} revisions, of ${alterationCount} alterations that were not refused`,
      )
    }
    for (const [name, count] of counts) {
      const creationCount = this.#creationCounts.get(name) ?? 0
      this.#judge.demand(
        count <= creationCount,
        'rejection',
        () => `${count} topics '${name}' were seen, of ${creationCount} creations that were not refused`,
      )
    }
  }

  #foundNothing(name: string, startMs: number, endMs: number): void {
    for (const known of this.#topics.values())
      this.#judge.demand(
        known.name !== name || known.knownMs >= startMs || this.#mayBeDeleted(known, endMs),
        'metadata',
        () =>
          `topic ${known.id} '${name}' was not found at ${startMs} though it was there at ${known.knownMs}`,
      )
  }

  #mayBeDeleted({ name, createStartMs }: KnownTopic, byMs: number): boolean {
    return this.#deletionsOf(name).some(({ startMs, endMs }) => startMs <= byMs && endMs >= createStartMs)
  }

  #note({ id, name, revision }: Topic, knownMs: number, createStartMs: number): void {
    const known = this.#topics.get(id)
    if (known === undefined) this.#topics.set(id, { id, name, knownMs, createStartMs, revision })
    else {
      known.knownMs = Math.min(known.knownMs, knownMs)
      known.revision = Math.max(known.revision, revision)
      known.createStartMs = Math.max(known.createStartMs, createStartMs)
    }
  }

  #mayHaveCreated(name: string): void {
    this.#creationCounts.set(name, (this.#creationCounts.get(name) ?? 0) + 1)
  }

  #deletionsOf(name: string): Deletion[] {
    let deletions = this.#deletions.get(name)
    if (deletions === undefined) this.#deletions.set(name, (deletions = []))
    return deletions
  }
}
