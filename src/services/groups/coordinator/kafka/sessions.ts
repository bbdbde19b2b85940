import { ignoreExpected } from '../../../../base/errors.ts'
import type { ClassicMember, KafkaConsumer } from '../../machine/kafka/state.ts'
import type { KafkaCommand } from '../../machine/kafka/commands.ts'
import type { ShardLeadership } from '../leadership.ts'
import type { Alarm } from '../../../../replication/shards/shard-time.ts'

/** A failed removal is repeated after this time. */
const RETRY_MS = 250

type Member = ClassicMember | KafkaConsumer

interface Session {
  readonly alarm: Alarm
  member: Member
  /** When the member was last heard from, on the coordinator's `ranMs` clock. */
  heardAtMs: number
  /** The member's removal was proposed. This is never reset, because a proposal that timed out can still be chosen. */
  isExpiring: boolean
}

/**
 * When the coordinator last heard from each member of a Kafka group. It removes those whose session has ended. A new
 * coordinator gives every member a whole session, so a failover causes no rebalance.
 */
export class KafkaSessions {
  readonly #leadership: ShardLeadership
  /** By the member's serial number. */
  readonly #sessions = new Map<number, Session>()

  constructor(leadership: ShardLeadership) {
    this.#leadership = leadership
    for (const group of leadership.machine.kafka.groups.values())
      for (const member of [...group.members.values(), ...group.consumers.values()]) this.#track(member)
    leadership.events.on('applied', ({ kafkaChanged }) => {
      for (const entity of kafkaChanged ?? []) if (entity.kind !== 'kafkaGroup') this.#track(entity)
    })
  }

  /** Renews the member's session. Returns false if it is too late for that. */
  hear({ id }: Member): boolean {
    const session = this.#sessions.get(id)
    if (session === undefined || session.isExpiring) return false
    session.heardAtMs = this.#leadership.time.ranMs()
    return true
  }

  heardMs({ id }: Member): number {
    const ranMs = this.#leadership.time.ranMs()
    return Math.floor(ranMs - (this.#sessions.get(id)?.heardAtMs ?? ranMs))
  }

  /** Updates a member's session from the applied state. Requests cannot drive this: a join may apply after its caller gave up. */
  #track(member: Member): void {
    const { id, group } = member
    const current = (member.kind === 'consumer' ? group.consumers : group.members).get(member.member)
    const known = this.#sessions.get(id)
    if (current?.id !== id && known?.member.member === member.member) {
      known.alarm.clear()
      this.#sessions.delete(id)
    }
    if (current !== member) return
    if (known?.member.member === member.member) {
      const isShortened = member.sessionMs < known.member.sessionMs
      known.member = member
      if (isShortened) known.alarm.setIn(member.sessionMs)
      return
    }
    known?.alarm.clear()
    const alarm = this.#leadership.alarm(() => this.#check(session))
    const session = { alarm, member, heardAtMs: this.#leadership.time.ranMs(), isExpiring: false }
    this.#sessions.set(id, session)
    alarm.setIn(member.sessionMs)
  }

  #check(session: Session): void {
    const { kind, member, sessionMs, group, id } = session.member
    const leftMs = session.heardAtMs + sessionMs - this.#leadership.time.ranMs()
    if (leftMs > 0 && !session.isExpiring) return session.alarm.setIn(leftMs)
    session.isExpiring = true
    const { name } = group
    const leave: KafkaCommand =
      kind === 'consumer'
        ? { kind: 'consumerLeave', name, member, id }
        : { kind: 'classicLeave', name, members: [{ member }] }
    void this.#leadership
      .submit(leave)
      .catch(ignoreExpected)
      .then(() => this.#sessions.get(id) === session && session.alarm.setIn(RETRY_MS))
  }
}
