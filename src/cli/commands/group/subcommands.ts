import type { Command } from 'commander'
import type { NamedGroup } from '../../client/calls.ts'
import { withHint } from '../../client/errors.ts'
import type { Output } from '../../process/output.ts'
import { withClientOptions, type ClientOptions } from '../options.ts'

export const GROUP_ROUTE = '/v1/topics/{topic}/groups/{group}'

/** The group, the options and the output of one run of a subcommand. */
export type GroupRun<Options = unknown> = NamedGroup &
  ClientOptions &
  Readonly<Options> & { readonly output: Output }

export type AddSubcommand = ReturnType<typeof subcommands>

/** Returns a function that adds a subcommand whose first arguments are a topic and a name. `hintsFor` returns hints by error code. */
export function subcommands(
  parent: Command,
  output: Output,
  noun: 'group' | 'webhook',
  hintsFor: (named: NamedGroup) => Readonly<Record<string, string>>,
) {
  return <Options, Third>(
    word: string,
    description: string,
    action: (run: GroupRun<Options>, third: Third) => Promise<void>,
  ) => {
    const command = withClientOptions(parent.command(word).description(description))
    return command
      .argument('<topic>', 'the name of the topic')
      .argument(`<${noun}>`, `the name of the ${noun}`)
      .action((topic: string, name: string, third: Third) =>
        action({ ...command.opts<GroupRun<Options>>(), topic, name, output }, third).catch(
          (error: unknown) => {
            throw withHint(error, hintsFor({ topic, name }))
          },
        ),
      )
  }
}

export function print({ json, output }: GroupRun, result: object, text: string): void {
  output.line(json === true ? JSON.stringify(result) : text)
}

export function title({ topic, name }: NamedGroup): string {
  return `group ${name} of ${topic}`
}
