import type { RecoveredCopyJson, RecoveryJson } from '../services/metadata/port/operation.ts'
import { table } from './process/output.ts'

/** Shows what a recovery keeps, so that the operator can decide. `confirm` is the command that carries it out. */
export function recoveryText(recovery: RecoveryJson, confirm: string): string {
  const { lost, metadata, partitions, healthyCount, operation } = recovery
  const lines = [lost.length === 0 ? 'No broker is lost.' : `Lost brokers: ${lost.join(', ')}`]
  const rows = partitions.map((each) => rowOf(`${each.topic}/${each.partition}`, each, recordsAtRisk(each)))
  if (metadata !== undefined)
    rows.unshift(rowOf('the metadata', metadata, 'the latest changes of topics and keys'))
  if (rows.length === 0) {
    lines.push('The metadata and all partitions have a majority. No recovery is needed.')
    if (lost.length > 0)
      lines.push(
        'Start the missing brokers, with empty data folders if their disks are gone. To do without one, run:',
        `  synod broker remove ${lost[0]} --force`,
      )
    return lines.join('\n')
  }
  lines.push(
    '',
    table(['without a majority', 'voters', 'continues on', 'may be lost'], rows),
    '',
    `Partitions that have a majority and lose nothing: ${healthyCount}`,
  )
  if (operation === undefined) {
    lines.push(
      'Nothing was changed. If the disks of these brokers are permanently lost, run:',
      `  ${confirm} --lost ${lost.join(',')} --yes-lose-data`,
    )
  } else {
    lines.push(
      `Recovered (${operation}). Start new brokers with empty data folders: the cluster then restores the replicas.`,
    )
  }
  return lines.join('\n')
}

function rowOf(name: string, { voters, broker, copy }: RecoveredCopyJson, atRisk: string): string[] {
  if (copy === 'damaged') return [name, voters.join(' '), '', 'cannot be recovered: its last copy is corrupt']
  return [
    name,
    voters.join(' '),
    `broker ${broker}`,
    copy === 'none' ? 'everything: no copy is left' : atRisk,
  ]
}

function recordsAtRisk({ nextOffset }: RecoveredCopyJson): string {
  return nextOffset === undefined
    ? 'the latest changes of consumer groups'
    : `records from offset ${nextOffset} on`
}
