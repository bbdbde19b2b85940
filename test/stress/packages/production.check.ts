import assert from 'node:assert/strict'
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import { chromium } from 'playwright-core'
import { buildDebianPackage } from '../../../packaging/debian-package.ts'
import { THIS_ARCHITECTURE } from '../../../packaging/node-runtime.ts'
import { snippetsOf } from '../../docs/snippets.ts'
import { installedProgram } from '../outside/prepare.ts'
import { MAIN } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { Containers } from './containers.ts'
import { bootDebian, freshDebian, type Machine } from './debian-machine.ts'
import { check, npmTarball } from './tools.ts'

const ADDRESSES = ['10.0.0.1', '10.0.0.2', '10.0.0.3']
const LAPTOP = 'laptop'
const PAGE_MS = 600_000

/** Stands in for scp, with the stand-in for ssh. Like scp, it keeps the owner of a file that exists, and the mode of a new one. */
const SCP = `
for target; do :; done
case $1 in root@*) umask 077; exec ssh "\${1%%:*}" cat "\${1#*:}" > "$target" ;; esac
while [ $# -gt 1 ]; do
  path=\${target#*:}
  case $path in */) path=$path$(basename "$1") ;; esac
  ssh "\${target%%:*}" "test -e $path || install -m $(stat -c %a "$1") /dev/null $path; cat > $path" < "$1"
  shift
done`

interface Laptop {
  readonly home: string
  /** The path of Chromium in the laptop's network. */
  readonly browser: string
  /** Runs a script in the home folder, and returns its output. What it starts in the background goes on. */
  run(script: string): Promise<string>
}

/** Three Debian machines under systemd, and a computer on which the first step of docs/tutorials/production.md is done. */
async function withMachines(t: TestContext, body: (laptop: Laptop) => Promise<void>): Promise<void> {
  const containers = await Containers.open(t, new Map([...ADDRESSES, LAPTOP].map((host) => [host, []])))
  const [home, tools, out] = [tempDir(t), tempDir(t), tempDir(t)]
  const options = { architecture: THIS_ARCHITECTURE, compression: 'none' } as const
  cpSync(buildDebianPackage(npmTarball(), out, options), join(home, 'synod.deb'))
  const tool = (name: string, script: string): string => {
    writeFileSync(join(tools, name), `#!/bin/sh -e\n${script}\n`, { mode: 0o755 })
    return join(tools, name)
  }
  const machines: Machine[] = []
  try {
    for (const address of ADDRESSES) {
      // Each machine needs a name of its own.
      const run = (command: readonly string[]) =>
        containers.startOutside(address, [...command, `--machine=${address}`])
      machines.push(await bootDebian(await freshDebian(t), run))
    }
    const cases = machines.map(
      ({ shell }, index) => `root@${ADDRESSES[index]}) shift; exec ${shell.join(' ')} "set +e; $*" ;;`,
    )
    tool('ssh', `case $1 in\n${cases.join('\n')}\nesac\nexit 255`)
    tool('scp', SCP)
    tool('synod', `exec node ${MAIN} "$@"`)
    symlinkSync(installedProgram('certutil'), join(tools, 'certutil'))
    const path = `${tools}:${dirname(process.execPath)}:/usr/bin:/bin`
    const inNetwork = containers.entering(LAPTOP).join(' ')
    const browser = tool('browser', `HOME=${home} exec ${inNetwork} ${installedProgram('chromium')} "$@"`)
    const run = async (script: string): Promise<string> => {
      const whole = `cd; trap 'echo "Exit code $?"' EXIT\n${script}`
      const shell = containers.startOutside(LAPTOP, [
        'env',
        '-i',
        `HOME=${home}`,
        `PATH=${path}`,
        'bash',
        '-exc',
        whole,
      ])
      const code = await within(
        PAGE_MS,
        () => /Exit code (\d+)/.exec(shell.out())?.[1] ?? assert.fail(shell.err()),
      )
      assert.equal(code, '0', shell.out() + shell.err())
      return shell.out()
    }
    await body({ home, browser, run })
  } finally {
    await Promise.all(machines.map((machine) => machine.stop()))
  }
}

function commandsOf(page: string): string[] {
  return snippetsOf(readFileSync(page, 'utf8'), ['sh']).map(({ code }) => code)
}

const AS_ADMIN = 'export SYNOD_URL=https://10.0.0.2:8080 SYNOD_CA_FILE=tls/ca.pem SYNOD_API_KEY_FILE=ops.key'

check('docs/tutorials/production.md leads to a cluster that a browser can use', (t) =>
  withMachines(t, async (laptop) => {
    assert.match(
      await laptop.run(commandsOf('docs/tutorials/production.md').slice(1).join('')),
      /"hello"[^]*"still here"/,
    )
    const browser = await chromium.launch({ executablePath: laptop.browser, args: ['--no-sandbox'] })
    try {
      const page = await browser.newPage()
      await laptop.run('curl --retry 60 --retry-all-errors --retry-delay 1 http://localhost:3000')
      await page.goto('http://localhost:3000')
      for (const text of ['hello', 'still here', 'seen in the browser']) await page.getByText(text).waitFor()
      await laptop.run(`${AS_ADMIN}; echo live | synod produce orders`)
      await page.getByText('live').waitFor()

      await page.goto('https://10.0.0.1:8080/console/topics/orders')
      await page.getByLabel('Key or a token').fill(readFileSync(join(laptop.home, 'ops.key'), 'utf8').trim())
      await page.keyboard.press('Enter')
      await page.getByText('4 records received').waitFor()
    } finally {
      await browser.close()
    }
  }),
)

check(
  'docs/guides/single-broker.md sets up a broker, restores it, and grows it to three that survive its loss',
  (t) =>
    withMachines(t, async (laptop) => {
      await laptop.run(commandsOf('docs/guides/single-broker.md').join(''))
      const afterLoss = `${AS_ADMIN}
      ssh root@10.0.0.1 systemctl stop synod
      echo 'the second order' | synod produce orders
      synod topic export orders`
      assert.match(await laptop.run(afterLoss), /the first order[^]*the second order/)
    }),
)
