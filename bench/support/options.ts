import { parseArgs, type ParseArgsConfig } from 'node:util'

/** Command line options: positive integers (`--times 20`), switches (`--silent`) and paths (`--from ../old`). */
export interface BenchOptions<Counts extends string, Switches extends string, Paths extends string> {
  readonly counts: Readonly<Record<Counts, number>>
  readonly switches: Readonly<Record<Switches, boolean>>
  readonly paths: Readonly<Partial<Record<Paths, string>>>
}

/** Exits with a message if an option is unknown or invalid. */
export function benchOptions<
  Counts extends string,
  Switches extends string = never,
  Paths extends string = never,
>(
  defaults: Readonly<Record<Counts, number>>,
  switchNames: readonly Switches[] = [],
  pathNames: readonly Paths[] = [],
): BenchOptions<Counts, Switches, Paths> {
  const options: Record<string, { type: 'string' | 'boolean' }> = {}
  for (const name of [...Object.keys(defaults), ...pathNames]) options[name] = { type: 'string' }
  for (const name of switchNames) options[name] = { type: 'boolean' }
  const values: Record<string, unknown> = parseOrExit({ options }).values
  const counts: Record<Counts, number> = { ...defaults }
  for (const name of Object.keys(defaults) as Counts[]) {
    counts[name] = Number(values[name] ?? defaults[name])
    if (!Number.isInteger(counts[name]) || counts[name] < 1)
      refuse(`--${name} takes a positive integer, not '${String(values[name])}'.`)
  }
  const switches = Object.fromEntries(switchNames.map((name) => [name, values[name] === true]))
  return {
    counts,
    switches: switches as Record<Switches, boolean>,
    paths: values as Partial<Record<Paths, string>>,
  }
}

/** Like `parseArgs`, but exits with the list of known options instead of throwing. */
export function parseOrExit<Config extends ParseArgsConfig>(
  config: Config,
): ReturnType<typeof parseArgs<Config>> {
  try {
    return parseArgs(config)
  } catch (error) {
    const names = Object.entries(config.options ?? {}).map(
      ([name, { type }]) => `--${name}${type === 'string' ? ' VALUE' : ''}`,
    )
    return refuse(`${(error as Error).message.split('.')[0]}. Known: ${names.join(', ')}.`)
  }
}

function refuse(sentence: string): never {
  console.error(sentence)
  process.exit(2)
}

const UNITS: Readonly<Record<string, number>> = { '': 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30 }

/** Parses positive quantities such as `--share 0.1` and `--bytes 1GiB`. Exits with a message on any other option. */
export function quantities<Names extends string>(
  defaults: Readonly<Record<Names, string>>,
): Readonly<Record<Names, number>> {
  const names = Object.keys(defaults) as Names[]
  const options = Object.fromEntries(names.map((name) => [name, { type: 'string' as const }]))
  const { values } = parseOrExit({ options })
  return Object.fromEntries(
    names.map((name) => [name, quantity(name, values[name] ?? defaults[name])]),
  ) as Record<Names, number>
}

function quantity(name: string, text: string): number {
  const [, number = '', unit = ''] = /^([\d.]+)([A-Za-z]*)$/.exec(text) ?? []
  const value = Number(number) * (UNITS[unit] ?? NaN)
  if (!(value > 0)) refuse(`--${name} takes a quantity such as 1000, 0.1 or 1GiB, not '${text}'.`)
  return value
}
