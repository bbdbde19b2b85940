import { hostname, userInfo } from 'node:os'
import type { Command } from 'commander'
import { loadConfig } from '../../config.ts'
import type { UnsafeRecovery } from '../../index.ts'
import { CommandError, EXIT } from '../exit-codes.ts'
import { table, type Output } from '../output.ts'
import { asCommandError } from '../start-failure.ts'
import { addConfigFlags, type ConfigFlags } from './serve.ts'

interface RecoverOptions {
  readonly config?: string
  readonly json?: boolean
  readonly yesLoseData?: boolean
}

export function addCommand(program: Command, output: Output): void {
  const command = program
    .command('unsafe-recover')
    .description(
      'recover the cluster from one broker after the others are permanently lost; without --yes-lose-data, only show what this broker holds',
    )
    .option('--yes-lose-data', 'confirm that data stored only on the other brokers is lost')
    .option('--json', 'print JSON')
  const flags = addConfigFlags(command)
  command.action(async (options: RecoverOptions) => recover(options, flags(), output))
}

async function recover(options: RecoverOptions, flags: ConfigFlags, output: Output): Promise<void> {
  const isConfirmed = options.yesLoseData === true
  // Imported late, so that other commands do not load the broker's code.
  const { recoverUnsafely, SynodError } = await import('../../index.ts')
  try {
    const { config } = loadConfig({ file: options.config, env: process.env, flags })
    const by = `${userInfo().username}@${hostname()}`
    const recovery = await recoverUnsafely(config, { isConfirmed, by, wallMs: Date.now() })
    output.line(options.json === true ? JSON.stringify(recovery) : recoveryText(recovery))
  } catch (error) {
    if (!(error instanceof SynodError) || error.code === 'invalid-config') throw asCommandError(error)
    throw new CommandError(EXIT.refused, error.message, { hint: error.hint, cause: error })
  }
  if (!isConfirmed)
    throw new CommandError(EXIT.refused, 'Nothing was changed.', {
      hint: 'To recover, and lose the data that only the other brokers held, add --yes-lose-data.',
    })
}

/** Shows what the recovery keeps, so that the operator can decide. */
function recoveryText({ broker, store, groups, elsewhere, isDone }: UnsafeRecovery): string {
  const header = ['group', 'voters', 'configuration', 'chosen slot', 'last slot', 'next offset']
  const rows = groups.map((each) => [
    each.name,
    each.voters.join(' '),
    String(each.configuration),
    String(each.chosen),
    String(each.lastSlot),
    String(each.nextOffset),
  ])
  const lines = [`broker ${broker}, store ${store}`, table(header, rows)]
  if (elsewhere.length > 0) lines.push(`Not on this broker, and not recovered: ${elsewhere.join(', ')}`)
  if (isDone)
    lines.push(
      `Broker ${broker} is now the only voter. Start it, start the others with empty data folders, then add replicas to its partitions.`,
    )
  return lines.join('\n')
}
