import { Option, type Command } from 'commander'
import { sh } from '../../../base/codec/shell-word.ts'
import { describeSetting } from '../../../base/settings.ts'
import { pages, type Schemas } from 'synod-client/api'
import { GROUP_MODES, GROUP_SETTINGS, groupSettings } from '../../../services/groups/port/settings.ts'
import { checkedSegment, createOnly, getGroup, groupPath, type NamedGroup } from '../../client/calls.ts'
import { dataOf, given } from '../../client/cluster-client.ts'
import { POSITIONS, setting, parseWhole } from '../../process/arguments.ts'
import { selectionBody, withSelectionOptions, type SelectionOptions } from '../../client/selection.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import type { Output } from '../../process/output.ts'
import { confirmationNeeded, unfinishedText } from '../../client/deletions.ts'
import { withClientOptions, type ClientOptions } from '../options.ts'
import { addRecordCommands } from './records.ts'
import { deadLetterText, redrive, REDRIVE_HELP } from './redrive.ts'
import { GROUP_ROUTE, print, subcommands, title, type GroupRun } from './subcommands.ts'
import { configText, groupListText, seekText, selectionLine, statusText } from './text.ts'

export function addGroup(program: Command, output: Output): void {
  const group = program.command('group').description('inspect and manage consumer groups')
  const add = subcommands(group, output, 'group', hintsFor)

  withClientOptions(
    group.command('list').description('list groups with their state and lag, the worst first'),
  )
    .argument('[topic]', 'only the groups of this topic')
    .option('--prefix <prefix>', 'only names with this prefix', '')
    .action((topic: string | undefined, options: ClientOptions & { prefix: string }) =>
      list(topic, options, output),
    )
  add('show', 'show the state, lag, partitions and members of a group', show)
  withSelectionOptions(add('create', 'create a group', create))
    .addOption(
      new Option('--mode <mode>', 'ordered (default) shares partitions, queue shares records').choices(
        GROUP_MODES,
      ),
    )
    .option('--from <position>', `where to start: ${POSITIONS} (default: earliest)`)
    .option('--set <name=value>', 'a group setting; can be repeated', setting)
    .addHelpText('after', settingsHelp)
  add('set', 'change the settings of a group', set)
    .argument('<settings...>', 'each as name=value, such as leaseMs=60000', setting)
    .addHelpText('after', settingsHelp)
  add('seek', 'skip records, or process them again', seek)
    .requiredOption('--to <position>', POSITIONS)
    .option(
      '--partition <number>',
      'move only this partition; can be repeated',
      (text, before: number[] | undefined) => [...(before ?? []), parseWhole(text)],
    )
    .option('--dry-run', 'show the effect, but change nothing')
  add('pause', 'stop delivering records', (run: GroupRun) => setPaused(run, true))
  add('resume', 'continue delivering records after a pause or a hold', (run: GroupRun) =>
    setPaused(run, false),
  )
  addRecordCommands(add)
  add('redrive', 'copy the dead letters of a group back to its topic', redrive)
    .option('--from <topic>', 'the topic with the dead letters (default: the deadLetterTopic of the group)')
    .addOption(
      new Option('--outdated <action>', 'what to do with a dead letter whose key has changed since').choices([
        'skip',
        'copy',
      ]),
    )
    .addHelpText('after', REDRIVE_HELP)
  add('remove-member', 'take the partitions away from a member', removeMember).argument('<member>')
  add('delete', 'delete a group and its positions', remove).option('--yes', 'confirm the deletion')
}

function hintsFor({ topic, name }: NamedGroup): Readonly<Record<string, string>> {
  return {
    'topic-not-found': 'Name the topic first, then the group. To see both: synod group list',
    'group-not-found': sh`To see the groups: synod group list ${topic}`,
    'group-config-differs': sh`The mode and the selection are fixed. To change a setting: synod group set ${topic} ${name} NAME=VALUE`,
    'not-found': sh`To see the members: synod group show ${topic} ${name}`,
    'invalid-offset': `A position is ${POSITIONS}.`,
    'offset-out-of-range': 'Use a lower offset, or latest.',
  }
}

function settingsHelp({ command }: { readonly command: Command }): string {
  const help = command.createHelp()
  const width = Math.max(...groupSettings.names.map((name) => name.length))
  const items = Object.entries(GROUP_SETTINGS).map(([name, row]) =>
    help.formatItem(name, width, describeSetting(groupSettings, row), help),
  )
  return ['\nSettings:', ...items].join('\n')
}

async function list(
  topic: string | undefined,
  { cluster, json, prefix }: ClientOptions & { prefix: string },
  output: Output,
): Promise<void> {
  const load = (page: object) => {
    const query = { prefix, ...(topic !== undefined && { topic }), ...page }
    return dataOf(cluster.api.GET('/v1/groups', { params: { query } }))
  }
  const groups: Schemas['GroupSummary'][] = []
  let isIncomplete = false
  for await (const { items, incomplete = false } of pages(load)) {
    groups.push(...items)
    isIncomplete ||= incomplete
  }
  if (json === true) output.line(JSON.stringify({ groups }))
  else if (groups.length > 0) output.line(groupListText(groups))
  else if (!isIncomplete)
    output.note(sh`No groups found. To create one: synod group create ${topic ?? 'TOPIC'} NAME`)
  if (isIncomplete)
    throw new CommandError(
      EXIT.tryAgain,
      'Groups may be missing from this list, because the brokers that store them are unavailable.',
      {
        hint: 'synod broker list shows which brokers are down.',
      },
    )
}

async function show(run: GroupRun): Promise<void> {
  const group = await getGroup(run.cluster, run)
  const from = run.json === true ? null : group.config.deadLetterTopic
  print(run, group, statusText(group, from === null ? '' : await deadLetterText(run, from)))
}

async function create(
  run: GroupRun<
    Pick<Schemas['GroupSpec'], 'mode' | 'from'> & { set?: Schemas['GroupConfigChange'] } & SelectionOptions
  >,
): Promise<void> {
  const { mode, from, set: config } = run
  const selection = selectionBody(run)
  checkSettings(config ?? {})
  const params = { path: groupPath(run) }
  const { data, response } = await createOnly((headers) =>
    run.cluster.api.PUT(GROUP_ROUTE, { params, headers, body: given({ mode, from, selection, config }) }),
  )
  const group = data!
  const text =
    response.status === 201
      ? `Created ${title(run)} in ${group.mode} mode, starting at ${from ?? 'the earliest record'}.`
      : `The ${title(run)} already exists in ${group.mode} mode, and keeps its position.`
  print(run, group, text + selectionLine(group))
}

export function checkSettings(config: object): void {
  if ('mode' in config)
    throw new CommandError(EXIT.usage, 'The mode is not a setting. It is fixed when the group is created.', {
      hint: sh`To create a group: synod group create TOPIC NAME --mode ${String(config.mode)}`,
    })
  const problem = groupSettings.boundsProblem(config)
  if (problem !== undefined) throw new CommandError(EXIT.usage, problem.detail, { hint: problem.hint })
}

async function set(run: GroupRun, config: object): Promise<void> {
  checkSettings(config)
  const group = await change(run, { config })
  print(run, group, `Changed ${title(run)}.\n${configText(group)}`)
}

async function setPaused(run: GroupRun, paused: boolean): Promise<void> {
  const group = await change(run, { paused })
  if (!paused) return print(run, group, `Resumed ${title(run)}.`)
  // Fetch the group's status, whose message says whether any members ignore the pause.
  const verdict = (await getGroup(run.cluster, run).catch(() => undefined))?.verdict
  const effect = verdict?.state === 'paused' ? `\n${verdict.message}` : ''
  print(run, group, `Paused ${title(run)}. Workers finish their running jobs, and start no more.${effect}`)
}

function change(run: GroupRun, body: Schemas['GroupChange']): Promise<Schemas['GroupInfo']> {
  return dataOf(run.cluster.api.PATCH(GROUP_ROUTE, { params: { path: groupPath(run) }, body }))
}

async function seek(run: GroupRun<{ to: string; partition?: number[]; dryRun?: boolean }>): Promise<void> {
  const { to, partition: partitions, dryRun = false } = run
  const request = { params: { path: groupPath(run) }, body: given({ to, partitions, dryRun }) }
  const before = await getGroup(run.cluster, run)
  const result = await dataOf(run.cluster.api.POST(`${GROUP_ROUTE}/seek`, request))
  print(run, result, seekText(result, before, dryRun))
}

async function removeMember(run: GroupRun, member: string): Promise<void> {
  const path = { ...groupPath(run), member: checkedSegment(member, 'group') }
  await run.cluster.api.DELETE(`${GROUP_ROUTE}/members/{member}`, { params: { path } })
  print(run, { removed: member }, `Removed ${member} from ${title(run)}.`)
}

async function remove(run: GroupRun<{ yes?: boolean }>): Promise<void> {
  if (run.yes !== true)
    throw await confirmationNeeded(
      run.cluster,
      `delete ${title(run)} with its positions`,
      [await unfinishedText(run.cluster, run)],
      'Stop its workers first, or they may create it again and start over. ',
    )
  await run.cluster.api.DELETE(GROUP_ROUTE, { params: { path: groupPath(run) } })
  print(run, { deleted: run.name }, `Deleted ${title(run)}.`)
}
