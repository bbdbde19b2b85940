import assert from 'node:assert/strict'
import { existsSync, renameSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { TestContext } from 'node:test'
import { runProgram } from '../../../packaging/programs.ts'
import { installedProgram } from '../outside/prepare.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { mainPidOf } from './containers.ts'
import { outputOf, PATIENCE_MS, start, type Started } from './processes.ts'
import { requireRoot } from './tools.ts'

export interface Machine {
  /** With a script appended, this command runs it as root on the machine. */
  readonly shell: readonly string[]
  stop(): Promise<void>
}

/** Returns the root folder of a minimal Debian without Node. The first call installs it into the cache. */
export async function freshDebian(t: TestContext): Promise<string> {
  requireRoot()
  // Not below test/, because tools that list that folder would follow its links.
  const cached = resolve('node_modules/.cache/debian')
  if (!existsSync(cached)) {
    const unfinished = `${cached}.new`
    rmSync(unfinished, { recursive: true, force: true })
    const options = ['--variant=minbase', '--include=systemd,dbus,libatomic1,curl']
    // In its own mount namespace, an interrupted debootstrap leaves no mounts behind.
    await outputOf(
      start(t, ['unshare', '--mount', installedProgram('debootstrap'), ...options, 'bookworm', unfinished]),
    )
    renameSync(unfinished, cached)
  }
  const root = join(tempDir(t), 'root')
  runProgram('cp', ['--archive', cached, root])
  return root
}

/** Boots systemd in this root folder. `run` starts the command, and chooses its network. */
export async function bootDebian(
  root: string,
  run: (command: readonly string[]) => Started,
): Promise<Machine> {
  const boot = ['--boot', '--register=no', '--console=pipe', '--directory', root]
  // Without systemd on this machine, nothing could create a unit for the guest.
  if (!existsSync('/run/systemd/system')) boot.push('--keep-unit')
  const machine = run([installedProgram('systemd-nspawn'), ...boot])
  await within(PATIENCE_MS, () =>
    assert.ok(existsSync(`/proc/${mainPidOf(machine)}/root/run/systemd/private`), machine.err()),
  )
  return {
    shell: [
      'nsenter',
      '--all',
      `--target=${mainPidOf(machine)}`,
      'env',
      '-i',
      'PATH=/usr/bin:/usr/sbin',
      'sh',
      '-ec',
    ],
    // systemd-nspawn then shuts the machine down and cleans up.
    stop: async () => {
      process.kill(machine.pid, 'SIGTERM')
      await machine.ended
    },
  }
}
