// The checks take their settings and their exceptions from the manual, so it cannot differ from what they run.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { OUTSIDE } from '../prepare.ts'

const textOf = (page: string): string => readFileSync(join(OUTSIDE, '../../../docs', page), 'utf8')

/** A code block in this language. The first has the index 0. */
export function codeOfPage(page: string, language: string, index = 0): string {
  return textOf(page).split(`\`\`\`${language}\n`)[index + 1]!.split('```')[0]!
}

/** The tests that may fail, from rows of the form "| suite | `test`, `test` | reason |". */
export function excusedTests(suite: string): string[] {
  const rows = textOf('kafka-tests.md')
    .split('\n')
    .map((line) => line.split('|'))
  return rows.flatMap(([, name, tests = '']) =>
    name?.trim() === suite ? (tests.match(/(?<=`)\w+(?=`)/g) ?? []) : [],
  )
}
