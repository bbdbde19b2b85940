// Background work that runs with the rights of an API key or issuer: transactions, schedules, webhooks and dead-letter copying.
import { invalidField, afterChange, ignoreExpected, SynodError } from '../../base/errors.ts'
import { waitAtMost } from '../../base/time/clock.ts'
import { keyOwner, whyStopped } from '../../services/access/owner.ts'
import { ANONYMOUS } from '../../services/access/principal.ts'
import { missingGrants, permits } from '../../services/access/requirements.ts'
import { whyCopyingStopped, type OwnedDeadLetters } from '../../services/groups/port/groups.ts'
import type { OwnedSchedules } from '../../services/schedules/port/schedules.ts'
import {
  isForbiddenTransaction,
  type UnfinishedTransaction,
} from '../../services/transactions/port/transactions.ts'
import type { WebhookInfo } from '../../services/webhooks/port/webhooks.ts'
import type { Caller } from './caller.ts'
import { findTopic } from './topics.ts'

/** How long to wait for the list of affected work, before and after a change of credentials. Short, as a revocation is urgent. */
const COUNTING_MS = { before: 1_000, after: 3_000 }

export interface OwnedWork {
  /** Only open transactions. */
  transactions: UnfinishedTransaction[]
  schedules: OwnedSchedules[]
  webhooks: WebhookInfo[]
  deadLetters: OwnedDeadLetters[]
  /** The lists may lack some work, for example because a shard did not respond. */
  isIncomplete: boolean
}

/** Lists the background work of an owner. `group` names the owner, such as `api-key:ID` or `issuer:NAME`. */
export async function ownedWork(caller: Caller, group: string): Promise<OwnedWork> {
  const { work, counted } = startCounting(caller, group)
  await counted
  return work
}

/**
 * Runs a change of credentials, and also returns the background work (such as webhooks) that loses its rights by it. `changed` names the
 * affected API key or issuer, if any. Creating a cluster's first credentials affects the work of anonymous callers instead.
 */
export async function endingWork<Result>(
  caller: Caller,
  changed: string | undefined,
  change: () => Promise<Result>,
): Promise<readonly [Result, OwnedWork | undefined]> {
  const group = caller.principal.isOpen === true ? ANONYMOUS : changed
  if (group === undefined) return [await change(), undefined]
  const { work, counted } = startCounting(caller, group)
  await waitAtMost(caller.options.timers, COUNTING_MS.before, counted)
  const result = await change()
  await waitAtMost(caller.options.timers, COUNTING_MS.after, counted)
  const ended = endedAmong(caller, group, work)
  const isEmpty =
    ended.transactions.length + ended.schedules.length + ended.webhooks.length + ended.deadLetters.length ===
    0
  return [result, isEmpty && !ended.isIncomplete ? undefined : ended]
}

function endedAmong({ ports: { access } }: Caller, group: string, work: OwnedWork): OwnedWork {
  const transactions = work.transactions.filter((each) =>
    isForbiddenTransaction(access.rightsOf(each.owner!), each),
  )
  const webhooks = work.webhooks.filter(
    ({ owner, topic }) => whyStopped(owner, access.rightsOf(owner), 'send-out', { topic }) !== undefined,
  )
  const deadLetters = work.deadLetters.filter(
    ({ owner, topic, target }) => whyCopyingStopped(access, owner, topic, target) !== undefined,
  )
  // For an issuer, it is unknown which schedules stop. Only their count per topic is available, but whether one may still fire can also
  // depend on its owner's subject and on its record key.
  if (access.issuers().some(({ name }) => group === `issuer:${name}`))
    return {
      transactions,
      webhooks,
      deadLetters,
      schedules: [],
      isIncomplete: work.isIncomplete || work.schedules.length > 0,
    }
  const rights = group.startsWith('issuer:') ? 'removed' : access.rightsOf({ id: group, group })
  const grants = typeof rights === 'string' ? [] : rights.grants
  const doubtful = work.schedules.filter(({ topic }) => !permits(grants, 'produce', { topic }))
  const schedules = doubtful.filter(({ topic }) => !permits(grants, 'produce-keys', { topic }))
  return {
    transactions,
    webhooks,
    deadLetters,
    schedules,
    isIncomplete: work.isIncomplete || schedules.length < doubtful.length,
  }
}

/**
 * Makes an API key the owner of all schedules, webhooks and dead-letter copying of the previous owner `group` (such as `api-key:ID`), and
 * returns that work. It is safe to repeat. Errors include 'not-found', 'invalid-field' and 'no-quorum'.
 */
export async function transferWork(caller: Caller, group: string, keyId: string): Promise<OwnedWork> {
  const { access, topics, webhooks, schedules, groups } = caller.ports
  await topics.catchUp()
  const owner = keyOwner(keyId)
  const rights = access.key(keyId) && access.rightsOf(owner)
  if (rights === undefined)
    throw new SynodError('not-found', `There is no API key ${keyId}.`, {
      hint: 'List the API keys with GET /v1/api-keys.',
    })
  if (typeof rights === 'string') throw invalidField(rights, 'Choose another API key.')
  const work = await ownedWork(caller, group)
  if (work.isIncomplete)
    throw new SynodError('no-quorum', `Not all shards said what ${group} owns, so nothing was transferred.`)
  const missing = new Set([
    ...work.schedules.flatMap(({ topic }) => missingGrants(rights.grants, 'produce-keys', { topic })),
    ...work.webhooks.flatMap(({ topic }) => missingGrants(rights.grants, 'send-out', { topic })),
    ...work.deadLetters.flatMap(({ topic }) => missingGrants(rights.grants, 'read', { topic })),
    ...work.deadLetters.flatMap(({ target }) => missingGrants(rights.grants, 'produce', { topic: target })),
  ])
  if (missing.size > 0)
    throw invalidField(
      `The API key ${keyId} lacks ${[...missing].slice(0, 10).join(', ')}, so it cannot take over this work.`,
      'Give it these grants, or choose another API key. Nothing was transferred.',
    )
  caller.authorizeAgain({ rule: 'admin' })
  if (work.webhooks.length > 0) await webhooks.transfer(group, owner, caller.author)
  await afterChange('Some of the work may have been transferred', async () => {
    if (work.schedules.length > 0) await schedules.transfer(group, owner, caller.meter.holder)
    for (const { topic, group: name, id, revision, target } of work.deadLetters) {
      const ref = { topic: await findTopic(caller, topic), name, id, holder: caller.meter.holder }
      // Pass the group's revision, so that this cannot undo a concurrent change of its dead-letter topic.
      await groups.alter(ref, { config: { deadLetterTopic: target }, deadLetterOwner: owner }, revision)
    }
    await topics.propagate()
  })
  return { ...work, transactions: [] }
}

/** Starts listing an owner's background work. The returned `work` is filled in gradually, until `counted` resolves. */
function startCounting(caller: Caller, group: string) {
  caller.authorize({ rule: 'admin' })
  const { ports, meter } = caller
  const work: OwnedWork = {
    transactions: [],
    schedules: [],
    webhooks: [],
    deadLetters: [],
    isIncomplete: true,
  }
  const parts = [
    async () => {
      for await (const part of ports.transactions.unfinished({}, meter.holder))
        work.transactions.push(
          ...part.filter(({ owner, state }) => owner?.group === group && state === 'open'),
        )
    },
    async () => void (work.schedules = await ports.schedules.ownedBy(group, meter.holder)),
    async () => void (work.deadLetters = await ports.groups.deadLettersOwnedBy(group, meter.holder)),
    async () => {
      await ports.topics.catchUp()
      work.webhooks = ports.webhooks.list().filter(({ owner }) => owner.group === group)
    },
  ]
  const counted = Promise.all(parts.map((part) => part().then(() => true, ignoreExpected))).then((done) => {
    work.isIncomplete = !done.every(Boolean)
  })
  return { work, counted }
}
