// The options that choose a cluster, and the credentials for it.
import { InvalidArgumentError, Option, type Command } from 'commander'
import { isLoopbackUrl } from '../../base/loopback.ts'
import { ClusterClient } from '../client/cluster-client.ts'
import { FROM_ENVIRONMENT, keyFromEnvironment, variable } from '../client/credentials.ts'

const DEFAULT_URL = 'http://127.0.0.1:8080'

/** The options of a command that calls a cluster. */
export interface ClientOptions {
  readonly cluster: ClusterClient
  readonly json?: boolean
}

interface AdminFlags {
  readonly url: readonly string[]
  readonly config?: string
  readonly data?: string
}

/** Adds --url and --json, and gives the action its `ClientOptions`. */
export function withClientOptions(command: Command): Command {
  return withClientFlags(command).hook('preAction', () => {
    command.setOptionValue('cluster', clusterOf(command))
  })
}

/** Like `withClientOptions`, for a command that can use the cluster secret instead of a key. */
export function withAdminOptions(command: Command): Command {
  return withAdminFlags(command).hook('preAction', async () => {
    command.setOptionValue('cluster', await adminClusterOf(command))
  })
}

/** Declares the options only for the help and the completion of a subcommand, whose parent parses and applies them. */
export function withAdminFlags(command: Command): Command {
  return withClientFlags(command)
    .option('--config <file>', 'use the address and the cluster secret in a broker’s settings')
    .addOption(new Option('--data <folder>', 'the same for the folder of `synod dev`').conflicts('config'))
}

function withClientFlags(command: Command): Command {
  const defaults = [DEFAULT_URL]
  const url = new Option('--url <urls>', 'any brokers of the cluster, separated by commas; can be repeated')
    .env('SYNOD_URL')
    .default(defaults, DEFAULT_URL)
    .argParser((text, before: readonly string[]) => [
      ...(before === defaults ? [] : before),
      ...text.split(',').map((each) => brokerUrl(each.trim())),
    ])
  return command.addOption(url).option('--json', 'print JSON')
}

/** Parses a --url value. The scheme defaults to http on loopback and to https elsewhere, so that omitting it cannot expose the key. */
function brokerUrl(text: string): string {
  const url = text.includes('://') ? text : `${isLoopbackUrl(`http://${text}`) ? 'http' : 'https'}://${text}`
  if (!/^https?:\/\//i.test(url) || !URL.canParse(url))
    throw new InvalidArgumentError(`Expected a URL such as ${DEFAULT_URL}.`)
  // Reject `user:password@` here. `fetch` rejects it too, but with an error that would look like an unreachable broker.
  if (new URL(url).username !== '' || new URL(url).password !== '')
    throw new InvalidArgumentError('A user and password in the URL are not supported.')
  return url.replace(/^\w+/, (scheme) => scheme.toLowerCase())
}

function clusterOf(command: Command): ClusterClient {
  return new ClusterClient(command.opts<AdminFlags>().url, FROM_ENVIRONMENT)
}

/** The client for an admin command. Given a broker's settings, it calls that broker unless the user names others. `flags` override those settings. */
export async function adminClusterOf(
  command: Command,
  flags: Readonly<Record<string, string | boolean | undefined>> = {},
): Promise<ClusterClient> {
  const { config, data, url } = command.opts<AdminFlags>()
  const isAsked = config !== undefined || data !== undefined
  if (!isAsked && !isInBrokerEnvironment()) return clusterOf(command)
  // Loaded late, because the schema of the settings would slow down the start of every command.
  const { asAdministrator, brokerOfDevFolder, brokerOfSettings } = await import('./local-broker.ts')
  const broker =
    data === undefined
      ? brokerOfSettings({ file: config, env: process.env, flags })
      : await brokerOfDevFolder(data)
  const source = command.getOptionValueSource('url')
  const isUrlChosen = source === 'cli' || (source === 'env' && !isAsked)
  return asAdministrator(broker, isUrlChosen ? url : [broker.url])
}

/** Whether to use a cluster secret from the environment, as in a broker's container. SYNOD_API_KEY still takes precedence. */
function isInBrokerEnvironment(): boolean {
  const secret = variable('SYNOD_CLUSTER_SECRET') ?? variable('SYNOD_CLUSTER_SECRET_FILE')
  return secret !== undefined && keyFromEnvironment() === undefined
}
