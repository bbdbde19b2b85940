import type { Command } from 'commander'
import { loadConfig, type ConfigSource, type LoadedConfig } from '../../broker/config/config.ts'
import { configFields, valueAt, type ConfigField } from '../../broker/config/schema.ts'
import { asCommandError } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { table } from '../process/text.ts'
import { addConfigFlags } from './serve.ts'

interface PrintOptions {
  readonly config?: string
  readonly json?: boolean
}

interface Shown {
  readonly setting: string
  readonly value: unknown
  readonly source: ConfigSource
  /** The file, variable or option that the value came from. */
  readonly from: string | undefined
}

export function addConfig(program: Command, output: Output): void {
  const config = program.command('config').description('show the settings of a broker')
  const command = config
    .command('print')
    .description('show the settings that `synod serve` would use, and the source of each')
    .option('--json', 'print JSON')
  const flags = addConfigFlags(command)
  command.action((options: PrintOptions) => {
    let loaded: LoadedConfig
    try {
      loaded = loadConfig({ file: options.config, env: process.env, flags: flags() })
    } catch (error) {
      throw asCommandError(error)
    }
    for (const warning of loaded.warnings) output.note(warning)
    const shown = configFields().map((field) => shownOf(field, loaded, options.config))
    output.line(options.json === true ? JSON.stringify(shown) : tableOf(shown))
  })
}

function shownOf(
  field: ConfigField,
  { config, settings, sources }: LoadedConfig,
  file: string | undefined,
): Shown {
  const source = sources.get(field.path) ?? 'default'
  const names = { flag: field.flag, environment: field.variable, file, default: undefined }
  // Take `failureDomain` from the resolved configuration, because its default depends on the broker id.
  const all = { ...settings, failureDomain: config.failureDomain }
  const value = valueAt(all, field.path)
  const isSecret = field.path === 'clusterSecret' && value !== undefined
  return { setting: field.path, value: isSecret ? '(hidden)' : value, source, from: names[source] }
}

function tableOf(shown: readonly Shown[]): string {
  const rows = shown.map(({ setting, value, source, from }) => [
    setting,
    textOf(value),
    from === undefined ? source : `${source} ${from}`,
  ])
  return table(['setting', 'value', 'source'], rows)
}

function textOf(value: unknown): string {
  if (value === undefined || typeof value === 'string') return value ?? ''
  return Array.isArray(value) ? value.join(',') : JSON.stringify(value)
}
