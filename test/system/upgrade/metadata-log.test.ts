import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'

import { NO_SLOT } from '../../../src/base/ids.ts'
import { Metadata } from '../../../src/services/metadata/machine/metadata.ts'
import { COMMANDS } from '../../../src/services/metadata/machine/commands.ts'
import { NEXT_LEVELS, replaySteps, SAMPLE_LOG, type Step } from './metadata-log.ts'
import { RECORDINGS } from './recording.ts'

/** The rows as this version reads them, with defaults for newer fields. */
function decoded({ rows }: Step): unknown[] {
  return rows.map(([hex, value]) => {
    if (value === null) return [hex]
    const row = { key: Buffer.from(hex, 'hex'), value: Buffer.from(JSON.stringify(value)) }
    const metadata = new Metadata(NEXT_LEVELS)
    metadata.restore([row], { slot: NO_SLOT, nextOffset: 0, lastAppendedAtMs: 0 })
    const [read] = metadata.allRows()
    return [hex, JSON.parse(Buffer.from(read!.value!).toString())]
  })
}

const logs = readdirSync(RECORDINGS).filter((file) => file.endsWith('.ndjson'))
assert.ok(logs.length > 0)

for (const file of logs)
  test(`each command of ${file} changes the same rows as when it was recorded`, () => {
    const steps = readFileSync(join(RECORDINGS, file), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Step)
    const byKey = (step: Step) =>
      decoded({ ...step, rows: step.rows.toSorted(([a], [b]) => a.localeCompare(b)) })
    assert.deepEqual(replaySteps(steps.map(({ command }) => command)).map(byKey), steps.map(byKey))
  })

test('the next recording covers every kind of command', () => {
  const effective = replaySteps(SAMPLE_LOG).filter(({ rows }) => rows.length > 0)
  assert.deepEqual(
    new Set(effective.map(({ command }) => command.kind)),
    new Set(COMMANDS.map(({ kind }) => kind)),
  )
})
