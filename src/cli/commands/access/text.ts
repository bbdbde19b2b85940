import { bytesText, durationText, errorColors, outColors, table } from '../../process/output.ts'
import { isRealKey, type ChangedKeyJson, type KeyJson, type RightsJson } from '../../access/key-api.ts'

type Field = readonly [label: string, value: string | undefined]

/** An indented line for each field that has a value. */
export function fieldsText(fields: readonly Field[], colors = outColors): string {
  const present = fields.filter(([, value]) => value !== undefined)
  const width = Math.max(...present.map(([label]) => label.length))
  return present.map(([label, value]) => `  ${colors.dim(label.padEnd(width))}  ${value}`).join('\n')
}

export function rightsFields({ grants, limits, expiresAt }: RightsJson): Field[] {
  return [
    ['grants', grants.join(' ') || 'none'],
    ['limits', limitsText(limits) || undefined],
    ['expires', expiresAt === undefined ? 'never' : timeText(expiresAt)],
  ]
}

export function keyFields(key: KeyJson): Field[] {
  return [
    ['id', key.id],
    ...rightsFields(key),
    ['created', key.createdAt && timeText(key.createdAt)],
    ['last used', key.lastUsedAt && timeText(key.lastUsedAt)],
  ]
}

/** Sorted by name. The entry `anonymous` appears only if it has grants. */
export function keysTable(keys: readonly KeyJson[]): string {
  const rows = keys
    .filter((key) => isRealKey(key) || key.grants.length > 0)
    .toSorted((a, b) => a.name.localeCompare(b.name) || (a.createdAt ?? '').localeCompare(b.createdAt ?? ''))
    .map(({ id, name, createdAt, expiresAt, grants }) => [
      name,
      id,
      createdAt?.slice(0, 10) ?? '',
      expiresAt === undefined ? 'never' : expiryText(expiresAt),
      grants.join(' ') || 'none',
    ])
  return table(['name', 'id', 'created', 'expires', 'grants'], rows)
}

export function warningText(sentence: string): string {
  return `${errorColors.yellow('Warning:')} ${sentence}`
}

/** `consequence` says what such a broker does until it has caught up. */
export function behindText(
  { brokersBehind }: Pick<ChangedKeyJson, 'brokersBehind'>,
  consequence: string,
): string | undefined {
  if (brokersBehind.length === 0) return undefined
  const who = `${brokersBehind.length === 1 ? 'Broker' : 'Brokers'} ${brokersBehind.join(', ')}`
  return warningText(
    `${who} did not confirm the change. A broker that is down catches up when it starts.\n` +
      `One that runs but is cut off ${consequence}. Check with: synod broker list`,
  )
}

export function limitsText(limits: RightsJson['limits']): string {
  return Object.entries(limits)
    .map(([name, value]) => `${name}=${name.includes('Bytes') ? bytesText(value) : value}`)
    .join('  ')
}

/** '2030-01-31 12:00 UTC (in 90 days)'. */
export function timeText(time: string): string {
  return `${time.slice(0, 16).replace('T', ' ')} UTC (${relativeText(time)})`
}

function expiryText(time: string): string {
  return Date.parse(time) > Date.now() ? relativeText(time) : 'expired'
}

export function relativeText(time: string): string {
  const aheadMs = Date.parse(time) - Date.now()
  if (Math.abs(aheadMs) < 2_000) return 'now'
  return aheadMs > 0 ? `in ${durationText(aheadMs)}` : `${durationText(-aheadMs)} ago`
}
