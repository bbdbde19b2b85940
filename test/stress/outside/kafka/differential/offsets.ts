// The requests that all kinds of consumer groups share: offsets, and those of tools.
import { TIMEOUT_MS as timeoutMs, type Session, type SessionTopic } from './session.ts'

/** The consumer that commits an offset. */
export interface Committer {
  readonly memberId: string
  readonly generationIdOrMemberEpoch: number
  readonly groupInstanceId: string | null
}

export const NO_MEMBER: Committer = { memberId: '', generationIdOrMemberEpoch: -1, groupInstanceId: null }

/** Two members get equally many. Most requests use only the first two. */
export const GROUP_PARTITIONS = 4

/** A group whose consumers choose their partitions themselves. */
export async function commitWithoutMembers(session: Session): Promise<void> {
  let topic = await session.topic('log', GROUP_PARTITIONS)
  const commit = () => commitOffset(session, topic, NO_MEMBER)
  const recreateTopic = async () => {
    await session.ask('DeleteTopics', { topics: [{ name: topic.name }], topicNames: [topic.name], timeoutMs })
    await session.settle()
    topic = await session.topic('log', GROUP_PARTITIONS)
    await keepGroup(session, topic)
  }
  await session.mix(30, [
    commit,
    commit,
    () => (session.random.chance(0.2) ? recreateTopic() : commit()),
    () => fetchOffsets(session, topic),
    () => fetchOffsets(session, topic),
    () => useGroupTool(session, topic),
  ])
  await loseAllOffsets(session, topic)
}

/** Gives the group an offset that no other request deletes, because Synod forgets a group without offsets sooner. */
async function keepGroup(session: Session, topic: SessionTopic): Promise<void> {
  const topics = [{ ...topic, partitions: [{ partitionIndex: GROUP_PARTITIONS - 1, committedOffset: 1 }] }]
  await session.ask('OffsetCommit', { groupId: session.name('group'), topics })
}

/** These requests have a group of their own, so that their differences excuse no others. */
async function loseAllOffsets(session: Session, topic: SessionTopic): Promise<void> {
  const groupId = session.name('fleeting')
  const topics = [{ ...topic, partitions: [{ partitionIndex: 0, committedOffset: -5 }] }]
  await session.ask('OffsetCommit', { groupId, topics })
  session.mark('negative offset')
  await session.ask('OffsetFetch', { groups: [{ groupId, topics: null }] }, session.version('OffsetFetch', 8))
  await session.ask('OffsetDelete', { groupId, topics })
  session.mark('group without offsets')
  await session.ask('DeleteGroups', { groupsNames: [groupId] })
}

/** Usually the sequence's group. */
export function groupOf(session: Session): { groupId: string } {
  const usual = { groupId: session.name('group') }
  if (session.random.chance(0.8)) return usual
  return session.vary(usual, {
    'unknown group': { groupId: session.name(`unknown-${session.exchanges.length}`) },
    'empty group id': { groupId: '' },
    'group id that begins with a dash': { groupId: `-${session.prefix}` },
  })
}

/** The list of topics of a request that commits an offset. */
export function someOffset(session: Session, topic: SessionTopic) {
  const { partition: partitionIndex, ...named } = session.partitionOf(topic)
  const offset = session.vary(
    {
      partitionIndex,
      committedOffset: session.random.integer(100),
      committedMetadata: session.random.pick(['', 'note', null]),
      committedLeaderEpoch: -1,
    },
    {
      'long metadata': { committedMetadata: 'x'.repeat(session.random.pick([4_096, 4_097])) },
      'leader epoch': { committedLeaderEpoch: 3 },
    },
  )
  // If Synod rejects all offsets for their metadata, it neither creates the group nor adds it to a transaction.
  const valid = { ...offset, partitionIndex: 2, committedMetadata: '' }
  return [
    { ...named, partitions: (offset.committedMetadata?.length ?? 0) > 100 ? [offset, valid] : [offset] },
  ]
}

export function someCommitter(session: Session, usual: Committer): Committer {
  const generation = usual.generationIdOrMemberEpoch
  return session.vary(usual, {
    'no member': usual !== NO_MEMBER && NO_MEMBER,
    'unknown member': { memberId: 'stranger', generationIdOrMemberEpoch: Math.max(1, generation) },
    'future generation': usual !== NO_MEMBER && { generationIdOrMemberEpoch: generation + 50 },
    'former generation': generation > 1 && { generationIdOrMemberEpoch: generation - 1 },
    'member without a generation': { memberId: usual.memberId || 'stranger', generationIdOrMemberEpoch: -1 },
  })
}

export function commitOffset(session: Session, topic: SessionTopic, committer: Committer, version?: number) {
  const request = {
    ...groupOf(session),
    ...someCommitter(session, committer),
    topics: someOffset(session, topic),
  }
  return session.ask('OffsetCommit', request, version)
}

export function fetchOffsets(session: Session, topic: SessionTopic) {
  const version = session.version('OffsetFetch')
  const { partition, ...named } = session.partitionOf(topic)
  const topicsOf = (...partitionIndexes: number[]) => [{ ...named, partitionIndexes }]
  const group = session.vary<{ groupId: string; topics: ReturnType<typeof topicsOf> | null }>(
    { ...groupOf(session), topics: topicsOf(partition) },
    {
      'all topics': version >= 2 && { topics: null },
      'no topics': { topics: [] },
      'repeated partition': { topics: topicsOf(partition, partition) },
    },
  )
  return session.ask(
    'OffsetFetch',
    { ...group, groups: [group], requireStable: session.random.chance(0.5) },
    version,
  )
}

export function useGroupTool(session: Session, topic: SessionTopic): Promise<void> {
  const deleteOffset = async () => {
    await keepGroup(session, topic)
    const { name, partition: partitionIndex } = session.partitionOf(topic)
    return session.ask('OffsetDelete', {
      ...groupOf(session),
      topics: [{ name, partitions: [{ partitionIndex }] }],
    })
  }
  const list = () =>
    session.ask(
      'ListGroups',
      session.vary<{ statesFilter?: string[]; typesFilter?: string[] }>(
        {},
        {
          'filter of states': { statesFilter: [session.random.pick(['Stable', 'empty', 'nonsense'])] },
          'filter of types': { typesFilter: [session.random.pick(['classic', 'Consumer', 'nonsense'])] },
        },
      ),
    )
  const includeAuthorizedOperations = session.random.chance(0.3)
  return session.mix(1, [
    deleteOffset,
    list,
    () => session.ask('DescribeGroups', { groups: [groupOf(session).groupId], includeAuthorizedOperations }),
    () =>
      session.ask('ConsumerGroupDescribe', {
        groupIds: [groupOf(session).groupId],
        includeAuthorizedOperations,
      }),
    () => session.ask('DeleteGroups', { groupsNames: [groupOf(session).groupId] }),
  ])
}
