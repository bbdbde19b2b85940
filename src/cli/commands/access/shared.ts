// Helpers shared by the commands for keys, issuers and callers.
import type { Schemas } from 'synod-client/api'
import { bytesText } from '../../../base/sizes.ts'
import { durationText } from '../../../base/time/duration.ts'
import { ANONYMOUS } from '../../../services/access/principal.ts'
import { allItems, dataOf, type ClusterClient } from '../../client/cluster-client.ts'
import { errorColors, outColors, type Output } from '../../process/output.ts'

export type Field = readonly [label: string, value: string | undefined]

/** An indented line for each field that has a value. */
export function fieldsText(fields: readonly Field[], colors = outColors): string {
  const present = fields.filter(([, value]) => value !== undefined)
  const width = Math.max(...present.map(([label]) => label.length))
  return present.map(([label, value]) => `  ${colors.dim(label.padEnd(width))}  ${value}`).join('\n')
}

export function rightsFields({
  grants,
  limits,
  expiresAt,
}: Pick<Schemas['ApiKey'], 'grants' | 'limits' | 'expiresAt'>): Field[] {
  return [
    ['grants', grants.join(' ') || 'none'],
    ['limits', limitsText(limits) || undefined],
    ['expires', expiresAt === undefined ? 'never' : momentText(expiresAt)],
  ]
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

export function limitsText(limits: Readonly<Record<string, number>>): string {
  return Object.entries(limits)
    .map(([name, value]) => `${name}=${name.includes('Bytes') ? bytesText(value) : value}`)
    .join('  ')
}

/** Formats a time like '2030-01-31 12:00 UTC (in 90 days)'. */
export function momentText(time: string): string {
  return `${time.slice(0, 16).replace('T', ' ')} UTC (${relativeText(time)})`
}

export function relativeText(time: string): string {
  const aheadMs = Date.parse(time) - Date.now()
  if (Math.abs(aheadMs) < 2_000) return 'now'
  return aheadMs > 0 ? `in ${durationText(aheadMs)}` : `${durationText(-aheadMs)} ago`
}

/** Lists all API keys, including the pseudo-key `anonymous`, which holds the grants of callers without credentials. */
export async function listApiKeys({ api }: ClusterClient): Promise<Schemas['ApiKey'][]> {
  const load = (page: object) =>
    dataOf(api.GET('/v1/api-keys', { params: { query: { limit: 1_000, ...page } } }))
  return allItems(load)
}

export function isRealKey({ id }: Schemas['ApiKey']): boolean {
  return id !== ANONYMOUS
}

/** Whether the cluster has no key, and no issuer except this one. */
export async function hasNoOtherCredentials(cluster: ClusterClient, issuer?: string): Promise<boolean> {
  const { items } = await dataOf(cluster.api.GET('/v1/issuers'))
  return items.every(({ name }) => name === issuer) && !(await listApiKeys(cluster)).some(isRealKey)
}
