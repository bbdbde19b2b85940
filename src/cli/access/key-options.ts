import { InvalidArgumentError, Option } from 'commander'
import { GRANT, GRANT_HINT } from '../../services/access/grants.ts'
import type { Limits } from '../../services/access/principal.ts'
import { parseDuration, sizeOf } from '../process/arguments.ts'

const LIMIT_NAMES = Object.keys({
  requestsPerSecond: true,
  produceBytesPerSecond: true,
  readBytesPerSecond: true,
  streams: true,
  partitions: true,
} satisfies Record<keyof Limits, true>)

export type LimitChanges = Readonly<Record<string, number | null>>

export const GRANTS_HELP = `
Grants:
  read:TOPICS     read records
  produce:TOPICS  append records
  manage:TOPICS   create, change, trim and delete topics
  join:GROUPS     be a member of consumer groups; also needs read
  observe         see brokers, operations, metrics and the settings of topics
  operate         observe, move partitions, and drain and remove brokers
  admin           everything, including keys
TOPICS and GROUPS are a name, or a prefix with an asterisk: 'read:orders-*'.

Limits:
  ${LIMIT_NAMES.join(', ')}`

export function grantOption(flag: string, description: string): Option {
  return new Option(`${flag} <grant>`, `${description}; can be repeated`).argParser(
    (text, before: readonly string[] | undefined) => {
      const grants = text.split(/[\s,]+/)
      if (!grants.every((grant) => GRANT.test(grant))) throw new InvalidArgumentError(GRANT_HINT)
      return [...new Set([...(before ?? []), ...grants])]
    },
  )
}

export function limitOption(): Option {
  const description = 'a limit, such as produceBytesPerSecond=1MiB or streams=none; can be repeated'
  return new Option('--limit <name=value>', description).argParser(
    (text, before: LimitChanges | undefined) => {
      const [, name = '', value = ''] = /^(\w+)=(.*)$/.exec(text) ?? []
      const limit = value === 'none' ? null : sizeOf(value)
      if (!LIMIT_NAMES.includes(name) || limit === undefined)
        throw new InvalidArgumentError(`Use NAME=NUMBER or NAME=none, with one of ${LIMIT_NAMES.join(', ')}.`)
      return { ...before, [name]: limit }
    },
  )
}

/** '15m' -> 900_000. */
export function durationMs(text: string): number {
  const ms = /^[1-9]\d{0,4}[smhd]$/.test(text) ? parseDuration(text) : undefined
  if (ms === undefined) throw new InvalidArgumentError('Use a duration such as 30s, 15m, 12h or 90d.')
  return ms
}

/** Parses a duration from now or a date into an RFC 3339 time, and keeps 'never'. */
export function expiry(text: string): string {
  if (text === 'never') return text
  const atMs = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Date.now() + durationMs(text)
  if (Number.isNaN(atMs)) throw new InvalidArgumentError('Use a date such as 2030-01-31.')
  return new Date(atMs).toISOString()
}
