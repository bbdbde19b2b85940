import assert from 'node:assert/strict'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { within } from '../../../support/eventually.ts'
import { call, json } from '../../../system/api.ts'
import { installedFolder, type CheckOutcome } from '../prepare.ts'
import type { Command } from './program.ts'
import { Scene, WAIT_MS } from './scene.ts'
import { judge, resultsOf, type Results } from './suite-results.ts'

/** The tests of franz-go's package `kgo`. Those of SASL run afterwards, because the first key closes the cluster. */
export function checkWithFranzGo(): Promise<CheckOutcome> {
  const installed = installedFolder('kafka/go')
  const program = join(installed, 'kgo.test')
  return Scene.run(
    async (scene) => {
      // One test reads this file of its package.
      copyFileSync(join(installed, 'config.go'), join(scene.folder, 'config.go'))
      const run = async (selection: string, environment: Command['environment']): Promise<Results> => {
        const words = [program, '-test.v', '-test.timeout=30m', '-test.parallel=4', selection]
        const suite = scene.start({
          name: 'franz-go',
          words,
          environment: { KGO_LOG_LEVEL: 'none', ...environment },
        })
        await suite.ended
        if (!suite.lines.some((line) => /^(?:PASS|FAIL)$/.test(line))) throw suite.failure('did not finish')
        return resultsOf(suite.lines, /^--- (?<result>\w+): (?<test>\w+)/)
      }
      const plain = await run('-test.skip=SCRAMAuth|OAuthAuth', {
        KGO_SEEDS: scene.bootstrap,
        KGO_TEST_RECORDS: '2000',
      })
      const { body } = await call(
        scene.url,
        '/v1/api-keys',
        json('POST', { name: 'franz-go', grants: ['admin'] }),
      )
      for (const url of scene.cluster.urls)
        await within(WAIT_MS, async () => assert.equal((await call(url, '/v1/topics')).status, 401))
      const sasl = await run('-test.run=SCRAMAuth|OAuthAuth', {
        KGO_TEST_SCRAM: `${String(body['id'])}:${String(body['secret'])}`,
        KGO_TEST_SCRAM_SEEDS: scene.bootstrap,
        KGO_TEST_OAUTH_SEEDS: scene.bootstrap,
      })
      return judge('franz-go', new Map([...plain, ...sasl]))
    },
    { '--auto-create-topics': 'true' },
  )
}
