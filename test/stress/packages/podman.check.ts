import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { NODE_VERSION } from '../../../packaging/node-runtime.ts'
import { CHECKSUM_PLATFORMS } from '../../../packaging/npm-package.ts'
import { runProgram } from '../../../packaging/programs.ts'
import { installedProgram } from '../outside/prepare.ts'
import { PRIVATELY } from '../../support/hosts/namespaces.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { assertClosedAndWorking } from './closed-cluster.ts'
import { mainPidOf, USER_ID } from './containers.ts'
import { freshDebian } from './debian-machine.ts'
import { outputOf, printed, start } from './processes.ts'
import { check, nodeProgram } from './tools.ts'

/** Debian with Node and npm replaces the official image. Its npm cache is filled, because the engine reaches no registry. */
async function baseImageFolder(t: TestContext): Promise<string> {
  const root = await freshDebian(t)
  cpSync(nodeProgram(NODE_VERSION), join(root, 'usr/local/bin/node'))
  const script = `cp --parents package.json package-lock.json .npmrc clients/typescript/package.json "$2"
    cd "$2"
    npm ci --ignore-scripts --cache "$1/root/.npm"
    version=$(node -p 'require("./package.json").optionalDependencies["@node-rs/crc32"]')
    npm pack --cache "$1/root/.npm" ${CHECKSUM_PLATFORMS.map((each) => `@node-rs/crc32-${each}@$version`).join(' ')}
    npm config set --userconfig "$1/root/.npmrc" offline=true registry="$(npm config get registry)"
    cp --archive "$(dirname "$(realpath "$(command -v npm)")")/.." "$1/usr/local/lib/npm"
    ln -s ../lib/npm/bin/npm-cli.js "$1/usr/local/bin/npm"`
  runProgram('sh', ['-ec', script, 'sh', root, tempDir(t)])
  return root
}

check(
  'podman builds the Dockerfile, and compose.yaml runs a closed cluster that keeps its data',
  async (t) => {
    const base = await baseImageFolder(t)
    for (const name of ['ip', 'curl', 'podman']) installedProgram(name)
    // A developer's .env could name a real bucket.
    const compose = `'${installedProgram('docker-compose')}' --env-file /dev/null -f compose.yaml -f /run/built.yaml`
    const env = { PATH: `${process.env['PATH']}:/usr/sbin`, HOME: '/run' }
    // Process 1 is a shell, because Node would not reap the orphans that podman leaves to it.
    const engine = start(t, [...PRIVATELY, 'sh', 'test/stress/packages/podman.sh', tempDir(t)], { env })
    await printed(engine, /ready/)
    const inside = ['nsenter', '--net', '--mount', '--pid', '--wd', `--target=${mainPidOf(engine)}`]
    const run = (command: readonly string[]) => start(t, [...inside, ...command], { env })
    const shell = (script: string) => outputOf(run(['sh', '-ec', script]))

    await shell(`tar -cC '${base}' . | podman import --change 'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin' - base
    podman build --isolation=chroot --layers=false --build-arg=NODE_IMAGE=localhost/base --tag=docker.io/library/synod:local .`)
    assert.equal(await shell('podman run --rm --entrypoint=id synod:local -u'), `${USER_ID}\n`)
    // Compose would build with BuildKit, which podman lacks.
    await shell(`echo 'services: { setup: { build: !reset null, pull_policy: never } }' > /run/built.yaml`)

    // The commands of docs/guides/install.md. The clients use the published ports.
    const firstKey = run(['sh', '-ec', `${compose} run --rm first-key < /dev/null`])
    const key = (await outputOf(firstKey)).trim()
    await shell(`${compose} cp broker-1:/etc/synod/ca.pem /run`)
    await assertClosedAndWorking(
      (command) => run(['env', 'NODE_EXTRA_CA_CERTS=/run/ca.pem', ...command]),
      ['https://localhost:8080', 'https://localhost:8082'],
      () => firstKey,
    )

    const secret = () => shell('podman exec synod-broker-1-1 cat /etc/synod/secret')
    const before = await secret()
    assert.equal(await shell(`${compose} stop; podman wait $(podman ps -aq -f name=broker)`), '0\n0\n0\n')
    await shell(`${compose} down; ${compose} up --detach --wait`)
    assert.equal(await secret(), before)
    const curl = `curl --fail --retry 6 --cacert /run/ca.pem -H 'Authorization: Bearer ${key}'`
    assert.match(
      await shell(`${curl} https://localhost:8081/v1/topics/orders/partitions/0/records/0`),
      /hello/,
    )
  },
)
