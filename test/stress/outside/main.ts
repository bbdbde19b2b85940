import { parseArgs } from 'node:util'

import { checkArchiveFaults } from './archive/bad-input.ts'
import { checkArchive, FULL_SIZE, SMALL_SIZE } from './archive/check.ts'
import { checkWithAutobahn } from './autobahn/check.ts'
import { checkWithBrowser } from './browser/check.ts'
import { checkWithEventSource } from './eventsource/check.ts'
import { GENERATOR_CHECKS } from './generators/check.ts'
import { checkWithJwsVectors } from './jws/check.ts'
import { checkWithGitleaks } from './gitleaks/check.ts'
import { KAFKA_CHECKS } from './kafka/checks.ts'
import { ToolMissing, type CheckOutcome } from './prepare.ts'
import { checkWithPrometheus } from './prometheus/check.ts'
import { checkWithProxies } from './proxies/check.ts'
import { checkWithRuntimes } from './runtimes/check.ts'
import { checkWithS3 } from './s3/check.ts'
import { checkWithSchemathesis } from './schemathesis/check.ts'
import { SHIPPER_CHECKS } from './shippers/checks.ts'
import { checkStandby } from './standby/check.ts'
import { checkTls } from './tls/check.ts'

const CHECKS: Readonly<Record<string, () => Promise<CheckOutcome>>> = {
  schemathesis: checkWithSchemathesis,
  autobahn: checkWithAutobahn,
  eventsource: checkWithEventSource,
  browser: checkWithBrowser,
  runtimes: checkWithRuntimes,
  proxies: checkWithProxies,
  prometheus: checkWithPrometheus,
  's3-backup': checkWithS3,
  's3-archive': () => checkArchive(SMALL_SIZE),
  's3-faults': checkArchiveFaults,
  's3-standby': checkStandby,
  archive: () => checkArchive(FULL_SIZE),
  tls: checkTls,
  jws: checkWithJwsVectors,
  gitleaks: checkWithGitleaks,
  ...GENERATOR_CHECKS,
  ...SHIPPER_CHECKS,
  ...KAFKA_CHECKS,
}

const USAGE = `npm run stress -- outside [${Object.keys(CHECKS).join('] [')}] [--all-required]
Programs of others look at a cluster of three brokers; all of them, or those that are named.
The first words of a name, such as kafka or kafka-client, select all checks that begin with them. test/stress/outside/README.md says more.
--all-required: a check whose tools are not here fails, instead of being named.`

async function main(): Promise<number> {
  const { values, positionals: named } = parseArgs({
    allowPositionals: true,
    options: { 'all-required': { type: 'boolean', default: false } },
  })
  if (named.some((name) => checksCalled(name).length === 0)) {
    console.error(USAGE)
    return 2
  }
  const outcomes: string[] = []
  let hasFailed = false
  for (const name of named.length > 0 ? named.flatMap(checksCalled) : Object.keys(CHECKS)) {
    const startMs = performance.now()
    const { kind, sentence } = await outcomeOf(name)
    hasFailed ||= kind === 'failed' || (kind === 'missing' && values['all-required'])
    const seconds = String(Math.round((performance.now() - startMs) / 1_000)).padStart(4)
    const verdict = kind === 'missing' || kind === 'skipped' ? 'not run' : kind
    outcomes.push(`${name.padEnd(26)}${seconds} s  ${verdict}: ${sentence}`)
    console.log(outcomes.at(-1))
  }
  // The checks print much in between, so their outcomes are repeated in one list.
  if (outcomes.length > 1) console.log(['', ...outcomes].join('\n'))
  return hasFailed ? 1 : 0
}

function checksCalled(words: string): string[] {
  return Object.keys(CHECKS).filter((name) => `${name}-`.startsWith(`${words}-`))
}

async function outcomeOf(name: string): Promise<CheckOutcome> {
  try {
    return await CHECKS[name]!()
  } catch (error) {
    if (error instanceof ToolMissing) return { kind: 'missing', sentence: error.message }
    return {
      kind: 'failed',
      sentence: error instanceof Error ? (error.stack ?? error.message) : String(error),
    }
  }
}

// Exit normally on a signal, so that the exit handlers stop all child processes.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))
process.exitCode = await main()
