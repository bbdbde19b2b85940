import { rejectInternalTopic, SynodError } from '../../base/errors.ts'
import type { BrokerId } from '../../base/ids.ts'
import { AUDIT_TOPIC, type Topic, type TopicChange, type TopicSpec } from '../../base/topic.ts'
import type { Author } from '../../services/access/principal.ts'
import { auditError, auditSuccess, checkRecordable, isDenial } from './audit.ts'
import type { Caller, Need } from './caller.ts'
import { changeTopic, checkName } from './topics.ts'

/** An admin change: the operation id and path of the equivalent HTTP route, for the audit log, and the right that it requires. */
interface Change {
  readonly operationId: string
  readonly path: string
  readonly need: Need
}

type Work<Result> = (by: Author, note: (fields: object) => void) => Promise<Result>

/** Runs the changes of one admin request. Each is authorized, charged and (unless it is a dry run) audited like its own HTTP request. */
export class AdminRequest {
  readonly #caller: Caller
  readonly #isDryRun: boolean
  #caughtUp: Promise<void> | undefined
  #hasChanged = false

  constructor(caller: Caller, { isDryRun } = { isDryRun: false }) {
    this.#caller = caller
    this.#isDryRun = isDryRun
  }

  /**
   * Looks up a topic in metadata that is at least as recent as this request, which asks the controller only once. Authorize the caller
   * first. Errors: 'invalid-parameter', 'topic-not-found', 'no-leader', 'no-quorum'.
   */
  async topic(name: string): Promise<Topic> {
    checkName('topic', name)
    if (name !== AUDIT_TOPIC) rejectInternalTopic(name)
    await this.catchUp()
    const topic = this.#caller.ports.topics.known(name)
    if (topic === undefined) throw new SynodError('topic-not-found', `There is no topic '${name}'.`)
    return topic
  }

  catchUp(): Promise<void> {
    return (this.#caughtUp ??= this.#caller.ports.topics.catchUp())
  }

  /** Returns the new topic, or undefined for a dry run. Throws 'topic-config-differs' if it exists, even with the same settings. */
  createTopic(name: string, spec: TopicSpec): Promise<Topic | undefined> {
    const { topics } = this.#caller.ports
    return this.#run(ofTopic('createTopic', name), async (by, note) => {
      checkName('topic', name)
      rejectInternalTopic(name)
      checkRecordable(name)
      note(spec)
      await this.catchUp()
      if (topics.known(name) === undefined) {
        if (this.#isDryRun) return topics.checkCreate(name, spec, by).then(() => undefined)
        const { topic, created } = await topics.create(name, spec, by)
        if (created) return topic
      }
      throw new SynodError('topic-config-differs', `Topic '${name}' already exists.`)
    })
  }

  /** Alters a topic. `changeOf` runs again if another request changes the topic first. */
  alterTopic(name: string, changeOf: (topic: Topic) => TopicChange): Promise<void> {
    return this.#run(ofTopic('updateTopic', name), async (_by, note) => {
      rejectInternalTopic(name)
      const noted = (topic: Topic): TopicChange | undefined => {
        const change = changeOf(topic)
        note(change)
        // Skip a change that changes nothing. Tools that mirror settings send the same values every few minutes.
        return change.partitions === undefined && Object.keys(change.config).length === 0 ? undefined : change
      }
      const found = await this.topic(name)
      await changeTopic(this.#caller, name, noted, { found, isDryRun: this.#isDryRun, isOneOfMany: true })
    })
  }

  deleteTopic(name: string): Promise<Topic> {
    return this.#run(ofTopic('deleteTopic', name), async (by) => {
      const topic = await this.topic(name)
      await this.#caller.ports.topics.delete(name, { topicId: topic.id }, by)
      return topic
    })
  }

  /** Resolves with the new start of the log. */
  trim(topic: Topic, partition: number, beforeOffset: number): Promise<number> {
    const path = `/v1/topics/${topic.name}/partitions/${partition}/trim`
    return this.#run({ ...ofTopic('trimPartition', topic.name), path }, (_by, note) => {
      note({ beforeOffset })
      return this.#caller.ports.topics.trim(topic, partition, beforeOffset)
    })
  }

  moveLeader(topic: Topic, partition: number, broker: BrokerId): Promise<void> {
    const path = `/v1/topics/${topic.name}/partitions/${partition}/leader`
    return this.#run({ operationId: 'moveLeader', path, need: OPERATE }, (_by, note) => {
      note({ broker: String(broker) })
      return this.#caller.ports.topics.moveLeader(topic, partition, broker)
    })
  }

  moveReplicas(topic: Topic, partition: number, brokers: readonly BrokerId[]): Promise<unknown> {
    const path = `/v1/topics/${topic.name}/partitions/${partition}/replicas`
    return this.#run({ operationId: 'moveReplicas', path, need: OPERATE }, (by, note) => {
      note({ brokers: brokers.map(String) })
      return this.#caller.ports.operations.moveReplicas(topic, partition, brokers, by)
    })
  }

  cancelOperation(id: string): Promise<unknown> {
    const change = { operationId: 'cancelOperation', path: `/v1/operations/${id}/cancel`, need: OPERATE }
    return this.#run(change, (by) => this.#caller.ports.operations.cancel(id, by))
  }

  /** Waits until the live brokers have the changes. Call it before responding, because the client's next request may go to any broker. */
  async finish(): Promise<void> {
    if (this.#hasChanged) await this.#caller.ports.topics.propagate()
  }

  /** Authorizes, charges, runs and audits one change. Denials are not audited here, because the protocol handler does that. */
  async #run<Result>({ need, ...operation }: Change, work: Work<Result>): Promise<Result> {
    const caller = this.#caller
    caller.authorizeAgain(need)
    caller.meter.pay('requestsPerSecond', 1)
    const subject = { ...operation, changes: new Map<string, unknown>() }
    const note = (fields: object): void => {
      checkRecordable(fields)
      subject.changes = new Map(Object.entries(fields).filter(([, value]) => value !== undefined))
    }
    if (this.#isDryRun) return work(caller.author, note)
    try {
      const result = await work(caller.author, note)
      this.#hasChanged = true
      auditSuccess(caller, subject)
      return result
    } catch (error) {
      if (!isDenial(error)) auditError(caller, error, subject)
      throw error
    }
  }
}

const OPERATE: Need = { rule: 'operate' }

function ofTopic(operationId: string, topic: string): Change {
  return { operationId, path: `/v1/topics/${topic.slice(0, 260)}`, need: { rule: 'manage', topic } }
}
