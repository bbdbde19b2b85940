import { inParts } from '../../base/collections.ts'
import { SynodError } from '../../base/errors.ts'
import { CONTROLLER_GROUP, type BrokerId, type GroupId } from '../../base/ids.ts'
import { waitAtMost } from '../../base/time/clock.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import type { Node } from '../../replication/node.ts'
import type { ControllerCalls } from './controller-calls.ts'
import { NAMED_LEADERS_MAX } from './machine/commands/leader-commands.ts'
import type { Metadata } from './machine/metadata.ts'
import type { Gathering } from './placement/gathering.ts'
import type { NamedLeaders } from './port/named-leaders.ts'

/** Long enough for the election of a controller, and well below the request timeouts of Kafka's clients. */
const WAIT_MS = 3_000

/** A broker sends one command at a time, for all callers that wait. So it holds at most one entry per partition. */
export function namedLeaders(
  node: Node<Metadata>,
  controller: ControllerCalls,
  gathering: Gathering,
): NamedLeaders {
  const { metadata, registry, router, clock, self } = node
  const pending = new Map<GroupId, BrokerId>()
  let hasFailed = false
  const send = sharedRun(async () => {
    const changed = Array.from(pending, ([group, broker]) => ({ group, broker })).filter(
      ({ group, broker }) => metadata.namedLeader(group)?.broker !== broker,
    )
    pending.clear()
    try {
      for (const leaders of inParts(changed, NAMED_LEADERS_MAX))
        await controller.change({ kind: 'nameLeaders', leaders })
      hasFailed = false
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      hasFailed = true
    }
  })

  async function name(leaders: ReadonlyMap<GroupId, BrokerId>): Promise<void> {
    // Partitions work without a controller, so its absence must not slow down every request.
    if (leaders.size === 0 || (hasFailed && !router.reachesLeader(CONTROLLER_GROUP))) return
    for (const [group, broker] of leaders) pending.set(group, broker)
    await waitAtMost(clock, WAIT_MS, send())
  }

  function claim(): Promise<void> {
    const led = new Map<GroupId, BrokerId>()
    for (const { replica } of registry.partitions()) {
      const named = replica.isLeader ? metadata.namedLeader(replica.group) : undefined
      if (named !== undefined && named.broker !== self.broker) led.set(replica.group, self.broker)
    }
    return name(led)
  }

  return {
    of: (group) => metadata.namedLeader(group),
    name,
    claim,
    preferred: gathering.preferredLeader.bind(gathering),
    commonLeader: gathering.commonLeader.bind(gathering),
  }
}
