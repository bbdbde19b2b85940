import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildDebianPackage } from '../../../packaging/debian-package.ts'
import { THIS_ARCHITECTURE } from '../../../packaging/node-runtime.ts'
import { runProgram } from '../../../packaging/programs.ts'
import { installedProgram } from '../outside/prepare.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { assertMemoryOptions, outputOf, printed, start } from './processes.ts'
import { check, npmTarball } from './tools.ts'

/** On systemd's scale, 100 is a service without any protection. */
const EXPOSURE_MAX = 15

check('the unpacked .deb runs a broker on its own Node, with its own settings', async (t) => {
  const dpkgDeb = installedProgram('dpkg-deb')
  const out = tempDir(t)
  const deb = buildDebianPackage(npmTarball(), out, {
    architecture: THIS_ARCHITECTURE,
    compression: 'none',
  })
  assert.doesNotMatch(runProgram(dpkgDeb, ['--field', deb, 'Depends']), /node/)
  const root = realpathSync(tempDir(t))
  runProgram(dpkgDeb, ['--extract', deb, root])

  // The installation would create the secret. installed.check.ts tests that.
  writeFileSync(join(root, 'etc/synod/secret'), 'ab'.repeat(32), { mode: 0o600 })
  const file = join(root, 'etc/synod/broker.yaml')
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/ (\/etc|\/var)/g, ` ${root}$1`))
  const ports = ['--public-port', '0', '--internal-port', '0']
  const broker = start(t, [
    join(root, 'usr/bin/synod'),
    'serve',
    '--config',
    file,
    ...ports,
    '--auto-create-topics',
  ])
  const [url] = await printed(broker, /http:\/\/127\.0\.0\.1:\d+/)
  assert.equal(
    (await fetch(`${url}/v1/topics/greetings/records`, { method: 'POST', body: 'hello' })).status,
    201,
  )

  // The process that systemd starts is the broker itself.
  assert.equal(realpathSync(`/proc/${broker.pid}/exe`), join(root, 'usr/lib/synod/node/bin/node'))
  assertMemoryOptions(broker.pid)
  process.kill(broker.pid, 'SIGTERM')
  await outputOf(broker)

  // The comments in the file lead to valid settings for a cluster.
  const synod = (...args: string[]): string =>
    runProgram(join(root, 'usr/bin/synod'), args, join(root, 'etc/synod'))
  synod('tls', 'init', '10.0.0.1')
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/^#(?=\w| {2}\S| {4}\w+File)/gm, ''))
  assert.match(synod('config', 'print', '--config', file), /public\.tls\.keyFile +\S+10\.0\.0\.1\.key/)
})

check('systemd accepts the unit and rates it as well protected', (t) => {
  const analyze = installedProgram('systemd-analyze')
  const unit = join(tempDir(t), 'synod.service')
  // systemd also checks that the command exists.
  writeFileSync(
    unit,
    readFileSync('packaging/synod.service', 'utf8').replace('ExecStart=synod ', 'ExecStart=true '),
  )
  // A misspelled setting is only a warning.
  const { status, stdout, stderr } = spawnSync(analyze, ['verify', unit], { encoding: 'utf8' })
  assert.deepEqual({ status, warnings: (stdout + stderr).match(/.*synod.*/g) }, { status: 0, warnings: null })
  const rating = runProgram(analyze, ['security', '--offline=true', `--threshold=${EXPOSURE_MAX}`, unit])
  t.diagnostic(rating.split('\n').at(-1)!)
})
