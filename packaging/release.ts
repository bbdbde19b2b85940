import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { buildDebianPackage } from './debian-package.ts'
import { buildHelmChart } from './helm-chart.ts'
import { billOfMaterials, bundledLibraries } from './libraries.ts'
import { ARCHITECTURES } from './node-runtime.ts'
import { buildNpmPackage } from './npm-package.ts'
import { announce, emptyOutput, OUT } from './output.ts'
import { PackagingError, runCommand, runProgram } from './programs.ts'
import { changelogSection, openSteps, versionProblems } from './release-checks.ts'

const USAGE = 'Usage: npm run release -- VERSION [--dry-run]'

const list = (title: string, items: readonly string[]): string => [title, ...items].join('\n  ')

/** Builds the four client libraries, and returns the paths of their files. */
function buildClientPackages(): string[] {
  for (const language of ['typescript', 'python', 'go', 'java'])
    runProgram('sh', [resolve('clients/pack.sh'), language], OUT)
  return readdirSync(OUT).flatMap((name) => (/^synod[-_]client-/.test(name) ? join(OUT, name) : []))
}

function write(name: string, text: string): string {
  writeFileSync(join(OUT, name), text)
  return announce(join(OUT, name))
}

/** Builds every file of the release, and returns the path of the npm tarball. */
function buildFiles(version: string): string {
  emptyOutput()
  const tarball = announce(buildNpmPackage(OUT))
  const files = [
    tarball,
    ...ARCHITECTURES.map((architecture) =>
      announce(buildDebianPackage(tarball, OUT, { architecture, compression: 'xz' })),
    ),
    announce(buildHelmChart(OUT)),
    ...buildClientPackages().map(announce),
    write(`synod-${version}.cdx.json`, `${JSON.stringify(billOfMaterials(bundledLibraries()), null, 2)}\n`),
  ]
  const sumOf = (file: string): string => createHash('sha256').update(readFileSync(file)).digest('hex')
  write('SHA256SUMS', files.map((file) => `${sumOf(file)}  ${basename(file)}\n`).join(''))
  write('NOTES.md', `# Synod ${version}\n\n${changelogSection('.', version)?.text}\n`)
  return tarball
}

runCommand(() => {
  const { values, positionals } = parseArgs({
    options: { 'dry-run': { type: 'boolean' } },
    allowPositionals: true,
  })
  const [version] = positionals
  if (version === undefined || positionals.length > 1) throw new PackagingError(USAGE)
  // If the `--` is missing, npm takes the flag for itself and passes it on as a variable.
  const isDryRun = values['dry-run'] === true || process.env['npm_config_dry_run'] === 'true'
  delete process.env['npm_config_dry_run']

  const problems = versionProblems('.', version)
  if (problems.length > 0) throw new PackagingError(list(`Cannot release ${version}:`, problems))
  const steps = openSteps('.', version, (...args) => runProgram('git', args))
  if (!isDryRun && steps.length > 0) throw new PackagingError(list(`Before you release ${version}:`, steps))

  const tarball = buildFiles(version)
  if (isDryRun) {
    const rest = steps.length > 0 ? list(' Before the release:', steps) : ''
    process.stdout.write(`\nThis was a dry run, so nothing was published.${rest}\n`)
    return
  }
  runProgram('npm', ['publish', `./${tarball}`, '--tag', version.includes('-') ? 'next' : 'latest'])
  process.stdout.write(
    `\nPublished synod ${version} on npm. docs/internals/releasing.md lists the remaining steps.\n`,
  )
})
