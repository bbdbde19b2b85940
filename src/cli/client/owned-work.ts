// Describes the work that a key or an issuer owns, such as schedules and webhooks, and warns of what a change of rights leaves open.
import { sh } from '../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/api'
import { plural } from '../../base/display/words.ts'
import { dataOf, type ClusterClient } from './cluster-client.ts'
import { errorColors, type Output } from '../process/output.ts'
import { namesText, printable } from '../process/text.ts'

type OwnedWork = Schemas['OwnedWork']

export function ownedWorkOf({ api }: ClusterClient, owner: string): Promise<OwnedWork> {
  return dataOf(api.GET('/v1/owners/{owner}', { params: { path: { owner } } }))
}

/** Such as '2 schedules (of orders) and 1 webhook (orders/shop)'. Empty if there is nothing. */
export function ownedText({ transactions, schedules, webhooks, deadLetters, incomplete }: OwnedWork): string {
  const scheduleCount = schedules.reduce((sum, { count }) => sum + count, 0)
  const parts = [
    transactions > 0 && plural(transactions, 'open transaction'),
    scheduleCount > 0 &&
      `${plural(scheduleCount, 'schedule')} (of ${namesText(schedules.map(({ topic }) => topic))})`,
    webhooks.length > 0 &&
      `${plural(webhooks.length, 'webhook')} (${namesText(webhooks.map(({ topic, name }) => `${topic}/${name}`))})`,
    deadLetters.length > 0 &&
      `the copying of dead letters (of ${printable(namesText(deadLetters.map(({ topic, group }) => `${topic}/${group}`)))})`,
    incomplete === true && 'perhaps work that could not be counted',
  ]
  return namesText(parts.filter((part) => part !== false))
}

/** Warns about the work that has stopped because `owner` just lost rights. */
export function warnOfEndedWork(ended: OwnedWork | undefined, owner: string, output: Output): void {
  if (ended === undefined) return
  if (ended.transactions > 0)
    output.note(warningText(`This has aborted ${plural(ended.transactions, 'open transaction')}.`))
  const stopped = ownedText({ ...ended, transactions: 0 })
  if (stopped === '') return
  output.note(warningText(`This has stopped ${stopped}.`))
  output.note(
    sh`What has stopped keeps its data. To let another API key continue it: synod api-key take-over KEY ${owner}`,
  )
}

export function warningText(sentence: string): string {
  return `${errorColors.yellow('Warning:')} ${sentence}`
}

/** Warns of brokers that did not confirm a change. `consequence` says what such a broker does until it has caught up. */
export function warnIfBehind(
  { brokersBehind }: { readonly brokersBehind: readonly string[] },
  consequence: string,
  output: Output,
): void {
  if (brokersBehind.length === 0) return
  const who = `${brokersBehind.length === 1 ? 'Broker' : 'Brokers'} ${brokersBehind.join(', ')}`
  output.note(
    warningText(
      `${who} did not confirm the change. A broker that is down catches up when it starts.\n` +
        `One that runs but is cut off ${consequence}. Check with: synod broker list`,
    ),
  )
}
