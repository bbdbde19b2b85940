// Members of KIP-848 come and go. Brokers may move partitions in different steps, so other requests wait until the group is stable.
import assert from 'node:assert/strict'
import type { Request, Sparse } from '../../../../../src/api/kafka/wire/messages.ts'
import { within } from '../../../../support/eventually.ts'
import { WAIT_MS } from '../scene.ts'
import { commitOffset, fetchOffsets, GROUP_PARTITIONS, groupOf, NO_MEMBER, useGroupTool } from './offsets.ts'
import type { Session, SessionTopic } from './session.ts'
import { commitInTransaction } from './transactions.ts'

type Heartbeat = Sparse<Request<'ConsumerGroupHeartbeat'>>

const EPOCH = { join: 0, leave: -1, away: -2 }

interface Member {
  readonly memberId: string
  readonly instanceId: string | null
  memberEpoch: number
  topicPartitions: NonNullable<Heartbeat['topicPartitions']>
}

export async function rebalanceConsumerGroup(session: Session): Promise<void> {
  const group = new ConsumerGroup(session, await session.topic('log', GROUP_PARTITIONS))
  for (let round = 0; round < 5; round++) {
    await session.mix(1, [() => group.add(), () => group.add(), () => group.remove()])
    await group.stabilize()
    await group.disturb()
  }
}

class ConsumerGroup {
  readonly #session: Session
  readonly #topic: SessionTopic
  readonly #groupId: string
  /** At most two, so that each gets the same number of partitions from any assignor. */
  #members: Member[] = []

  constructor(session: Session, topic: SessionTopic) {
    this.#session = session
    this.#topic = topic
    this.#groupId = session.name('group')
  }

  async add(instanceId?: string): Promise<void> {
    if (this.#members.length === 2) return this.remove()
    const session = this.#session
    const memberId = `member-${session.exchanges.length}`
    instanceId ??= session.random.chance(0.4) ? `instance-${session.exchanges.length}` : undefined
    const member = { memberId, instanceId: instanceId ?? null, memberEpoch: EPOCH.join, topicPartitions: [] }
    const response = await session.ask('ConsumerGroupHeartbeat', this.#joinRequest(member))
    this.#members.push(member)
    learn(member, response!)
  }

  /** A static member may also restart. */
  async remove(): Promise<void> {
    if (this.#members.length === 0) return
    const session = this.#session
    const { memberId, instanceId } = session.random.pick(this.#members)
    this.#members = this.#members.filter((each) => each.memberId !== memberId)
    const comesBack = instanceId !== null && session.random.chance(0.7)
    const memberEpoch = comesBack ? EPOCH.away : EPOCH.leave
    await session.ask('ConsumerGroupHeartbeat', { groupId: this.#groupId, memberId, instanceId, memberEpoch })
    if (comesBack) await this.add(instanceId)
  }

  async stabilize(): Promise<void> {
    if (this.#members.length === 0) return
    const [session, groupId] = [this.#session, this.#groupId]
    const beat = async () => {
      for (const member of this.#members)
        learn(member, await session.until('ConsumerGroupHeartbeat', { groupId, ...member }))
    }
    await within(WAIT_MS, async () => {
      await beat()
      const { groups } = await session.until('ConsumerGroupDescribe', { groupIds: [groupId] })
      assert.equal(groups[0]!.groupState, 'Stable')
    })
    await beat()
  }

  /** Sends requests that leave the members as they are. */
  async disturb(): Promise<void> {
    const session = this.#session
    const member = this.#members.length > 0 ? session.random.pick(this.#members) : undefined
    const stranger = { memberId: 'stranger', instanceId: null, memberEpoch: 1, topicPartitions: [] }
    const joining = this.#joinRequest({ ...stranger, memberEpoch: EPOCH.join })
    const beat = () => {
      const request = session.vary<Heartbeat>(
        { ...(member ?? stranger), ...groupOf(session) },
        {
          'unknown member': stranger,
          'unknown member that leaves': { ...stranger, memberEpoch: EPOCH.leave },
          'empty member id': { memberId: '' },
          'future epoch': { memberEpoch: 1_000 },
          'invalid epoch': { memberEpoch: -3 },
          'pause without an instance id': { instanceId: null, memberEpoch: EPOCH.away },
          'empty instance id': { instanceId: '' },
          'unknown instance id': { instanceId: 'stranger' },
          'empty rack': { rackId: '' },
          'unknown assignor': { ...joining, serverAssignor: 'nonsense' },
          'no subscription': { ...joining, subscribedTopicNames: null },
          'no rebalance timeout': { ...joining, rebalanceTimeoutMs: -1 },
          'invalid pattern': member !== undefined && { ...joining, subscribedTopicRegex: '(' },
          'instance id in use': typeof member?.instanceId === 'string' && {
            ...joining,
            instanceId: member.instanceId,
          },
        },
      )
      return session.ask('ConsumerGroupHeartbeat', request, 1)
    }
    const committer = member
      ? {
          memberId: member.memberId,
          groupInstanceId: member.instanceId,
          generationIdOrMemberEpoch: member.memberEpoch,
        }
      : NO_MEMBER
    await session.mix(8, [
      beat,
      beat,
      beat,
      () => commitOffset(session, this.#topic, committer, session.version('OffsetCommit', 9)),
      () => commitInTransaction(session, this.#topic, committer),
      () => fetchOffsets(session, this.#topic),
      () => useGroupTool(session, this.#topic),
      () => useGroupTool(session, this.#topic),
    ])
  }

  #joinRequest(member: Member): Heartbeat {
    return {
      groupId: this.#groupId,
      ...member,
      rebalanceTimeoutMs: 600_000,
      subscribedTopicNames: [this.#topic.name],
    }
  }
}

function learn(
  member: Member,
  response: { errorCode: number; memberEpoch: number; assignment: Pick<Member, 'topicPartitions'> | null },
): void {
  assert.equal(response.errorCode, 0)
  member.memberEpoch = response.memberEpoch
  member.topicPartitions = response.assignment?.topicPartitions ?? member.topicPartitions
}
