// Helpers shared by the commands for keys, issuers and callers.
import type { Schemas } from 'synod-client/api'
import { bytesText } from '../../../base/sizes.ts'
import { durationText } from '../../../base/time/duration.ts'
import { ANONYMOUS } from '../../../services/access/principal.ts'
import { listApiKeys } from '../../client/calls.ts'
import { dataOf, type ClusterClient } from '../../client/cluster-client.ts'
import { outColors } from '../../process/output.ts'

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

export function isRealKey({ id }: Schemas['ApiKey']): boolean {
  return id !== ANONYMOUS
}

/** Whether the cluster has no key, and no issuer except this one. */
export async function hasNoOtherCredentials(cluster: ClusterClient, issuer?: string): Promise<boolean> {
  const { items } = await dataOf(cluster.api.GET('/v1/issuers'))
  return items.every(({ name }) => name === issuer) && !(await listApiKeys(cluster)).some(isRealKey)
}
