import { sh } from '../../base/codec/shell-word.ts'
import { loweredLimits } from '../../base/display/record-loss.ts'
import {
  afterChange,
  alreadyExists,
  hasCode,
  overloaded,
  rejectInternalTopic,
  SynodError,
} from '../../base/errors.ts'
import { compactsMore, topicSettings } from '../../base/topic-settings.ts'
import {
  AUDIT_TOPIC,
  fixedTopicProblem,
  PARTITIONS_PER_TOPIC_MAX,
  replicationFactorOf,
  TOPIC_NAME,
  TOPIC_NAME_HINT,
  type Topic,
  type TopicChange,
  type TopicCondition,
  type TopicQuery,
  type TopicSpec,
} from '../../base/topic.ts'
import type { TopicTerm } from '../../base/terms.ts'
import type { ClusterRole } from '../../services/metadata/port/role.ts'
import { patternsOf } from '../../services/access/grants.ts'
import { authorOf } from '../../services/access/principal.ts'
import { permits } from '../../services/access/requirements.ts'
import { matchesPattern } from '../../services/access/key-patterns.ts'
import { GROUP_NAME_HINT, isGroupName } from '../../services/groups/port/name.ts'
import { auditFirstUse, isDenial } from './audit.ts'
import { hintUrl, type Caller } from './caller.ts'
import { checkNewSchema } from './schemas/topic-schema.ts'
import { switchRefusal, standbyRefusal } from '../../services/log/port/log.ts'

// Topic lookups. Their errors reveal whether a topic exists, so authorize first. Only `findTopics` and the lists do that themselves.

const DEFAULT_SPEC: TopicSpec = { partitions: undefined, replicationFactor: undefined, config: {} }
const CREATIONS_PER_LOOKUP_MAX = 100
/** The most attempts at a change while other requests keep changing its topic. */
const CHANGE_ATTEMPTS_MAX = 10

/** Throws 'invalid-parameter' unless the name is valid for a topic or group. */
export function checkName(kind: 'topic' | 'group', name: string): void {
  if (TOPIC_NAME.test(name) || (kind === 'group' && isGroupName(name))) return
  const isPattern = kind === 'topic' && name.endsWith('*')
  throw new SynodError('invalid-parameter', `'${name.slice(0, 260)}' is not a valid ${kind} name.`, {
    hint: isPattern
      ? 'A URL names one topic. To follow a pattern, use `synod tail`, a client library or a session.'
      : { topic: TOPIC_NAME_HINT, group: GROUP_NAME_HINT }[kind],
  })
}

/** Looks up a topic by name. Throws 'invalid-parameter' for a malformed name, and 'topic-not-found' for an unknown one. */
export async function findTopic(
  caller: Caller,
  name: string,
  options?: { readonly linearizable: boolean },
): Promise<Topic> {
  checkName('topic', name)
  const topic = await caller.ports.topics.find(name, options)
  if (topic !== undefined) return topic
  throw topicNotFound(caller, name)
}

/** Like `findTopic`, for a topic that is not in the path. It checks the right first, so that an error reveals no name. */
export function findPermittedTopic(
  caller: Caller,
  rule: 'see-topic' | 'manage',
  name: string,
  options?: { readonly linearizable: boolean },
): Promise<Topic> {
  caller.authorize({ rule, topic: name })
  return findTopic(caller, name, options)
}

/** Looks up a topic, and charges the caller per partition. For requests that go on to query every partition. */
export async function findWholeTopic(caller: Caller, name: string, linearizable: boolean): Promise<Topic> {
  const topic = await findTopic(caller, name, { linearizable })
  caller.meter.payPartitions(topic.partitions.length)
  return topic
}

/** Like `findTopic`. A partition that this broker does not know may just have been added, so it then asks the controller. */
export async function findTopicWith(caller: Caller, name: string, partition: number): Promise<Topic> {
  const topic = await findTopic(caller, name)
  return partition < topic.partitions.length ? topic : findTopic(caller, name, { linearizable: true })
}

/**
 * Finds a topic, or creates it if `autoCreateTopics` is on and the caller may manage it. Concurrent requests share one creation. Returns a
 * promise only if this broker does not know the topic yet, or a partition that a record names. Errors include 'overloaded'.
 */
export function findOrCreateTopic(
  caller: Caller,
  name: string,
  records: readonly { readonly partition: number | undefined; readonly priority?: number | undefined }[] = [],
): Topic | Promise<Topic> {
  rejectInternalTopic(name)
  const topic = caller.ports.topics.known(name)
  // A topic that is created automatically has no priorities, and could never get them.
  if (topic === undefined && records.some(({ priority }) => priority !== undefined))
    return findPrioritized(caller, name)
  if (topic === undefined) return findOrCreateUnknown(caller, name)
  for (const { partition = 0 } of records)
    if (partition >= topic.partitions.length) return findTopic(caller, name, { linearizable: true })
  return topic
}

async function findPrioritized(caller: Caller, name: string): Promise<Topic> {
  checkName('topic', name)
  const topic = await caller.ports.topics.find(name)
  if (topic === undefined) throw topicNotFound(caller, name, { priorities: 3 })
  return topic
}

async function findOrCreateUnknown(caller: Caller, name: string): Promise<Topic> {
  checkName('topic', name)
  const topic = await caller.ports.topics.find(name)
  if (topic !== undefined) return topic
  if (!mayAutoCreate(caller, name)) throw refusalByRole(caller, name) ?? topicNotFound(caller, name)
  return autoCreate(caller, name, DEFAULT_SPEC)
}

/**
 * Maps each name to its topic, or to an error if it is invalid, missing or hidden from the caller. Asks the controller at most once. With
 * `spec`, missing topics are created if `autoCreateTopics` is on and the caller may manage them.
 */
export async function findTopics(
  caller: Caller,
  names: ReadonlySet<string>,
  spec?: TopicSpec,
): Promise<Map<string, Topic | Error>> {
  const { topics } = caller.ports
  const found = new Map<string, Topic | Error>()
  // All missing topics share one error object, because a request can name thousands.
  const notFound = new SynodError('topic-not-found', 'There is no such topic.')
  let caughtUp: Promise<unknown> | undefined
  let refusal: Error | undefined
  const creations: Promise<unknown>[] = []
  for (const name of names)
    try {
      if (refusal !== undefined && !permits(caller.principal.grants, 'see-topic', { topic: name }))
        throw refusal
      caller.authorize({ rule: 'see-topic', topic: name })
      checkName('topic', name)
      if (name !== AUDIT_TOPIC) rejectInternalTopic(name)
      if (topics.known(name) === undefined) await (caughtUp ??= topics.find(name))
      found.set(name, topics.known(name) ?? notFound)
      if (found.get(name) !== notFound || spec === undefined || !mayAutoCreate(caller, name)) continue
      if (creations.length === CREATIONS_PER_LOOKUP_MAX) continue
      const keep = (result: Topic | Error) => found.set(name, result)
      creations.push(autoCreate(caller, name, spec).then(keep, keep))
    } catch (error) {
      if (isDenial(error)) refusal = error
      found.set(name, error as Error)
    }
  await Promise.all(creations)
  return found
}

/** Lists the topics that the caller may see. It queries by granted pattern, so neither timing nor page tokens reveal hidden topics. */
export function visibleTopics(
  { ports, principal }: Caller,
  range: Partial<TopicQuery> = {},
): readonly Topic[] {
  const query = { prefix: '', after: '', limit: Infinity, ...range }
  if (permits(principal.grants, 'observe')) return ports.topics.list(query)
  const found = patternsOf(principal.grants, ['read', 'produce', 'manage']).flatMap((pattern) => {
    const stem = pattern.replace('*', '')
    const prefix = stem.startsWith(query.prefix) ? stem : query.prefix
    if (!prefix.startsWith(stem)) return []
    if (stem !== pattern) return ports.topics.list({ ...query, prefix })
    return ports.topics.list({ ...query, prefix, limit: 1 }).filter(({ name }) => name === pattern)
  })
  return [...new Set(found)].sort((a, b) => (a.name < b.name ? -1 : 1)).slice(0, query.limit)
}

/** Looks up topics by name, and leaves out those that this broker does not list or the caller may not see. */
export function visibleTopicsNamed({ ports, principal }: Caller, names: readonly string[]): Topic[] {
  const first = (prefix: string) => ports.topics.list({ prefix, after: '', limit: 1 })
  return [...new Set(names)]
    .filter((topic) => permits(principal.grants, 'see-topic', { topic }))
    .flatMap((name) => first(name).filter((topic) => topic.name === name))
}

function mayAutoCreate(caller: Caller, name: string): boolean {
  const { options, principal } = caller
  return (
    options.autoCreateTopics &&
    permits(principal.grants, 'manage', { topic: name }) &&
    refusalByRole(caller, name) === undefined
  )
}

/** A producer that has the wrong one of two regions must neither get a receipt there, nor take a name that a follower needs. */
function refusalByRole({ ports, options }: Caller, name: string): SynodError | undefined {
  if (!options.autoCreateTopics) return undefined
  const { standby, closedTopics = [] } = ports.topics.role()
  if (standby !== undefined) return standbyRefusal(name)
  return closedTopics.some((pattern) => matchesPattern(pattern, name)) ? switchRefusal(name) : undefined
}

function autoCreate(caller: Caller, name: string, spec: TopicSpec): Promise<Topic> {
  const { ports, service, meter, principal } = caller
  const running = service.newTopics.get(name)
  if (running !== undefined) return running
  const create = () =>
    service.queues.topicCreations.run(meter.holder, () =>
      ports.topics.create(name, spec, authorOf(principal)),
    )
  const created = auditFirstUse(caller, { operationId: 'createTopic', path: `/v1/topics/${name}` }, create)
    .then(({ topic }) => topic)
    .finally(() => service.newTopics.delete(name))
  service.newTopics.set(name, created)
  return created
}

/** The hint suggests a similar name that the caller may see, and the command that creates the topic. */
export function topicNotFound(caller: Caller, name: string, config?: object): SynodError {
  const { ports, principal } = caller
  const near = ports.topics.suggest(name, (topic) => permits(principal.grants, 'see-topic', { topic }))
  const body = config === undefined ? [] : ['-d', JSON.stringify({ config })]
  const create = sh`curl -X PUT ${`${hintUrl(caller)}/v1/topics/${name}`} ${body}`
  return new SynodError('topic-not-found', `There is no topic '${name}'.`, {
    hint:
      near === undefined ? `Create it: ${create}` : `Did you mean '${near}'? If not, create it: ${create}`,
    facts: near === undefined ? {} : { suggestion: near },
  })
}

/** Returns the partition number if the topic has that partition, and otherwise throws 'partition-not-found'. */
export function findPartition(topic: Topic, partition: number): number {
  if (partition < topic.partitions.length) return partition
  throw new SynodError('partition-not-found', `Topic '${topic.name}' has no partition ${partition}.`, {
    hint: `It has ${partitionRangeText(topic)}.`,
  })
}

export function partitionRangeText({ partitions: { length } }: Topic): string {
  return length === 1 ? 'only partition 0' : `the partitions 0 to ${length - 1}`
}

/** The conditions of a PUT: it only creates, or it only changes this revision. */
export interface PutConditions {
  readonly onlyCreates: boolean
  readonly ifRevision: number | undefined
}

/**
 * Creates the topic, or changes what `spec` names. Errors include 'already-exists', and 'topic-config-differs' for a change that is
 * impossible or could delete records. An old script that only means to create the topic must not undo a longer retention.
 */
export async function putTopic(
  caller: Caller,
  name: string,
  spec: TopicSpec,
  { onlyCreates, condition }: Pick<PutConditions, 'onlyCreates'> & Pick<ChangeOptions, 'condition'>,
): Promise<{ readonly topic: Topic; readonly created: boolean }> {
  let differs: SynodError | undefined
  if (condition === undefined)
    try {
      await checkNewSchema(caller, spec.config)
      const result = await caller.ports.topics.create(name, spec, caller.author)
      if (onlyCreates && !result.created) throw alreadyExists('topic', name)
      return result
    } catch (error) {
      if (onlyCreates || !hasCode(error, 'topic-config-differs')) throw error
      differs = error
    }
  const changeOf = (before: Topic): TopicChange => {
    const problem = putProblem(before, spec)
    if (problem !== undefined)
      throw new SynodError('topic-config-differs', problem.detail, {
        ...problem,
        facts: differs?.facts ?? {},
      })
    caller.changes?.set('existed', true)
    return { partitions: spec.partitions, config: spec.config }
  }
  return { topic: await changeTopic(caller, name, changeOf, { condition }), created: false }
}

function putProblem({ name, partitions, config }: Topic, spec: TopicSpec) {
  const after = topicSettings.merge(config, spec.config)
  const replicationFactor = replicationFactorOf(partitions[0]!)
  const fixed = fixedTopicProblem({ partitions: partitions.length, replicationFactor, config }, spec)
  if (fixed !== undefined || (loweredLimits(config, after) === undefined && !compactsMore(config, after)))
    return fixed
  return {
    detail: `Topic '${name}' exists, and these settings could delete some of its records. PUT never does that.`,
    hint: sh`If you mean to, use PATCH, or: synod topic set ${name} NAME=VALUE`,
  }
}

interface ChangeOptions {
  readonly condition?: TopicCondition | undefined
  /** The topic, if the caller has looked it up since its request began. */
  readonly found?: Topic
  /** Only checks the change, and resolves with the unchanged topic. */
  readonly isDryRun?: boolean
  /** The request has more changes, and calls `propagate` once after all of them. */
  readonly isOneOfMany?: boolean
}

/**
 * Changes a topic, for all protocols. A function derives the change from the current topic, or returns undefined if there is none. It runs
 * again if another request changes the topic first. Errors include 'invalid-config', 'too-many-groups', 'overloaded', and with `condition` 'etag-mismatch'.
 */
export async function changeTopic(
  caller: Caller,
  name: string,
  wanted: TopicChange | ((topic: Topic) => TopicChange | undefined),
  { condition, found, isDryRun = false, isOneOfMany = false }: ChangeOptions,
): Promise<Topic> {
  const { topics, groups } = caller.ports
  const by = caller.author
  const alter = async (change: TopicChange, meant: TopicCondition | undefined): Promise<Topic> => {
    await checkNewSchema(caller, change.config)
    const run = () =>
      isDryRun
        ? topics.checkAlter(name, change, by).then(() => found ?? findTopic(caller, name))
        : topics.alter(name, change, meant, by)
    const { partitions = 0 } = change
    // The controller refuses an impossible number of partitions, with a better message.
    const mayGrow = partitions > 0 && partitions <= PARTITIONS_PER_TOPIC_MAX
    const topic = await (mayGrow
      ? groups.withRoom(await findTopic(caller, name), partitions, caller.meter.holder, run)
      : run())
    // Wait until the other brokers know the change. Until then, they would send a key to its former partition, accept values that a new
    // schema forbids, or refuse the records of a reopened topic.
    if (!isDryRun && !isOneOfMany) await topics.propagate()
    return topic
  }
  for (let attempt = 1, known = found; attempt <= CHANGE_ATTEMPTS_MAX; attempt++, known = undefined)
    try {
      const before = known ?? (await findTopic(caller, name, { linearizable: true }))
      if (typeof wanted !== 'function') return await alter(wanted, condition ?? { topicId: before.id })
      const change = wanted(before)
      return change === undefined
        ? before
        : await alter(change, condition ?? { topicId: before.id, ifRevision: before.revision })
    } catch (error) {
      // Without a condition of the caller's, this error means that another change came between the lookup and this one.
      if (condition !== undefined || !hasCode(error, 'etag-mismatch')) throw error
    }
  throw overloaded(`Other requests keep changing topic '${name}'.`)
}

/**
 * Begins a new topic term at the current end of each partition. A restore passes the backup's terms as `inherited`, and the topic's own
 * first term then follows them. Errors include 'forbidden'.
 */
export async function beginTerm(
  caller: Caller,
  name: string,
  inherited?: readonly TopicTerm[],
): Promise<Topic> {
  const { ports } = caller
  rejectInternalTopic(name)
  // Require `operate`: a new term fails every running backup that includes the topic, so a tenant could block the backups of others.
  if (inherited === undefined) caller.authorize({ rule: 'operate' })
  const found = await findWholeTopic(caller, name, true)
  const ends: number[] = []
  for (const { partition } of found.partitions)
    ends.push(await caller.log.resolve(found, partition, { kind: 'end' }, { consistency: 'linearizable' }))
  const by = caller.author
  const topic = await (inherited === undefined
    ? ports.topics.openTerm(found, ends, by)
    : ports.topics.inheritTerms(found, inherited, ends, by))
  await ports.topics.propagate()
  if (inherited === undefined) await afterChange('The term is open', () => ports.groups.enterTerm(topic))
  return topic
}

/** Replaces the cluster's role. A follower's frequent changes concern no other broker, so only the others wait for all brokers. */
export async function changeRole({ ports, author }: Caller, role: ClusterRole): Promise<void> {
  await ports.topics.setRole(role, author)
  if (role.standby === undefined) await ports.topics.propagate()
}
