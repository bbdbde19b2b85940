/** `npm run generate -- recording NAME` records the stored formats of this version, for all later versions to read. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { commandsAt } from '../../cli/run-command.ts'
import { replaySteps, SAMPLE_LOG } from './metadata-log.ts'
import { contents, fill, launchRecorded, RECORDINGS } from './recording.ts'

const [name] = process.argv.slice(2)
assert.ok(name !== undefined, 'Name the recording: npm run generate -- recording 0.2.0')
const steps = replaySteps(SAMPLE_LOG).map((step) => `${JSON.stringify(step)}\n`)
writeFileSync(join(RECORDINGS, `${name}.ndjson`), steps.join(''), { flag: 'wx' })
const folder = mkdtempSync(join(tmpdir(), 'synod-recording-'))
const broker = await launchRecorded(folder)
try {
  await fill(broker.url)
  writeFileSync(
    join(RECORDINGS, `${name}.json`),
    `${JSON.stringify(await contents(broker.url), null, 2)}\n`,
    { flag: 'wx' },
  )
  await commandsAt(broker.url)('backup create', join(folder, 'backup'))
  await broker.stop()
  execFileSync('tar', ['-czf', join(RECORDINGS, `${name}.tgz`), '--exclude=LOG*', '-C', folder, '.'])
} finally {
  await broker.stop()
  rmSync(folder, { recursive: true })
}
