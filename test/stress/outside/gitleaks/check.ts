import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { generateKey } from '../../../../src/services/access/keys.ts'
import { clusterSecretToken } from '../../../../src/services/access/tokens.ts'
import { goProgram, OUTSIDE, type CheckOutcome } from '../prepare.ts'

const ROOT = join(OUTSIDE, '../../..')

/** Scans a copy of the repository with a planted key and token. The rule must find these two and nothing else. */
export async function checkWithGitleaks(): Promise<CheckOutcome> {
  const program = goProgram('gitleaks', 'github.com/zricethezav/gitleaks/v8@v8.28.0')
  const folder = mkdtempSync(join(tmpdir(), 'synod-gitleaks-'))
  try {
    execFileSync('git', ['checkout-index', '--all', `--prefix=${folder}/tree/`], { cwd: ROOT })
    const planted = `SYNOD_API_KEY=${generateKey().text}\nTOKEN=${clusterSecretToken(Buffer.alloc(32))}\n`
    writeFileSync(join(folder, 'tree', 'planted.env'), planted)
    const args = ['dir', 'tree', '--config', join(ROOT, '.gitleaks.toml'), '--report-path', 'report.json']
    spawnSync(program, [...args, '--no-banner'], { cwd: folder, stdio: 'inherit' })
    const report = JSON.parse(readFileSync(join(folder, 'report.json'), 'utf8')) as {
      File: string
      RuleID: string
    }[]
    assert.deepEqual(report.map(({ File, RuleID }) => `${File} ${RuleID}`).sort(), [
      'tree/planted.env synod-key',
      'tree/planted.env synod-token',
    ])
    return { kind: 'passed', sentence: 'The rule finds the planted key and token, and nothing else' }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
