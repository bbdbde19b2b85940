import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { test } from 'node:test'
import { NODE_VERSION } from '../../../packaging/node-runtime.ts'
import { runProgram } from '../../../packaging/programs.ts'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { snippetsOf } from '../../docs/snippets.ts'
import type { DevBroker } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { assertMemoryOptions, outputOf, PATIENCE_MS, printed, start } from './processes.ts'
import { check, nodeProgram, npmTarball } from './tools.ts'

test('the tarball has no dependencies and no scripts, and names the licences', () => {
  const tarball = npmTarball()
  const files = runProgram('tar', ['-tzf', tarball]).split('\n')
  const text = (name: string): string => runProgram('tar', ['-xzOf', tarball, `package/${name}`])
  assert.doesNotMatch(
    Object.keys(JSON.parse(text('package.json')) as object).join(),
    /dependencies|scripts|private/i,
  )
  for (const platform of ['linux-x64-gnu', 'linux-arm64-gnu', 'darwin-arm64'])
    assert.ok(files.includes(`package/dist/synod/native/crc32/crc32.${platform}.node`), platform)
  // npm would compile a package that has this file.
  assert.ok(!files.includes('package/binding.gyp'))
  const { dependencies } = JSON.parse(readFileSync('package.json', 'utf8')) as { dependencies: object }
  const licences = text('LICENSES.txt')
  for (const [name, version] of Object.entries(dependencies))
    assert.ok(licences.includes(`\n${name} ${version} (`), name)
  assert.match(licences, /The LevelDB Authors/)
})

test('a broker on an unsupported platform fails with one sentence', (t) => {
  const pretend = `--import=data:text/javascript,Object.defineProperty(process,'arch',{value:'s390x'})`
  const args = [pretend, 'dist/synod/main.js', 'serve', '--broker-id', '1', '--data-folder', tempDir(t)]
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  assert.match(stderr, /^synod: Brokers run on Linux .* does not load on \w+-s390x\.\n$/)
  assert.equal(status, EXIT.usage)
})

/** A terminal sends Ctrl-C to the whole process group. A supervisor signals only the process that it started. */
const STOPS = {
  'Ctrl-C': (pid: number) => process.kill(-pid, 'SIGINT'),
  'SIGTERM to npx': (pid: number) => process.kill(pid, 'SIGTERM'),
}

for (const [version, stop] of [
  ['20.19.0', 'SIGTERM to npx'],
  [NODE_VERSION, 'Ctrl-C'],
] as const) {
  check(`on Node ${version}, npx synod dev stores a record, and ${stop} stops all brokers`, async (t) => {
    const tarball = npmTarball()
    const node = nodeProgram(version)
    const cwd = tempDir(t)
    // Offline and with an empty cache, npm can use nothing but the tarball.
    const npmSettings = { npm_config_offline: 'true', npm_config_cache: tempDir(t) }
    const env = { PATH: `${dirname(node)}:${process.env['PATH']}`, HOME: cwd, ...npmSettings }

    const startedAtMs = performance.now()
    const seconds = (): string => ((performance.now() - startedAtMs) / 1_000).toFixed(1)
    await outputOf(start(t, ['npm', 'install', '--prefix', '.', tarball], { cwd, env }))
    const installed = seconds()
    const npx = start(t, ['npx', 'synod', 'dev', '--port', '0', '--json'], { cwd, env })
    const [ready] = await printed(npx, /^\{"ready":true.*\}$/m)
    const { brokers } = JSON.parse(ready) as { brokers: DevBroker[] }
    const receipt = await fetch(`${brokers[0]!.url}/v1/topics/greetings/records`, {
      method: 'POST',
      body: 'hello',
    })
    assert.equal(receipt.status, 201)
    t.diagnostic(`Node ${version}: installed after ${installed} s, first record after ${seconds()} s`)

    await within(PATIENCE_MS, async () => {
      const page = await fetch(`${brokers[2]!.url}/v1/topics/greetings/partitions/0/records?from=earliest`)
      assert.match(await page.text(), /"text":"hello"/)
    })
    const document = await fetch(`${brokers[1]!.url}/openapi.yaml`)
    assert.equal(await document.text(), readFileSync('openapi/openapi.yaml', 'utf8'))
    for (const { pid } of brokers) assertMemoryOptions(pid)

    STOPS[stop](npx.pid)
    await printed(npx, /"event":"stopped"/)
    await npx.ended
    for (const { id, pid } of brokers) {
      assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' })
      assert.match(readFileSync(join(cwd, `data/broker-${id}.log`), 'utf8'), /The broker has stopped/)
    }
  })
}

test('the vitest example of docs/guides/testing.md compiles with strict, passes, and leaves nothing behind', async (t) => {
  const [cwd, temporary] = [tempDir(t), tempDir(t)]
  const run = (...command: string[]) => outputOf(start(t, command, { cwd }))
  cpSync('test/stress/packages/app', cwd, { recursive: true })
  const client = runProgram('npm', [
    'pack',
    '--silent',
    '--workspace',
    'synod-client',
    '--pack-destination',
    cwd,
  ])
  await run('npm', 'install', '--prefer-offline', '--no-audit', npmTarball(), join(cwd, client))
  writeFileSync(
    join(cwd, 'orders.test.ts'),
    snippetsOf(readFileSync('docs/guides/testing.md', 'utf8'))[0]!.code,
  )

  const checks = ['--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext']
  await run(resolve('node_modules/.bin/tsc'), ...checks, 'orders.test.ts')
  assert.match(
    await run('env', `TMPDIR=${temporary}`, 'NO_COLOR=1', 'npx', 'vitest', 'run'),
    /Tests +1 passed/,
  )
  assert.deepEqual(
    readdirSync(temporary).filter((name) => name.startsWith('synod-')),
    [],
  )
})
