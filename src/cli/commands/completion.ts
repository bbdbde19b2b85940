import { Argument, type Command } from 'commander'
import { completionScript, SHELLS, type Shell } from '../completion/scripts.ts'
import { completionNodes } from '../completion/tree.ts'
import type { Output } from '../process/output.ts'

/** All other commands must be added to the program before this one runs. */
export function addCommand(program: Command, output: Output): void {
  program
    .command('completion')
    .description('print a shell completion script')
    .addArgument(new Argument('<shell>', 'your shell').choices(SHELLS))
    .action((shell: Shell) => output.line(completionScript(shell, completionNodes(program)).trimEnd()))
}
