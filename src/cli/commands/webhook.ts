import { InvalidArgumentError, type Command } from 'commander'
import { sh } from '../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/api'
import { plural } from '../../base/display/words.ts'
import { durationText } from '../../base/time/duration.ts'
import { webhookGroup } from '../../services/groups/port/name.ts'
import { WEBHOOK_NAME, WEBHOOK_NAME_HINT } from '../../services/metadata/port/webhook.ts'
import { checkedSegment, groupPath, groupStateText } from '../client/calls.ts'
import { allItems, dataOf, given } from '../client/cluster-client.ts'
import { variable } from '../client/credentials.ts'
import { selectionBody, withSelectionOptions, type SelectionOptions } from '../client/selection.ts'
import { durationArgument, POSITIONS, setting } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { outColors, type Output } from '../process/output.ts'
import { settingsText, table } from '../process/text.ts'
import { confirmationNeeded, unfinishedText } from '../client/deletions.ts'
import { withClientOptions, type ClientOptions } from './options.ts'
import { checkSettings } from './group/group.ts'
import { GROUP_ROUTE, print, subcommands, type GroupRun } from './group/subcommands.ts'
import { numberText, reasonText, selectionLine, verdictText } from './group/text.ts'

type Webhook = Schemas['Webhook']
type PutOptions = SelectionOptions &
  Pick<Schemas['WebhookSpec'], 'from'> & {
    set?: Schemas['GroupConfigChange']
    header?: Record<string, string>
  }

const ROUTE = '/v1/topics/{topic}/webhooks/{webhook}'
/** The secret is passed in an environment variable, because other users of the machine can see a command's arguments. */
const SECRET_VARIABLE = 'SYNOD_WEBHOOK_SECRET'
const SECRET_HELP = `\nTo choose the secret yourself, set ${SECRET_VARIABLE}.`
const GROUP_HELP = sh`
A webhook is a consumer group, so the commands for groups work too, such as seek, records and errors:
  synod group errors TOPIC ${webhookGroup('NAME')}`

export function addWebhook(program: Command, output: Output): void {
  const parent = program
    .command('webhook')
    .description('send the records of a topic to a URL')
    .addHelpText('after', GROUP_HELP)
  const add = subcommands(parent, output, 'webhook', ({ topic }) => {
    const hint = sh`To see the webhooks: synod webhook list ${topic}`
    return { 'not-found': hint, 'group-not-found': hint }
  })

  withClientOptions(parent.command('list').description('list webhooks with their state and lag'))
    .argument('[topic]', 'only the webhooks of this topic')
    .action((topic: string | undefined, options: ClientOptions) => list(topic, options, output))
  add('show', 'show the state and the settings of a webhook', show)
  withSelectionOptions(add('set', 'create a webhook, or replace its URL and headers', put))
    .argument('<url>', 'where to send the records')
    .option('--header <name:value>', 'a header for every request; can be repeated', header)
    .option('--from <position>', `where to start: ${POSITIONS} (default: latest)`)
    .option('--set <name=value>', 'a setting of its group, such as timeoutMs=5s; can be repeated', setting)
    .addHelpText('after', SECRET_HELP)
  add('test', 'send a signed request without a record', sendTest)
  add('rotate', 'give a webhook a new secret', rotate)
    .option(
      '--grace <duration>',
      'how long the former secrets also sign; 0 after a leak (default: 24h)',
      durationArgument,
    )
    .addHelpText('after', SECRET_HELP)
  add('pause', 'stop sending records', (run: GroupRun) => setPaused(run, true))
  add('resume', 'continue sending records', (run: GroupRun) => setPaused(run, false))
  add('replay', 'send all parked records again, and the delayed ones now', replay)
  add('delete', 'delete a webhook and its position', remove).option('--yes', 'confirm the deletion')
}

function header(text: string, before: Record<string, string> = {}): Record<string, string> {
  const [, name, value = ''] = /^([^:\s]+):(.*)$/.exec(text) ?? []
  if (name === undefined) throw new InvalidArgumentError("Write it as 'Name: value'.")
  return { ...before, [name]: value.trim() }
}

function paramsOf({ topic, name }: GroupRun) {
  if (WEBHOOK_NAME.test(name)) return { path: { topic: checkedSegment(topic), webhook: name } }
  throw new CommandError(EXIT.usage, `'${name}' is not a valid name.`, { hint: WEBHOOK_NAME_HINT })
}

function groupParamsOf(run: GroupRun) {
  return { path: groupPath({ ...run, name: webhookGroup(paramsOf(run).path.webhook) }) }
}

function title({ topic, name }: GroupRun): string {
  return `webhook ${name} of ${topic}`
}

async function list(
  topic: string | undefined,
  { cluster, json }: ClientOptions,
  output: Output,
): Promise<void> {
  const load = (page: object) =>
    dataOf(
      cluster.api.GET('/v1/webhooks', {
        params: { query: { ...(topic !== undefined && { topic }), ...page } },
      }),
    )
  const webhooks = await allItems(load)
  // Show only the origin of each URL, because the path is often long, and sometimes a credential.
  const rows = webhooks.map((each) => [
    each.topic,
    each.name,
    groupStateText(each.verdict).toLowerCase(),
    ...[each.lag, each.parked].map(numberText),
    reasonText(each.owner),
    new URL(each.url).origin,
  ])
  if (json === true) output.line(JSON.stringify({ webhooks }))
  else if (rows.length > 0)
    output.line(table(['topic', 'webhook', 'state', 'lag', 'parked', 'owner', 'receiver'], rows))
  else output.note(sh`No webhooks found. To create one: synod webhook set ${topic ?? 'TOPIC'} NAME URL`)
}

async function show(run: GroupRun): Promise<void> {
  const webhook = await dataOf(run.cluster.api.GET(ROUTE, { params: paramsOf(run) }))
  const { topic, name, url, headerNames, formerSecretsUntil, failure, config, parked = 0 } = webhook
  const lines = [
    `${outColors.bold(name)}  topic ${topic}  ${url}${selectionLine(webhook)}`,
    headerNames.length > 0 && `Its own headers: ${headerNames.join(', ')}`,
    `Its group is ${webhook.group}, and its owner is ${reasonText(webhook.owner)}.`,
    formerSecretsUntil !== undefined && `Former secrets also sign until ${formerSecretsUntil}.`,
    config !== undefined && settingsText(config),
    `\n${verdictText(webhook.verdict)}`,
    failure !== undefined && `Why requests have failed: ${reasonText(failure)}`,
    webhook.paused === true &&
      sh`To check its secret, which a restore replaces: synod webhook test ${topic} ${name}`,
    webhook.paused === true && sh`To continue: synod webhook resume ${topic} ${name}`,
    parked > 0 && sh`To see the parked records: synod group records ${topic} ${webhook.group} --state parked`,
    (parked > 0 || failure !== undefined) &&
      sh`Once the receiver works: synod webhook replay ${topic} ${name}`,
  ]
  print(run, webhook, lines.filter((line) => line !== false).join('\n'))
}

async function put(run: GroupRun<PutOptions>, url: string): Promise<void> {
  const { topic, name, from, set: config, header: headers } = run
  checkSettings(config ?? {})
  const selection = selectionBody(run)
  const body = { url, ...given({ headers, from, selection, config, secret: variable(SECRET_VARIABLE) }) }
  const webhook = await dataOf(run.cluster.api.PUT(ROUTE, { params: paramsOf(run), body }))
  const own =
    webhook.headerNames.length === 0
      ? 'no headers of its own'
      : `the headers ${webhook.headerNames.join(', ')}`
  const text =
    webhook.secret === undefined
      ? `Replaced ${title(run)}. It keeps its position, and has ${own}.`
      : `Created ${title(run)}. ${secretText(webhook)}\nTo try it: ${sh`synod webhook test ${topic} ${name}`}`
  print(run, webhook, text)
}

function secretText({ secret }: Webhook): string {
  return `The receiver verifies requests with this secret, which is not shown again:\n\n  ${secret}\n`
}

async function sendTest(run: GroupRun): Promise<void> {
  const result = await dataOf(run.cluster.api.POST(`${ROUTE}/test`, { params: paramsOf(run) }))
  if (result.delivered || run.json === true)
    print(
      run,
      result,
      `The receiver responded with ${result.status} after ${durationText(result.durationMs)}.`,
    )
  if (!result.delivered)
    throw new CommandError(EXIT.refused, `The test has failed. ${reasonText(result.reason ?? '')}`)
}

async function rotate(run: GroupRun<{ grace?: number }>): Promise<void> {
  const body = given({ graceMs: run.grace, secret: variable(SECRET_VARIABLE) })
  const webhook = await dataOf(run.cluster.api.POST(`${ROUTE}/rotate`, { params: paramsOf(run), body }))
  const until = webhook.formerSecretsUntil
  const former =
    until === undefined ? 'The former secrets no longer sign.' : `Former secrets also sign until ${until}.`
  print(run, webhook, `${secretText(webhook)}\n${former}`)
}

async function setPaused(run: GroupRun, paused: boolean): Promise<void> {
  const group = await dataOf(
    run.cluster.api.PATCH(GROUP_ROUTE, { params: groupParamsOf(run), body: { paused } }),
  )
  print(
    run,
    group,
    paused ? `Paused ${title(run)}. Running requests still finish.` : `Resumed ${title(run)}.`,
  )
}

async function replay(run: GroupRun): Promise<void> {
  const act = async (action: 'replay' | 'retry', state: 'parked' | 'delayed') => {
    const request = { params: groupParamsOf(run), body: { action, state } }
    return (await dataOf(run.cluster.api.POST(`${GROUP_ROUTE}/records`, request))).changed
  }
  const [retried, replayed] = [await act('retry', 'delayed'), await act('replay', 'parked')]
  const text = `Sending ${plural(replayed, 'parked record')} and ${plural(retried, 'delayed record')} again.`
  print(run, { replayed, retried }, text)
}

async function remove(run: GroupRun<{ yes?: boolean }>): Promise<void> {
  if (run.yes !== true)
    throw await confirmationNeeded(run.cluster, `delete ${title(run)} with its secret and its position`, [
      await unfinishedText(run.cluster, { ...run, name: webhookGroup(run.name) }),
    ])
  await run.cluster.api.DELETE(ROUTE, { params: paramsOf(run) })
  print(run, { deleted: run.name }, `Deleted ${title(run)}.`)
}
