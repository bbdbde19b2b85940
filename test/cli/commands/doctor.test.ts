import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import type { Finding } from '../../../src/cli/doctor/finding.ts'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { startHttpServer } from '../../support/http-server.ts'
import { pluck } from '../../support/lists.ts'
import { startLocalBroker } from '../../support/local-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { runHere } from '../run-command.ts'
import type { Run } from '../run-synod.ts'

function findingsOf({ out }: Run): readonly Finding[] {
  return JSON.parse(out) as readonly Finding[]
}

function settingsOf(folder: string, port: string | number): string[] {
  return ['--data-folder', folder, '--public-port', String(port), '--internal-port', '0']
}

describe('synod doctor', () => {
  test('accepts a healthy cluster and the port of its own broker', async (t) => {
    const { publicUrl: url } = await startLocalBroker(t)
    const settings = settingsOf(tempDir(t), new URL(url).port)
    const run = await runHere(['doctor', '--url', url, '--json', ...settings])
    assert.deepEqual(
      findingsOf(run).filter(({ level, about }) => level === 'problem' && about !== 'disk'),
      [],
    )
    const sentences = findingsOf(run).map(({ sentence }) => sentence)
    assert.ok(sentences.some((sentence) => sentence.includes('is in use, and broker 1 runs here')))
    assert.ok(sentences.some((sentence) => sentence.includes('A cluster of one broker tolerates no failure')))
    assert.ok(sentences.includes('There are no topics yet.'))
    const other = await runHere(['doctor', '--url', url, '--json', '--broker-id', '2', ...settings])
    const taken = findingsOf(other).find(({ about }) => about === 'ports')
    assert.equal(taken?.level, 'problem', 'Broker 2 could not start where broker 1 listens.')
  })

  test('exits with 1 for a taken port and an unreachable --url', async (t) => {
    const { port } = await startHttpServer(t, (_, response) => void response.end('not Synod'))
    const settings = settingsOf(join(tempDir(t), 'data'), port)
    const { code, out, err } = await runHere(['doctor', '--url', 'http://127.0.0.1:2', ...settings])
    assert.equal(code, EXIT.refused)
    assert.match(
      out,
      /^problem +public\.port 127\.0\.0\.1:\d+ is taken or needs privileges\.\n +Stop the process that listens there/m,
    )
    assert.match(out, /^problem +No broker responds at http:\/\/127\.0\.0\.1:2/m)
    assert.match(err, /^synod: \d problems? and \d warnings? found\./)
  })

  test('reports invalid settings from every source, with suggestions', async () => {
    const run = await runHere(['doctor', '--json', '--heartbeat-ms', '1'], { SYNOD_DATA_FODLER: 'x' })
    assert.equal(run.code, EXIT.refused)
    assert.deepEqual(
      pluck(
        findingsOf(run).filter(({ about }) => about === 'settings'),
        'sentence',
      ),
      [
        'The environment variable SYNOD_DATA_FODLER is not a setting, so it is ignored (did you mean SYNOD_DATA_FOLDER?).',
        'The setting heartbeatMs is 1 but must be at least 10.',
      ],
    )
    const option = await runHere(['doctor', '--data-fodler', 'x'])
    assert.equal(option.code, EXIT.usage)
    assert.match(option.err, /Did you mean --data-folder\?/)
  })
})
