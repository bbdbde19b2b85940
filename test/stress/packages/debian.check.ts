import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildDebianPackage } from '../../../packaging/debian-package.ts'
import { THIS_ARCHITECTURE } from '../../../packaging/node-runtime.ts'
import { SYSTEMD_UNITS, unitText } from '../../../packaging/npm-package.ts'
import { runProgram } from '../../../packaging/programs.ts'
import { installedProgram } from '../outside/prepare.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { assertMemoryOptions, outputOf, printed, start } from './processes.ts'
import { check, npmTarball } from './tools.ts'

/** On systemd's scale, 100 is a service without any protection. */
const EXPOSURE_MAX = 15

check(
  'the unpacked .deb runs a broker on its own Node, with its own settings, and the command of its backup timer',
  async (t) => {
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

    const backup = start(t, [join(root, 'usr/bin/synod'), ...backupArguments(root), '--url', url])
    assert.match(await outputOf(backup), /1 topic, 1 record/)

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
  },
)

check('systemd accepts the units and rates the services as well protected', (t) => {
  const analyze = installedProgram('systemd-analyze')
  const folder = tempDir(t)
  const units = SYSTEMD_UNITS.map((name) => {
    // systemd also checks that the command exists.
    const text = unitText(name).replace('ExecStart=synod ', 'ExecStart=true ')
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  })
  // A misspelled setting is only a warning.
  const { status, stdout, stderr } = spawnSync(analyze, ['verify', ...units], { encoding: 'utf8' })
  assert.deepEqual({ status, warnings: (stdout + stderr).match(/.*synod.*/g) }, { status: 0, warnings: null })
  for (const unit of units.filter((name) => name.endsWith('.service'))) {
    const rating = runProgram(analyze, ['security', '--offline=true', `--threshold=${EXPOSURE_MAX}`, unit])
    t.diagnostic(rating.split('\n').at(-1)!)
  }
})

/** The arguments of the unit's command with its default variables, and with its paths below `root`. */
function backupArguments(root: string): string[] {
  const unit = readFileSync(join(root, 'usr/lib/systemd/system/synod-backup.service'), 'utf8')
  const defaults = new URLSearchParams(/^Environment=(.*)/m.exec(unit)![1]!.replaceAll(' ', '&'))
  const line = /^ExecStart=synod (.*)/m
    .exec(unit)![1]!
    .replaceAll(/\$\{(\w+)\}/g, (_, name: string) => defaults.get(name)!)
  return line.split(' ').map((word) => (word.startsWith('/') ? root + word : word))
}
