import type { ConsumerGroups, GroupRef, MemberListener } from '../../../../src/services/groups/port/groups.ts'
import { GROUP_MODES } from '../../../../src/services/groups/port/settings.ts'
import { LEASE_MS } from '../swarm.ts'
import type { Caller } from './caller.ts'

const EXPECTED = ['group-not-found', 'group-config-differs', 'topic-deleted'] as const
const ignore = (): void => {}
const LISTENER: MemberListener = {
  silentMs: () => 0,
  leasedCount: () => 0,
  assigned: ignore,
  revoking: ignore,
  revoked: ignore,
  configured: ignore,
  ended: ignore,
}

/**
 * Creates, uses and deletes groups concurrently, also on topics that are being deleted, and never settles a record. The
 * tested groups share their shards and must not notice. Nothing may be left behind.
 */
export async function churn(caller: Caller): Promise<void> {
  const { random, stage } = caller
  const actions: Record<string, (groups: ConsumerGroups, ref: GroupRef) => Promise<unknown>> = {
    delete: (groups, ref) => groups.delete(ref, undefined),
    list: (groups) =>
      groups.list({ topic: undefined, prefix: '', after: undefined, limit: 3, grants: ['admin'] }),
    fetch: (groups, ref) =>
      groups.fetch(ref, { mode: undefined, limit: 100, bytesMax: 1e6, waitMs: 3_000, signal: undefined }),
    join: async (groups, ref) => (await groups.join(ref, 'visitor', LISTENER)).end('detach'),
  }
  while (!stage.context.isHealed) {
    await caller.backOff()
    const topic = await stage.clients.anyTopic(random)
    if (topic === undefined) continue
    const ref = { topic, name: 'passing' }
    const spec = { mode: random.pick(GROUP_MODES), config: { leaseMs: LEASE_MS }, starts: [] }
    await caller.call('create', ({ groups }) => groups.create(ref, spec), { expected: EXPECTED })
    const [name, action] = random.pick(Object.entries(actions))
    void caller.call(name, ({ groups }) => action(groups, ref), { expected: EXPECTED })
  }
}
