import assert from 'node:assert/strict'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import type { Request, Sparse } from '../../../../src/api/kafka/wire/messages.ts'
import type { WireClient } from '../support/wire-client.ts'

export function errorName({ errorCode }: { readonly errorCode: number }): string {
  return errorCode === 0 ? 'NONE' : Object.entries(KAFKA_ERROR).find(([, code]) => code === errorCode)![0]
}

/** A consumer's metadata, in version 0. */
export function subscription(...topics: string[]): Buffer {
  const names = topics.flatMap((topic) => [0, topic.length, ...Buffer.from(topic)])
  return Buffer.from([0, 0, 0, 0, 0, topics.length, ...names, 0, 0, 0, 0])
}

/** A client of one group, which takes each step of the classic protocol only when a test says so. */
export class WireMember {
  memberId = ''
  generationId = -1
  client: WireClient
  readonly #join: Sparse<Request<'JoinGroup'>>

  constructor(client: WireClient, groupId: string, join: Sparse<Request<'JoinGroup'>> = {}) {
    const protocols = [{ name: 'range', metadata: subscription('orders') }]
    this.client = client
    this.#join = { groupId, sessionTimeoutMs: 600_000, protocolType: 'consumer', protocols, ...join }
  }

  get #claim() {
    const { groupId, groupInstanceId } = this.#join
    return { groupId, groupInstanceId, memberId: this.memberId, generationId: this.generationId }
  }

  async join(version?: number) {
    const send = () => this.client.call('JoinGroup', { ...this.#join, memberId: this.memberId }, version)
    let joined = await send()
    this.memberId = joined.memberId
    if (errorName(joined) === 'MEMBER_ID_REQUIRED') joined = await send()
    if (joined.errorCode === 0) this.generationId = joined.generationId
    return joined
  }

  sync(assignments: Record<string, string | Buffer> = {}) {
    return this.client.call('SyncGroup', {
      ...this.#claim,
      assignments: Object.entries(assignments).map(([memberId, text]) => ({
        memberId,
        assignment: Buffer.from(text),
      })),
    })
  }

  /** Makes it the only member of a stable group. */
  async start(assignment: string | Buffer = 'all'): Promise<this> {
    assert.equal(errorName(await this.join()), 'NONE')
    assert.equal(errorName(await this.sync({ [this.memberId]: assignment })), 'NONE')
    return this
  }

  async heartbeat(): Promise<string> {
    return errorName(await this.client.call('Heartbeat', this.#claim))
  }

  async leave(): Promise<string> {
    const { groupId, ...member } = this.#claim
    const response = await this.client.call('LeaveGroup', { groupId, members: [member] })
    return errorName(response.members[0] ?? response)
  }

  async commit(committedOffset: number, name = 'orders', more = {}): Promise<string> {
    const topics = [{ name, partitions: [{ partitionIndex: 0, committedOffset, ...more }] }]
    const request = { ...this.#claim, generationIdOrMemberEpoch: this.generationId, topics }
    return errorName((await this.client.call('OffsetCommit', request, 9)).topics[0]!.partitions[0]!)
  }

  /** The offset of each partition, or its error. */
  async offsets(name = 'orders', partitionIndexes = [0], version = 7) {
    const request = { groupId: this.#claim.groupId, topics: [{ name, partitionIndexes }] }
    const { topics } = await this.client.call('OffsetFetch', request, version)
    return topics[0]!.partitions.map((each) =>
      each.errorCode === 0 ? each.committedOffset : errorName(each),
    )
  }
}
