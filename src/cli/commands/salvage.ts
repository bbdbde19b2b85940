import type { Command } from 'commander'
import { sh } from '../../base/codec/shell-word.ts'
import { plural, withCommas } from '../../base/display/words.ts'
import type { SalvageLoss, SalvageReport } from '../../broker/recovery/salvage.ts'
import { asCommandError } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { table } from '../process/text.ts'

export function addSalvage(program: Command, output: Output): void {
  program
    .command('salvage')
    .description('copy all that is intact in a damaged data folder to a new one, and list what is lost')
    .argument('<folder>', 'the data folder of one stopped broker. Its data is not changed')
    .requiredOption('--to <folder>', 'the new data folder, which must not exist')
    .option('--json', 'print JSON')
    .action(async (source: string, { to, json }: { to: string; json?: boolean }) => {
      // Imported late, so that other commands do not load the broker's code.
      const { salvageFolder } = await import('../../broker/recovery/salvage.ts')
      const report = await salvageFolder(source, to).catch((error: unknown) => {
        throw asCommandError(error)
      })
      output.line(json === true ? JSON.stringify(report) : reportText(report, to))
    })
}

function reportText(report: SalvageReport, target: string): string {
  const { losses, lostMetadataEntryCount, intactPartitionCount, hasIndex, needsRecovery } = report
  const rows = losses.flatMap((loss) =>
    lossTexts(loss).map((text) => [`${loss.topic}/${loss.partition}`, text]),
  )
  if (lostMetadataEntryCount > 0)
    rows.unshift([
      'the metadata',
      `the last ${plural(lostMetadataEntryCount, 'change')} of topics, API keys and brokers`,
    ])
  const unlisted = hasIndex
    ? 'If the broker crashed, writes of its last second may be missing without being listed.'
    : 'The index is lost, so any number of the latest writes may be missing without being listed. Check that revoked API keys are still revoked.'
  const next = needsRecovery
    ? `The cluster had other brokers. Stop them all, and run this with the broker's usual settings:\n  ${sh`synod unsafe-recover --broker-id ${report.brokerId} --data-folder ${target}`}`
    : `Start the broker on it, with its usual settings:\n  ${sh`synod serve --broker-id ${report.brokerId} --data-folder ${target}`}`
  return [
    rows.length === 0 ? 'Nothing is known to be lost.' : table(['partition', 'lost'], rows),
    `Partitions without a known loss: ${withCommas(intactPartitionCount)}\n${unlisted}`,
    `The new data folder is ${target}. ${next}`,
  ].join('\n\n')
}

function lossTexts({ gaps, lostFrom, lostEntryCount }: SalvageLoss): string[] {
  return [
    ...gaps.map(({ from, next }) =>
      next === from + 1 ? `offset ${from}` : `offsets ${from} to ${next - 1}`,
    ),
    ...(lostFrom === undefined ? [] : [`all from offset ${lostFrom} on`]),
    ...(lostEntryCount === undefined ? [] : [`the last ${plural(lostEntryCount, 'change')}`]),
  ]
}
