import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The files that state the version, and the pattern of each statement. */
const VERSION_PLACES: readonly (readonly [file: string, pattern: RegExp])[] = [
  ['package.json', /^ {2}"version": "(.*)"/m],
  ['package-lock.json', /^ {2}"version": "(.*)"/m],
  ['src/base/version.ts', /VERSION = '(.*)'/],
  ['openapi/openapi.yaml', /^ {2}version: (.*)/m],
  ['packaging/helm/synod/Chart.yaml', /^version: (.*)/m],
  ['packaging/helm/synod/Chart.yaml', /^appVersion: (.*)/m],
  ['clients/typescript/package.json', /^ {2}"version": "(.*)"/m],
  ['clients/python/pyproject.toml', /^version = "(.*)"/m],
  ['clients/java/pom.xml', /^ {2}<version>(.*)</m],
]

export interface ChangelogSection {
  /** The text in parentheses after the version: a date, or 'unreleased'. */
  readonly date: string
  readonly text: string
}

export function changelogSection(root: string, version: string): ChangelogSection | undefined {
  const sections = readFileSync(join(root, 'CHANGELOG.md'), 'utf8').split(/^## /m)
  const [, date, text] =
    /\((.*)\)\n([^]*)/.exec(sections.find((each) => each.startsWith(`${version} (`)) ?? '') ?? []
  return date === undefined || text === undefined ? undefined : { date, text: text.trim() }
}

/** Reasons why the files in `root` are not those of this version. */
export function versionProblems(root: string, version: string): string[] {
  if (!/^\d+\.\d+\.\d+(-[0-9a-z.]+)?$/.test(version))
    return [`'${version}' is not a version such as 0.2.0 or 1.0.0-rc.1.`]
  const problems = VERSION_PLACES.flatMap(([file, pattern]) => {
    const found = pattern.exec(readFileSync(join(root, file), 'utf8'))?.[1]
    return found === version ? [] : [`${file} has the version ${found}. Change it to ${version}.`]
  })
  if ((changelogSection(root, version)?.text ?? '') === '')
    problems.push(`CHANGELOG.md lists no changes under '## ${version} (DATE)'.`)
  return [...new Set(problems)]
}

/** The steps that must be done before publishing, but that a dry run does not need. */
export function openSteps(root: string, version: string, git: (...args: string[]) => string): string[] {
  const steps = [
    [
      /^\d{4}-\d\d-\d\d$/.test(changelogSection(root, version)?.date ?? ''),
      `Date the section ${version} of CHANGELOG.md.`,
    ],
    [
      existsSync(join(root, 'test/system/upgrade/recordings', `${version}.tgz`)),
      `Record a data folder for later versions to read: npm run generate -- recording ${version}`,
    ],
    [git('status', '--porcelain') === '', 'Commit all changes.'],
    [git('tag', '--points-at', 'HEAD', `v${version}`) !== '', `Tag the commit: git tag --sign v${version}`],
  ] as const
  return steps.filter(([isDone]) => !isDone).map(([, step]) => step)
}
