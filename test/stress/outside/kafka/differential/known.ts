// The table of known differences in the manual, which also explains its columns.
import type { Difference } from './compare.ts'
import { tableRows } from '../manual.ts'

export const PAGE = 'internals/kafka-differences.md'

/** For each column but the last, the words that it lists. A column without any matches everything. */
type Row = readonly (readonly string[])[]

export function knownDifferences(): Row[] {
  return tableRows(PAGE).map((cells) =>
    cells
      .slice(0, -1)
      .map((cell) => Array.from(cell.matchAll(/`(.+?)`|\*(.+?)\*/g), ([, code, words]) => (code ?? words)!)),
  )
}

/** What a difference has in each column. */
function columnsOf({ exchange, path, kafka, synod }: Difference): Row {
  return [[exchange.api], [exchange.oddity], path, [kafka], [synod]]
}

export function explains(row: Row, difference: Difference): boolean {
  const columns = columnsOf(difference)
  return row.every((words, at) => words.length === 0 || words.some((word) => columns[at]!.includes(word)))
}

/** Describes each row that lists something which none of its differences has. */
export function outdatedRows(rows: readonly Row[], differences: readonly Difference[]): string[] {
  return rows.flatMap((row) => {
    const seen = differences.filter((each) => explains(row, each)).map(columnsOf)
    const unseen = row.flatMap((words, at) =>
      words.filter((word) => !seen.some((columns) => columns[at]!.includes(word))),
    )
    return unseen.length === 0
      ? []
      : `| ${row.map((words) => words.join(', ')).join(' | ')} | does not occur with ${unseen.join(', ')}`
  })
}
