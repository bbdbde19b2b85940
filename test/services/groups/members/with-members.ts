import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { SynodError } from '../../../../src/base/errors.ts'
import type {
  Assignment,
  PartitionClaim,
  GroupChange,
  GroupMember,
  MemberCommit,
  MemberListener,
} from '../../../../src/services/groups/port/groups.ts'
import { TestCluster } from '../../../support/cluster.ts'

export const LEASE_MS = 5_000

/** Records the events of a member, and checks their order. */
export class Client implements MemberListener {
  readonly events: string[] = []
  readonly held = new Map<number, Assignment>()
  readonly #revokedFences = new Set<number>()
  readonly #others: () => readonly Client[]
  member!: GroupMember
  config: unknown
  silentMs = (): number => 0
  leasedCount = (): number => 0

  /** `others` must never hold a partition at the same time as this client. */
  constructor(others: () => readonly Client[] = () => []) {
    this.#others = others
  }

  claim(partition = 0): PartitionClaim {
    return { partition, fence: this.held.get(partition)!.fence }
  }

  assigned(assignments: readonly Assignment[]): void {
    for (const assignment of assignments) {
      const { partition, fence, nextOffset } = assignment
      assert.equal(this.held.get(partition)?.fence ?? fence, fence, 'A new fence follows `revoked`.')
      assert.ok(!this.#revokedFences.has(fence), 'A fence is used once.')
      assert.ok(!this.#others().some(({ held }) => held.has(partition)), 'A partition has one owner.')
      this.held.set(partition, assignment)
      this.events.push(`assigned ${partition}@${nextOffset}`)
    }
  }

  revoking(claims: readonly PartitionClaim[]): void {
    for (const { partition } of claims) this.events.push(`revoking ${partition}`)
  }

  revoked(claims: readonly PartitionClaim[], reason: string): void {
    for (const { partition, fence } of claims) {
      this.held.delete(partition)
      this.#revokedFences.add(fence)
      this.events.push(`revoked ${partition} ${reason}`)
    }
  }

  configured(config: unknown): void {
    this.config = config
  }

  ended(error: Error): void {
    this.held.clear()
    this.events.push(`ended ${(error as SynodError).code}`)
  }

  commit(commit: MemberCommit): Promise<readonly number[]> {
    for (const { partition } of commit.release ?? []) this.held.delete(partition)
    return this.member.commit(commit)
  }

  end(how: 'leave' | 'detach'): Promise<void> {
    this.held.clear()
    return this.member.end(how)
  }
}

/** An ordered group whose partition 0 has five records. The brokers `near` and `far` do not coordinate it. */
export async function withMembers(t: TestContext, { partitions = 1, leaseMs = LEASE_MS } = {}) {
  const cluster = await TestCluster.start(t, { config: { groupShards: 1 } })
  const topic = await cluster.topic('orders', {}, partitions)
  const ref = { topic, name: 'billing' }
  await cluster.finish(cluster.append(1, topic, ['a', 'b', 'c', 'd', 'e']))
  await cluster.finish(
    cluster.services(1).groups.create(ref, { mode: 'ordered', config: { leaseMs }, starts: [] }),
  )
  const [coordinator] = cluster.brokers.flatMap(({ services }) => services.coordinators.all())
  assert.ok(coordinator !== undefined)
  const leader = coordinator.leadership.host.self
  const [near, far] = cluster.others(leader) as [number, number]
  const { groups } = cluster.services(far)
  const clients = new Map<string, Client>()
  /** Waits for exactly these events, and clears them. */
  const expect = async (client: Client, events: readonly string[], withinMs = 200) => {
    await cluster.until(() => assert.deepEqual(client.events, events), { withinMs })
    client.events.length = 0
  }
  const join = async (name: string, events: readonly string[], at = near) => {
    const client: Client = new Client(() =>
      [...clients].flatMap(([other, each]) => (other === name ? [] : [each])),
    )
    clients.set(name, client)
    client.member = await cluster.finish(cluster.services(at).groups.join(ref, name, client))
    assert.deepEqual(client.events, [])
    client.member.start()
    await expect(client, events, 0)
    return client
  }
  const alter = (change: GroupChange) => cluster.finish(groups.alter(ref, change, undefined))
  const describe = () => cluster.finish(groups.describe(ref))
  return { cluster, ref, groups, coordinator, leader, near, far, join, expect, alter, describe }
}
