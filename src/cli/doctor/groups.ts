import { sh } from '../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/internal/tools-api'
import { plural } from '../../base/display/words.ts'
import { groupStateText } from '../client/calls.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { CommandError } from '../process/errors.ts'
import { ok, warning, type Finding } from './finding.ts'

const NAMED_MAX = 10
/** The timeout is long, because a broker waits for shards that have no leader. */
const TIMEOUT_MS = 15_000

/** Reports the least healthy consumer groups by name, and counts the others that need attention. */
export async function checkGroups(cluster: ClusterClient): Promise<readonly Finding[]> {
  const unknown = (why: string) =>
    warning('groups', why, 'Repair the cluster if it has problems, then run: synod group list')
  let list: Schemas['GroupList']
  try {
    const { api } = cluster.with({ tryMs: TIMEOUT_MS })
    list = await dataOf(api.GET('/v1/groups', { params: { query: { sort: 'state', limit: NAMED_MAX } } }))
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    return [unknown(`The state of the consumer groups is unknown. ${error.message}`)]
  }
  const { items, incomplete } = list
  // The first page has the totals.
  const totals = list.totals!
  const findings = items.flatMap(({ topic, name, verdict }): Finding[] => {
    const { level, message } = verdict
    const sentence = `Group ${name} of ${topic}: ${groupStateText(verdict)}. ${message}`
    return level === 'ok'
      ? []
      : [{ about: 'groups', level, sentence, todo: sh`See: synod group show ${topic} ${name}` }]
  })
  const more = totals.problems + totals.warnings - findings.length
  if (more > 0)
    findings.push(
      warning(
        'groups',
        `${plural(more, 'other group needs', 'other groups need')} attention.`,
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
    ok('groups', `${plural(totals.groups, 'consumer group needs', 'consumer groups need')} no attention.`),
  ]
}
