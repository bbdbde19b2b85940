import {
  isKafkaRejection,
  type ClassicAssignment,
  type ClassicGeneration,
  type ClassicSync,
  type KafkaClaim,
  type KafkaMemberId,
  type KafkaRejection,
} from '../../port/kafka.ts'
import { findClassicMember, findInGeneration, UNKNOWN_MEMBER } from '../../machine/kafka/claims.ts'
import { metadataOf } from '../../machine/kafka/views.ts'
import type { ClassicMember, KafkaGroup } from '../../machine/kafka/state.ts'
import { sortedById } from '../../machine/state.ts'
import type { ShardLeadership } from '../leadership.ts'
import type { KafkaSessions } from './sessions.ts'

/** Null while the request must wait for other members. */
export type Pending<Result> = Result | KafkaRejection | null

const REBALANCING: KafkaRejection = { rejected: 'REBALANCE_IN_PROGRESS' }

/** Answers the members of the classic protocol from the machine's state. Each request is also a heartbeat. */
export class ClassicRequests {
  readonly sessions: KafkaSessions
  readonly #leadership: ShardLeadership

  constructor(leadership: ShardLeadership, sessions: KafkaSessions) {
    this.#leadership = leadership
    this.sessions = sessions
  }

  async heartbeat(name: string, claim: KafkaClaim): Promise<object> {
    await this.#leadership.confirm()
    const member = this.#hear(findInGeneration(this.#group(name), claim))
    if (isKafkaRejection(member)) return member
    return member.group.phase === 'joining' ? REBALANCING : {}
  }

  /** The outcome of the member's last join. */
  async generation(name: string, id: KafkaMemberId): Promise<Pending<ClassicGeneration>> {
    await this.#leadership.confirm()
    const member = this.#hear(findClassicMember(this.#group(name), id))
    if (isKafkaRejection(member)) return member
    if (member.isJoining) return null
    const { generation, protocolType, classicProtocol: protocol, leader, members } = member.group
    return {
      generation,
      protocolType,
      protocol,
      leader,
      members: (leader === member.member ? sortedById(members) : []).map((each) => ({
        member: each.member,
        instance: each.instance,
        metadata: metadataOf(each),
      })),
      isAssigned: member.assignment !== undefined,
    }
  }

  /**
   * Answers SyncGroup. The member gets its assignment even if the next rebalance has begun. Cooperative members start that as soon as they
   * have their own assignment, so a slower member might otherwise never learn what it must give up.
   */
  async assignment(name: string, sync: ClassicSync): Promise<Pending<ClassicAssignment>> {
    await this.#leadership.confirm()
    const member = this.#hear(findInGeneration(this.#group(name), sync))
    if (isKafkaRejection(member)) return member
    const { protocolType, classicProtocol: protocol, phase, leader } = member.group
    if ((sync.protocolType ?? protocolType) !== protocolType || (sync.protocol ?? protocol) !== protocol)
      return { rejected: 'INCONSISTENT_GROUP_PROTOCOL' }
    if (member.assignment !== undefined) return { protocolType, protocol, assignment: member.assignment }
    if (phase === 'joining') return REBALANCING
    if (leader !== member.member) return null
    const result = await this.#leadership.submit({ ...sync, kind: 'classicSync', name })
    return isKafkaRejection(result) ? result : this.assignment(name, sync)
  }

  /** A commit counts as a heartbeat, as in Kafka. */
  hearCommit(name: string, claim: KafkaClaim): void {
    this.#hear(findInGeneration(this.#group(name), claim))
  }

  #group(name: string): KafkaGroup | undefined {
    return this.#leadership.machine.kafka.groups.get(name)
  }

  #hear(found: ClassicMember | KafkaRejection): ClassicMember | KafkaRejection {
    return isKafkaRejection(found) || this.sessions.hear(found) ? found : UNKNOWN_MEMBER
  }
}
