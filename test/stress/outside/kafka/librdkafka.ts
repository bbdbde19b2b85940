import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { CheckOutcome } from '../prepare.ts'
import { kafkaTool } from './java.ts'
import { excusedTests } from './manual.ts'
import { Scene } from './scene.ts'
import { judge, resultsOf, type Result, type Results } from './suite-results.ts'

/** librdkafka's test 0081 ends at its first failure, so its parts run separately. */
const ADMIN_PARTS =
  `CreateTopics DeleteTopics CreatePartitions CreateAcls DescribeAcls DeleteAcls AlterConfigs IncrementalAlterConfigs
  DescribeConfigs DescribeConfigs_groups DeleteRecords ListConsumerGroups DescribeConsumerGroups DescribeTopics DescribeCluster
  DescribeConsumerGroups_with_authorized_ops DeleteGroups DeleteConsumerGroupOffsets ListOffsets AlterConsumerGroupOffsets
  ListConsumerGroupOffsets UserScramCredentials`.split(/\s+/)

/** In 0033, a consumer creates deleted topics again if their deletion is slow. 0041 writes 500 MB, which slows down all others. */
const ALONE = ['0033', '0041']
/** Most tests mainly wait. */
const TESTS_AT_ONCE = 10
/** A row of the runner's last table. A colour code precedes the name. */
const ROW = /^\|\S* (?<test>\d{4}\w*) *\| +(?<result>\w+) /

/** The tests of librdkafka that use a broker, except those that the manual lists. */
export async function checkWithLibrdkafka(protocol: 'classic' | 'consumer'): Promise<CheckOutcome> {
  const program = process.env['LIBRDKAFKA_TEST_RUNNER']
  if (program === undefined)
    return {
      kind: 'skipped',
      sentence: "Set LIBRDKAFKA_TEST_RUNNER to the path of librdkafka's test-runner.",
    }
  return Scene.run(
    async (scene) => {
      const runner = new Runner(scene, program, protocol)
      const omitted = ['0081', ...ALONE, ...excusedTests('librdkafka')]
      const waiting = [...(await runner.testNumbers()), ...ADMIN_PARTS].filter(
        (test) => !omitted.includes(test),
      )
      const results = new Map<string, Result>()
      for (const test of ALONE) results.set(test, await runner.run(test))
      const work = async (): Promise<void> => {
        for (let test; (test = waiting.shift()) !== undefined;) results.set(test, await runner.run(test))
      }
      await Promise.all(Array.from({ length: TESTS_AT_ONCE }, work))
      // Some tests assert durations, and can fail on a busy machine.
      const disturbed = [...results.keys()].filter((test) => results.get(test) === 'failed')
      for (const test of disturbed) results.set(test, await runner.run(test))
      return `${judge('librdkafka', results)}. Repeated alone: ${disturbed.join(', ') || 'none'}`
    },
    { '--auto-create-topics': 'true', '--kafka-partitions': '4' },
  )
}

/** Gives each test a process of its own, because a failed test can crash it. */
class Runner {
  readonly #scene: Scene
  readonly #program: string
  readonly #protocol: string

  constructor(scene: Scene, program: string, protocol: string) {
    this.#scene = scene
    this.#program = program
    this.#protocol = protocol
    const { folder, bootstrap } = scene
    writeFileSync(join(folder, 'test.conf'), `bootstrap.servers=${bootstrap}\ntest.timeout.multiplier=3\n`)
    // Some tests call this script of Kafka's distribution.
    const script = `#!/bin/sh\nexec '${kafkaTool('TopicCommand').words.join("' '")}' "$@"\n`
    mkdirSync(join(folder, 'bin'))
    writeFileSync(join(folder, 'bin/kafka-topics.sh'), script, { mode: 0o755 })
  }

  async testNumbers(): Promise<Set<string>> {
    // The runner has no command that lists its tests, but it names those that it must skip.
    const numbers = Array.from({ length: 1_000 }, (_, number) => String(number).padStart(4, '0'))
    const table = await this.#table('list', { TESTS_SKIP: numbers.join(',') })
    assert.ok(table.size > 0, 'The test-runner has listed no tests.')
    return new Set([...table.keys()].map((name) => name.slice(0, 4)))
  }

  /** `test` is a number, or a part of 0081. */
  async run(test: string): Promise<Result> {
    const part = ADMIN_PARTS.includes(test) ? `do_test_${test}:` : undefined
    const table = await this.#table(
      test,
      part === undefined ? { TESTS: test } : { TESTS: '0081', SUBTESTS: part },
    )
    const results = [...table.values()]
    if (results.length === 0 || results.includes('failed')) return 'failed'
    const hasRun =
      part === undefined ||
      readFileSync(join(this.#scene.folder, `${test}.log`), 'utf8').includes(`[ ${part}`)
    return hasRun && results.includes('passed') ? 'passed' : 'skipped'
  }

  async #table(name: string, selection: Readonly<Record<string, string>>): Promise<Results> {
    const { folder, bootstrap } = this.#scene
    const runner = this.#scene.start({
      name,
      // Some builds of the runner exit without flushing their last table to a pipe.
      words: ['stdbuf', '-oL', this.#program, '-L', '-Q', '-V', '4.4.0'],
      environment: {
        TEST_CONSUMER_GROUP_PROTOCOL: this.#protocol,
        KAFKA_PATH: folder,
        BROKERS: bootstrap,
        ...selection,
      },
    })
    await runner.ended
    return resultsOf(runner.lines, ROW)
  }
}
