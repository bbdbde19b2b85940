// Checks the packages. Usage: node dist/test/stress/packages/main.js [--all] [NAME ...]
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { run } from 'node:test'
import { spec } from 'node:test/reporters'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { buildNpmPackage } from '../../../packaging/npm-package.ts'

const QUICK = ['npm', 'debian', 'compose', 'chart']
/** These install a Debian system, start a control plane of Kubernetes or build all client libraries, which takes minutes. */
const SLOW = ['installed', 'podman', 'production', 'kubernetes', 'libraries']

const { values, positionals } = parseArgs({ options: { all: { type: 'boolean' } }, allowPositionals: true })
const names = positionals.length > 0 ? positionals : [...QUICK, ...(values.all === true ? SLOW : [])]
if (names.some((name) => ![...QUICK, ...SLOW].includes(name))) {
  console.error(`Usage: npm run stress -- packages [--all] [${[...QUICK, ...SLOW].join('] [')}]`)
  process.exit(2)
}
if (values.all === true) process.env['TOOLS_REQUIRED'] = '1'

const folder = mkdtempSync(join(tmpdir(), 'synod-packages-'))
process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
process.env['NPM_TARBALL'] = buildNpmPackage(folder)

const files = names.map((name) => fileURLToPath(new URL(`${name}.check.js`, import.meta.url)))
// One file at a time, because two could install the same tool.
const events = run({ files, concurrency: 1, timeout: 1_800_000 })
events.on('test:fail', () => (process.exitCode = 1))
await pipeline(events, new spec(), process.stdout)
