import { Option, type Command } from 'commander'
import { withClientOptions, type ClientOptions } from '../process/arguments.ts'
import { keyFromEnvironment, variable } from '../client/credentials.ts'

export interface AdminOptions extends ClientOptions {
  readonly config?: string
  readonly data?: string
}

/** The options of a command that can use the cluster secret instead of a key. */
export function withAdminOptions(command: Command): Command {
  return withAdminFlags(command).hook('preAction', () => applyAdminOptions(command))
}

/** For the help and the completion of a subcommand, whose parent parses and applies these options. */
export function withAdminFlags(command: Command): Command {
  return withClientOptions(command)
    .option('--config <file>', 'use the address and the cluster secret in a broker’s settings')
    .addOption(new Option('--data <folder>', 'the same for the folder of `synod dev`').conflicts('config'))
}

/** Chooses the credentials, and sets the option `url` unless the user has. */
export async function applyAdminOptions(
  command: Command,
  flags: Readonly<Record<string, string | boolean | undefined>> = {},
): Promise<void> {
  const { config, data, url } = command.opts<AdminOptions>()
  const isAsked = config !== undefined || data !== undefined
  if (!isAsked && !isInBrokerEnvironment()) return
  // Loaded late, because the schema of the settings would slow down the start of every command.
  const { actAsAdministrator, brokerOfDevFolder, brokerOfSettings } = await import('./local-broker.ts')
  const broker =
    data === undefined
      ? brokerOfSettings({ file: config, env: process.env, flags })
      : await brokerOfDevFolder(data)
  const source = command.getOptionValueSource('url')
  const isUrlChosen = source === 'cli' || (source === 'env' && !isAsked)
  if (!isUrlChosen) command.setOptionValueWithSource('url', broker.url, 'config')
  actAsAdministrator(broker, isUrlChosen ? url : broker.url)
}

/** In a broker's container, the settings are variables and there is no file. A key still takes precedence. */
function isInBrokerEnvironment(): boolean {
  const secret = variable('SYNOD_CLUSTER_SECRET') ?? variable('SYNOD_CLUSTER_SECRET_FILE')
  return secret !== undefined && keyFromEnvironment() === undefined
}
