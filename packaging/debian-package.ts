import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { VERSION } from '../src/base/version.ts'
import { fetchNode, NODE_VERSION, type Architecture } from './node-runtime.ts'
import { SYSTEMD_UNITS } from './npm-package.ts'
import { runProgram } from './programs.ts'

export interface DebianOptions {
  readonly architecture: Architecture
  readonly compression: 'xz' | 'none'
}

/** Where each file of packaging/ is installed. */
const FILES: readonly (readonly [source: string, target: string])[] = [
  ['deb/postinst', 'DEBIAN/postinst'],
  ['deb/prerm', 'DEBIAN/prerm'],
  ['deb/postrm', 'DEBIAN/postrm'],
  ['deb/conffiles', 'DEBIAN/conffiles'],
  ['deb/broker.yaml', 'etc/synod/broker.yaml'],
  ['deb/synod', 'usr/bin/synod'],
  ['deb/copyright', 'usr/share/doc/synod/copyright'],
]

/** Builds a .deb in `out` from the npm tarball and a Node binary, and returns its path. */
export function buildDebianPackage(tarball: string, out: string, options: DebianOptions): string {
  const { architecture, compression } = options
  const root = join(out, `deb-${architecture}`)
  const home = join(root, 'usr/lib/synod')
  fetchNode(architecture, join(home, 'node'))
  const unneeded = ['*darwin-*', architecture === 'amd64' ? '*linux-arm64*' : '*linux-x64*', '*musl.node']
  const excludes = unneeded.map((pattern) => `--exclude=${pattern}`)
  runProgram('tar', ['-xzf', tarball, '-C', home, '--strip-components=1', ...excludes])
  for (const [source, target] of FILES) {
    mkdirSync(dirname(join(root, target)), { recursive: true })
    cpSync(join('packaging', source), join(root, target))
  }
  const units = join(root, 'usr/lib/systemd/system')
  mkdirSync(units, { recursive: true })
  for (const unit of SYSTEMD_UNITS) renameSync(join(home, unit), join(units, unit))
  // Debian sorts 1.0.0~rc.1 before 1.0.0.
  const version = VERSION.replace('-', '~')
  const sizeKib = String(parseInt(runProgram('du', ['-sk', root])))
  const values: Record<string, string> = { version, architecture, sizeKib, node: NODE_VERSION }
  const control = readFileSync('packaging/deb/control', 'utf8')
  writeFileSync(
    join(root, 'DEBIAN/control'),
    control.replaceAll(/@(\w+)@/g, (_, name: string) => values[name]!),
  )
  // The package must not depend on the builder's umask.
  runProgram('chmod', ['-R', 'u=rwX,go=rX', root])
  const file = join(out, `synod_${version}_${architecture}.deb`)
  // The default level of xz takes several times as long, for a slightly smaller file.
  const level = compression === 'xz' ? ['-z1'] : []
  runProgram('dpkg-deb', ['--root-owner-group', `-Z${compression}`, ...level, '--build', root, file])
  rmSync(root, { recursive: true })
  return file
}
