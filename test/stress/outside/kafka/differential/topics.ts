// The requests of admin clients: topics, their settings, and the cluster.
import type { Request, Sparse } from '../../../../../src/api/kafka/wire/messages.ts'
import { TIMEOUT_MS as timeoutMs, UNKNOWN_TOPIC_ID, type Session } from './session.ts'

type NewTopic = Sparse<Request<'CreateTopics'>['topics'][number]>

const TOPIC_RESOURCE = 2
const OPERATION = { set: 0, delete: 1, append: 2, subtract: 3 }
const SETTINGS = [
  ['cleanup.policy', 'compact'],
  ['cleanup.policy', 'compact,delete'],
  ['retention.ms', '86400000'],
  ['retention.bytes', '1073741824'],
  ['max.message.bytes', '2000000'],
  ['message.timestamp.type', 'LogAppendTime'],
  ['min.compaction.lag.ms', '60000'],
  ['segment.ms', '3600000'],
  ['compression.type', 'zstd'],
] as const

export async function administerTopics(session: Session): Promise<void> {
  const admin = new Admin(session)
  await admin.create()
  await session.mix(25, [
    () => admin.create(),
    () => admin.create(),
    () => admin.create(),
    () => admin.grow(),
    () => admin.remove(),
    () => admin.metadata(),
    () => admin.describePartitions(),
    () => admin.describeSettings(),
    () => admin.describeSettings(),
    () => admin.replaceSettings(),
    () => admin.editSettings(),
    () => admin.editSettings(),
    () => admin.moveReplicas(),
    () => askAboutCluster(session),
  ])
}

class Admin {
  readonly #session: Session
  /** The last id of each name, also if that topic is deleted. */
  readonly #ids = new Map<string, string>()

  constructor(session: Session) {
    this.#session = session
  }

  async create(): Promise<void> {
    const session = this.#session
    const { random } = session
    const assigned = (...assignments: [number, number[]][]) => ({
      numPartitions: -1,
      replicationFactor: -1,
      assignments: assignments.map(([partitionIndex, brokerIds]) => ({ partitionIndex, brokerIds })),
    })
    const configs = random.chance(0.3) ? [this.#setting()] : []
    const topic = session.vary<NewTopic>(
      { name: this.#name(), numPartitions: 1 + random.integer(3), replicationFactor: 1, configs },
      {
        'default counts': { numPartitions: -1, replicationFactor: -1 },
        'no partitions': { numPartitions: 0 },
        'no replicas': { replicationFactor: 0 },
        'more replicas than brokers': { replicationFactor: 3 },
        'empty topic name': { name: '' },
        'invalid topic name': { name: random.pick(['.', '..', session.name('a b'), session.name('é')]) },
        'long topic name': { name: session.prefix.padEnd(random.pick([249, 250]), 'x') },
        'name that begins with a dash': { name: `-${session.prefix}` },
        'underscore instead of a dot': { name: session.name('a_1') },
        assignments: assigned([0, [1]], [1, [1]]),
        'assignments and counts': { ...assigned([0, [1]]), numPartitions: 1 },
        'assignments with a gap': assigned([0, [1]], [2, [1]]),
        'unknown broker': assigned([0, [7]]),
        'repeated broker': assigned([0, [1, 1]]),
      },
    )
    const request = session.vary(
      { topics: [topic], validateOnly: false, timeoutMs },
      { 'only validation': { validateOnly: true }, 'repeated topic': { topics: [topic, topic] } },
    )
    await session.ask('CreateTopics', request)
    await session.settle()
    const created = (await session.ask('Metadata', { topics: [{ name: topic.name }] }, 12))!.topics[0]!
    if (created.errorCode === 0) this.#ids.set(topic.name!, created.topicId)
  }

  async grow(): Promise<void> {
    const session = this.#session
    const topic = session.vary<Sparse<Request<'CreatePartitions'>['topics'][number]>>(
      { name: this.#name(), count: 2 + session.random.integer(4), assignments: null },
      {
        'no partitions': { count: 0 },
        assignments: { assignments: [{ brokerIds: [1] }] },
        'unknown broker': { assignments: [{ brokerIds: [7] }] },
        'invalid topic name': { name: session.name('a b') },
      },
    )
    const request = session.vary(
      { topics: [topic], validateOnly: false, timeoutMs },
      { 'only validation': { validateOnly: true }, 'repeated topic': { topics: [topic, topic] } },
    )
    await session.ask('CreatePartitions', request)
    await session.settle()
  }

  async remove(): Promise<void> {
    const session = this.#session
    const [name, version] = [this.#name(), session.version('DeleteTopics')]
    const topicId = this.#idOf(name)
    const { topics } = session.vary<{ topics: { name: string | null; topicId?: string }[] }>(
      { topics: [{ name }] },
      {
        'repeated topic': { topics: [{ name }, { name }] },
        'invalid topic name': { topics: [{ name: session.name('a b') }] },
        'topic id': version >= 6 && { topics: [{ name: null, topicId }] },
        'name and id': version >= 6 && { topics: [{ name, topicId }] },
        'neither name nor id': version >= 6 && { topics: [{ name: null }] },
      },
    )
    await session.ask(
      'DeleteTopics',
      { topics, topicNames: topics.map((each) => each.name!), timeoutMs },
      version,
    )
    await session.settle()
  }

  async metadata(): Promise<void> {
    const session = this.#session
    const [name, version] = [this.#name(), session.version('Metadata')]
    const request = session.vary<Sparse<Request<'Metadata'>>>(
      { topics: [{ name }], allowAutoTopicCreation: session.random.chance(0.5) },
      {
        'all topics': { topics: version === 0 ? [] : null },
        'no topics': version > 0 && { topics: [] },
        'repeated topic': { topics: [{ name }, { name }] },
        'invalid topic name': { topics: [{ name: session.name('a b') }] },
        'topic id': version >= 12 && { topics: [{ name: null, topicId: this.#idOf(name) }] },
        'authorized operations': {
          includeTopicAuthorizedOperations: true,
          includeClusterAuthorizedOperations: true,
        },
      },
    )
    await session.ask('Metadata', request, version)
  }

  async describePartitions(): Promise<void> {
    const session = this.#session
    const [a, b] = [session.name('a.1'), session.name('b')]
    const request = session.vary<Sparse<Request<'DescribeTopicPartitions'>>>(
      { topics: [{ name: b }, { name: a }], responsePartitionLimit: 2_000, cursor: null },
      {
        'small page': { responsePartitionLimit: 1 + session.random.integer(2) },
        cursor: { cursor: { topicName: session.random.pick([a, b]), partitionIndex: 1 } },
        'cursor at another topic': { cursor: { topicName: session.name('c'), partitionIndex: 0 } },
        'negative cursor': { cursor: { topicName: a, partitionIndex: -1 } },
        'invalid topic name': { topics: [{ name: session.name('a b') }] },
      },
    )
    await session.ask('DescribeTopicPartitions', request)
  }

  async describeSettings(): Promise<void> {
    const session = this.#session
    const resource = session.vary(
      { ...this.#resource(), configurationKeys: null as string[] | null },
      {
        'some settings': { configurationKeys: ['cleanup.policy', 'no.such.setting'] },
        'empty list of settings': { configurationKeys: [] },
      },
    )
    const request = session.vary(
      { resources: [resource], includeSynonyms: false },
      {
        synonyms: {
          resources: [{ ...resource, configurationKeys: ['cleanup.policy'] }],
          includeSynonyms: true,
        },
        'repeated topic': { resources: [resource, resource] },
      },
    )
    await session.ask('DescribeConfigs', request)
  }

  async replaceSettings(): Promise<void> {
    await this.#alter('AlterConfigs', this.#setting())
  }

  async editSettings(): Promise<void> {
    const list = { name: 'cleanup.policy', value: this.#session.random.pick(['compact', 'delete']) }
    const edit = this.#session.vary(
      { ...this.#setting(), configOperation: OPERATION.set },
      {
        deletion: { configOperation: OPERATION.delete },
        'addition to a list': { ...list, configOperation: OPERATION.append },
        'removal from a list': { ...list, configOperation: OPERATION.subtract },
        'addition to a number': { name: 'retention.ms', value: '1', configOperation: OPERATION.append },
        'unknown operation': { configOperation: 9 },
      },
    )
    await this.#alter('IncrementalAlterConfigs', edit)
  }

  async moveReplicas(): Promise<void> {
    const session = this.#session
    const name = this.#name()
    const { partitionIndex } = session.vary(
      { partitionIndex: 0 },
      { 'unknown partition': { partitionIndex: 9 } },
    )
    const topicPartitions = [{ topic: name, partitions: [partitionIndex] }]
    const move = async () => {
      const target = session.vary<{ replicas: number[] | null }>(
        { replicas: [1] },
        {
          cancellation: { replicas: null },
          'unknown broker': { replicas: [7] },
          'no replicas': { replicas: [] },
        },
      )
      const topics = [{ name, partitions: [{ partitionIndex, ...target }] }]
      await session.ask('AlterPartitionReassignments', { topics, timeoutMs })
    }
    const topics = [{ name, partitionIndexes: [partitionIndex] }]
    await session.mix(1, [
      move,
      () => session.ask('ListPartitionReassignments', { topics, timeoutMs }),
      () =>
        session.ask('ElectLeaders', { electionType: session.random.integer(2), topicPartitions, timeoutMs }),
      () => session.ask('DescribeLogDirs', { topics: topicPartitions }),
    ])
  }

  async #alter(
    api: 'AlterConfigs' | 'IncrementalAlterConfigs',
    edit: { name: string; value: string | null },
  ) {
    const session = this.#session
    const resource = { ...this.#resource(), configs: [edit] }
    const request = session.vary(
      { resources: [resource], validateOnly: false },
      {
        'only validation': { validateOnly: true },
        'repeated setting': { resources: [{ ...resource, configs: [edit, edit] }] },
      },
    )
    await session.ask(api, request)
    await session.settle()
  }

  #name(): string {
    return this.#session.name(this.#session.random.pick(['a.1', 'a.1', 'b']))
  }

  #idOf(name: string): string {
    return this.#ids.get(name) ?? UNKNOWN_TOPIC_ID
  }

  #resource() {
    const usual = { resourceType: TOPIC_RESOURCE, resourceName: this.#name() }
    if (this.#session.random.chance(0.7)) return usual
    return this.#session.vary(usual, {
      'invalid topic name': { resourceName: this.#session.name('a b') },
      'unknown type of resource': { resourceType: 99 },
    })
  }

  #setting() {
    const [name, value] = this.#session.random.pick(SETTINGS)
    return this.#session.vary<{ name: string; value: string | null }>(
      { name, value },
      {
        'unknown setting': { name: 'no.such.setting' },
        'invalid value': { value: 'nonsense' },
        'null value': { value: null },
        'value with spaces': { value: ` ${value} ` },
        'value out of range': { name: 'retention.ms', value: '-2' },
        'negative size': { name: 'retention.bytes', value: '-2' },
        'small segments': { name: 'segment.bytes', value: '1000' },
        'value in capitals': { name: 'preallocate', value: 'FALSE' },
      },
    )
  }
}

function askAboutCluster(session: Session): Promise<void> {
  const findCoordinator = () => {
    const { key, keyType } = session.vary(
      { key: session.name('key'), keyType: session.random.integer(2) },
      { 'empty key': { key: '' }, 'unknown type of key': { keyType: 9 } },
    )
    return session.ask('FindCoordinator', { key, keyType, coordinatorKeys: [key] })
  }
  const describeCluster = () =>
    session.ask(
      'DescribeCluster',
      session.vary<Sparse<Request<'DescribeCluster'>>>(
        { endpointType: 1, includeClusterAuthorizedOperations: false },
        {
          controllers: { endpointType: 2 },
          'unknown type of endpoint': { endpointType: 9 },
          'authorized operations': { includeClusterAuthorizedOperations: true },
        },
      ),
    )
  const apiVersions = () =>
    session.ask(
      'ApiVersions',
      session.vary(
        { clientSoftwareName: 'test', clientSoftwareVersion: '1.0' },
        { 'invalid name of the client': { clientSoftwareName: 'a b' } },
      ),
    )
  const anyAcl = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 }
  return session.mix(4, [
    findCoordinator,
    describeCluster,
    apiVersions,
    () => session.ask('DescribeAcls', anyAcl),
    () => session.ask('DescribeClientQuotas', { components: [] }),
    () => session.ask('DescribeUserScramCredentials', { users: [{ name: 'ada' }] }),
    () => session.ask('ListConfigResources', { resourceTypes: [TOPIC_RESOURCE] }),
  ])
}
