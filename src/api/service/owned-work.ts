// What a key or an issuer owns: the work that goes on after its requests have ended.
import { afterChange, ignoreExpected, SynodError } from '../../base/errors.ts'
import { keyOwner } from '../../services/access/owner.ts'
import { ANONYMOUS, authorOf } from '../../services/access/principal.ts'
import { missingGrants } from '../../services/access/requirements.ts'
import type { OwnedSchedules } from '../../services/schedules/port/schedules.ts'
import type { Caller } from './caller.ts'

/** A revocation is urgent, so a shard that does not respond delays it only this long. */
const COUNTING_MS = { before: 1_000, after: 3_000 }

export interface OwnedWork {
  /** The open ones. */
  transactions: number
  schedules: OwnedSchedules[]
  webhooks: { readonly topic: string; readonly name: string }[]
  /** A shard did not respond, so there may be more. */
  isIncomplete: boolean
}

/** `group` is that of an `Owner`. Errors: those of `Caller.authorize`. */
export async function ownedWork(caller: Caller, group: string): Promise<OwnedWork> {
  const { work, counted } = startCounting(caller, group)
  await counted
  return work
}

/** Runs a change that takes all rights from `group`, and says which work that ends. Errors: those of `change`. */
export async function endingWork<Result>(
  caller: Caller,
  group: string,
  change: () => Promise<Result>,
): Promise<readonly [Result, OwnedWork]> {
  const { work, counted } = startCounting(caller, group)
  const waitFor = (ms: number) =>
    new Promise<void>((resolve, reject) => {
      const timer = caller.options.timers.later(resolve, ms)
      void counted.then(resolve, reject).finally(() => timer.cancel())
    })
  await waitFor(COUNTING_MS.before)
  const result = await change()
  await waitFor(COUNTING_MS.after)
  return [result, work]
}

/** Like `endingWork`, for a change that creates credentials. The first ones close an open cluster to anonymous callers. */
export async function closingCluster<Result>(
  caller: Caller,
  change: () => Promise<Result>,
): Promise<readonly [Result, OwnedWork | undefined]> {
  if (caller.principal.isOpen !== true) return [await change(), undefined]
  const [result, work] = await endingWork(caller, ANONYMOUS, change)
  const isEmpty = work.transactions + work.schedules.length + work.webhooks.length === 0
  return [result, isEmpty && !work.isIncomplete ? undefined : work]
}

/**
 * Makes a key the owner of all schedules and webhooks of `group`, and resolves with them. It is safe to repeat.
 * Errors: 'not-found', 'invalid-field', 'no-quorum', and those of `Schedules.transfer` and `Webhooks.transfer`.
 */
export async function transferWork(caller: Caller, group: string, keyId: string): Promise<OwnedWork> {
  const { access, topics, webhooks, schedules } = caller.ports
  await topics.catchUp()
  const owner = keyOwner(keyId)
  const rights = access.key(keyId) && access.rightsOf(owner)
  if (rights === undefined)
    throw new SynodError('not-found', `There is no key ${keyId}.`, {
      hint: 'List the keys with GET /v1/keys.',
    })
  if (typeof rights === 'string')
    throw new SynodError('invalid-field', rights, { hint: 'Choose another key.' })
  const work = await ownedWork(caller, group)
  if (work.isIncomplete)
    throw new SynodError('no-quorum', `Not all shards said what ${group} owns, so nothing was transferred.`)
  const missing = new Set([
    ...work.schedules.flatMap(({ topic }) => missingGrants(rights.grants, 'produce-keys', { topic })),
    ...work.webhooks.flatMap(({ topic }) => missingGrants(rights.grants, 'send-out', { topic })),
  ])
  if (missing.size > 0)
    throw new SynodError(
      'invalid-field',
      `The key ${keyId} lacks ${[...missing].slice(0, 10).join(', ')}, so it cannot take over this work.`,
      { hint: 'Give it these grants, or choose another key. Nothing was transferred.' },
    )
  caller.authorizeAgain({ rule: 'admin' })
  if (work.webhooks.length > 0) await webhooks.transfer(group, owner, authorOf(caller.principal))
  await afterChange('Some of the work may have been transferred', async () => {
    if (work.schedules.length > 0) await schedules.transfer(group, owner, caller.meter.holder)
    await topics.propagate()
  })
  return { ...work, transactions: 0 }
}

/** `work` grows until `counted` resolves. */
function startCounting(caller: Caller, group: string) {
  caller.authorize({ rule: 'admin' })
  const { ports, meter } = caller
  const work: OwnedWork = { transactions: 0, schedules: [], webhooks: [], isIncomplete: true }
  const parts = [
    async () => {
      for await (const part of ports.transactions.unfinished({}, meter.holder))
        work.transactions += part.filter(
          ({ owner, state }) => owner?.group === group && state === 'open',
        ).length
    },
    async () => void (work.schedules = await ports.schedules.ownedBy(group, meter.holder)),
    async () => {
      await ports.topics.catchUp()
      const own = ports.webhooks.list().filter(({ owner }) => owner.group === group)
      work.webhooks = own.map(({ topic, name }) => ({ topic, name }))
    },
  ]
  const counted = Promise.all(parts.map((part) => part().then(() => true, ignoreExpected))).then((done) => {
    work.isIncomplete = !done.every(Boolean)
  })
  return { work, counted }
}
