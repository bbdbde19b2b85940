import { Buffer } from 'node:buffer'
import { unknownFeature, type FeatureLevel } from '../../../base/feature-level.ts'
import { invariant } from '../../../base/invariant.ts'
import { topicSettings, type TopicConfig } from '../../../base/topic-settings.ts'
import { configError, requireLevel, SynodError } from '../../../base/errors.ts'
import { COMMANDS, REPLICATION_FACTOR_LEVEL, type Command } from './commands.ts'
import type { ConfigChange } from './topic-config.ts'

export const COMMAND_BYTES_MAX = 256 * 1024
/** The codes that zod reports for an unknown kind, field or word. */
const UNKNOWN_CODES = ['invalid_union', 'unrecognized_keys', 'invalid_value']
/** Logs of level 1 may hold invalid values, which every broker rejected on apply. Later controllers never propose them. */
const VALIDATED_LEVEL: FeatureLevel = 2
const ACCESS_LEVEL: FeatureLevel = 2

/** A command is stored as one JSON object, the body of a DATA entry. */
export function encodeCommand(command: Command): Uint8Array {
  const body = Buffer.from(JSON.stringify(command))
  invariant(body.length <= COMMAND_BYTES_MAX, 'A command fits the size limit.', body.length)
  return body
}

/**
 * Encodes a command so that every broker that supports `level` can apply it. All proposals pass through here.
 * Errors: 'upgrade-unfinished', 'invalid-config', 'malformed-request'.
 */
export function encodeProposal(proposed: Command, level: number): Uint8Array {
  // No key can exist below this level, so there is no author to check.
  const command = 'by' in proposed && level < ACCESS_LEVEL ? { ...proposed, by: undefined } : proposed
  const invalid = invalidSetting(command)
  if (invalid !== undefined) throw configError(invalid)
  // A newer broker may forward a request that this version cannot read. In the log, it would stop this broker.
  const read = readCommand(encodeCommand(command), VALIDATED_LEVEL)
  if (typeof read !== 'object')
    throw new SynodError('malformed-request', `The controller does not accept ${read ?? 'this command'}.`)
  requireLevel(level, definitionOf(command.kind)!.level, `The command ${command.kind}`)
  if (command.kind === 'startOperation' && 'steps' in command.wish)
    requireLevel(level, REPLICATION_FACTOR_LEVEL, `The operation ${command.wish.kind}`)
  if ('reverts' in command) requireLevel(level, REPLICATION_FACTOR_LEVEL, 'Reverting a planned move')
  if ('keepsFactor' in command && level < REPLICATION_FACTOR_LEVEL)
    return encodeCommand({ ...command, keepsFactor: undefined })
  if (command.kind === 'alterTopic' && command.config !== undefined)
    return encodeCommand({ ...command, config: settingsAt(level, command.config) })
  if (command.kind !== 'createTopic') return encodeCommand(command)
  if (command.name.startsWith('_')) requireLevel(level, 2, 'A topic name that begins with an underscore')
  const asked = { ...command.asked, config: settingsAt(level, command.asked.config) }
  return encodeCommand({ ...command, config: settingsAt(level, command.config), asked })
}

/** Omits settings above `level`; decoders fill in their defaults. Error: 'upgrade-unfinished' for any other value. */
export function settingsAt<Config extends ConfigChange>(level: number, config: Config): Config {
  return topicSettings.map<TopicConfig & Config>((setting, name) => {
    const value = config[name]
    if (value !== undefined && value !== setting.default)
      requireLevel(level, setting.level, `The setting ${name}`)
    return setting.level <= level ? value : undefined
  })
}

/**
 * Returns undefined for a body that no version accepts, which all brokers skip alike. Throws IncompatibleVersionError
 * if a newer version may have written it: a broker that skipped such a command would assign other ids than its peers.
 */
export function decodeCommand(body: Uint8Array, level: number): Command | undefined {
  const read = readCommand(body, level)
  if (typeof read === 'string') throw unknownFeature(read)
  return read
}

/** The kind of a stored command, without validating it. */
export function commandKind(body: Uint8Array): unknown {
  return parseJson(body)?.kind
}

/** A string names the part that this version cannot read. */
function readCommand(body: Uint8Array, level: number): Command | string | undefined {
  const parsed = parseJson(body)
  if (typeof parsed?.kind !== 'string') return undefined
  const { kind } = parsed
  const isValidated = level >= VALIDATED_LEVEL
  const checked = definitionOf(kind)?.schema.safeParse(parsed)
  if (checked === undefined || body.length > COMMAND_BYTES_MAX) return `the command '${kind}'`
  if (checked.success) {
    const invalid = isValidated ? invalidSetting(checked.data) : undefined
    return invalid === undefined ? checked.data : `a value of '${kind}.config.${invalid.field}'`
  }
  const issue = checked.error.issues.find(({ code }) => isValidated || UNKNOWN_CODES.includes(code))
  if (issue === undefined) return undefined
  const key = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : []
  return `a value of '${[kind, ...issue.path, ...key].join('.')}'`
}

function definitionOf(kind: string) {
  return COMMANDS.find((definition) => definition.kind === kind)
}

function invalidSetting(command: Command) {
  return 'config' in command ? topicSettings.boundsProblem(command.config ?? {}) : undefined
}

function parseJson(body: Uint8Array): { readonly kind?: unknown } | null {
  try {
    return JSON.parse(Buffer.from(body).toString('utf8')) as object | null
  } catch {
    return null
  }
}
