import { invalidField } from '../../../base/errors.ts'
import { sleep } from '../../../base/time/clock.ts'
import { AUDIT_TOPIC } from '../../../base/topic.ts'
import { GRANT, may } from '../../../services/access/grants.ts'
import { permits } from '../../../services/access/requirements.ts'
import type { Caller } from '../caller.ts'
import { brokerCutOff } from '../isolation.ts'
import { READER_SCHEDULER } from './scheduler.ts'

export const PATTERN_TOPICS_MAX = 1_000
/** The interval between checks for changed topics, so that a burst of changes produces only one new list. */
const CHECK_MS = 500
/** The units of the reader pool charged per pattern: a list of 1,000 long names takes the memory of this many partition readers. */
const READER_COST = 10
const PAGE_TOPICS = 500
/** The scheduling cost of checking the grants for one topic, which takes about as long as sending this many bytes. */
const TOPIC_BYTES = 100

/**
 * The names of the topics that the pattern covers and the caller may read: at once, and again after each change. The first list
 * has every topic that was created before this call, at any broker.
 * Errors: 'invalid-field', 'overloaded', 'no-leader', 'no-quorum'.
 */
export async function* followPattern(
  caller: Caller,
  pattern: string,
  signal: AbortSignal,
): AsyncGenerator<readonly string[], void, void> {
  if (!GRANT.test(`manage:${pattern}`))
    throw invalidField(
      `'${pattern}' is not a pattern of topics.`,
      'A pattern is a name, or the beginning of a name and then *, such as orders-*.',
    )
  const { ports, options, account } = caller
  const claim = account.take('readers', READER_COST)
  try {
    // This lookup makes the broker catch up with the controller.
    await ports.topics.find(AUDIT_TOPIC, { linearizable: true })
    let seen: { principal: unknown; changeCount: number; names: string } | undefined
    for (; !signal.aborted; await sleep(options.timers, CHECK_MS)) {
      if (claim.amount === 0) throw claim.pool.overloaded()
      if (caller.service.isolation.isCutOff) throw brokerCutOff()
      const [principal, changeCount] = [caller.principal, ports.topics.changeCount()]
      if (principal === seen?.principal && changeCount === seen.changeCount) continue
      const names = await readableTopics(caller, pattern)
      const before = seen?.names
      seen = { principal, changeCount, names: names.join() }
      if (seen.names !== before) yield names
    }
  } finally {
    claim.release()
  }
}

async function readableTopics(caller: Caller, pattern: string): Promise<string[]> {
  const { ports, account, meter } = caller
  const covering = [`read:${pattern}`]
  const isWanted = (topic: string) =>
    may(covering, 'read', topic) && permits(caller.principal.grants, 'read-keys', { topic })
  // Add the audit topic separately, because `topics.list` leaves out internal topics.
  const names = ports.topics.known(AUDIT_TOPIC) !== undefined && isWanted(AUDIT_TOPIC) ? [AUDIT_TOPIC] : []
  let scannedCount = 0
  for (let after: string | undefined = ''; after !== undefined;) {
    const page = ports.topics.list({ prefix: pattern.replace('*', ''), after, limit: PAGE_TOPICS })
    await READER_SCHEDULER.enter(page.length * TOPIC_BYTES, account.turn)
    scannedCount += page.length
    names.push(...page.map(({ name }) => name).filter(isWanted))
    if (names.length > PATTERN_TOPICS_MAX)
      throw invalidField(
        `More than ${PATTERN_TOPICS_MAX} topics match '${pattern}'.`,
        'Follow several longer patterns, or put the records into one topic and tell them apart by key.',
      )
    after = page[PAGE_TOPICS - 1]?.name
  }
  meter.payScan(scannedCount)
  return names.sort()
}
