import { Option, type Command } from 'commander'
import { printDeclaration } from '../apply/print.ts'
import { applyFile, type ApplyOptions } from '../apply/run.ts'
import { declarationShape, editorSchema } from '../apply/schema.ts'
import { ClusterClient } from '../client/cluster-client.ts'
import { secretCredentials } from '../dev/cluster-file.ts'
import { RETRY_MS, retryForOption } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { withAdminOptions } from './options.ts'

interface Flags extends ApplyOptions {
  readonly file: string
  readonly print?: boolean
  readonly schema?: boolean
  readonly retryFor: number
}

const APPLYING = ['file', 'dryRun', 'prune', 'yes', 'resendSecrets']
const HELP = `
For example:
  topics:
    orders:
      partitions: 6
      config: { retentionMs: 7d }
      groups:
        mailer: { mode: queue }
  apiKeys:
    ops: { grants: [admin] }
    shop: { grants: ['produce:orders'] }

To begin with what a cluster has: synod apply --print > synod.yaml`

export function addApply(program: Command, output: Output): void {
  withAdminOptions(
    program
      .command('apply')
      .description('make the cluster match a file of topics, groups, API keys and more'),
  )
    .option('-f, --file <file>', 'the file, in YAML or JSON', 'synod.yaml')
    .option('--dry-run', 'show the difference, and change nothing')
    .option('--prune', 'also delete what this file has declared before, and no longer lists')
    .option('--yes', 'confirm deletions, and settings that delete records')
    .option('--resend-secrets', 'send the headers and secrets of existing webhooks again')
    .option('--no-show-secrets', 'print no secret, and so create no API key')
    .addOption(new Option('--print', 'print the file of the running cluster').conflicts(APPLYING))
    .addOption(new Option('--schema', 'print a JSON Schema for editors').conflicts([...APPLYING, 'print']))
    .addOption(retryForOption())
    .addHelpText('after', HELP)
    .action(async (flags: Flags) => {
      const cluster = flags.cluster.with({ retry: { forMs: flags.retryFor, note: output.note } })
      if (flags.print === true) return printDeclaration(cluster, flags.json === true, output)
      if (flags.schema !== true) await applyFile(flags.file, { ...flags, cluster }, output)
      else output.line(JSON.stringify(editorSchema(await declarationShape(cluster)), undefined, 2))
    })
}

/** Applies a file for `synod dev`, whose standard output may be for a program. It never deletes anything. */
export async function applyAtStart(
  file: string,
  urls: readonly string[],
  clusterSecret: string,
  output: Output,
): ReturnType<typeof applyFile> {
  const retry = { forMs: RETRY_MS, note: () => {} }
  const cluster = new ClusterClient(urls, secretCredentials(clusterSecret)).with({ retry })
  return applyFile(file, { cluster, showSecrets: true }, { ...output, line: output.note }).catch(
    (error: unknown) => {
      if (!(error instanceof CommandError) || error.hint?.includes('--yes') !== true) throw error
      throw new CommandError(EXIT.usage, error.message, {
        hint: 'Nothing has changed. To confirm, start without --apply, and run: synod apply --yes',
      })
    },
  )
}
