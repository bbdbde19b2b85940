import type { Command } from 'commander'
import { sh } from '../../../base/codec/shell-word.ts'
import type { NamedGroup } from '../../client/calls.ts'
import { withHint } from '../../client/errors.ts'
import { POSITIONS } from '../../process/arguments.ts'
import type { Output } from '../../process/output.ts'
import { withClientOptions, type ClientOptions } from '../options.ts'

export const GROUP_ROUTE = '/v1/topics/{topic}/groups/{group}'

/** The group, the options and the output of one run of a subcommand. */
export type GroupRun<Options = unknown> = NamedGroup &
  ClientOptions &
  Readonly<Options> & { readonly output: Output }

export type AddSubcommand = ReturnType<typeof subcommands>

/** Returns a function that adds a subcommand whose first arguments are a topic and a group. */
export function subcommands(parent: Command, output: Output) {
  return <Options, Third>(
    word: string,
    description: string,
    action: (run: GroupRun<Options>, third: Third) => Promise<void>,
  ) => {
    const command = withClientOptions(parent.command(word).description(description))
    return command
      .argument('<topic>', 'the name of the topic')
      .argument('<group>', 'the name of the group')
      .action((topic: string, name: string, third: Third) =>
        action({ ...command.opts<GroupRun<Options>>(), topic, name, output }, third).catch(
          (error: unknown) => {
            throw withHint(error, hintsFor({ topic, name }))
          },
        ),
      )
  }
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

export function print({ json, output }: GroupRun, result: object, text: string): void {
  output.line(json === true ? JSON.stringify(result) : text)
}

export function title({ topic, name }: NamedGroup): string {
  return `group ${name} of ${topic}`
}
