import { Option, type Command } from 'commander'
import { GROUP_MODES, GROUP_SETTINGS, groupSettings } from '../../../services/groups/port/settings.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import {
  groupPath,
  listItems,
  type GroupInfoJson,
  type GroupStatusJson,
  type GroupSummaryJson,
  type SeekJson,
} from '../../group/group-api.ts'
import { configText, listText, seekText, statusText } from './text.ts'
import { addRecordCommands } from './records.ts'
import { deadLetterText, redrive, REDRIVE_HELP } from './redrive.ts'
import { print, subcommands, title, type Run } from './subcommands.ts'
import { call, callJson } from '../../client/errors.ts'
import type { Output } from '../../process/output.ts'
import { topicPath, whichCluster } from '../../client/calls.ts'
import {
  setting,
  wholeNumber,
  POSITIONS,
  withClientOptions,
  type ClientOptions,
} from '../../process/arguments.ts'

export function addCommand(program: Command, output: Output): void {
  const group = program.command('group').description('inspect and manage consumer groups')
  const add = subcommands(group, output)

  withClientOptions(
    group.command('list').description('list groups with their state and lag, the worst first'),
  )
    .argument('[topic]', 'only the groups of this topic')
    .option('--prefix <prefix>', 'only names with this prefix', '')
    .action((topic: string | undefined, options: ClientOptions & { prefix: string }) =>
      list(topic, options, output),
    )
  add('show', 'show the state, lag, partitions and members of a group', show)
  add('create', 'create a group', create)
    .addOption(
      new Option('--mode <mode>', 'ordered (default) shares partitions, queue shares records').choices(
        GROUP_MODES,
      ),
    )
    .option('--from <position>', `where to start: ${POSITIONS} (default: earliest)`)
    .option('--config <name=value>', 'a group setting; can be repeated', setting)
    .addHelpText('after', settingsHelp)
  add('set', 'change the settings of a group', set)
    .argument('<settings...>', 'each as name=value, such as leaseMs=60000', setting)
    .addHelpText('after', settingsHelp)
  add('seek', 'skip records, or process them again', seek)
    .requiredOption('--to <position>', POSITIONS)
    .option(
      '--partition <number>',
      'move only this partition; can be repeated',
      (text, before: number[] | undefined) => [...(before ?? []), wholeNumber(text)],
    )
    .option('--dry-run', 'show the effect, but change nothing')
  add('pause', 'stop delivering records', (run: Run) => setPaused(run, true))
  add('resume', 'continue delivering records', (run: Run) => setPaused(run, false))
  addRecordCommands(add)
  add('redrive', 'copy the dead letters of a group back to its topic', redrive)
    .option('--from <topic>', 'the topic with the dead letters (default: the deadLetterTopic of the group)')
    .addHelpText('after', REDRIVE_HELP)
  add('remove-member', 'take the partitions away from a member', removeMember).argument('<member>')
  add('delete', 'delete a group and its positions', remove).option('--yes', 'confirm the deletion')
}

function settingsHelp({ command }: { readonly command: Command }): string {
  const help = command.createHelp()
  const width = Math.max(...groupSettings.names.map((name) => name.length))
  const items = Object.entries(GROUP_SETTINGS).map(([name, row]) =>
    help.formatItem(name, width, groupSettings.describe(row), help),
  )
  return ['\nSettings:', ...items].join('\n')
}

async function list(
  topic: string | undefined,
  { url, json, prefix }: ClientOptions & { prefix: string },
  output: Output,
): Promise<void> {
  const path = `${topic === undefined ? 'v1' : topicPath(topic)}/groups`
  const groups: GroupSummaryJson[] = []
  let isIncomplete = false
  for await (const item of listItems(url, path, { prefix }, () => (isIncomplete = true)))
    groups.push(JSON.parse(item) as GroupSummaryJson)
  if (json === true) output.line(JSON.stringify({ groups }))
  else if (groups.length > 0) output.line(listText(groups))
  else if (!isIncomplete)
    output.note(`No groups found. To create one: synod group create ${topic ?? 'TOPIC'} NAME`)
  if (isIncomplete)
    throw new CommandError(
      EXIT.tryAgain,
      'Groups may be missing from this list, because the brokers that store them are unavailable.',
      {
        hint: 'synod broker list shows which brokers are down.',
      },
    )
}

async function show(run: Run): Promise<void> {
  const group = await callJson<GroupStatusJson>(run.url, groupPath(run))
  const from = run.json === true ? null : group.config.deadLetterTopic
  print(run, group, statusText(group, from === null ? '' : await deadLetterText(run, from)))
}

async function create(run: Run<{ mode?: string; from?: string; config?: object }>): Promise<void> {
  const { mode, from, config } = run
  checkSettings(config ?? {})
  const response = await call(run.url, groupPath(run), { method: 'PUT', json: { mode, from, config } })
  const group = (await response.json()) as GroupInfoJson
  const text =
    response.status === 201
      ? `Created ${title(run)} in ${group.mode} mode, starting at ${from ?? 'the earliest record'}.`
      : `The ${title(run)} already exists in ${group.mode} mode, and keeps its position.`
  print(run, group, text)
}

function checkSettings(config: object): void {
  if ('mode' in config)
    throw new CommandError(EXIT.usage, 'The mode is not a setting. It is fixed when the group is created.', {
      hint: `To create a group: synod group create TOPIC NAME --mode ${String(config.mode)}`,
    })
  const problem = groupSettings.boundsProblem(config)
  if (problem === undefined) return
  const unit = problem.field.endsWith('Ms') ? ' The unit is milliseconds: write 10000 for 10 seconds.' : ''
  throw new CommandError(EXIT.usage, problem.detail, { hint: `${problem.hint}${unit}` })
}

async function set(run: Run, config: object): Promise<void> {
  checkSettings(config)
  const group = await callJson<GroupInfoJson>(run.url, groupPath(run), { method: 'PATCH', json: { config } })
  print(run, group, `Changed ${title(run)}.\n${configText(group)}`)
}

async function setPaused(run: Run, paused: boolean): Promise<void> {
  const group = await callJson<GroupInfoJson>(run.url, groupPath(run), { method: 'PATCH', json: { paused } })
  print(
    run,
    group,
    paused
      ? `Paused ${title(run)}. Workers can finish the records that they have.`
      : `Resumed ${title(run)}.`,
  )
}

async function seek(run: Run<{ to: string; partition?: number[]; dryRun?: boolean }>): Promise<void> {
  const { to, partition: partitions, dryRun = false } = run
  const json = { to, partitions, dryRun }
  const before = await callJson<GroupStatusJson>(run.url, groupPath(run))
  const result = await callJson<SeekJson>(run.url, groupPath(run, 'seek'), { method: 'POST', json })
  print(run, result, seekText(result, before, dryRun))
}

async function removeMember(run: Run, member: string): Promise<void> {
  await call(run.url, groupPath(run, 'members', member), { method: 'DELETE' })
  print(run, { removed: member }, `Removed ${member} from ${title(run)}.`)
}

async function remove(run: Run<{ yes?: boolean }>): Promise<void> {
  if (run.yes !== true)
    throw new CommandError(
      EXIT.usage,
      `Deleting ${title(run)} from ${await whichCluster(run.url)} permanently removes its positions.`,
      {
        hint: `Stop its workers, or they may create it again and start over. To confirm, run: synod group delete ${run.topic} ${run.name} --yes`,
      },
    )
  await call(run.url, groupPath(run), { method: 'DELETE' })
  print(run, { deleted: run.name }, `Deleted ${title(run)}.`)
}
