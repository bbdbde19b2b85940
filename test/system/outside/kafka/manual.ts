// The checks take their settings and their exceptions from the manual, so it cannot differ from what they run.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { OUTSIDE } from '../prepare.ts'

const textOf = (page: string): string => readFileSync(join(OUTSIDE, '../../../docs', page), 'utf8')

/** The first code block in this language. */
export function codeOfPage(page: string, language: string): string {
  return textOf(page).split(`\`\`\`${language}\n`)[1]!.split('```')[0]!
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
