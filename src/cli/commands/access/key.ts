import type { Command } from 'commander'
import { withAdminOptions, type AdminOptions } from '../options.ts'
import {
  createKey,
  findKey,
  hasNoOtherCredentials,
  isRealKey,
  listKeys,
  type ChangedKeyJson,
  type KeyJson,
} from '../../access/key-api.ts'
import { expiry, grantOption, GRANTS_HELP, limitOption, type LimitChanges } from '../../access/key-options.ts'
import { behindText, fieldsText, keyFields, keysTable, rightsFields, warningText } from './text.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { call, callJson } from '../../client/errors.ts'
import { errorColors, outColors, type Output } from '../../process/output.ts'

interface KeyOptions extends AdminOptions {
  readonly grant?: readonly string[]
  readonly limit?: LimitChanges
  readonly expires?: string
}

interface AlterOptions extends KeyOptions {
  readonly name?: string
  readonly addGrant?: readonly string[]
  readonly removeGrant?: readonly string[]
}

const KEY_ARGUMENT = ['<key>', 'its id, or its name if that is unique'] as const
const EXPIRES_OPTION = ['--expires <when>', 'a duration such as 90d, a date, or never', expiry] as const
const CREATE_HELP = `${GRANTS_HELP}

Only the secret goes to standard output. Examples:
  synod key create ops --grant admin --config broker.yaml > ops.key
  export SYNOD_KEY=$(synod key create shop --grant 'produce:orders-*' --expires 90d)`
const NO_ADMINISTRATOR =
  'No key has the grant admin, so no key can manage the others. The cluster secret can create one:\n' +
  '  synod key create ops --grant admin --config broker.yaml   (for synod dev: --data FOLDER)'

export function addCommand(program: Command, output: Output): void {
  const key = program.command('key').description('create, list, change and revoke keys')
  const subcommand = (name: string, description: string) =>
    withAdminOptions(key.command(name).description(description))

  subcommand('create', 'create a key and print its secret')
    .argument('<name>', 'a label for people, such as the name of a program')
    .addOption(grantOption('--grant', 'what the key allows').makeOptionMandatory())
    .option(...EXPIRES_OPTION)
    .addOption(limitOption())
    .addHelpText('after', CREATE_HELP)
    .action((name: string, options: KeyOptions) => create(name, options, output))
  subcommand('list', 'list the keys').action((options: AdminOptions) => list(options, output))
  subcommand('show', 'show a key, without its secret')
    .argument(...KEY_ARGUMENT)
    .action((text: string, options: AdminOptions) => show(text, options, output))
  subcommand('alter', 'change a key; the key `anonymous` stands for callers without credentials')
    .argument(...KEY_ARGUMENT)
    .addOption(grantOption('--grant', 'replace all grants').conflicts(['addGrant', 'removeGrant']))
    .addOption(grantOption('--add-grant', 'add a grant'))
    .addOption(grantOption('--remove-grant', 'remove a grant'))
    .option(...EXPIRES_OPTION)
    .addOption(limitOption())
    .option('--name <name>', 'rename the key')
    .addHelpText('after', GRANTS_HELP)
    .action((text: string, options: AlterOptions) => alter(text, options, output))
  subcommand('revoke', 'revoke a key and its tokens, and end its connections')
    .argument(...KEY_ARGUMENT)
    .option('--yes', 'confirm the revocation of the last key with the grant admin')
    .action((text: string, options: AdminOptions & { yes?: boolean }) => revoke(text, options, output))
}

async function create(name: string, options: KeyOptions, output: Output): Promise<void> {
  const { url, grant: grants, limit = {}, expires } = options
  const isFirst = await hasNoOtherCredentials(undefined, url)
  const created = await createKey(url, {
    name,
    grants,
    limits: Object.fromEntries(Object.entries(limit).filter(([, value]) => value !== null)),
    expiresAt: expires === 'never' ? undefined : expires,
  })
  if (options.json === true) output.line(JSON.stringify(created))
  else {
    output.note(`Created the key ${errorColors.bold(name)}.`)
    output.note(fieldsText([['id', created.id], ...rightsFields(created)], errorColors))
    output.note('Its secret is shown only this once. Commands read it from SYNOD_KEY or SYNOD_KEY_FILE.')
    output.line(outColors.cyan(created.key))
  }
  if (isFirst) output.note(warningText('This is the first key. From now on, every request needs one.'))
  if (isFirst && !isAdministrator(created)) output.note(warningText(NO_ADMINISTRATOR))
  noteIfAny(behindText(created, 'does not know the key yet'), output)
}

async function list({ url, json }: AdminOptions, output: Output): Promise<void> {
  const keys = await listKeys(url)
  if (json === true) output.line(JSON.stringify({ keys }))
  else if (keys.some(isRealKey)) output.line(keysTable(keys))
  else output.note('There are no keys. To create the first one: synod key create ops --grant admin')
}

async function show(text: string, { url, json }: AdminOptions, output: Output): Promise<void> {
  const key = await callJson<KeyJson>(url, `v1/keys/${findKey(await listKeys(url), text).id}`)
  output.line(
    json === true ? JSON.stringify(key) : `${outColors.bold(key.name)}\n${fieldsText(keyFields(key))}`,
  )
}

async function alter(text: string, options: AlterOptions, output: Output): Promise<void> {
  const { url, name, grant, addGrant, removeGrant, limit: limits, expires } = options
  if ([name, grant, addGrant, removeGrant, limits, expires].every((value) => value === undefined))
    throw new CommandError(EXIT.usage, 'There is nothing to change.', {
      hint: 'Use --grant, --add-grant, --remove-grant, --expires, --limit or --name.',
    })
  const keys = await listKeys(url)
  const path = `v1/keys/${findKey(keys, text).id}`
  const response = await call(url, path)
  const before = (await response.json()) as KeyJson
  const unknown = removeGrant?.find((each) => !before.grants.includes(each))
  if (unknown !== undefined)
    throw new CommandError(EXIT.refused, `The key ${before.name} does not have the grant ${unknown}.`, {
      hint: `Its grants are: ${before.grants.join(' ') || 'none'}`,
    })
  const kept = before.grants.filter((each) => removeGrant?.includes(each) !== true)
  const grants = grant ?? [...new Set([...kept, ...(addGrant ?? [])])]
  const key = await callJson<ChangedKeyJson>(url, path, {
    method: 'PATCH',
    // The ETag keeps this from undoing a change that another administrator has just made.
    headers: {
      'content-type': 'application/merge-patch+json',
      'if-match': response.headers.get('etag') ?? '*',
    },
    json: { name, grants, limits, expiresAt: expires === 'never' ? null : expires },
  })
  if (options.json === true) output.line(JSON.stringify(key))
  else output.line(`Changed the key ${outColors.bold(key.name)}.\n${fieldsText(keyFields(key))}`)
  if (isLastAdministrator(before, keys) && !isAdministrator(key)) output.note(warningText(NO_ADMINISTRATOR))
  noteIfAny(behindText(key, 'still applies the old grants'), output)
}

async function revoke(
  text: string,
  options: AdminOptions & { yes?: boolean },
  output: Output,
): Promise<void> {
  const keys = await listKeys(options.url)
  const found = findKey(keys, text)
  if (isLastAdministrator(found, keys) && options.yes !== true)
    throw new CommandError(EXIT.usage, `${found.name} is the last key with the grant admin.`, {
      hint: 'Create its successor first, or confirm with --yes.',
    })
  const key = await callJson<ChangedKeyJson>(options.url, `v1/keys/${found.id}`, { method: 'DELETE' })
  if (options.json === true) output.line(JSON.stringify(key))
  else output.line(`Revoked the key ${outColors.bold(key.name)} (${key.id}) and its tokens.`)
  if (keys.filter(isRealKey).length === 1)
    output.note(warningText('No key is left. A cluster on loopback without an issuer is open again.'))
  else if (isLastAdministrator(found, keys)) output.note(warningText(NO_ADMINISTRATOR))
  noteIfAny(behindText(key, 'still accepts the key, so stop it'), output)
}

function isAdministrator({ grants, expiresAt }: KeyJson): boolean {
  return grants.includes('admin') && (expiresAt === undefined || Date.parse(expiresAt) > Date.now())
}

function isLastAdministrator(key: KeyJson, keys: readonly KeyJson[]): boolean {
  return isAdministrator(key) && !keys.some((other) => other.id !== key.id && isAdministrator(other))
}

function noteIfAny(text: string | undefined, output: Output): void {
  if (text !== undefined) output.note(text)
}
