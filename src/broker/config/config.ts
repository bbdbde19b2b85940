import { existsSync, readFileSync, statSync } from 'node:fs'
import { totalmem } from 'node:os'
import { resolve, sep } from 'node:path'
import { parse as parseYaml } from 'yaml'
import type { BalanceTuning } from '../../services/metadata/placement/topic-loads.ts'
import type { ZodError } from 'zod'
import { isJsonObject } from '../../base/json.ts'
import { parseSize } from '../../base/sizes.ts'
import {
  budgetWithin,
  MEMORY_BYTES_MIN,
  memoryLimitBytes,
  memoryShares,
  sizeText,
  type MemoryShares,
} from './memory.ts'
import { checkEncryption, checkKafka, checkPortsDiffer, checkTls, checkWebhooks } from './network-rules.ts'
import { configFields, SCHEMA, valueAt, valueOfText, type ValidSettings } from './schema.ts'
import { firstOfEach, describeIssue, warningsOfVariable } from './messages.ts'
import { isNetwork, parseSeed, readSecrets, type Seed } from './values.ts'
import { newTopicConfig } from '../../api/kafka/admin/topic-config.ts'
import { messageWithHint, SynodError } from '../../base/errors.ts'
import type { LevelRange } from '../../base/feature-level.ts'
import { brokerId, type BrokerId } from '../../base/ids.ts'
import { openObjectStore } from '../../base/object-store/open-store.ts'
import { StoreError } from '../../base/object-store/store.ts'
import { isLoopback } from '../../base/loopback.ts'

/** Settings that are parsed or derived after validation. */
interface DerivedSettings {
  readonly brokerId: BrokerId
  /** The cluster's initial brokers, with their internal addresses. Empty for a single-broker cluster. */
  readonly seeds: readonly Seed[]
  /** The secrets at startup; a running broker reloads `clusterSecretFile`. If there are none, peers are not authenticated. */
  readonly clusterSecrets: readonly Buffer[]
  readonly memory: MemoryShares
  /** For tests only: these imitate another version's feature levels, or make checkpoints, file reloads and idle timeouts come sooner. */
  readonly overrides?: {
    readonly levels?: LevelRange
    readonly checkpointEntries?: number
    readonly reloadMs?: number
    readonly groupIdleMs?: number
    /** The interval at which a broker asks the coordinators about transactions that are still open. */
    readonly transactionSweepMs?: number
    /** The time limit of an upload to the archive. */
    readonly archiveUploadMs?: number
    readonly balance?: BalanceTuning | undefined
  }
}

/** The validated configuration of one broker. config/schema.ts describes each setting. */
export type BrokerConfig = Readonly<Omit<ValidSettings, keyof DerivedSettings | 'clusterSecret'>> &
  DerivedSettings

export type ConfigSource = 'flag' | 'environment' | 'file' | 'default'

export interface ConfigInput {
  /** A YAML or JSON file. */
  readonly file: string | undefined
  readonly env: Readonly<Record<string, string | undefined>>
  /** Command-line flags, by the path of their setting: `{ 'public.port': '8080' }`. */
  readonly flags: Readonly<Record<string, string | boolean | undefined>>
  /** The memory limit that the `memory` setting must fit into. Default: the limit of this process's container. */
  readonly memoryLimitBytes?: number
}

export interface LoadedConfig {
  readonly config: BrokerConfig
  /** The settings as they were given, for display. Includes secrets. */
  readonly settings: ValidSettings
  /** Where each setting came from, by path. */
  readonly sources: ReadonlyMap<string, ConfigSource>
  /** Messages for the operator about settings that were ignored or changed. */
  readonly warnings: readonly string[]
}

/** Matches values that Kubernetes injects, which are ignored: a Service named 'synod-public' sets SYNOD_PUBLIC_PORT to `tcp://…`. */
const SERVICE_LINK = /^(tcp|udp|sctp):\/\/.*:\d+$/

/**
 * Loads a broker's settings. Precedence: flags, environment, file, defaults. Throws 'invalid-config' with one line per
 * problem.
 */
export function loadConfig(input: ConfigInput): LoadedConfig {
  const { raw, sources, problems, warnings } = gather(input)
  const parsed = SCHEMA.safeParse(raw)
  if (!parsed.success) problems.push(...sentencesOf(parsed.error, raw))
  // Include the warnings in the error, because a misspelled environment variable may be the cause.
  if (parsed.data === undefined || problems.length > 0) throw invalid([...warnings, ...problems])
  const limitBytes = input.memoryLimitBytes ?? memoryLimitBytes()
  const settings = { ...parsed.data, memory: memoryWithin(limitBytes, parsed.data.memory) }
  if (settings.memory !== parsed.data.memory && sources.get('memory') !== 'default')
    warnings.push(
      `memory ${parsed.data.memory} does not fit the container's limit of ${sizeText(limitBytes)}, so the broker uses ${settings.memory}. Lower the setting or raise the limit.`,
    )
  if (sources.get('memory') !== 'default' && (parseSize(settings.memory) ?? 0) > totalmem())
    warnings.push(
      `memory ${settings.memory} is more than the ${sizeText(totalmem())} of this machine, so the system may kill the broker under load. Lower the setting.`,
    )
  return { config: check(settings, warnings), settings, sources, warnings }
}

/** Caps the `memory` setting to fit the container's limit, so that a broker still starts after that limit was reduced. */
function memoryWithin(limitBytes: number, memory: string): string {
  const budget = budgetWithin(limitBytes)
  if (budget < MEMORY_BYTES_MIN)
    throw invalid([
      `The container's memory limit of ${sizeText(limitBytes)} is too low: a broker needs at least 160MiB.`,
    ])
  return (parseSize(memory) ?? 0) > budget ? sizeText(budget) : memory
}

/**
 * Loads only what a command needs to administer the broker on its machine. The other settings may be incomplete,
 * because the broker may have received them as flags. Throws 'invalid-config'.
 */
export function loadAdminSettings(input: ConfigInput): Pick<BrokerConfig, 'public' | 'clusterSecrets'> {
  const { raw } = gather(input)
  const needed = SCHEMA.pick({ public: true, clusterSecret: true, clusterSecretFile: true })
  const parsed = needed.strip().safeParse(raw)
  if (!parsed.success) throw invalid(sentencesOf(parsed.error, raw))
  const problems: string[] = []
  const clusterSecrets = readSecrets(parsed.data, (problem) => problems.push(problem))
  if (problems.length > 0) throw invalid(problems)
  return { public: parsed.data.public, clusterSecrets }
}

function sentencesOf({ issues }: ZodError, raw: unknown): string[] {
  return firstOfEach(issues).flatMap((issue) => describeIssue(issue, raw))
}

/** Merges the file, the environment and the flags, without validating the values. */
function gather(input: ConfigInput) {
  const fields = configFields()
  const problems: string[] = []
  const warnings: string[] = []
  const sources = new Map<string, ConfigSource>(fields.map((field) => [field.path, 'default']))
  const raw = input.file === undefined ? {} : readFile(input.file)

  for (const { path } of fields) {
    const value = valueAt(raw, path)
    if (value !== undefined) sources.set(path, 'file')
    if (typeof value === 'string' && path.endsWith('Ms')) setAt(raw, path, valueOfText(path, value))
  }
  for (const [name, text] of Object.entries(input.env)) {
    // Shells and containers use an empty variable to mean 'not set'.
    if (!name.startsWith('SYNOD_') || text === undefined || text === '') continue
    if (name.endsWith('_PORT') && SERVICE_LINK.test(text)) continue
    const field = fields.find((each) => each.variable === name)
    if (field !== undefined) {
      setAt(raw, field.path, valueOfText(field.path, text))
      sources.set(field.path, 'environment')
    } else {
      const known = fields.map((each) => each.variable)
      warnings.push(...warningsOfVariable(name, known))
    }
  }
  for (const [path, value] of Object.entries(input.flags)) {
    if (value === undefined) continue
    if (path === 'clusterSecret')
      problems.push(
        'A secret given as a flag is visible to every user of this machine: use clusterSecretFile.',
      )
    setAt(raw, path, typeof value === 'boolean' ? value : valueOfText(path, value))
    sources.set(path, 'flag')
  }
  return { raw, sources, problems, warnings }
}

function checkTopicDefaults(defaults: string, report: (problem: string) => void): void {
  try {
    newTopicConfig(defaults, 1)
  } catch (error) {
    if (!(error instanceof SynodError)) throw error
    report(`kafka.topicDefaults is not valid. ${messageWithHint(error)}`)
  }
}

/** Makes a folder's path absolute, because users get the addresses of its files. */
function checkedArchive({ archive, dataFolder }: ValidSettings, report: (problem: string) => void) {
  const { target } = archive
  if (target === undefined) return archive
  try {
    openObjectStore(target)
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    report(`archive.target is not valid. ${messageWithHint(error)}`)
    return archive
  }
  if (target.startsWith('s3://')) return archive
  if ((resolve(target) + sep).startsWith(resolve(dataFolder) + sep))
    report(
      `archive.target ${target} is inside dataFolder, so replacing this broker would delete the only copy of old records: choose a folder outside it.`,
    )
  return { ...archive, target: resolve(target) }
}

function checkHeartbeats({ suspectMs, heartbeatMs }: ValidSettings, report: (problem: string) => void): void {
  if (suspectMs < 3 * heartbeatMs)
    report(`suspectMs ${suspectMs} must be at least three times heartbeatMs ${heartbeatMs}.`)
}

/** Checks the rules that involve several settings. */
function check(settings: ValidSettings, warnings: readonly string[]): BrokerConfig {
  const problems: string[] = []
  const report = (problem: string): void => void problems.push(problem)
  const id = brokerId(settings.brokerId)
  const seeds = settings.seeds.flatMap((text) => parseSeed(text, report))
  const { clusterSecretFile: file = '' } = settings
  if (existsSync(file) && statSync(file).isFIFO())
    throw invalid([
      `${file} is a pipe, but a broker rereads its secret. Use a file, or SYNOD_CLUSTER_SECRET.`,
    ])
  const secrets = readSecrets(settings, report)
  const isWild = (name: string): boolean => name === '0.0.0.0' || name === '::'

  for (const [index, seed] of seeds.entries()) {
    const before = seeds.slice(0, index)
    if (before.some((each) => each.id === seed.id)) report(`Two seeds have the id ${seed.id}.`)
    if (before.some((each) => each.host === seed.host && each.port === seed.port))
      report(`Two seeds have the address ${seed.host}:${seed.port}.`)
  }
  const self = seeds.find((seed) => seed.id === id)
  if (self !== undefined && !isLoopback(self.host) && isLoopback(settings.internal.host)) {
    report(
      `The seeds say that this broker is at ${self.host}, but internal.host ${settings.internal.host} cannot be reached from other machines.`,
    )
  }
  if (isWild(settings.internal.host) && self === undefined) {
    report(
      `With internal.host ${settings.internal.host} peers cannot know the address: list this broker in seeds, or bind to one address.`,
    )
  }
  if (isWild(settings.public.host) && settings.publicUrl === undefined) {
    report(`With public.host ${settings.public.host} clients cannot know the address: set publicUrl.`)
  }
  const clientHosts = { public: settings.public.host, 'kafka.second': settings.kafka.second.host }
  for (const [name, host] of Object.entries(clientHosts)) {
    if (host === undefined || isLoopback(host) || secrets.length > 0 || settings.insecure) continue
    report(
      `${name}.host ${host} is open to other machines, so the broker needs an API key, and only the cluster secret can create the first one: set clusterSecretFile.`,
    )
  }
  if (!isLoopback(settings.internal.host) && secrets.length === 0 && !settings.insecureInternal) {
    report(`internal.host ${settings.internal.host} is open to other machines: set clusterSecretFile.`)
  }
  for (const proxy of settings.trustedProxies.filter((text) => !isNetwork(text)))
    report(`trustedProxies has '${proxy}', which is neither an IP address nor a network such as 10.1.0.0/16.`)
  checkWebhooks(settings, report)
  checkTls(settings, report)
  checkEncryption(settings, secrets, report)
  checkPortsDiffer(settings, report)
  checkKafka(settings, report)
  checkTopicDefaults(settings.kafka.topicDefaults, report)
  checkHeartbeats(settings, report)
  const archive = checkedArchive(settings, report)
  const memoryBytes = parseSize(settings.memory)
  if (memoryBytes === undefined) report(`memory '${settings.memory}' is not a size such as 512MiB or 2GiB.`)
  else if (memoryBytes < MEMORY_BYTES_MIN) report(`memory ${settings.memory} is below the minimum of 128MiB.`)
  if (problems.length > 0) throw invalid([...warnings, ...problems])

  const { clusterSecret: _text, ...rest } = settings
  return {
    ...rest,
    brokerId: id,
    seeds,
    archive,
    clusterSecrets: secrets,
    memory: memoryShares(memoryBytes ?? MEMORY_BYTES_MIN),
    publicUrl: settings.publicUrl?.replace(/\/+$/, ''),
    failureDomain: settings.failureDomain === '' ? `broker-${id}` : settings.failureDomain,
  }
}

/** Parses a YAML or JSON configuration file into a new object, which the caller may modify. */
function readFile(file: string): Record<string, unknown> {
  let content: unknown
  try {
    // YAML is a superset of JSON, so one parser reads both.
    content = parseYaml(readFileSync(file, 'utf8'))
  } catch (error) {
    // Keep only the first line of a parser error, without the colon that introduces its source excerpt.
    const reason = error instanceof Error ? error.message.split('\n')[0]?.replace(/:$/, '') : String(error)
    throw invalid([`The configuration file ${file} cannot be read: ${reason}.`])
  }
  if (content === null || content === undefined) return {}
  if (!isJsonObject(content)) throw invalid([`The configuration file ${file} is not an object of settings.`])
  return content
}

function setAt(settings: Record<string, unknown>, path: string, value: unknown): void {
  const names = path.split('.')
  const last = names.pop() ?? ''
  let parent = settings
  for (const name of names) {
    const child = parent[name]
    const next = isJsonObject(child) ? child : {}
    parent[name] = next
    parent = next
  }
  parent[last] = value
}

function invalid(problems: readonly string[]): SynodError {
  return new SynodError('invalid-config', problems.join('\n'), {
    hint: 'See `synod serve --help` or docs/reference/settings.md.',
    facts: { problems },
  })
}
