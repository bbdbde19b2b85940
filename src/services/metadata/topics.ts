import type { Author } from '../access/principal.ts'
import type { InternalTopic } from '../../replication/hosting/group-kind.ts'
import type { GroupId, TopicId } from '../../base/ids.ts'
import {
  AUDIT_TOPIC,
  REPLICATION_FACTOR_DEFAULT,
  type Topic,
  type TopicChange,
  type TopicCondition,
  type TopicQuery,
  type TopicSpec,
} from '../../base/topic.ts'
import type { TopicConfig } from '../../base/topic-settings.ts'
import { rejectInternalTopic, requireLevel, SynodError } from '../../base/errors.ts'
import type { TopicTerm } from '../../base/terms.ts'
import type { ClusterRole } from './port/role.ts'
import { errorAfterCommit, type ControllerCalls } from './controller-calls.ts'
import type { CommandRequest } from './machine/commands.ts'
import type { MetadataGroup } from './machine/metadata-group.ts'
import { historyId } from './machine/commands/term-commands.ts'
import type { TopicRoom } from './port/topics.ts'

/** The checks of a change that need I/O, and so cannot run when its command is applied. */
type ChangeCheck = (before: Topic | undefined, change: Partial<TopicConfig>, by?: Author) => Promise<void>

/**
 * Reads topics from this broker's metadata and sends changes to the controller. A change resolves only after this
 * broker has applied it, so the client's next request sees it.
 */
export class TopicDirectory {
  readonly #group: MetadataGroup
  readonly #calls: ControllerCalls
  readonly #requireWritable: () => void
  readonly #checkChange: ChangeCheck
  readonly #watchers = new Map<string, Set<(topic: Topic) => void>>()
  #changeCount = 0

  constructor(
    group: MetadataGroup,
    calls: ControllerCalls,
    requireWritable: () => void,
    checkChange: ChangeCheck,
  ) {
    this.#checkChange = checkChange
    this.#group = group
    this.#calls = calls
    this.#requireWritable = requireWritable
    group.events.on('change', (event) => {
      if (event.kind === 'topic-deleted') this.#changeCount++
      if (
        event.kind !== 'partitions-created' &&
        event.kind !== 'topic-altered' &&
        event.kind !== 'term-opened'
      )
        return
      this.#changeCount++
      for (const listener of this.#watchers.get(event.topic.name) ?? []) listener(event.topic)
    })
  }

  /**
   * An unknown topic may just have been created elsewhere, so this broker first catches up with the controller. A known
   * topic may just have been deleted, which only `linearizable` rules out.
   */
  async find(
    name: string,
    { linearizable }: { readonly linearizable: boolean } = { linearizable: false },
  ): Promise<Topic | undefined> {
    if (name !== AUDIT_TOPIC) rejectInternalTopic(name)
    const known = this.#group.metadata.topic(name)
    if (known !== undefined && !linearizable) return known
    await this.#calls.catchUp()
    return this.#group.metadata.topic(name)
  }

  known(name: string): Topic | undefined {
    return this.#group.metadata.topic(name)
  }

  ofGroup(group: GroupId): Topic | undefined {
    return this.#group.metadata.partition(group)?.topic
  }

  watch(name: string, listener: (topic: Topic) => void): () => void {
    const listeners = this.#watchers.get(name) ?? new Set()
    this.#watchers.set(name, listeners.add(listener))
    const topic = this.#group.metadata.topic(name)
    if (topic !== undefined) listener(topic)
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) this.#watchers.delete(name)
    }
  }

  list(query: TopicQuery): readonly Topic[] {
    return this.#group.metadata.listTopics(query)
  }

  changeCount(): number {
    return this.#changeCount
  }

  suggest(name: string, isVisible: (name: string) => boolean): string | undefined {
    return this.#group.metadata.suggest(name, isVisible)
  }

  async create(
    name: string,
    spec: TopicSpec,
    by?: Author,
  ): Promise<{ readonly topic: Topic; readonly created: boolean }> {
    this.#requireWritable()
    rejectInternalTopic(name)
    if (this.known(name) === undefined) await this.#checkChange(undefined, spec.config, by)
    return this.#create(name, spec, by)
  }

  /** Returns an internal topic, and creates it on first use. Error: 'upgrade-unfinished'. */
  async internal(
    { name, level = 1, partitions }: Omit<InternalTopic, 'open'>,
    config: Partial<TopicConfig> = {},
  ): Promise<Topic> {
    const { metadata } = this.#group
    const known = metadata.topic(name)
    if (known !== undefined) return known
    await this.#calls.catchUp()
    // Throw a retryable error while a new cluster forms. Workers often start with it, and would give up after 'upgrade-unfinished'.
    if (metadata.level < level && metadata.awaitedFounders.length > 0) {
      const detail = `The new cluster is still waiting for broker ${metadata.awaitedFounders.join(', ')} to register.`
      throw new SynodError('no-leader', detail, {
        hint: 'Try again in a moment, and check that all brokers are running.',
        retryAfterMs: 1_000,
      })
    }
    requireLevel(metadata.level, level, `The internal topic ${name}`)
    // Count only the brokers that can take replicas; the default would count drained ones too. The controller adds replicas later.
    const replicationFactor = Math.min(REPLICATION_FACTOR_DEFAULT, metadata.loads().length)
    try {
      return (await this.#create(name, { partitions, replicationFactor, config })).topic
    } catch (error) {
      if (!(error instanceof SynodError) || error.code !== 'topic-config-differs') throw error
      // A broker that is configured with another number of partitions created the topic first.
      await this.#calls.catchUp()
      return metadata.topic(name)!
    }
  }

  async alter(
    name: string,
    change: TopicChange,
    condition: TopicCondition | undefined,
    by?: Author,
  ): Promise<Topic> {
    rejectInternalTopic(name)
    await this.#checkAlteration(name, change)
    const { topicId } = await this.#calls.change(this.#alteration(name, change, condition, by))
    return this.#mustFind(name, topicId)
  }

  /** Opens a new term of the topic at the offsets `starts`. Repeating a call with the same `seed` opens no second term. */
  async openTerm(
    { name, id: topicId }: Topic,
    starts: TopicTerm['starts'],
    by?: Author,
    seed = this.#calls.newRequestId(),
  ): Promise<Topic> {
    const term = { id: historyId(seed), starts }
    await this.#calls.change({ kind: 'openTerm', name, topicId, term, by })
    return this.#mustFind(name, topicId)
  }

  async inheritTerms(
    { name, id: topicId }: Topic,
    inherited: readonly TopicTerm[],
    ends: readonly number[],
    by: Author,
  ): Promise<Topic> {
    await this.#calls.change({ kind: 'inheritTerms', name, topicId, inherited, ends, by })
    return this.#mustFind(name, topicId)
  }

  async checkCreate(name: string, spec: TopicSpec, by: Author): Promise<void> {
    rejectInternalTopic(name)
    await this.#calls.commit({ kind: 'dryRun', request: this.#creation(name, spec, by) })
    await this.#checkChange(undefined, spec.config, by)
  }

  async checkAlter(name: string, change: TopicChange, by: Author): Promise<void> {
    rejectInternalTopic(name)
    await this.#calls.commit({ kind: 'dryRun', request: this.#alteration(name, change, undefined, by) })
    await this.#checkAlteration(name, change)
  }

  room(): TopicRoom {
    return this.#group.metadata.topicRoom
  }

  role(): ClusterRole {
    return this.#group.metadata.role
  }

  async setRole(role: ClusterRole, by: Author): Promise<void> {
    await this.#calls.change({ kind: 'setRole', ...role, by })
  }

  catchUp(): Promise<void> {
    return this.#calls.catchUp()
  }

  async delete(name: string, condition: TopicCondition | undefined, by?: Author): Promise<void> {
    rejectInternalTopic(name)
    await this.#calls.change({ kind: 'deleteTopic', name, ...condition, by })
  }

  async #checkAlteration(name: string, { config }: TopicChange): Promise<void> {
    const before = config.archive === undefined ? undefined : await this.find(name, { linearizable: true })
    if (before !== undefined) await this.#checkChange(before, config)
  }

  async #create(
    name: string,
    spec: TopicSpec,
    by?: Author,
  ): Promise<{ readonly topic: Topic; readonly created: boolean }> {
    const { created, topicId } = await this.#calls.change(this.#creation(name, spec, by))
    return { topic: this.#mustFind(name, topicId), created: created === true }
  }

  #creation(name: string, spec: TopicSpec, by: Author | undefined): CommandRequest {
    return {
      kind: 'createTopic',
      ...this.#request(name, spec, by),
      replicationFactor: spec.replicationFactor ?? null,
    }
  }

  #alteration(
    name: string,
    change: TopicChange,
    condition: TopicCondition | undefined,
    by: Author | undefined,
  ): CommandRequest {
    return { kind: 'alterTopic', ...this.#request(name, change, by), ...condition }
  }

  #request(name: string, { partitions, config, replicas }: TopicChange, by: Author | undefined) {
    return {
      name,
      requestId: this.#calls.newRequestId(),
      partitions: partitions ?? null,
      config,
      replicas,
      by,
    }
  }

  /** Returns the topic after a change, or throws if it was deleted. Compares the id, as the name may belong to a newer topic by now. */
  #mustFind(name: string, id: TopicId | undefined): Topic {
    const topic = this.#group.metadata.topic(name)
    if (topic !== undefined && topic.id === id) return topic
    throw errorAfterCommit(`topic '${name}' has been deleted since`, {
      hint: 'Create it again if it is still needed.',
    })
  }
}
