import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '../src/base/version.ts'
import { bundledLibraries, licensesText } from './libraries.ts'
import { fetchNpmFiles, runProgram, type PinnedPackage } from './programs.ts'

/** The fields of the repository's package.json that the package keeps. */
const FIELDS = ['name', 'version', 'description', 'keywords', 'license', 'type', 'engines', 'bin', 'exports']

export const CHECKSUM_PLATFORMS = [
  'linux-x64-gnu',
  'linux-x64-musl',
  'linux-arm64-gnu',
  'darwin-x64',
  'darwin-arm64',
]

export const SYSTEMD_UNITS = [
  'synod.service',
  'synod-backup.service',
  'synod-backup.timer',
  'synod-standby-source.service',
  'synod-standby-follower.service',
]

/** A unit as it is installed, with each line `@include FILE` replaced by that file. */
export function unitText(name: string): string {
  const text = readFileSync(join('packaging/systemd', name), 'utf8')
  return text.replaceAll(/^@include (.+)\n/gm, (_, part: string) => unitText(part))
}

/** Packs the bundle into a tarball in `out`, and returns its path. The other packages are made from this one. */
export function buildNpmPackage(out: string): string {
  const folder = join(out, 'npm')
  const manifest = Object.entries(JSON.parse(readFileSync('package.json', 'utf8')) as object)
  cpSync('dist/synod', join(folder, 'dist/synod'), { recursive: true, filter: isShipped })
  writeTestingTypes(join(folder, 'dist/synod'))
  addChecksumLibraries(join(folder, 'dist/synod/native/crc32'))
  for (const name of ['README.md', 'LICENSE']) cpSync(name, join(folder, name))
  for (const unit of SYSTEMD_UNITS) writeFileSync(join(folder, unit), unitText(unit))
  cpSync('packaging/monitoring', join(folder, 'monitoring'), { recursive: true })
  writeFileSync(join(folder, 'LICENSES.txt'), licensesText(bundledLibraries()))
  writeFileSync(
    join(folder, 'package.json'),
    `${JSON.stringify(Object.fromEntries(manifest.filter(([name]) => FIELDS.includes(name))), null, 2)}\n`,
  )
  runProgram('npm', ['pack', '--pack-destination', '..'], folder)
  rmSync(folder, { recursive: true })
  return join(out, `synod-${VERSION}.tgz`)
}

/** The bundle has the library for Kafka's checksum only for this machine, but the package must be fast on every platform. */
function addChecksumLibraries(folder: string): void {
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8')) as {
    packages: Record<string, PinnedPackage>
  }
  for (const platform of CHECKSUM_PLATFORMS) {
    const name = `@node-rs/crc32-${platform}`
    fetchNpmFiles({ ...packages[`node_modules/${name}`]!, name }, [`crc32.${platform}.node`], folder)
  }
}

function writeTestingTypes(folder: string): void {
  const options = [
    '--ignoreConfig',
    '--noCheck',
    '--declaration',
    '--emitDeclarationOnly',
    '--outDir',
    folder,
  ]
  runProgram('node_modules/.bin/tsc', [...options, 'src/cli/testing.ts'])
  renameSync(join(folder, 'testing.d.ts'), join(folder, 'testing.d.cts'))
}

/** A binary that was compiled on this machine would not run on others. */
function isShipped(path: string): boolean {
  return !/native\/[^/]+\/build$/.test(path)
}
