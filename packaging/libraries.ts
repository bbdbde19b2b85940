import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '../src/base/version.ts'
import { PackagingError } from './programs.ts'

/** Third-party code inside the bundle. */
export interface Library {
  readonly name: string
  readonly version: string
  /** An SPDX identifier. */
  readonly license: string
  readonly purl: string
  /** Undefined if the library ships no licence file. */
  readonly licenseText: string | undefined
}

/** A library under any other licence needs a decision before it can be shipped. */
const PERMISSIVE = ['MIT', 'ISC', '0BSD', 'Apache-2.0', 'BSD-2-Clause', 'BSD-3-Clause']

/** The binary of classic-level contains these. */
const COMPILED_IN = [
  { name: 'leveldb', version: '1.20', folder: 'node_modules/classic-level/deps/leveldb/leveldb-1.20' },
  { name: 'snappy', version: '1.1.7', folder: 'node_modules/classic-level/deps/snappy/snappy' },
]

/** The libraries of which bundle.mjs has included at least one file. */
export function bundledLibraries(): Library[] {
  const files = JSON.parse(readFileSync('dist/bundled.json', 'utf8')) as string[]
  const folders = new Set(files.flatMap((file) => /.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? []))
  const compiled = COMPILED_IN.map(({ name, version, folder }) => {
    const purl = `pkg:github/google/${name}@${version}`
    return { name, version, license: 'BSD-3-Clause', purl, licenseText: licenseTextIn(folder) }
  })
  return [...[...folders].map(npmLibrary), ...compiled].toSorted((a, b) => (a.name < b.name ? -1 : 1))
}

function npmLibrary(folder: string): Library {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Library
  if (!license.split(' AND ').every((part) => PERMISSIVE.includes(part)))
    throw new PackagingError(
      `${name} has the licence ${license}. Replace it, or allow it in packaging/libraries.ts.`,
    )
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`
  return { name, version, license, purl, licenseText: licenseTextIn(folder) }
}

function licenseTextIn(folder: string): string | undefined {
  const names = readdirSync(folder).filter((name) => /^(licen[cs]e|copying|notice)/i.test(name))
  if (names.length === 0) return undefined
  return names.map((name) => readFileSync(join(folder, name), 'utf8').trim()).join('\n\n')
}

/** The content of LICENSES.txt. */
export function licensesText(libraries: readonly Library[]): string {
  const sections = libraries.map(
    ({ name, version, license, licenseText }) =>
      `${name} ${version} (${license})\n\n${licenseText ?? 'This package declares its licence, but includes no text.'}`,
  )
  return `${['Synod includes the following software.', ...sections].join(`\n\n${'-'.repeat(80)}\n`)}\n`
}

/** A software bill of materials in the CycloneDX format. `npm sbom` would also list code that is not in the bundle. */
export function billOfMaterials(libraries: readonly Library[]): object {
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: {
      component: { type: 'application', name: 'synod', version: VERSION, purl: `pkg:npm/synod@${VERSION}` },
    },
    components: libraries.map(({ name, version, license, purl }) => ({
      type: 'library',
      name,
      version,
      purl,
      licenses: license.split(' AND ').map((id) => ({ license: { id } })),
    })),
  }
}
