import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Inspector, type PaxosGroupState } from '../../../src/replication/routing/inspect.ts'
import { brokerId, groupId, type BrokerId } from '../../../src/base/ids.ts'

const GROUP = groupId(1)

/** Brokers 1 to 7 hold replicas. Only the broker in `knows` knows that `leader` leads. */
async function found(leader: number, hint: number | undefined, knows: readonly number[] = []) {
  const asked: BrokerId[] = []
  const stateAt = (broker: BrokerId): PaxosGroupState => {
    asked.push(broker)
    const named = broker === leader || knows.includes(broker) ? { leader: brokerId(leader) } : {}
    return { answeredBy: broker, role: broker === leader ? 'leader' : 'retired', ...named } as PaxosGroupState
  }
  const router = {
    leaderOf: () => (hint === undefined ? undefined : brokerId(hint)),
    calls: { define: () => {}, ask: async (broker: BrokerId) => [stateAt(broker)] },
  }
  const inspector = new Inspector({ router } as unknown as ConstructorParameters<typeof Inspector>[0])
  const state = await inspector.leaderState({ group: GROUP, replicas: [1, 2, 3, 4, 5, 6, 7].map(brokerId) })
  return { answeredBy: state?.answeredBy, asked }
}

test('the leader is found though it is the last of many replicas and no other knows it', async () => {
  assert.equal((await found(7, undefined)).answeredBy, 7)
  assert.equal((await found(7, 3)).answeredBy, 7)
})

test('a leader hint determines the next broker to ask', async () => {
  assert.deepEqual((await found(6, undefined, [2])).asked, [1, 2, 6])
})

test('when none of them leads each is asked once', async () => {
  const { answeredBy, asked } = await found(9, undefined)
  assert.equal(answeredBy, undefined)
  assert.deepEqual(asked, [1, 2, 3, 4, 5, 6, 7])
})
