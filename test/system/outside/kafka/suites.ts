import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { within } from '../../../support/eventually.ts'
import { call, json } from '../../api.ts'
import { installedFolder, type CheckOutcome } from '../prepare.ts'
import { kafkaTool } from './java.ts'
import { excusedTests } from './manual.ts'
import type { Command } from './program.ts'
import { Scene, WAIT_MS } from './scene.ts'

const SUITE_MS = 30 * 60_000

/** librdkafka's test 0081 ends at its first failure, so its parts run separately. */
const ADMIN_PARTS =
  `CreateTopics DeleteTopics CreatePartitions CreateAcls DescribeAcls DeleteAcls AlterConfigs IncrementalAlterConfigs
  DescribeConfigs DescribeConfigs_groups DeleteRecords ListConsumerGroups DescribeConsumerGroups DescribeTopics DescribeCluster
  DescribeConsumerGroups_with_authorized_ops DeleteGroups DeleteConsumerGroupOffsets ListOffsets AlterConsumerGroupOffsets
  ListConsumerGroupOffsets UserScramCredentials`.split(/\s+/)

type Results = ReadonlyMap<string, 'passed' | 'failed' | 'skipped'>

/** The tests of franz-go's package `kgo`. Those of SASL run afterwards, because the first key closes the cluster. */
export function checkWithFranzGo(): Promise<CheckOutcome> {
  const installed = installedFolder('kafka/go')
  const program = join(installed, 'kgo.test')
  return Scene.run(
    async (scene) => {
      // One test reads this file of its package.
      copyFileSync(join(installed, 'config.go'), join(scene.folder, 'config.go'))
      const run = async (selection: string, environment: Command['environment']): Promise<Results> => {
        const words = [program, '-test.v', `-test.timeout=${SUITE_MS}ms`, '-test.parallel=4', selection]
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
        '/v1/keys',
        json('POST', { name: 'franz-go', grants: ['admin'] }),
      )
      for (const url of scene.cluster.urls)
        await within(WAIT_MS, async () => assert.equal((await call(url, '/v1/topics')).status, 401))
      const sasl = await run('-test.run=SCRAMAuth|OAuthAuth', {
        KGO_TEST_SCRAM: `${String(body['id'])}:${String(body['key'])}`,
        KGO_TEST_SCRAM_SEEDS: scene.bootstrap,
        KGO_TEST_OAUTH_SEEDS: scene.bootstrap,
      })
      return judge('franz-go', new Map([...plain, ...sasl]))
    },
    { '--auto-create-topics': 'true' },
  )
}

/** The tests of librdkafka that use a broker. Those that the manual lists are left out, because a failure can end the whole run. */
export async function checkWithLibrdkafka(protocol: 'classic' | 'consumer'): Promise<CheckOutcome> {
  const program = process.env['LIBRDKAFKA_TEST_RUNNER']
  if (program === undefined)
    return {
      kind: 'skipped',
      sentence: "Set LIBRDKAFKA_TEST_RUNNER to the path of librdkafka's test-runner.",
    }
  return Scene.run(
    async (scene) => {
      writeFileSync(
        join(scene.folder, 'test.conf'),
        `bootstrap.servers=${scene.bootstrap}\ntest.timeout.multiplier=3\n`,
      )
      // Some tests call this script of Kafka's distribution.
      const script = `#!/bin/sh\nexec '${kafkaTool('TopicCommand').words.join("' '")}' "$@"\n`
      mkdirSync(join(scene.folder, 'bin'))
      writeFileSync(join(scene.folder, 'bin/kafka-topics.sh'), script, { mode: 0o755 })
      const run = async (name: string, selection: Command['environment']): Promise<Results> => {
        const environment = {
          TEST_CONSUMER_GROUP_PROTOCOL: protocol,
          KAFKA_PATH: scene.folder,
          BROKERS: scene.bootstrap,
          ...selection,
        }
        const suite = scene.start({ name, words: [program, '-L', '-Q', '-p12', '-V', '4.4.0'], environment })
        await suite.ended
        // The last table counts. A colour code precedes each name.
        const results = resultsOf(suite.lines, /^\|\S* (?<test>\d{4}\w*) *\| +(?<result>\w+) /)
        if (results.size === 0) throw suite.failure('did not finish')
        return results
      }
      const excused = excusedTests('librdkafka')
      const results = new Map(await run('librdkafka', { TESTS_SKIP: ['0081', ...excused].join(',') }))
      // Some tests assert durations, and can fail while another one writes 500 MB.
      const disturbed = [...results.keys()].filter((test) => results.get(test) === 'failed')
      for (const test of disturbed)
        results.set(test, (await run(test, { TESTS: test.slice(0, 4) })).get(test) ?? 'failed')
      const parts = ADMIN_PARTS.filter((part) => !excused.includes(part)).map(async (part) => {
        const ofPart = await run(part, { TESTS: '0081', SUBTESTS: `do_test_${part}:` })
        const hasRun = readFileSync(join(scene.folder, `${part}.log`), 'utf8').includes(`[ do_test_${part}:`)
        const result = ofPart.get('0081_admin') ?? 'failed'
        results.set(part, result === 'passed' && !hasRun ? 'skipped' : result)
      })
      await Promise.all(parts)
      return `${judge('librdkafka', results)}. Repeated alone: ${disturbed.join(', ') || 'none'}`
    },
    { '--auto-create-topics': 'true', '--kafka-partitions': '4' },
  )
}

function resultsOf(lines: readonly string[], pattern: RegExp): Results {
  return new Map(
    lines.flatMap((line) => {
      const { test, result = '' } = pattern.exec(line)?.groups ?? {}
      const kind = result.startsWith('PASS') ? 'passed' : result.startsWith('SKIP') ? 'skipped' : 'failed'
      return test === undefined ? [] : [[test, kind] as const]
    }),
  )
}

function judge(suite: string, results: Results): string {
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
    `${sentence}. docs/kafka-tests.md gives no reason for ${unexplained.join(', ')}.`,
  )
  const outdated = passed.filter((test) => listed.includes(test))
  assert.ok(
    outdated.length === 0,
    `${sentence}. Remove ${outdated.join(', ')} from docs/kafka-tests.md, because they pass.`,
  )
  assert.ok(passed.length > 0, sentence)
  return sentence
}
