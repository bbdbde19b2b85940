import { CommandError } from '../process/errors.ts'
import type { GroupListJson } from '../group/group-api.ts'
import { stateText } from '../commands/group/text.ts'
import { callJson } from '../client/errors.ts'
import { countText } from '../process/output.ts'
import { ok, warning, type Finding } from './finding.ts'

const NAMED_MAX = 10
/** A broker waits for shards without a leader. */
const TIMEOUT_MS = 15_000

/** Reports the brokers' verdicts on the worst consumer groups, and counts the others. */
export async function checkGroups(url: string): Promise<readonly Finding[]> {
  const unknown = (why: string) =>
    warning('groups', why, 'Repair the cluster if it has problems, then run: synod group list')
  let list: GroupListJson
  try {
    list = await callJson(url, `v1/groups?sort=state&limit=${NAMED_MAX}`, { timeoutMs: TIMEOUT_MS })
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    return [unknown(`The state of the consumer groups is unknown. ${error.message}`)]
  }
  const { items, totals, incomplete } = list
  const findings = items.flatMap(({ topic, name, verdict }): Finding[] => {
    const { level, message } = verdict
    const sentence = `Group ${name} of ${topic}: ${stateText({ verdict })}. ${message}`
    return level === 'ok'
      ? []
      : [{ about: 'groups', level, sentence, todo: `See: synod group show ${topic} ${name}` }]
  })
  const more = totals.problems + totals.warnings - findings.length
  if (more > 0)
    findings.push(
      warning(
        'groups',
        `${countText(more, 'other group needs', 'other groups need')} attention.`,
        'See: synod group list',
      ),
    )
  if (incomplete === true)
    findings.push(
      unknown(
        'Some consumer groups could not be checked, because the brokers that store them are unavailable.',
      ),
    )
  if (findings.length > 0 || totals.groups === 0) return findings
  return [
    ok('groups', `${countText(totals.groups, 'consumer group needs', 'consumer groups need')} no attention.`),
  ]
}
