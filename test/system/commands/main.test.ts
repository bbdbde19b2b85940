import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { describe, test } from 'node:test'
import { EXIT, EXIT_CODES_TEXT } from '../../../src/cli/process/errors.ts'
import { MAIN } from '../../support/dev-cluster.ts'

function synod(...args: string[]): { code: number | null; out: string; err: string } {
  const result = spawnSync(process.execPath, [MAIN, ...args], {
    encoding: 'utf8',
    env: { PATH: process.env['PATH'] },
  })
  return { code: result.status, out: result.stdout, err: result.stderr }
}

describe('synod', () => {
  test('shows its commands and exit codes', () => {
    const { code, out } = synod('--help')
    assert.equal(code, EXIT.ok)
    for (const name of [
      'serve',
      'dev',
      'topic',
      'produce',
      'tail',
      'work',
      'cluster',
      'doctor',
      'config',
      'completion',
    ])
      assert.match(out, new RegExp(`^  ${name} `, 'm'))
    assert.ok(out.includes(EXIT_CODES_TEXT))
  })

  test('documents every exit code in its help and in docs/reference/commands.md', () => {
    const page = readFileSync('docs/reference/commands.md', 'utf8')
    for (const code of Object.values(EXIT)) {
      assert.match(EXIT_CODES_TEXT, new RegExp(`^  ${code} `, 'm'))
      assert.match(page, new RegExp(`^\\| ${code} \\|`, 'm'))
    }
  })

  test('names source files and lines in a stack trace', () => {
    const spy = `--import=data:text/javascript,process.stdout.write = () => console.error(new Error().stack)`
    const { stderr } = spawnSync(process.execPath, [spy, MAIN, '--version'], { encoding: 'utf8' })
    const [, file, line] = /\((src\/cli\/commands\/program\.ts):(\d+)\)/.exec(stderr) ?? assert.fail(stderr)
    assert.match(readFileSync(file!, 'utf8').split('\n')[Number(line) - 1]!, /writeOut/)
  })

  test('has the version of the package', () => {
    const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string }
    assert.equal(synod('--version').out.trim(), version)
  })

  test('exits with 64 and no stack trace on invalid usage', () => {
    for (const args of [
      [],
      ['nope'],
      ['tail'],
      ['topic', 'lsit'],
      ['dev', '--brokers', 'x'],
      ['serve', '--port', '1'],
      ['tail', 'orders', '--url', 'ftp://localhost:8080'],
    ]) {
      const { code, err } = synod(...args)
      assert.equal(code, EXIT.usage, args.join(' '))
      assert.doesNotMatch(err, /^ +at /m)
    }
  })

  test('exits with 64 and one line per configuration problem', () => {
    const { code, out, err } = synod('serve', '--broker-id', '0', '--ready-json')
    assert.equal(code, EXIT.usage)
    assert.match(err, /^synod: The setting brokerId is 0 but must be at least 1\.\n/)
    const line = JSON.parse(out) as Record<string, unknown>
    assert.equal(line['ready'], false)
    assert.equal(line['exitCode'], EXIT.usage)
    assert.equal(line['error'], 'The setting brokerId is 0 but must be at least 1.')
  })

  test('rejects credentials in the URL', () => {
    const { code, err } = synod('cluster', '--url', 'https://ada:lovelace@127.0.0.1:2')
    assert.equal(code, EXIT.usage)
    assert.match(err, /user and password in the URL are not supported/)
  })

  test('exits with 69 if no broker responds', () => {
    const { code, err } = synod('cluster', '--url', 'http://127.0.0.1:2')
    assert.equal(code, EXIT.unavailable)
    assert.match(
      err,
      /^synod: No broker responds at http:\/\/127\.0\.0\.1:2: connection refused\.\nStart the broker/,
    )
  })
})

test('npm start on Windows says that it needs WSL', () => {
  const asWindows = "data:text/javascript,Object.defineProperty(process, 'platform', { value: 'win32' })"
  const { status, stderr } = spawnSync(process.execPath, ['--import', asWindows, 'scripts/bundle.mjs'], {
    encoding: 'utf8',
    env: { npm_lifecycle_event: 'start' },
  })
  assert.equal(status, 1)
  assert.match(stderr, /^Brokers run on .* inside WSL\. Run wsl --install/)
})
