import { rejectInternalTopic, SynodError } from '../../base/errors.ts'
import { TOPIC_NAME, TOPIC_NAME_HINT, type Topic } from '../../base/topic.ts'
import { authorOf } from '../../services/access/principal.ts'
import { permits } from '../../services/access/requirements.ts'
import { auditFirstUse } from './audit.ts'
import { hintUrl, type Caller } from './caller.ts'

// Lookups for a caller that has been authorized: their errors reveal whether a topic exists.

/** Groups are named like topics. Errors: 'invalid-parameter'. */
export function checkName(kind: 'topic' | 'group', name: string): void {
  if (TOPIC_NAME.test(name)) return
  const isPattern = kind === 'topic' && name.endsWith('*')
  throw new SynodError('invalid-parameter', `'${name.slice(0, 260)}' is not a valid ${kind} name.`, {
    hint: isPattern
      ? 'A URL names one topic. To follow a pattern, use `synod tail`, a client library or a session.'
      : TOPIC_NAME_HINT,
  })
}

/** Errors: 'invalid-parameter', 'topic-not-found'. */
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

/**
 * Creates a missing topic if `autoCreateTopics` is on and the caller may manage it. Concurrent requests share one creation.
 * Returns a promise only if this broker does not know the topic. Errors: 'overloaded', and those of `findTopic` and `Topics.create`.
 */
export function findOrCreateTopic(caller: Caller, name: string): Topic | Promise<Topic> {
  rejectInternalTopic(name)
  return caller.ports.topics.known(name) ?? findOrCreateUnknown(caller, name)
}

async function findOrCreateUnknown(caller: Caller, name: string): Promise<Topic> {
  checkName('topic', name)
  const topic = await caller.ports.topics.find(name)
  if (topic !== undefined) return topic
  if (!caller.options.autoCreateTopics || !permits(caller.principal.grants, 'manage', { topic: name }))
    throw topicNotFound(caller, name)
  return caller.service.newTopics.get(name) ?? createTopic(caller, name)
}

function createTopic(caller: Caller, name: string): Promise<Topic> {
  const { ports, service, meter, principal } = caller
  const spec = { partitions: undefined, replicationFactor: undefined, config: {} }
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
  const body = config === undefined ? '' : ` -d '${JSON.stringify({ config })}'`
  const create = `curl -X PUT ${hintUrl(caller)}/v1/topics/${name}${body}`
  return new SynodError('topic-not-found', `There is no topic '${name}'.`, {
    hint:
      near === undefined ? `Create it: ${create}` : `Did you mean '${near}'? If not, create it: ${create}`,
    facts: near === undefined ? {} : { suggestion: near },
  })
}

/** Errors: 'partition-not-found'. */
export function findPartition(topic: Topic, partition: number): number {
  if (partition < topic.partitions.length) return partition
  throw new SynodError('partition-not-found', `Topic '${topic.name}' has no partition ${partition}.`, {
    hint: `It has the partitions 0 to ${topic.partitions.length - 1}.`,
  })
}

/** Identifies a topic to workers, which store it. A new cluster would reuse the plain id, for example after a developer's reset. */
export function topicIdentity({ ports }: Caller, topic: { readonly id: string }): string {
  return `${ports.cluster.clusterId.slice(0, 8)}-${topic.id}`
}
