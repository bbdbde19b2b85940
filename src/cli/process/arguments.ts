// Parsers of the values on a command line.
import { InvalidArgumentError, Option } from 'commander'
import { parseDuration } from '../../base/time/duration.ts'
import { CommandError, EXIT } from './errors.ts'

/** Where a consumer group can start. */
export const POSITIONS = 'earliest, latest, -N, time:RFC3339 or 0@17,1@12'

export function parseWhole(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError(`'${text}' is not a whole number.`)
  return Number(text)
}

export function countUpTo(max: number): (text: string) => number {
  return (text) => {
    const count = parseWhole(text)
    if (count >= 1 && count <= max) return count
    throw new InvalidArgumentError(count < 1 ? 'It must be at least 1.' : `It must be at most ${max}.`)
  }
}

/** Collects the values of a repeated option. By default, Commander keeps only the last. */
export function collectValues(text: string, before: readonly string[] = []): string[] {
  return [...before, text]
}

export const RETRY_SECONDS = 30

export function retrySecondsOption(): Option {
  return new Option('--retry-seconds <count>', 'how long to retry while the cluster is unavailable')
    .argParser(parseWhole)
    .default(RETRY_SECONDS)
}

const UNITS_BYTES: Readonly<Record<string, number>> = {
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  TiB: 2 ** 40,
}

/** '2KiB' -> 2_048. Undefined unless the text is a positive integer with an optional unit. */
export function sizeOf(text: string): number | undefined {
  const [, count, unit = ''] = /^([1-9]\d{0,14})([KMGT]iB)?$/.exec(text) ?? []
  return count === undefined ? undefined : Number(count) * (UNITS_BYTES[unit] ?? 1)
}

/** Parses `name=value`. Integers, sizes such as 20MiB, durations such as 7d, booleans and null are converted; any other value is a string. */
export function setting(
  text: string,
  before: Readonly<Record<string, unknown>> = {},
): Record<string, unknown> {
  const [, name, value] = /^([A-Za-z][\w.-]*)=(.*)$/.exec(text) ?? []
  if (name === undefined || value === undefined)
    throw new InvalidArgumentError(`'${text}' is not of the form name=value.`)
  return {
    ...before,
    [name]: /^(true|false|null|-?\d+)$/.test(value)
      ? (JSON.parse(value) as unknown)
      : ((name.endsWith('Ms') ? parseDuration(value) : sizeOf(value)) ?? value),
  }
}

/** Parses `0@17,1@12` into offsets by partition. Undefined for other kinds of position. */
export function parseOffsets(position: string): Map<number, number> | undefined {
  if (!position.includes('@')) return undefined
  const offsets = new Map<number, number>()
  for (const pair of position.split(',')) {
    const match = /^(\d{1,5})@(\d{1,15})$/.exec(pair)
    if (match === null || offsets.has(Number(match[1])))
      throw new CommandError(
        EXIT.usage,
        `Invalid position '${pair}'. Use one offset per partition: 0@17,1@12.`,
      )
    offsets.set(Number(match[1]), Number(match[2]))
  }
  return offsets
}
