import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { closeSync, existsSync, openSync } from 'node:fs'
import { describe } from 'node:test'
import { createLogger, type LogLevel, type Logger } from '../../../src/base/observability/logger.ts'
import { eventually } from '../../support/eventually.ts'
import { upTo } from '../../support/lists.ts'
import { test } from '../../support/runner/tiers.ts'

function collect(level: LogLevel): { log: Logger; lines: () => Record<string, unknown>[] } {
  const texts: string[] = []
  const log = createLogger({ level, facts: { broker: 1 }, write: (line) => void texts.push(line) })
  return { log, lines: () => texts.map((text) => JSON.parse(text) as Record<string, unknown>) }
}

describe('createLogger', () => {
  test('escapes Unicode line separators', () => {
    let text = ''
    createLogger({ level: 'info', write: (line) => void (text += line) }).info(
      { origin: 'a\u0085' },
      'Refused.',
    )
    assert.match(text, /"origin":"a\\u0085"/)
  })

  test('writes one JSON object a line with time, level, message and facts', () => {
    const { log, lines } = collect('info')
    log.info({ group: 3, durationMs: 12 }, 'The group was recovered.')
    const [line] = lines()
    assert.equal(line?.['level'], 'info')
    assert.equal(line?.['message'], 'The group was recovered.')
    assert.equal(line?.['group'], 3)
    assert.equal(line?.['broker'], 1)
    assert.match(String(line?.['time']), /^\d{4}-\d\d-\d\dT/)
  })

  test('omits lines below its level', () => {
    const { log, lines } = collect('warn')
    log.debug({}, 'a')
    log.info({}, 'b')
    log.warn({}, 'c')
    log.error({}, 'd')
    assert.deepEqual(
      lines().map((line) => line['message']),
      ['c', 'd'],
    )
  })

  test('never writes secrets, neither at the top nor in nested facts', () => {
    const { log, lines } = collect('debug')
    log.info(
      {
        clusterSecret: 'hush-1',
        headers: { authorization: 'hush-2' },
        config: { seeds: { secret: 'hush-3' } },
      },
      'x',
    )
    log.info({ token: 'hush-4' }, 'y')
    assert.equal(lines().length, 2)
    assert.ok(!JSON.stringify(lines()).includes('hush'))
  })

  test('writes an error with its message and stack', () => {
    const { log, lines } = collect('info')
    log.error({ error: new Error('the disk is gone') }, 'The store failed.')
    const error = lines()[0]?.['error'] as Record<string, unknown> | undefined
    assert.equal(error?.['message'], 'the disk is gone')
    assert.match(String(error?.['stack']), /logger\.test/)
  })
})

test(
  'an unwritable log does not stop the broker @long',
  { skip: !existsSync('/dev/full') && 'This system has no disk that is always full.' },
  () => {
    const module = new URL('../../../src/base/observability/logger.js', import.meta.url).href
    const script = `const { createLogger } = await import(${JSON.stringify(module)})
      const log = createLogger({ level: 'info' })
      for (let line = 0; line < 3; line++) log.warn({}, 'The disk is full.')
      console.log('still there')`
    const full = openSync('/dev/full', 'w')
    const { status, stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', script], {
      stdio: ['ignore', 'pipe', full],
      encoding: 'utf8',
    })
    closeSync(full)
    assert.deepEqual([status, stdout], [0, 'still there\n'])
  },
)

test('a reader of the log that is behind gets every line @long', async () => {
  const module = new URL('../../../src/base/observability/logger.js', import.meta.url).href
  // Accessing process.stderr makes its pipe non-blocking.
  const script = `void process.stderr.isTTY
    const { createLogger } = await import(${JSON.stringify(module)})
    const log = createLogger({ level: 'info' })
    for (let line = 0; line < 3000; line++) log.warn({ line, filler: 'x'.repeat(100) }, 'One of many.')`
  const { stderr } = spawn(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  stderr.on('readable', () => undefined)
  await eventually(() => assert.ok(stderr.readableLength >= stderr.readableHighWaterMark))
  const text = Buffer.concat(await stderr.toArray()).toString()
  const lines = text
    .trimEnd()
    .split('\n')
    .map((line) => (JSON.parse(line) as { line: number }).line)
  assert.deepEqual(lines, upTo(3_000))
})
