import { hostname, userInfo } from 'node:os'
import type { Command } from 'commander'
import type { Schemas } from 'synod-client/api'
import { SynodError } from '../../base/errors.ts'
import { brokerId } from '../../base/ids.ts'
import { loadConfig } from '../../broker/config/config.ts'
import { planProcesses, processConfig } from '../../broker/config/processes.ts'
import { recoveryJson } from '../../services/metadata/port/operation.ts'
import { asCommandError, CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { recoveryText, withRecoveryOptions, type RecoveryFlags } from './cluster.ts'
import { addConfigFlags, type ConfigFlags } from './serve.ts'

interface Options extends RecoveryFlags {
  readonly config?: string
  readonly json?: boolean
}

export function addUnsafeRecover(program: Command, output: Output): void {
  const command = withRecoveryOptions(program.command('unsafe-recover'))
    .description('like `cluster recover`, for a stopped broker: it runs that broker until the recovery ends')
    .option('--json', 'print JSON')
  const flags = addConfigFlags(command)
  command.action(async (options: Options) => recover(options, flags(), output))
}

async function recover(options: Options, flags: ConfigFlags, output: Output): Promise<void> {
  const isDryRun = options.yesLoseData !== true
  // Imported late, so that other commands do not load the broker's code.
  const { recoverUnsafely } = await import('../../broker/broker.ts')
  try {
    const { config } = loadConfig({ file: options.config, env: process.env, flags })
    const { count } = planProcesses(config)
    const siblings = Array.from({ length: count - 1 }, (_, before) =>
      processConfig(config, before + 1, count),
    )
    const by = `${userInfo().username}@${hostname()}`
    const lost = options.lost?.map(brokerId)
    // Serialize the result, which drops undefined fields, so that it has exactly the form of the API's response.
    const json = JSON.stringify(
      recoveryJson(await recoverUnsafely(processConfig(config, 0, count), { isDryRun, lost, by }, siblings)),
    )
    output.line(
      options.json === true
        ? json
        : recoveryText(JSON.parse(json) as Schemas['Recovery'], 'synod unsafe-recover …'),
    )
  } catch (error) {
    if (!(error instanceof SynodError) || error.code === 'invalid-config') throw asCommandError(error)
    throw new CommandError(EXIT.refused, error.message, { hint: error.hint, cause: error })
  }
  if (isDryRun) throw new CommandError(EXIT.refused, 'Nothing was changed without --yes-lose-data.')
  output.note('The broker has stopped again. Start it as usual.')
}
