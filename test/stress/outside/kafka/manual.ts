// The checks take their settings and their exceptions from the pages in docs/, so those cannot differ from what they run.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { OUTSIDE } from '../prepare.ts'

const textOf = (page: string): string => readFileSync(join(OUTSIDE, '../../../docs', page), 'utf8')

/** A code block in this language. The first has the index 0. */
export function codeOfPage(page: string, language: string, index = 0): string {
  return textOf(page).split(`\`\`\`${language}\n`)[index + 1]!.split('```')[0]!
}

/** The cells of the rows of all tables on a page, without their heads. */
export function tableRows(page: string): string[][] {
  const lines = textOf(page).split('\n')
  return lines
    .filter((line, at) => line.startsWith('| ') && lines[at + 1]?.startsWith('|-') !== true)
    .map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    )
}

/** The tests that may fail, from rows of the form "| suite | `test`, `test` | reason |". */
export function excusedTests(suite: string): string[] {
  return tableRows('internals/kafka-tests.md').flatMap(([name, tests = '']) =>
    name === suite ? (tests.match(/(?<=`)\w+(?=`)/g) ?? []) : [],
  )
}
