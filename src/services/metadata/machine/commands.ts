import { jsonFieldsOf } from '../../../base/json.ts'
import { ANONYMOUS, CLUSTER_SECRET, type Author } from '../../access/principal.ts'
import { permits, type Requirement } from '../../access/requirements.ts'
import { asBuffer } from '../../../base/codec/bytes.ts'
import { configError, requireLevel, SynodError } from '../../../base/errors.ts'
import { unknownFeature } from '../../../base/feature-level.ts'
import { invariant } from '../../../base/invariant.ts'
import { topicSettings } from '../../../base/topic-settings.ts'
import { ARCHIVE_COMMANDS } from './commands/archive-commands.ts'
import { CLUSTER_COMMANDS } from './commands/cluster-commands.ts'
import type { CommandDefinition } from './commands/definition.ts'
import { ERASURE_COMMANDS } from './commands/erasure-commands.ts'
import { ISSUER_COMMANDS } from './commands/issuer-commands.ts'
import { KEY_COMMANDS } from './commands/key-commands.ts'
import { LEADER_COMMANDS } from './commands/leader-commands.ts'
import { MOVE_COMMANDS } from './commands/move-commands.ts'
import { OPERATION_COMMANDS } from './commands/operation-commands.ts'
import { REPLACEMENT_COMMANDS } from './commands/replacement-commands.ts'
import { TERM_COMMANDS } from './commands/term-commands.ts'
import { TOPIC_COMMANDS } from './commands/topic-commands.ts'
import { WEBHOOK_COMMANDS } from './commands/webhook-commands.ts'
import { INVENTORY_COMMANDS } from './commands/inventory-commands.ts'
import { ROLE_COMMANDS } from './commands/role-commands.ts'
import { rejectWith, type CommandProblem, type MetadataApplied } from './outcomes.ts'
import type { AccessTable } from './tables/access-table.ts'
import type { Tables } from './tables/tables.ts'

export const COMMAND_BYTES_MAX = 256 * 1024

const ACCESS_COMMANDS = [...KEY_COMMANDS, ...ISSUER_COMMANDS]
export const COMMANDS = [
  ...CLUSTER_COMMANDS,
  ...TOPIC_COMMANDS,
  ...TERM_COMMANDS,
  ...OPERATION_COMMANDS,
  ...MOVE_COMMANDS,
  ...REPLACEMENT_COMMANDS,
  ...ERASURE_COMMANDS,
  ...ACCESS_COMMANDS,
  ...WEBHOOK_COMMANDS,
  ...LEADER_COMMANDS,
  ...ARCHIVE_COMMANDS,
  ...INVENTORY_COMMANDS,
  ...ROLE_COMMANDS,
]

/** A command, as stored in the metadata log. */
export type MetadataCommand = Parameters<(typeof COMMANDS)[number]['apply']>[0]
export type CommandOf<Kind extends MetadataCommand['kind']> = Extract<MetadataCommand, { kind: Kind }>
/** The request that a broker sends to the controller, as JSON, to have a command proposed. */
export type CommandRequest = Parameters<(typeof COMMANDS)[number]['prepare']>[0]

type Definition = CommandDefinition<MetadataCommand, CommandRequest>

function definitionOf(kind: string): Definition | undefined {
  return COMMANDS.find((definition) => definition.kind === kind)
}

/** Error: 'malformed-request' for a request that only a newer version knows. */
export function definitionFor({ kind }: CommandRequest): Definition {
  const found = COMMANDS.find(({ requestKind }) => requestKind === kind)
  if (found === undefined) throw notAccepted(`the request '${kind}'`)
  return found
}

/** A command is stored as one JSON object, the body of a DATA entry. */
export function encodeCommand(command: MetadataCommand): Uint8Array {
  const body = Buffer.from(JSON.stringify(command))
  invariant(body.length <= COMMAND_BYTES_MAX, 'A command fits the size limit.', body.length)
  return body
}

/**
 * Encodes a command so that every broker that supports `level` can apply it. All proposals pass through here.
 * Errors: 'upgrade-unfinished', 'invalid-config', 'malformed-request'.
 */
export function encodeProposal(command: MetadataCommand, level: number): Uint8Array {
  const invalid = invalidSetting(command)
  if (invalid !== undefined) throw configError(invalid)
  // Check that this version can read the command back. It may come from a newer broker, and in the log it would stop this one.
  const read = readCommand(encodeCommand(command))
  if (typeof read !== 'object') throw notAccepted(read ?? 'this command')
  const definition = definitionOf(command.kind)!
  requireLevel(level, definition.level, `The command ${command.kind}`)
  return encodeCommand(definition.atLevel(command, level))
}

/**
 * Returns undefined for a body that no version accepts, which all brokers skip alike. Throws IncompatibleVersionError
 * if a newer version may have written it: a broker that skipped such a command would assign other ids than its peers.
 */
export function decodeCommand(body: Uint8Array): MetadataCommand | undefined {
  const read = readCommand(body)
  if (typeof read === 'string') throw unknownFeature(read)
  return read
}

/** Decodes a command, checks its author's rights, and applies it. Throws IncompatibleVersionError if it needs a newer version. */
export function applyCommand(body: Uint8Array, tables: Tables): MetadataApplied {
  const command = decodeCommand(body)
  if (command === undefined)
    return rejectWith({ code: 'malformed-request', detail: 'The entry is not a command.' })
  if (tables.cluster.clusterId === '' && command.kind !== 'formCluster')
    return rejectWith({ code: 'internal', detail: 'The cluster is not formed yet.' })
  const problem = authorProblem(command, tables.access)
  return problem === undefined ? definitionOf(command.kind)!.apply(command, tables) : rejectWith(problem)
}

/** Why a command would be rejected now. */
export function commandProblem(
  command: MetadataCommand,
  tables: Tables,
  level: number,
): CommandProblem | undefined {
  encodeProposal(command, level)
  return authorProblem(command, tables.access) ?? definitionOf(command.kind)!.problem?.(command, tables)
}

/** Whether a stored command may change keys or issuers. It is not validated. */
export function changesAccess(body: Uint8Array): boolean {
  const { kind } = jsonFieldsOf(asBuffer(body).toString())
  return ACCESS_COMMANDS.some((definition) => definition.kind === kind)
}

/**
 * Checks the author of a command against the keys at the command's slot. The broker that accepted the request may not
 * have learned of a revocation yet, and a revoked administrator could otherwise create a new key through it. Commands
 * of the brokers themselves have no author.
 */
export function authorProblem(command: MetadataCommand, access: AccessTable): CommandProblem | undefined {
  const { by } = command
  if (by === undefined) return undefined
  const topic = 'name' in command ? command.name : undefined
  if (isAllowed(by, definitionOf(command.kind)!.needs!, topic, access)) return undefined
  if (by.issuer !== undefined && access.issuerTable.get(by.issuer.name) !== undefined)
    return {
      code: 'replica-behind',
      detail: `The issuer '${by.issuer.name}' changed while the request was under way.`,
      hint: 'Send the request again, so that the new rules apply.',
    }
  if (by.principal === ANONYMOUS)
    return {
      code: 'unauthenticated',
      detail: 'The cluster has an API key or an issuer by now, so the request needs credentials.',
    }
  return {
    code: 'forbidden',
    detail: 'The credentials of the request were revoked or restricted in the meantime.',
  }
}

/** Whether the author of a command has the required right. Expiry is not checked, because the state machine has no clock. */
function isAllowed(
  by: Author,
  requirement: Requirement,
  topic: string | undefined,
  access: AccessTable,
): boolean {
  if (by.principal === CLUSTER_SECRET) return true
  // Commands carry no JWT or certificate claims, so trust the receiving broker's check as long as the issuer's rules are unchanged.
  if (by.issuer !== undefined) return access.issuerTable.get(by.issuer.name)?.version === by.issuer.version
  if (by.keyId === undefined) return access.isEmpty
  return permits(access.key(by.keyId)?.grants ?? [], requirement, { topic })
}

/** Parses a stored command. A string result names the part that this version cannot read. */
function readCommand(body: Uint8Array): MetadataCommand | string | undefined {
  const parsed = jsonFieldsOf(asBuffer(body).toString())
  const { kind } = parsed
  if (typeof kind !== 'string') return undefined
  const checked = definitionOf(kind)?.schema.safeParse(parsed)
  if (checked === undefined || body.length > COMMAND_BYTES_MAX) return `the command '${kind}'`
  if (checked.success) {
    const invalid = invalidSetting(checked.data)
    return invalid === undefined ? checked.data : `a value of '${kind}.config.${invalid.field}'`
  }
  const issue = checked.error.issues[0]!
  const key = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : []
  return `a value of '${[kind, ...issue.path, ...key].join('.')}'`
}

function invalidSetting(command: MetadataCommand) {
  return 'config' in command ? topicSettings.boundsProblem(command.config ?? {}) : undefined
}

function notAccepted(what: string): SynodError {
  return new SynodError('malformed-request', `The controller does not accept ${what}.`)
}
