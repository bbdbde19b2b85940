import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { wholeDocument } from '../../../api/http/support/document-check.ts'
import { launchDev } from '../../../support/dev-cluster.ts'
import { call, json } from '../../../system/api.ts'
import { OUTSIDE, pythonEnvironment, run, type CheckOutcome } from '../prepare.ts'

const FOLDER = join(OUTSIDE, 'schemathesis')
/** The same cases each time. */
const SEED = 20261123

/**
 * Schemathesis sends valid and invalid requests to three brokers, and checks the responses against the OpenAPI
 * document.
 */
export async function checkWithSchemathesis(): Promise<CheckOutcome> {
  const programs = pythonEnvironment('schemathesis', join(FOLDER, 'requirements.txt'))
  const folder = mkdtempSync(join(tmpdir(), 'synod-schemathesis-'))
  const cluster = await launchDev({ folder })
  let text = ''
  let code: number
  try {
    const url = cluster.brokers()[0]!.url
    const configuration = ['--config-file', join(FOLDER, 'schemathesis.toml')]
    const { body } = await call(
      url,
      '/v1/api-keys',
      json('POST', { name: 'schemathesis', grants: ['admin'] }),
    )
    const options = [
      '--url',
      url,
      '--header',
      `Authorization: Bearer ${String(body['secret'])}`,
      '--no-color',
    ]
    const args = [...configuration, 'run', closedDocument(folder), '--seed', String(SEED), ...options]
    // hooks.py keeps the cases away from this key.
    process.env['OWN_KEY_ID'] = String(body['id'])
    code = await run(join(programs, 'schemathesis'), args, {
      cwd: FOLDER,
      onText: (piece) => {
        text += piece
        process.stdout.write(piece)
      },
    })
  } finally {
    await cluster.stop()
  }
  const sentence =
    /^\s+(\d+ generated.*)$/m.exec(text)?.[1] ?? 'Its output does not say how many cases there were.'
  if (code === 0) rmSync(folder, { recursive: true, force: true })
  else console.log(`The brokers' logs and data are in ${folder}.`)
  return { kind: code === 0 ? 'passed' : 'failed', sentence }
}

/** In the published document credentials are optional, and schemathesis would then not check that they are enforced. */
function closedDocument(folder: string): string {
  const file = join(folder, 'openapi.json')
  writeFileSync(file, JSON.stringify({ ...wholeDocument(), security: [{ bearer: [] }] }))
  return file
}
