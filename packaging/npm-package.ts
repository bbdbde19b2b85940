import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '../src/base/version.ts'
import { bundledLibraries, licensesText } from './libraries.ts'
import { runProgram } from './programs.ts'

/** The fields of the repository's package.json that the package keeps. */
const FIELDS = ['name', 'version', 'description', 'keywords', 'license', 'type', 'engines', 'bin', 'exports']

export const SYSTEMD_UNITS = ['synod.service', 'synod-backup.service', 'synod-backup.timer']

/** Packs the bundle into a tarball in `out`, and returns its path. The other packages are made from this one. */
export function buildNpmPackage(out: string): string {
  const folder = join(out, 'npm')
  const manifest = Object.entries(JSON.parse(readFileSync('package.json', 'utf8')) as object)
  cpSync('dist/synod', join(folder, 'dist/synod'), { recursive: true, filter: isShipped })
  writeTestingTypes(join(folder, 'dist/synod'))
  for (const name of ['README.md', 'LICENSE']) cpSync(name, join(folder, name))
  for (const unit of SYSTEMD_UNITS) cpSync(join('packaging', unit), join(folder, unit))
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
