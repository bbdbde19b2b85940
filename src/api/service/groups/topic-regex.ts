import { compileNameRegex, RegexSyntaxError } from '../../../base/filter/name-regex.ts'
import { FilterSteps, TooManySteps } from '../../../base/filter/steps.ts'
import { permits } from '../../../services/access/requirements.ts'
import type { Caller } from '../caller.ts'
import { READER_SCHEDULER } from '../read/scheduler.ts'
import { visibleTopics } from '../topics.ts'

/** The work limit for matching one topic name: a few milliseconds. Ordinary expressions take up to ten steps per character. */
const NAME_STEPS_MAX = 250_000
/** The cost of checking the caller's grants for one topic, in regex matching steps. */
const TOPIC_STEPS = 20
/** Converts regex matching steps to the read scheduler's unit: one step takes about as long as sending this many bytes. */
const STEP_BYTES = 8

interface Matches extends Pick<Caller, 'principal'> {
  readonly regex: string
  readonly changeCount: number
  readonly names: readonly string[]
}

/** Caches each connection's matching topics, so that a heartbeat scans all topics again only if one was created or deleted. */
const latest = new WeakMap<Caller, Matches>()

/** The topics that the caller may read, and whose whole name the expression covers. Error: `RegexSyntaxError`. */
export async function topicsMatching(caller: Caller, regex: string): Promise<readonly string[]> {
  const { ports, principal, account, meter } = caller
  const changeCount = ports.topics.changeCount()
  const known = latest.get(caller)
  if (known?.regex === regex && known.principal === principal && known.changeCount === changeCount)
    return known.names
  const covers = compileNameRegex(regex)
  const names: string[] = []
  let stepCount = 0
  try {
    for (const { name } of visibleTopics(caller)) {
      const steps = new FilterSteps(NAME_STEPS_MAX)
      if (permits(principal.grants, 'read', { topic: name }) && covers(name, steps)) names.push(name)
      stepCount += TOPIC_STEPS + steps.count
      const turn = READER_SCHEDULER.enter((TOPIC_STEPS + steps.count) * STEP_BYTES, account.turn)
      if (turn !== undefined) await turn
      caller.checkConnected()
    }
  } catch (error) {
    throw error instanceof TooManySteps ? new RegexSyntaxError('it takes too long to match') : error
  } finally {
    meter.payScan(stepCount / TOPIC_STEPS)
  }
  latest.set(caller, { regex, principal, changeCount, names })
  return names
}
