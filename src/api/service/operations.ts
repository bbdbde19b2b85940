// Starting erasures and looking up long-running operations. Both need more than the basic access check of their HTTP routes.
import { afterChange } from '../../base/errors.ts'
import { authorize, permits } from '../../services/access/requirements.ts'
import { requireWhole } from '../../services/log/port/copy.ts'
import type { Caller } from './caller.ts'
import { checkName, findTopic } from './topics.ts'

/** Starts erasing the records of these keys. Authorize the caller first. The topic must still exist, unless `keys` is empty. */
export async function startErasure(caller: Caller, name: string, keys: readonly (string | Buffer)[]) {
  const { topics, schedules, operations } = caller.ports
  checkName('topic', name)
  if (keys.length > 0) requireWhole(await findTopic(caller, name))
  caller.meter.payPartitions(topics.known(name)?.partitions.length ?? 0)
  // The schedules are cancelled first, so that the erasure also covers a record that one of them appends meanwhile.
  return afterChange('Schedules with these keys may have been cancelled', async () => {
    const scheduleLogs = await schedules.erase(topics.known(name), keys, caller.meter.holder)
    return operations.erase(name, keys, caller.author, scheduleLogs)
  })
}

/** Finds a long-running operation. The caller needs the grant `observe`, or for an erasure `manage` on its topic. */
export async function findOperation({ principal, ports }: Caller, id: string) {
  // Reject callers with neither `observe` nor any `manage` grant before the lookup, because they may see no operation at all.
  if (!principal.grants.some((grant) => grant.startsWith('manage'))) authorize(principal, 'observe')
  const operation = await ports.operations.find(id)
  const subject = operation?.subject
  if (subject?.kind !== 'erase' || !permits(principal.grants, 'manage', subject))
    authorize(principal, 'observe')
  return operation
}
