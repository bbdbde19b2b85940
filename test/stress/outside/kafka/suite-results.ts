import assert from 'node:assert/strict'
import { excusedTests } from './manual.ts'

export type Result = 'passed' | 'failed' | 'skipped'
export type Results = ReadonlyMap<string, Result>

/** `pattern` has the groups `test` and `result`. The last line about a test counts. */
export function resultsOf(lines: readonly string[], pattern: RegExp): Results {
  return new Map(
    lines.flatMap((line) => {
      const { test, result = '' } = pattern.exec(line)?.groups ?? {}
      const kind = result.startsWith('PASS') ? 'passed' : result.startsWith('SKIP') ? 'skipped' : 'failed'
      return test === undefined ? [] : [[test, kind] as const]
    }),
  )
}

/** Throws unless the failures are those that the manual explains. Returns the counts as a sentence. */
export function judge(suite: string, results: Results): string {
  const those = (kind: string): string[] => [...results.keys()].filter((test) => results.get(test) === kind)
  const [passed, failed, skipped, listed] = [
    those('passed'),
    those('failed'),
    those('skipped'),
    excusedTests(suite),
  ]
  const sentence = `${passed.length} tests passed, ${failed.length} failed and ${skipped.length} were skipped`
  const unexplained = failed.filter((test) => !listed.includes(test))
  assert.ok(
    unexplained.length === 0,
    `${sentence}. docs/internals/kafka-tests.md gives no reason for ${unexplained.join(', ')}.`,
  )
  const outdated = passed.filter((test) => listed.includes(test))
  assert.ok(
    outdated.length === 0,
    `${sentence}. Remove ${outdated.join(', ')} from docs/internals/kafka-tests.md, because they pass.`,
  )
  assert.ok(passed.length > 0, sentence)
  return sentence
}
