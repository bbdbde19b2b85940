// Parsers of the values on a command line.
import { readFileSync } from 'node:fs'
import { InvalidArgumentError, Option } from 'commander'
import { parseAmount, unitOf } from '../../base/sizes.ts'
import { A_DURATION, parseDuration } from '../../base/time/duration.ts'
import { messageOf } from '../../base/errors.ts'
import { CommandError, EXIT } from './errors.ts'

/** Where a consumer group can start. */
export const POSITIONS = 'earliest, latest, -N, a time, an age such as 2h, or 0@17,1@12'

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

/** Parses a duration to milliseconds. */
export function durationArgument(text: string): number {
  const ms = parseDuration(text)
  if (ms === undefined) throw new InvalidArgumentError(`Use ${A_DURATION}.`)
  return ms
}

export const RETRY_MS = 30_000

/** The value of the option, `retryFor`, is in milliseconds. */
export function retryForOption(): Option {
  return new Option('--retry-for <duration>', 'how long to retry while the cluster is unavailable')
    .argParser(durationArgument)
    .default(RETRY_MS, '30s')
}

/**
 * Parses `name=value`. Integers, sizes such as 20MiB, durations such as 7d, booleans and null are converted; any other value is a string.
 * `schema` takes JSON, or `@` and the path of a file with it.
 */
export function setting(
  text: string,
  before: Readonly<Record<string, unknown>> = {},
): Record<string, unknown> {
  const [, name, value] = /^([A-Za-z][\w.-]*)=(.*)$/.exec(text) ?? []
  if (name === undefined || value === undefined)
    throw new InvalidArgumentError(`'${text}' is not of the form name=value.`)
  if (name === 'schema') return { ...before, schema: schemaOf(value) }
  if (/^(true|false|null)$/.test(value)) return { ...before, [name]: JSON.parse(value) as unknown }
  const [amount, unit] = [parseAmount(name, value), unitOf(name)]
  if (amount === undefined && unit !== undefined)
    throw new InvalidArgumentError(
      `${name} takes ${unit === 'duration' ? A_DURATION : 'a size, such as 512KiB, 20MiB or 10GiB'}.`,
    )
  return { ...before, [name]: amount ?? value }
}

function schemaOf(value: string): unknown {
  try {
    return JSON.parse(value.startsWith('@') ? readFileSync(value.slice(1), 'utf8') : value)
  } catch (error) {
    throw new InvalidArgumentError(
      `${messageOf(error)}. Name a file with a JSON Schema, as in schema=@order.json.`,
    )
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
