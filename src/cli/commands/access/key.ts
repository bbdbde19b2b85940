// `synod api-key` and `synod token`.
import { InvalidArgumentError, Option, type Command } from 'commander'
import type { Schemas } from 'synod-client/api'
import { parseAmount } from '../../../base/sizes.ts'
import { parseDuration } from '../../../base/time/duration.ts'
import { parseTimestamp, timeText } from '../../../base/time/timestamp.ts'
import { GRANT, GRANT_HINT, withEncodedKey } from '../../../services/access/grants.ts'
import { KEY_ID, KEY_PREFIX } from '../../../services/access/keys.ts'
import { ANONYMOUS, CLUSTER_SECRET, type Limits } from '../../../services/access/principal.ts'
import { dataOf, given } from '../../client/cluster-client.ts'
import { durationArgument } from '../../process/arguments.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { errorColors, outColors, type Output } from '../../process/output.ts'
import { table } from '../../process/text.ts'
import { withAdminOptions, withClientOptions, type ClientOptions } from '../options.ts'
import {
  ownedText,
  ownedWorkOf,
  warnOfEndedWork,
  warnIfBehind,
  warningText,
} from '../../client/owned-work.ts'
import { listApiKeys } from '../../client/calls.ts'
import {
  fieldsText,
  hasNoOtherCredentials,
  isRealKey,
  relativeText,
  rightsFields,
  momentText,
  type Field,
} from './shared.ts'

const LIMIT_NAMES = Object.keys({
  requestsPerSecond: true,
  produceBytesPerSecond: true,
  readBytesPerSecond: true,
  streams: true,
  partitions: true,
} satisfies Record<keyof Limits, true>)

type LimitChanges = Readonly<Record<string, number | null>>

const GRANTS_HELP = `
Grants:
  read:TOPICS     read records
  produce:TOPICS  append records
  manage:TOPICS   create, change, trim and delete topics
  join:GROUPS     be a member of consumer groups; also needs read
  transact:IDS    use Kafka's transactional ids, even if another key owns them
  observe         see brokers, operations, metrics and the settings of topics
  operate         observe, move partitions, and drain and remove brokers
  admin           everything, including API keys
TOPICS, GROUPS and IDS are a name, or a prefix with an asterisk: 'read:orders-*'.
read and produce can be limited to a record key or a prefix, percent-encoded:
  read:orders/ada   'produce:orders/eu.*'   read:orders/ada%40example.com

Limits:
  ${LIMIT_NAMES.join(', ')}`

type Key = Schemas['ApiKey']

interface KeyOptions extends ClientOptions {
  readonly grant?: string[]
  readonly limit?: LimitChanges
  readonly expires?: string
}

interface AlterOptions extends KeyOptions {
  readonly name?: string
  readonly addGrant?: readonly string[]
  readonly removeGrant?: readonly string[]
  readonly block?: readonly string[]
  readonly unblock?: readonly string[]
}

const KEY_ARGUMENT = ['<key>', 'its id, or its name if that is unique'] as const
const EXPIRES_OPTION = ['--expires <when>', 'a duration such as 90d, a time, or never', expiry] as const
const CREATE_HELP = `${GRANTS_HELP}

Only the secret goes to standard output. Examples:
  synod api-key create ops --grant admin --config broker.yaml > ops.key
  export SYNOD_API_KEY=$(synod api-key create shop --grant 'produce:orders-*' --expires 90d)`
const NO_ADMINISTRATOR =
  'No API key has the grant admin, so no key can manage the others. The cluster secret can create one:\n' +
  '  synod api-key create ops --grant admin --config broker.yaml   (for synod dev: --data FOLDER)'

interface TokenOptions extends ClientOptions {
  readonly grant?: string[]
  readonly subject?: string
  readonly limit?: LimitChanges
  readonly expires?: number
}

const TOKEN_HELP = `
A token never allows more than its API key, and stops working when the key is revoked.
Only the token goes to standard output. Examples:
  synod token create --grant 'read:news.*' --subject ada --expires 15m
  synod token create --grant read:orders/ada   # only the records with the key ada`

export function addKey(program: Command, output: Output): void {
  const key = program.command('api-key').description('create, list, change and revoke API keys')
  const subcommand = (name: string, description: string) =>
    withAdminOptions(key.command(name).description(description))

  subcommand('create', 'create an API key and print its secret')
    .argument('<name>', 'a label for people, such as the name of a program')
    .addOption(grantOption('--grant', 'what the API key allows').makeOptionMandatory())
    .option(...EXPIRES_OPTION)
    .addOption(limitOption())
    .addHelpText('after', CREATE_HELP)
    .action((name: string, options: KeyOptions) => create(name, options, output))
  subcommand('list', 'list the API keys').action((options: ClientOptions) => list(options, output))
  subcommand('show', 'show an API key, without its secret')
    .argument(...KEY_ARGUMENT)
    .action((text: string, options: ClientOptions) => show(text, options, output))
  subcommand('set', 'change an API key; the key `anonymous` stands for callers without credentials')
    .argument(...KEY_ARGUMENT)
    .addOption(grantOption('--grant', 'replace all grants').conflicts(['addGrant', 'removeGrant']))
    .addOption(grantOption('--add-grant', 'add a grant'))
    .addOption(grantOption('--remove-grant', 'remove a grant'))
    .option(...EXPIRES_OPTION)
    .addOption(limitOption())
    .addOption(subjectOption('--block', 'reject the tokens of this subject, and end their connections'))
    .addOption(subjectOption('--unblock', 'accept the tokens of this subject again'))
    .option('--name <name>', 'rename the API key')
    .addHelpText('after', GRANTS_HELP)
    .action((text: string, options: AlterOptions) => alter(text, options, output))
  subcommand('take-over', 'give an API key the work of another owner')
    .argument(...KEY_ARGUMENT)
    .argument('<owner>', 'another API key, or api-key:ID if it is revoked, issuer:NAME, or anonymous')
    .action((text: string, owner: string, options: ClientOptions) => takeOver(text, owner, options, output))
  subcommand(
    'revoke',
    'revoke an API key and its tokens, and end its connections, transactions, schedules and webhooks',
  )
    .argument(...KEY_ARGUMENT)
    .option('--yes', 'confirm the revocation of the last API key with the grant admin')
    .action((text: string, options: ClientOptions & { yes?: boolean }) => revoke(text, options, output))
}

export function addToken(program: Command, output: Output): void {
  const token = program.command('token').description('create short-lived tokens')
  withClientOptions(token.command('create').description('create a token from the API key in SYNOD_API_KEY'))
    .addOption(grantOption('--grant', 'allow only this, instead of all that the API key allows'))
    .option('--subject <name>', 'the user of the token, for limits, blocking and the audit log')
    .addOption(limitOption('a limit of the subject, such as streams=10'))
    .option('--expires <duration>', 'the lifetime, at most 24h (default: 1h)', durationArgument)
    .addHelpText('after', TOKEN_HELP)
    .action(async ({ cluster, json, grant: grants, subject, limit, expires: expiresInMs }: TokenOptions) => {
      const body = given({ grants, subject, limits: limit && chosenLimits(limit), expiresInMs })
      const created = await dataOf(cluster.api.POST('/v1/tokens', { body }))
      if (json === true) return output.line(JSON.stringify(created))
      output.note(`Created a token that expires at ${momentText(created.expiresAt)}.`)
      output.line(outColors.cyan(created.token))
    })
}

async function create(name: string, options: KeyOptions, output: Output): Promise<void> {
  const { cluster, grant: grants = [], limit = {}, expires = 'never' } = options
  const isFirst = await hasNoOtherCredentials(cluster)
  const body = {
    name,
    grants,
    limits: chosenLimits(limit),
    ...(expires === 'never' ? {} : { expiresAt: expires }),
  }
  const created = await dataOf(cluster.api.POST('/v1/api-keys', { body }))
  if (options.json === true) output.line(JSON.stringify(created))
  else {
    output.note(`Created the API key ${errorColors.bold(name)}.`)
    output.note(fieldsText([['id', created.id], ...rightsFields(created)], errorColors))
    output.note(
      'Its secret is shown only this once. Commands read it from SYNOD_API_KEY or SYNOD_API_KEY_FILE.',
    )
    output.line(outColors.cyan(created.secret))
  }
  if (isFirst) output.note(warningText('This is the first API key. From now on, every request needs one.'))
  if (isFirst && !isAdministrator(created)) output.note(warningText(NO_ADMINISTRATOR))
  warnOfEndedWork(created.ended, ANONYMOUS, output)
  warnIfBehind(created, 'does not know the API key yet', output)
}

async function list({ cluster, json }: ClientOptions, output: Output): Promise<void> {
  const keys = await listApiKeys(cluster)
  if (json === true) output.line(JSON.stringify({ apiKeys: keys }))
  else if (keys.some(isRealKey)) output.line(keysTable(keys))
  else output.note('There are no API keys. To create the first one: synod api-key create ops --grant admin')
}

async function show(text: string, { cluster, json }: ClientOptions, output: Output): Promise<void> {
  const params = { path: { apiKey: findKey(await listApiKeys(cluster), text).id } }
  const key = await dataOf(cluster.api.GET('/v1/api-keys/{apiKey}', { params }))
  if (json === true) return output.line(JSON.stringify(key))
  const owns = ownedText(await ownedWorkOf(cluster, ownerNameOf(key))) || undefined
  output.line(`${outColors.bold(key.name)}\n${fieldsText([...keyFields(key), ['owns', owns]])}`)
}

async function takeOver(text: string, from: string, { cluster, json }: ClientOptions, output: Output) {
  const keys = await listApiKeys(cluster)
  const key = findKey(keys, text)
  const owner =
    from.includes(':') || from === CLUSTER_SECRET
      ? from
      : ownerNameOf(
          findKey(
            keys,
            from,
            ' For a revoked API key, write api-key:ID, as the lists of schedules and webhooks do.',
          ),
        )
  const request = { params: { path: { owner } }, body: { apiKeyId: key.id } }
  const work = await dataOf(cluster.api.POST('/v1/owners/{owner}/transfer', request))
  if (json === true) output.line(JSON.stringify(work))
  else if (ownedText(work) === '') output.line(`${owner} owns no schedules, webhooks or dead letters.`)
  else output.line(`The API key ${outColors.bold(key.name)} has taken over ${ownedText(work)}.`)
}

function ownerNameOf(key: Key): string {
  return isRealKey(key) ? `api-key:${key.id}` : ANONYMOUS
}

async function alter(text: string, options: AlterOptions, output: Output): Promise<void> {
  const { cluster, name, grant, addGrant, removeGrant, limit: limits, expires, block, unblock } = options
  if (
    [name, grant, addGrant, removeGrant, limits, expires, block, unblock].every(
      (value) => value === undefined,
    )
  )
    throw new CommandError(EXIT.usage, 'There is nothing to change.', {
      hint: 'Use --grant, --add-grant, --remove-grant, --expires, --limit, --block, --unblock or --name.',
    })
  const keys = await listApiKeys(cluster)
  const params = { path: { apiKey: findKey(keys, text).id } }
  const { data, response } = await cluster.api.GET('/v1/api-keys/{apiKey}', { params })
  const before = data!
  const unknown = removeGrant?.find((each) => !before.grants.includes(each))
  if (unknown !== undefined)
    throw new CommandError(EXIT.refused, `The API key ${before.name} does not have the grant ${unknown}.`, {
      hint: `Its grants are: ${before.grants.join(' ') || 'none'}`,
    })
  const kept = before.grants.filter((each) => removeGrant?.includes(each) !== true)
  const grants = grant ?? [...new Set([...kept, ...(addGrant ?? [])])]
  // The ETag keeps this from undoing a change that another administrator has just made.
  const headers = {
    'content-type': 'application/merge-patch+json',
    'if-match': response.headers.get('etag') ?? '*',
  }
  const blocked = (block ?? unblock) && changedBlocks(before, options)
  const body = given({ name, grants, limits, blocked, expiresAt: expires === 'never' ? null : expires })
  const key = await dataOf(cluster.api.PATCH('/v1/api-keys/{apiKey}', { params, headers, body }))
  if (options.json === true) output.line(JSON.stringify(key))
  else output.line(`Changed the API key ${outColors.bold(key.name)}.\n${fieldsText(keyFields(key))}`)
  if (isLastAdministrator(before, keys) && !isAdministrator(key)) output.note(warningText(NO_ADMINISTRATOR))
  warnOfEndedWork(key.ended, ownerNameOf(key), output)
  warnIfBehind(key, 'still applies the old grants', output)
}

function changedBlocks({ name, blocked = [] }: Key, { block = [], unblock = [] }: AlterOptions): string[] {
  const unknown = unblock.find((subject) => !blocked.includes(subject))
  if (unknown !== undefined)
    throw new CommandError(EXIT.refused, `The API key ${name} does not block ${unknown}.`, {
      hint: `It blocks: ${blocked.join(' ') || 'no subject'}`,
    })
  return [...new Set([...blocked.filter((subject) => !unblock.includes(subject)), ...block])]
}

async function revoke(
  text: string,
  options: ClientOptions & { yes?: boolean },
  output: Output,
): Promise<void> {
  const keys = await listApiKeys(options.cluster)
  const found = findKey(keys, text)
  if (isLastAdministrator(found, keys) && options.yes !== true)
    throw new CommandError(EXIT.usage, `${found.name} is the last API key with the grant admin.`, {
      hint: 'Create its successor first, or confirm with --yes.',
    })
  const key = await dataOf(
    options.cluster.api.DELETE('/v1/api-keys/{apiKey}', { params: { path: { apiKey: found.id } } }),
  )
  if (options.json === true) output.line(JSON.stringify(key))
  else output.line(`Revoked the API key ${outColors.bold(key.name)} (${key.id}) and its tokens.`)
  if (keys.filter(isRealKey).length === 1)
    output.note(warningText('No API key is left. A cluster on loopback without an issuer is open again.'))
  else if (isLastAdministrator(found, keys)) output.note(warningText(NO_ADMINISTRATOR))
  warnOfEndedWork(key.ended, `api-key:${key.id}`, output)
  warnIfBehind(key, 'still accepts the API key, so stop it', output)
}

function isAdministrator({ grants, expiresAt }: Key): boolean {
  return grants.includes('admin') && (expiresAt === undefined || Date.parse(expiresAt) > Date.now())
}

function isLastAdministrator(key: Key, keys: readonly Key[]): boolean {
  return isAdministrator(key) && !keys.some((other) => other.id !== key.id && isAdministrator(other))
}

/** Finds a key by its id, by its name if that is unique, or by its secret, which is how a leaked key turns up. */
function findKey(keys: readonly Key[], text: string, advice = ''): Key {
  const wanted = text.startsWith(KEY_PREFIX) ? text.slice(KEY_PREFIX.length).split('_')[0]! : text
  const byId = KEY_ID.test(wanted) ? keys.filter(({ id }) => id === wanted) : []
  const [key, ...others] = byId.length > 0 ? byId : keys.filter(({ name }) => name === wanted)
  if (key === undefined)
    throw new CommandError(EXIT.refused, `No API key has the id or name '${wanted}'.`, {
      hint: `List the API keys with \`synod api-key list\`.${advice}`,
    })
  if (others.length === 0) return key
  const choices = [key, ...others].map(({ id, createdAt }) => `  ${id}  created ${createdAt}`)
  throw new CommandError(EXIT.usage, `${choices.length} API keys have the name '${wanted}'.`, {
    hint: ['Use one of their ids:', ...choices].join('\n'),
  })
}

function keyFields(key: Schemas['ApiKeyDetails']): Field[] {
  return [
    ['id', key.id],
    ...rightsFields(key),
    ['blocked', key.blocked?.join(' ')],
    ['created', key.createdAt && momentText(key.createdAt)],
    ['last used', key.lastUsedAt && momentText(key.lastUsedAt)],
  ]
}

/** Sorted by name. The entry `anonymous` appears only if it has grants. */
function keysTable(keys: readonly Key[]): string {
  const rows = keys
    .filter((key) => isRealKey(key) || key.grants.length > 0)
    .toSorted((a, b) => a.name.localeCompare(b.name) || (a.createdAt ?? '').localeCompare(b.createdAt ?? ''))
    .map(({ id, name, createdAt, expiresAt, grants }) => [
      name,
      id,
      createdAt?.slice(0, 10) ?? '',
      expiresAt === undefined ? 'never' : expiryText(expiresAt),
      grants.join(' ') || 'none',
    ])
  return table(['name', 'id', 'created', 'expires', 'grants'], rows)
}

function expiryText(time: string): string {
  return Date.parse(time) > Date.now() ? relativeText(time) : 'expired'
}

function grantOption(flag: string, description: string): Option {
  return new Option(`${flag} <grant>`, `${description}; can be repeated`).argParser(
    (text, before: readonly string[] | undefined) => {
      const grants = text.split(/[\s,]+/)
      const wrong = grants.find((grant) => !GRANT.test(grant))
      if (wrong === undefined) return [...new Set([...(before ?? []), ...grants])]
      const encoded = withEncodedKey(wrong)
      throw new InvalidArgumentError(encoded === undefined ? GRANT_HINT : `Write ${encoded}.`)
    },
  )
}

function subjectOption(flag: string, description: string): Option {
  return new Option(`${flag} <subject>`, `${description}; can be repeated`).argParser(
    (subject, before: readonly string[] | undefined) => [...(before ?? []), subject],
  )
}

function chosenLimits(limits: LimitChanges): Schemas['Limits'] {
  return Object.fromEntries(Object.entries(limits).filter(([, value]) => value !== null))
}

function limitOption(description = 'a limit, such as produceBytesPerSecond=1MiB or streams=none'): Option {
  return new Option('--limit <name=value>', `${description}; can be repeated`).argParser(
    (text, before: LimitChanges | undefined) => {
      const [, name = '', value = ''] = /^(\w+)=(.*)$/.exec(text) ?? []
      const limit = value === 'none' ? null : parseAmount(name, value)
      if (!LIMIT_NAMES.includes(name) || limit === undefined)
        throw new InvalidArgumentError(`Use NAME=NUMBER or NAME=none, with one of ${LIMIT_NAMES.join(', ')}.`)
      return { ...before, [name]: limit }
    },
  )
}

/** Parses a duration from now or a time into an RFC 3339 time, and keeps 'never'. */
function expiry(text: string): string {
  if (text === 'never') return text
  const atMs = parseTimestamp(text) ?? Date.now() + (parseDuration(text) ?? Number.NaN)
  if (Number.isNaN(atMs))
    throw new InvalidArgumentError(
      'Use a duration such as 90d, a time such as 2030-01-31T00:00:00Z, or never.',
    )
  return timeText(atMs)
}
