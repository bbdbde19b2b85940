import type { Command } from 'commander'
import { parse, stringify } from 'yaml'
import type { Schemas } from 'synod-client/api'
import { messageOf } from '../../../base/errors.ts'
import { isJsonObject } from '../../../base/json.ts'
import { dataOf } from '../../client/cluster-client.ts'
import { readNamedFile } from '../../client/credentials.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { outColors, type Output } from '../../process/output.ts'
import { printable, table } from '../../process/text.ts'
import { withAdminOptions, type ClientOptions } from '../options.ts'
import { warnOfEndedWork, warnIfBehind, warningText } from '../../client/owned-work.ts'
import { hasNoOtherCredentials, relativeText } from './shared.ts'

const ISSUER = '/v1/issuers/{issuer}'
/** The fields of an issuer in API responses that are not settings, and so are left out of a settings file. */
const REPORTED = ['name', 'keyStatus', 'brokersBehind', 'ended']
const SET_HELP = `
The file is YAML or JSON. For example:
  kind: jwt
  issuer: https://id.example.org/realms/corp
  audience: synod
  rules:
    - { claim: groups, value: platform, grants: [admin] }
    - { claim: sub, grants: ['read:inbox.{sub}.*'] }

To change an issuer: synod issuer show corp > corp.yaml, edit the file, and set it again.`

export function addIssuer(program: Command, output: Output): void {
  const issuer = program.command('issuer').description('accept JWTs or client certificates')
  const subcommand = (name: string, description: string) =>
    withAdminOptions(issuer.command(name).description(description))

  subcommand('set', 'create or replace an issuer')
    .argument('<name>', 'your name for it')
    .argument('<file>', 'its settings and rules')
    .addHelpText('after', SET_HELP)
    .action((name: string, file: string, options: ClientOptions) => set(name, file, options, output))
  subcommand('list', 'list the issuers and the state of their keys').action((options: ClientOptions) =>
    list(options, output),
  )
  subcommand('show', 'print an issuer in the form that `set` reads')
    .argument('<name>')
    .action((name: string, options: ClientOptions) => show(name, options, output))
  subcommand('delete', 'stop accepting an issuer’s credentials, and end their connections')
    .argument('<name>')
    .action((name: string, options: ClientOptions) => remove(name, options, output))
}

async function set(
  name: string,
  file: string,
  { cluster, json }: ClientOptions,
  output: Output,
): Promise<void> {
  // The broker validates the settings.
  const body = readSettings(file) as Schemas['IssuerSpec']
  const isFirst = await hasNoOtherCredentials(cluster)
  const { data, response } = await cluster.api.PUT(ISSUER, { params: { path: { issuer: name } }, body })
  const issuer = data!
  const verb = response.status === 201 ? 'Created' : 'Replaced'
  const accepted = issuer.kind === 'jwt' ? `the JWTs of ${issuer.issuer}` : 'client certificates'
  if (json === true) output.line(JSON.stringify(issuer))
  else output.line(`${verb} the issuer ${outColors.bold(name)}. Brokers accept ${printable(accepted)}.`)
  if (issuer.login !== undefined)
    output.note(
      `At the issuer, allow the redirect URI ${new URL(`/console/login/${name}`, cluster.url).href}, and the same path at each other address of the console.`,
    )
  if (isFirst) output.note(warningText('From now on, every request needs credentials.'))
  warnOfEndedWork(issuer.ended, isFirst ? 'anonymous' : `issuer:${name}`, output)
  warnIfBehind(issuer, 'does not apply the change yet', output)
}

async function list({ cluster, json }: ClientOptions, output: Output): Promise<void> {
  const { items: issuers } = await dataOf(cluster.api.GET('/v1/issuers'))
  if (json === true) return output.line(JSON.stringify({ issuers }))
  if (issuers.length === 0) return output.note('There are no issuers. To add one: synod issuer set NAME FILE')
  const rows = issuers.map(({ name, kind, issuer = '', audience = '', rules, keyStatus }) => {
    const fetched = keyStatus?.fetchedAt === undefined ? '' : `, fetched ${relativeText(keyStatus.fetchedAt)}`
    return [
      name,
      kind,
      issuer,
      [audience].flat().join(' '),
      String(rules.length),
      `${keyStatus?.count ?? ''}${fetched}`,
    ].map(printable)
  })
  output.line(table(['name', 'kind', 'issuer', 'audience', 'rules', 'keys'], rows))
  for (const issuer of issuers) noteProblem(issuer, output)
}

async function show(name: string, { cluster, json }: ClientOptions, output: Output): Promise<void> {
  const issuer = await dataOf(cluster.api.GET(ISSUER, { params: { path: { issuer: name } } }))
  output.line(json === true ? JSON.stringify(issuer) : stringify(settingsOf(issuer)).trimEnd())
  noteProblem(issuer, output)
}

async function remove(name: string, { cluster, json }: ClientOptions, output: Output): Promise<void> {
  const wasLast = await hasNoOtherCredentials(cluster, name)
  const issuer = await dataOf(cluster.api.DELETE(ISSUER, { params: { path: { issuer: name } } }))
  output.line(json === true ? JSON.stringify(issuer) : `Removed the issuer ${outColors.bold(name)}.`)
  if (wasLast)
    output.note(warningText('No API key and no issuer is left. A cluster on loopback is open again.'))
  warnOfEndedWork(issuer.ended, `issuer:${name}`, output)
  warnIfBehind(issuer, 'still accepts the issuer, so stop it', output)
}

function readSettings(file: string): object {
  const text = readNamedFile(file, file)
  try {
    const settings: unknown = parse(text, (field, value: unknown) => {
      // Reject an empty `value`: the API would treat it as omitted, and a rule without a value matches everything.
      if (field === 'value' && value === null)
        throw new Error('a `value` is empty. Put it in quotes if it begins with #')
      return value
    })
    if (!isJsonObject(settings)) throw new Error('it has no fields')
    return settingsOf(settings)
  } catch (error) {
    const [reason] = messageOf(error).split(':\n')
    throw new CommandError(EXIT.usage, `${file} does not describe an issuer: ${reason}.`, {
      hint: 'For an example, see: synod issuer set --help',
    })
  }
}

function settingsOf(issuer: object): object {
  return Object.fromEntries(Object.entries(issuer).filter(([field]) => !REPORTED.includes(field)))
}

function noteProblem({ name, keyStatus }: Schemas['Issuer'], output: Output): void {
  if (keyStatus?.problem === undefined) return
  const consequence =
    keyStatus.count === 0
      ? 'It rejects the issuer’s JWTs until it can.'
      : 'The known keys stay valid for 24 hours after the last fetch.'
  output.note(
    warningText(
      `This broker cannot fetch the keys of ${name}: ${printable(keyStatus.problem)}.\n${consequence}`,
    ),
  )
}
