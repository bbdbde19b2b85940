import type { Command } from 'commander'

/** The possible next words after a command path, derived from the command definitions. */
export interface CompletionNode {
  /** The words so far: 'synod topic list'. */
  readonly path: string
  readonly commands: readonly Completion[]
  readonly options: readonly OptionCompletion[]
}

export interface Completion {
  readonly word: string
  readonly summary: string
}

export interface OptionCompletion extends Completion {
  readonly takesValue: boolean
}

/** The command itself, then all its subcommands. */
export function completionNodes(command: Command, above = ''): readonly CompletionNode[] {
  const path = `${above}${command.name()}`
  const { commands, options } = command
  const node: CompletionNode = {
    path,
    commands: commands.map((each) => ({ word: each.name(), summary: each.description() })),
    options: [
      ...options.flatMap(({ long, short, description, required }) =>
        [long, short]
          .filter((word) => word !== undefined && word !== null)
          .map((word) => ({ word, summary: description, takesValue: required })),
      ),
      { word: '--help', summary: 'print help', takesValue: false },
    ],
  }
  return [node, ...commands.flatMap((each) => completionNodes(each, `${path} `))]
}
