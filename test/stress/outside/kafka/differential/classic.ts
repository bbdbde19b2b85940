// A group of the classic protocol goes through rebalances, and gets other requests in each of their phases.
import { KAFKA_ERROR } from '../../../../../src/api/kafka/wire/errors.ts'
import { commitOffset, fetchOffsets, GROUP_PARTITIONS, groupOf, NO_MEMBER, useGroupTool } from './offsets.ts'
import type { Session, SessionTopic } from './session.ts'
import { commitInTransaction } from './transactions.ts'

/** No session and no rebalance times out during a sequence. */
const LONG_MS = 600_000

interface Member {
  /** Names its connection. */
  readonly name: string
  readonly groupInstanceId: string | null
  memberId: string
  generationId: number
}

export async function rebalanceClassicGroup(session: Session): Promise<void> {
  const group = new ClassicGroup(session, await session.topic('log', GROUP_PARTITIONS))
  await session.mix(6, [
    () => group.add(),
    () => group.add(),
    () => group.remove(),
    () => group.restart(),
    () => group.joinAgain(),
  ])
}

class ClassicGroup {
  readonly #session: Session
  readonly #topic: SessionTopic
  readonly #groupId: string
  /** The leader comes first. There are at most two, because Kafka would choose the next leader among more by chance. */
  #members: Member[] = []

  constructor(session: Session, topic: SessionTopic) {
    this.#session = session
    this.#topic = topic
    this.#groupId = session.name('group')
  }

  async add(): Promise<void> {
    if (this.#members.length === 2) return this.remove()
    const session = this.#session
    const name = `member-${session.exchanges.length}`
    const groupInstanceId = session.random.chance(0.4) ? name : null
    const member = { name, groupInstanceId, memberId: '', generationId: -1 }
    const version = session.version('JoinGroup', groupInstanceId === null ? undefined : 5)
    if (groupInstanceId === null && version >= 4) await this.#join(member, version)
    const joining = this.#join(member, version)
    if (this.#members.length > 0) {
      await this.#untilRebalance()
      await this.#rejoin()
    }
    await joining
    this.#members.push(member)
    await this.#assign()
  }

  async remove(): Promise<void> {
    if (this.#members.length === 0) return this.#disturb()
    const session = this.#session
    const member = session.random.pick(this.#members)
    this.#members = this.#members.filter((each) => each !== member)
    const version = session.version('LeaveGroup')
    const { memberId } = session.vary(member, {
      'only an instance id': member.groupInstanceId !== null && version >= 3 && { memberId: '' },
    })
    await session.ask(
      'LeaveGroup',
      { groupId: this.#groupId, memberId, members: [{ ...member, memberId }] },
      version,
    )
    if (this.#members.length === 0) return this.#disturb()
    await this.#rejoin()
    await this.#assign()
  }

  /** A static member comes back without its member id, and its former self is fenced. */
  async restart(): Promise<void> {
    const session = this.#session
    const member = this.#members.find(({ groupInstanceId }) => groupInstanceId !== null)
    if (member === undefined) return this.add()
    const former = { groupId: this.#groupId, ...member }
    member.memberId = ''
    await this.#join(member)
    await session.ask('Heartbeat', former)
    await session.ask('SyncGroup', { groupId: this.#groupId, ...member }, session.version('SyncGroup', 0, 4))
    await this.#disturb()
  }

  /** A follower gets its generation again. The leader begins a rebalance. */
  async joinAgain(): Promise<void> {
    const [leader, follower] = this.#members
    if (leader === undefined) return this.add()
    if (follower !== undefined) await this.#join(follower)
    const joining = this.#join(leader)
    if (follower !== undefined) {
      await this.#untilRebalance()
      await this.#join(follower)
    }
    await joining
    await this.#assign()
  }

  async #untilRebalance(): Promise<void> {
    const request = { groups: [this.#groupId] }
    await this.#session.until(
      'DescribeGroups',
      request,
      ({ groups }) => groups[0]!.groupState === 'PreparingRebalance',
    )
  }

  /** The member that is left from the last generation joins the next. */
  async #rejoin(): Promise<void> {
    await this.#disturb()
    await this.#join(this.#members[0]!)
  }

  async #assign(): Promise<void> {
    await this.#disturb({ isSyncing: true })
    const assignments = this.#members.map(({ memberId, name }) => ({
      memberId,
      assignment: Buffer.from(name),
    }))
    for (const member of this.#members)
      await this.#session.ask('SyncGroup', {
        ...this.#protocol(),
        groupId: this.#groupId,
        ...member,
        assignments,
      })
    await this.#disturb()
  }

  async #join(member: Member, version = this.#session.version('JoinGroup', 5)): Promise<void> {
    const response = (await this.#session.ask('JoinGroup', this.#joinRequest(member), version, member.name))!
    if (response.errorCode !== 0 && response.errorCode !== KAFKA_ERROR.MEMBER_ID_REQUIRED)
      throw new Error(`JoinGroup failed with ${response.errorCode}.`)
    member.memberId = response.memberId
    member.generationId = response.generationId
  }

  #protocol() {
    return { protocolType: 'consumer', protocolName: 'range' }
  }

  #joinRequest({ memberId, groupInstanceId }: Pick<Member, 'memberId' | 'groupInstanceId'>) {
    const { name } = this.#topic
    // Version 0 of a subscription: a list of one topic, and no user data.
    const metadata = Buffer.from([0, 0, 0, 0, 0, 1, 0, name.length, ...Buffer.from(name), 0, 0, 0, 0])
    const protocols = [{ name: 'range', metadata }]
    const timeouts = { sessionTimeoutMs: LONG_MS, rebalanceTimeoutMs: LONG_MS }
    return {
      groupId: this.#groupId,
      memberId,
      groupInstanceId,
      protocolType: 'consumer',
      protocols,
      ...timeouts,
    }
  }

  /** Sends requests that leave the members and the phase as they are. While the group is syncing, a valid SyncGroup would not. */
  async #disturb({ isSyncing = false } = {}): Promise<void> {
    const session = this.#session
    const member = this.#members.length > 0 ? session.random.pick(this.#members) : undefined
    const stranger = { memberId: 'stranger', groupInstanceId: null, generationId: 1 }
    const claim = () => ({
      ...groupOf(session),
      ...session.vary<Omit<Member, 'name'>>(member ?? stranger, {
        'unknown member': stranger,
        'empty member id': { memberId: '' },
        'unknown instance id': { groupInstanceId: 'stranger' },
        'former generation': { generationId: (member?.generationId ?? 1) - 1 },
      }),
    })
    const sync = () =>
      session.ask('SyncGroup', {
        ...claim(),
        ...session.vary(this.#protocol(), { 'other protocol': { protocolName: 'other' } }),
      })
    const joinAsStranger = () => {
      const usual = { ...this.#joinRequest(stranger), ...groupOf(session) }
      const request = session.vary(usual, {
        'session of 1 s': { sessionTimeoutMs: 1_000 },
        'session of 3 s': { sessionTimeoutMs: 3_000 },
        'session of an hour': { sessionTimeoutMs: 3_600_000 },
        'no protocols': { memberId: '', protocols: [] },
        'no protocol type': { memberId: '', protocolType: '' },
        'other protocol type': member !== undefined && { memberId: '', protocolType: 'connect' },
        'other protocol': member !== undefined && {
          memberId: '',
          protocols: [{ ...usual.protocols[0]!, name: 'other' }],
        },
      })
      return session.ask('JoinGroup', request)
    }
    const committer = member ? { ...member, generationIdOrMemberEpoch: member.generationId } : NO_MEMBER
    await session.mix(4, [
      () => session.ask('Heartbeat', claim()),
      ...(isSyncing ? [] : [sync]),
      joinAsStranger,
      () => session.ask('LeaveGroup', { ...groupOf(session), ...stranger, members: [stranger] }),
      () => commitOffset(session, this.#topic, committer),
      () => commitInTransaction(session, this.#topic, committer),
      () => fetchOffsets(session, this.#topic),
      () => useGroupTool(session, this.#topic),
      () => useGroupTool(session, this.#topic),
    ])
  }
}
