import type { Command } from 'commander'
import { POSITIONS, withClientOptions, type ClientOptions } from '../../process/arguments.ts'
import { ProblemError } from '../../client/errors.ts'
import type { Output } from '../../process/output.ts'
import type { GroupName } from '../../group/group-api.ts'

/** The group, the options and the output of one run of a subcommand. */
export type Run<Options = unknown> = GroupName &
  ClientOptions &
  Readonly<Options> & { readonly output: Output }

export type AddSubcommand = ReturnType<typeof subcommands>

/** Returns a function that adds a subcommand whose first arguments are a topic and a group. */
export function subcommands(parent: Command, output: Output) {
  return <Options, Third>(
    word: string,
    description: string,
    action: (run: Run<Options>, third: Third) => Promise<void>,
  ) => {
    const command = withClientOptions(parent.command(word).description(description))
    return command
      .argument('<topic>', 'the name of the topic')
      .argument('<group>', 'the name of the group')
      .action((topic: string, name: string, third: Third) =>
        action({ ...command.opts<Run<Options>>(), topic, name, output }, third).catch((error: unknown) => {
          throw withCommandHint(error, { topic, name })
        }),
      )
  }
}

/** The broker's hints name HTTP calls. */
function withCommandHint(error: unknown, { topic, name }: GroupName): unknown {
  if (!(error instanceof ProblemError)) return error
  const hints: Readonly<Record<string, string>> = {
    'topic-not-found': 'Name the topic first, then the group. To see both: synod group list',
    'group-not-found': `To see the groups: synod group list ${topic}`,
    'group-config-differs': `The mode is fixed. To change a setting: synod group set ${topic} ${name} NAME=VALUE`,
    'not-found': `To see the members: synod group show ${topic} ${name}`,
    'invalid-offset': `A position is ${POSITIONS}.`,
    'offset-out-of-range': 'Use a lower offset, or latest.',
  }
  const hint = hints[error.problem.code ?? '']
  return hint === undefined ? error : new ProblemError(error.status, { ...error.problem, hint })
}

export function print({ json, output }: Run, result: object, text: string): void {
  output.line(json === true ? JSON.stringify(result) : text)
}

export function title({ topic, name }: GroupName): string {
  return `group ${name} of ${topic}`
}
