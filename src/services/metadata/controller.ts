import { unsupportedLevel } from '../../base/feature-level.ts'
import type { BrokerId, TopicId } from '../../base/ids.ts'
import { majority } from '../../base/majority.ts'
import { describeDifferences } from '../../base/settings.ts'
import {
  PARTITIONS_PER_TOPIC_MAX,
  REPLICATION_FACTOR_DEFAULT,
  replicationFactorOf,
  TOPIC_NAME_HINT,
  type Topic,
} from '../../base/topic.ts'
import { DEFAULT_TOPIC_CONFIG, topicSettings } from '../../base/topic-settings.ts'
import { configError, SynodError } from '../../base/errors.ts'
import { finishUpgrade } from './level-raiser.ts'
import { REPLICATION_FACTOR_MAX, type Command } from './machine/commands.ts'
import type { MetadataGroup } from './machine/metadata-group.ts'
import type { MetadataOutcome } from './machine/outcomes.ts'
import { place } from './placement/placement.ts'
import { checkAdmission } from './operations/operation-admission.ts'
import { liveViewOf, type BrokerHealth } from './operations/operation-obstacles.ts'
import type { ControllerAnswer, ControllerRequest } from './requests.ts'
import { configProblem, isTopicName } from './machine/topic-config.ts'

const COMMAND_TIMEOUT_MS = 5_000

export interface ControllerOptions extends BrokerHealth {
  /** The member's registered store is known to be lost. */
  isStoreLost(broker: BrokerId): boolean
  readonly group: MetadataGroup
  readonly clusterId: () => string
  readonly wallMs: () => number
  readonly random: () => number
}

/** Runs on the leader of the metadata group. Validates requests, places partitions and proposes commands. */
export class Controller {
  readonly #options: ControllerOptions

  constructor(options: ControllerOptions) {
    this.#options = options
  }

  /** Errors: 'no-leader' if this broker is not the controller, and the errors of the request itself. */
  async handle(request: ControllerRequest): Promise<ControllerAnswer> {
    const { group } = this.#options
    // A newly elected controller may not have applied all chosen commands yet.
    const known = await group.replica.readBarrier()
    if (request.kind === 'position') return { slot: known, created: false, topicId: undefined }
    await group.reached(known, COMMAND_TIMEOUT_MS)
    const before = this.#earlierResponse(request, known)
    if (before !== undefined) return before
    await this.#formCluster()
    const command = { ...this.#command(request), ...(request.by && { by: request.by }) }
    const { outcome, slot } = await group.submit(command, COMMAND_TIMEOUT_MS)
    throwIfRefused(outcome)
    return {
      slot,
      created:
        outcome.kind === 'created' ||
        (outcome.kind === 'repeated' && outcome.created) ||
        (outcome.kind === 'issuer' && outcome.isNew),
      topicId: topicIdOf(outcome),
      operation: outcome.kind === 'operation' ? outcome.operation.id : undefined,
      key: outcome.kind === 'key' ? outcome.key : undefined,
      issuer: outcome.kind === 'issuer' ? outcome.issuer : undefined,
    }
  }

  /**
   * The response to a request that was already executed. Validating the retry could fail by now, which would wrongly
   * report that nothing happened.
   */
  #earlierResponse(request: ControllerRequest, slot: number): ControllerAnswer | undefined {
    // The commands of one recovery share their id.
    if (!('requestId' in request) || request.kind === 'recoverUnsafely') return undefined
    const { metadata } = this.#options.group
    const former = metadata.formerRequest(request.requestId)
    if (former !== undefined) return { slot, created: former.created, topicId: former.topicId }
    const operation = metadata.operationStartedBy(request.requestId)
    if (operation === undefined) return undefined
    return { slot, created: false, topicId: undefined, operation: operation.id }
  }

  /** The first command copies the cluster's id from the stores into the metadata. */
  async #formCluster(): Promise<void> {
    const { group, clusterId } = this.#options
    if (group.metadata.clusterId !== '') return
    const level = group.metadata.supportedLevels.min
    await group.submit(
      { kind: 'formCluster', clusterId: clusterId(), level, founders: group.voters },
      COMMAND_TIMEOUT_MS,
    )
  }

  #command(request: Exclude<ControllerRequest, { kind: 'position' }>): Command {
    const { group, wallMs } = this.#options
    switch (request.kind) {
      case 'startOperation':
        checkAdmission(request.wish, liveViewOf(group.metadata, this.#options))
        return { ...request, startedAtMs: wallMs() }
      case 'cancelOperation':
        return { ...request, atMs: wallMs() }
      case 'finishUpgrade':
        return finishUpgrade(group.metadata, group.voters)
      case 'activateBroker':
      case 'recoverUnsafely':
      case 'renameCluster':
      case 'createKey':
      case 'alterKey':
      case 'revokeKey':
      case 'putIssuer':
      case 'deleteIssuer':
        return request
      case 'registerBroker':
        return { kind: 'registerBroker', broker: request.broker }
      case 'replaceStore':
        return { kind: 'replaceStore', broker: request.broker, store: request.store }
      case 'createTopic':
        return this.#createTopic(request)
      case 'alterTopic':
        return this.#alterTopic(request)
      case 'deleteTopic':
        return {
          kind: 'deleteTopic',
          name: request.name,
          ifRevision: request.ifRevision ?? undefined,
          topicId: this.#existing(request.name).id,
        }
    }
  }

  #createTopic(request: Extract<ControllerRequest, { kind: 'createTopic' }>): Command {
    const { group, wallMs } = this.#options
    if (!isTopicName(request.name))
      throw new SynodError('invalid-parameter', `'${request.name}' is not a topic name.`, {
        hint: TOPIC_NAME_HINT,
      })
    const existing = group.metadata.topic(request.name)
    // An existing topic keeps its placement. Only the requested values are compared.
    const partitions =
      existing?.partitions.map(({ replicas }) => replicas) ??
      this.#place(request.partitions ?? 1, request.replicationFactor)
    const config = topicSettings.merge(DEFAULT_TOPIC_CONFIG, request.config)
    const factor =
      existing === undefined ? partitions[0]!.length : replicationFactorOf(existing.partitions[0]!)
    const problem = configProblem(config, factor)
    if (problem !== undefined) throw configError(problem)
    return {
      kind: 'createTopic',
      name: request.name,
      requestId: request.requestId,
      createdAtMs: wallMs(),
      partitions,
      config,
      asked: {
        partitions: request.partitions ?? undefined,
        replicationFactor: request.replicationFactor ?? undefined,
        config: request.config,
      },
    }
  }

  #alterTopic(request: Extract<ControllerRequest, { kind: 'alterTopic' }>): Command {
    const topic = this.#existing(request.name)
    const before = topic.partitions.length
    const asked = request.partitions ?? before
    if (asked < before) {
      throw new SynodError(
        'invalid-config',
        `Topic '${topic.name}' has ${before} partitions and cannot shrink to ${asked}.`,
        { hint: 'Partitions can only be added. Create a new topic instead.' },
      )
    }
    const replicationFactor = replicationFactorOf(topic.partitions[0]!)
    const added =
      asked > before
        ? { after: before, replicas: this.#place(asked - before, replicationFactor, before) }
        : undefined
    return {
      kind: 'alterTopic',
      name: topic.name,
      requestId: request.requestId,
      ifRevision: request.ifRevision ?? undefined,
      config: request.config,
      addPartitions: added,
    }
  }

  #existing(name: string): Topic {
    const topic = this.#options.group.metadata.topic(name)
    if (topic !== undefined) return topic
    throw new SynodError('topic-not-found', `There is no topic '${name}'.`)
  }

  /** Prefers live brokers with free disk space. If they are too few, uses all live brokers, then all brokers. */
  #place(partitionCount: number, asked: number | null, already = 0): readonly (readonly BrokerId[])[] {
    const { group, isAlive, isFull, isStoreLost, random } = this.#options
    const total = already + partitionCount
    if (!isCount(total, PARTITIONS_PER_TOPIC_MAX)) {
      const detail = `A topic has 1 to ${PARTITIONS_PER_TOPIC_MAX} partitions, not ${total}.`
      throw new SynodError('invalid-config', detail, { hint: 'Use more topics, or fewer partitions.' })
    }
    const loads = group.metadata.loads()
    const replicationFactor =
      asked ?? Math.min(REPLICATION_FACTOR_DEFAULT, Math.max(loads.length, group.voters.length))
    if (!isCount(replicationFactor, REPLICATION_FACTOR_MAX)) {
      const detail = `The replication factor must be 1 to ${REPLICATION_FACTOR_MAX}, not ${replicationFactor}.`
      throw new SynodError('invalid-config', detail, { hint: 'Use 3 to survive one lost broker, 5 for two.' })
    }
    const alive = loads.filter(({ id }) => isAlive(id))
    const withRoom = alive.filter(({ id }) => !isFull(id))
    const brokers = [withRoom, alive].find(({ length }) => length >= replicationFactor) ?? loads
    const placed = place({ partitionCount, replicationFactor, brokers, seed: Math.floor(random() * 2 ** 32) })
    // A new partition starts with the registered stores. If too many are lost, it would never have a majority.
    const doomed = placed.find((set) => set.filter((id) => !isStoreLost(id)).length < majority(set.length))
    if (doomed === undefined) return placed
    const detail = `New partitions would have no majority, because broker ${doomed.filter(isStoreLost).join(', ')} lost its store.`
    throw new SynodError('no-quorum', detail, {
      hint: 'Retry when the store is replaced or the broker is removed: GET /v1/operations.',
      retryAfterMs: 1_000,
    })
  }
}

function isCount(value: number, max: number): boolean {
  return Number.isInteger(value) && value >= 1 && value <= max
}

function topicIdOf(outcome: MetadataOutcome): TopicId | undefined {
  if ('topic' in outcome) return outcome.topic.id
  return outcome.kind === 'repeated' ? outcome.topicId : undefined
}

function throwIfRefused(outcome: MetadataOutcome): void {
  switch (outcome.kind) {
    case 'refused':
      throw new SynodError(outcome.code, outcome.detail, { hint: outcome.hint })
    case 'store-differs':
      throw new SynodError(
        'internal',
        `Broker ${outcome.registered.id} is registered with store ${outcome.registered.store}, but now runs on a different data folder.`,
        {
          hint: 'Start it with its old data folder, or have its store replaced.',
          facts: { registeredStore: outcome.registered.store },
        },
      )
    case 'removed':
      throw new SynodError(
        'internal',
        `Broker ${outcome.registered.id} was removed from the cluster, so its store cannot rejoin.`,
        {
          hint: 'Start it with an empty data folder to join again as a new broker.',
          facts: { removed: true },
        },
      )
    case 'level-unsupported':
      throw new SynodError('internal', unsupportedLevel(outcome.level, outcome.supported).message, {
        facts: { incompatible: true },
      })
    case 'exists-different':
      throw new SynodError(
        'topic-config-differs',
        `Topic '${outcome.topic.name}' exists with different settings (${describeDifferences(outcome.differences)}).`,
        {
          hint: `Change it with PATCH /v1/topics/${outcome.topic.name} or \`synod topic set\`, or omit the settings that may differ.`,
          facts: { differences: outcome.differences },
        },
      )
    case 'not-found':
      throw new SynodError('topic-not-found', `There is no topic '${outcome.name}'.`, {
        hint: 'It was deleted in the meantime.',
      })
    case 'etag-mismatch':
      throw new SynodError(
        'etag-mismatch',
        `Topic '${outcome.topic.name}' has changed; its revision is ${outcome.topic.revision}.`,
        {
          hint: 'Read it again and send the new ETag in If-Match.',
          facts: { revision: outcome.topic.revision },
        },
      )
    case 'partitions-differ':
      throw new SynodError(
        'etag-mismatch',
        `Topic '${outcome.topic.name}' received new partitions in the meantime.`,
        { hint: 'Read the topic again, then retry.' },
      )
    default:
      return
  }
}
