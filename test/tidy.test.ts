import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { describe, test } from 'node:test'
import { manualFiles } from './docs/manual-files.ts'
import { tempDir } from './support/temp-dir.ts'

const DESIGN_LINES_MAX = 150
const DESIGNED = [
  'consensus/paxos',
  'replication',
  'replication/storage',
  'services/log',
  'services/metadata',
  'api/http',
  'cli',
]

function filesBelow(folder: string, ending: string): string[] {
  if (!existsSync(folder)) return []
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending) && !name.includes('node_modules'))
    .map((name) => join(folder, name))
}

const sources = filesBelow('src', '.ts')
const modules = [
  ...sources,
  ...filesBelow('test', '.ts'),
  ...filesBelow('bench', '.ts'),
  ...['.ts', '.tla'].flatMap((ending) => filesBelow('spec', ending)),
  ...['.ts', '.tsx'].flatMap((ending) => filesBelow('console', ending)),
]
const pages = readdirSync('.')
  .filter((name) => name.endsWith('.md'))
  .concat(
    [
      'docs',
      'examples',
      'spec',
      'src',
      'console',
      'test',
      'spec',
      'bench',
      'examples',
      'openapi',
      'packaging',
    ].flatMap((folder) => filesBelow(folder, '.md')),
    ['', ...readdirSync('clients')]
      .map((name) => join('clients', name, 'README.md'))
      .filter((path) => existsSync(path)),
    'clients/CONFORMANCE.md',
    'clients/DESIGN.md',
  )
const text = (path: string): string => readFileSync(path, 'utf8')

/** Source without comments and texts, so that words in them count for nothing. */
function bare(path: string): string {
  return text(path).replaceAll(/\/\*[^]*?\*\/|\/\/.*|'(?:[^'\\\n]|\\.)*'|`(?:[^`\\]|\\.)*`/g, ' ')
}

const prose = (page: string): string => text(page).replaceAll(/^ *```[^]*?^ *```/gm, '')

/** The targets of a page's links, except those to other sites. */
function linksOf(page: string): string[] {
  const targets = [...text(page).matchAll(/\]\(([^)\s]+)\)/g)].map(([, target = '']) => target)
  return targets.filter((target) => !/^[a-z]+:/.test(target))
}

/** Whether the target exists and has the anchor, which is derived from a heading as GitHub does it. */
function resolves(page: string, target: string): boolean {
  const [file = '', anchor] = target.split('#')
  const path = file === '' ? page : resolve(dirname(page), file)
  if (!existsSync(path)) return false
  if (anchor === undefined || !path.endsWith('.md')) return true
  return [...prose(path).matchAll(/^#+ (.*)/gm)].some(
    ([, heading = '']) =>
      heading
        .toLowerCase()
        .replaceAll(/[^\p{L}\d _-]/gu, '')
        .replaceAll(' ', '-') === anchor,
  )
}

describe('the house', () => {
  test('rejects unclear wording', (t) => {
    const page = join(tempDir(t), 'planted.md')
    // Assembled here, so that this file passes the check itself.
    writeFileSync(page, `The follower rejects it.\n${['No', 'body'].join('')} leads.\n`)
    const { status, stdout } = spawnSync(process.execPath, ['scripts/lint/language.mjs', page], {
      encoding: 'utf8',
    })
    assert.equal(status, 1)
    assert.match(stdout, /^\S+planted.md:2: .*Name the component.*\n$/)
  })

  test('has no note of work left to do', () => {
    // Written so that this file does not hold the words itself.
    const words = /FIX(?:ME)|\bTO(?:DO)\b/
    assert.deepEqual(
      [...modules, ...pages].filter((path) => words.test(text(path))),
      [],
    )
  })

  test('builds regular expressions only from constants, so that no client can supply a costly one', () => {
    const atRunTime = /^(?!(?:export )?const [A-Z_]+ = ).*\bRegExp\(/m
    assert.deepEqual(
      sources.filter((path) => atRunTime.test(text(path))),
      [],
    )
  })

  test('tags tests only in files that import the tiers', () => {
    assert.deepEqual(
      modules.filter((path) => / @(?:long|scaled)['"`],/.test(text(path)) && !/tiers\.ts'/.test(text(path))),
      [],
    )
  })

  test('divides tests into tiers only in the test files, where the runner looks for long tests', () => {
    const helpers = modules.filter((path) => !/\.test\.ts$|^test\/sim\//.test(path))
    assert.deepEqual(
      helpers.filter((path) => /from '.*\/tiers\.ts'/.test(text(path))),
      [],
    )
  })

  test('keeps promises out of the core', () => {
    const core = sources.filter((path) => /^src\/consensus\/(paxos|detector)\//.test(path))
    assert.ok(core.length >= 10)
    assert.deepEqual(
      core.filter((path) => /\b(async|await|Promise)\b/.test(bare(path))),
      [],
    )
  })

  test('builds no text for a check that holds', () => {
    // From the opening parenthesis over what is balanced to a text with a value in it.
    const eager = /\b(?:invariant|requireForm)\((?:[^()`]|\((?:[^()`]|\([^()]*\))*\))*`[^`]*\$\{/
    assert.ok(eager.test('invariant(isWhole(a, f(b)), `Not ${a}.`)'))
    assert.deepEqual(
      sources.filter((path) => eager.test(text(path))),
      [],
    )
  })

  test('loads modules late only where that makes a start faster', () => {
    const late = sources.filter((path) => /\bimport\(/.test(bare(path)))
    assert.deepEqual(
      late.filter(
        (path) =>
          ![
            // Its library is an optional package.
            'src/base/codec/native-crc.ts',
            // Many clusters have no topic with a schema.
            'src/api/service/schemas/topic-schema.ts',
            // Few clusters get batches with zstd.
            'src/base/codec/kafka/zstd.ts',
            // Only a target in S3 needs Amazon's SDK.
            'src/base/object-store/s3-store.ts',
            // Most brokers have no Kafka port.
            'src/broker/gateways.ts',
            // Only the commands that read a backup need the library for schemas.
            'src/cli/backup/format.ts',
            // Most clusters start without a synod.yaml.
            'src/cli/commands/dev.ts',
            'src/cli/commands/program.ts',
            'src/cli/commands/options.ts',
            'src/cli/commands/salvage.ts',
            'src/cli/commands/serve.ts',
            'src/cli/commands/unsafe-recover.ts',
          ].includes(path),
      ),
      [],
    )
  })

  test('exports no name from two modules', () => {
    const names = sources.flatMap((path) => [
      ...new Set(
        text(path).match(
          /(?<=^export (?:abstract |async )?(?:class|const|function\*?|interface|type) )\w+/gm,
        ),
      ),
    ])
    assert.ok(names.length > 1_000)
    assert.deepEqual(
      names.toSorted().filter((name, index, sorted) => name === sorted[index + 1]),
      [],
    )
  })

  test('has a short design page in each main folder', () => {
    for (const folder of DESIGNED) {
      const page = join('src', folder, 'DESIGN.md')
      assert.ok(existsSync(page), `${page} is missing.`)
      assert.ok(text(page).split('\n').length <= DESIGN_LINES_MAX + 1, `${page} is too long.`)
    }
  })

  test('lists every page of the manual in its table of contents', () => {
    const listed = linksOf('docs/README.md')
    assert.deepEqual(
      manualFiles().filter((name) => !listed.includes(name)),
      [],
    )
    // A broker serves each page by its file name, without the folder.
    const names = manualFiles().map((name) => basename(name))
    assert.deepEqual(names, [...new Set(names)])
  })

  test('has no broken link between its pages and files', () => {
    const links = pages.flatMap((page) => linksOf(page).map((target) => ({ page, target })))
    assert.ok(links.length > 20, `Only ${links.length} links were found.`)
    assert.deepEqual(
      links.filter(({ page, target }) => !resolves(page, target)),
      [],
    )
  })

  test('cites only pages and sections that exist', () => {
    const citations = [...modules, ...pages, ...filesBelow('test', '.txt')].flatMap((path) =>
      [...text(path).matchAll(/(?<![\w/])docs\/[\w/-]+\.md(?:#[\w-]+)?/g)].map(([target]) => ({
        path,
        target,
      })),
    )
    assert.ok(citations.length > 20, `Only ${citations.length} citations were found.`)
    assert.deepEqual(
      citations.filter(({ target }) => !resolves('README.md', target)),
      [],
    )
  })

  test('notices a link to a missing file or section', () => {
    const page = 'docs/explanation/protocol.md'
    assert.ok(resolves(page, '#replica-state'))
    for (const target of ['#missing', 'guarantees.md#prepare', 'missing.md'])
      assert.ok(!resolves(page, target), target)
  })

  test('explains every rule of the core, and names only rules and mutants that exist', () => {
    const named = (pattern: RegExp, source: string) =>
      new Set([...source.matchAll(pattern)].map(([, name]) => name))
    const protocol = pages
      .filter((page) => page.startsWith('docs/explanation/protocol'))
      .map(text)
      .join('\n')
    assert.deepEqual(
      named(/`rules\.(\w+)`/g, protocol),
      named(/^ {2}(\w+)\(/gm, text('src/consensus/paxos/rules.ts')),
    )
    const mutants = filesBelow('test/sim/core/mutants', '.ts').map(text).join('\n')
    assert.deepEqual(
      [...named(/\bmutant\s`?([\w-]+)/g, protocol)].filter((name) => !mutants.includes(`'${name}'`)),
      [],
    )
  })

  test('cites nothing outside the repository', () => {
    const outside = ['..', 'shared', ''].join('/')
    assert.deepEqual(
      [...modules, ...pages, 'package.json'].filter((path) => text(path).includes(outside)),
      [],
    )
    assert.match(text('LICENSE'), /Apache License\s+Version 2\.0/)
  })
})

/** Files that each break one rule, and the rule. */
const PLANTED: readonly (readonly [path: string, rule: string, source: string])[] = [
  ...Object.entries({
    unlisted: '../base/ids.ts',
    base: '../consensus/paxos/ballot.ts',
    'base/display': 'node:fs',
    'consensus/paxos': 'node:fs',
    'replication/storage': '../../consensus/paxos/paxos.ts',
    'replication/transport': '../storage/log-store.ts',
    'replication/hosting': '../../services/log/partition.ts',
    'services/log': '../metadata/controller.ts',
    'services/groups/machine': '../service.ts',
    'api/service': 'hono',
    'api/http': '../../services/log/partition.ts',
    broker: 'synod-client',
    'cli/client': '../../../clients/typescript/src/client.ts',
    cli: '../replication/errors.ts',
  }).map(
    ([folder, target]) => [`src/${folder}/planted.ts`, 'layers', `export { a } from '${target}'\n`] as const,
  ),
  ['src/api/http/routes/planted.ts', 'layers', 'export const b = Object.create(null).ports\n'],
  ['src/consensus/paxos/planted-clock.ts', 'no-restricted-globals', 'export const b = Date.now()\n'],
  ['src/consensus/paxos/planted-chance.ts', 'no-restricted-properties', 'export const b = Math.random()\n'],
  ['src/consensus/detector/planted.ts', 'no-restricted-globals', 'export const b = setTimeout(() => 1, 1)\n'],
  [
    'src/base/planted-cycle.ts',
    'no-cycle',
    "import { b } from './planted-cycle-back.ts'\nexport const a = (): unknown => b\n",
  ],
  [
    'src/base/planted-cycle-back.ts',
    'no-cycle',
    "import { a } from './planted-cycle.ts'\nexport const b = (): unknown => a\n",
  ],
  ['src/base/planted-float.ts', 'no-floating-promises', 'export function b(): void {\n  fetch("x")\n}\n'],
  [
    'src/base/planted-type.ts',
    'consistent-type-imports',
    "import { Slot } from './ids.ts'\nexport type B = Slot\n",
  ],
  [
    'src/base/planted-switch.ts',
    'switch-exhaustiveness-check',
    "export function b(a: 'x' | 'y'): void {\n  switch (a) {\n    case 'x':\n      return\n  }\n}\n",
  ],
  ...[
    'void socket._handle',
    "import { setFlagsFromString } from 'node:v8'",
    'export const { parser } = socket',
    "Reflect.get(server, '_sharedCreds')",
    'Object.assign(server, { httpAllowHalfOpen: true })',
    'export class B { _dump() {} }',
    'socket.push = () => true',
    "socket.emit('pause')",
    "socket.listeners('data')",
  ].map((source, index) => [`src/base/planted-private-${index}.ts`, 'public-interfaces', source] as const),
  ...["import { renameSync } from 'node:fs'", "import fs from 'node:fs/promises'", "open(path, 'wx')"].map(
    (source, index) => [`src/base/planted-write-${index}.ts`, 'durable-files', source] as const,
  ),
  ['src/base/planted-any.ts', 'no-explicit-any', 'export const b: any = 1\n'],
]

interface LintReport {
  readonly number_of_files: number
  readonly diagnostics: readonly { readonly code: string; readonly filename: string }[]
}

/** Type-aware, in `folder`, over its `src`. */
function lint(folder: string): LintReport {
  const program = resolve('node_modules/oxlint/bin/oxlint')
  const result = spawnSync(process.execPath, [program, '--type-aware', '--format', 'json', 'src'], {
    cwd: folder,
    encoding: 'utf8',
  })
  return JSON.parse(result.stdout) as LintReport
}

describe('the linter', () => {
  test('looks at every module and sees each kind of violation', (t) => {
    const folder = tempDir(t)
    for (const name of ['scripts', '.oxlintrc.json', 'tsconfig.json', 'package.json'])
      cpSync(name, join(folder, name), { recursive: true })
    symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
    // `npm run check` lints the real modules. Empty ones are enough to show that no path is ignored.
    const empty = sources.map((path) => [path, '', ''] as const)
    for (const [path, , source] of [...empty, ...PLANTED]) {
      mkdirSync(join(folder, dirname(path)), { recursive: true })
      writeFileSync(join(folder, path), source)
    }
    const report = lint(folder)
    assert.equal(report.number_of_files, new Set([...sources, ...PLANTED.map(([path]) => path)]).size)
    const unseen = PLANTED.filter(
      ([path, rule]) =>
        !report.diagnostics.some((each) => each.filename === path && each.code.includes(`(${rule})`)),
    )
    assert.deepEqual(
      unseen.map(([path, rule]) => `${path}: ${rule}`),
      [],
    )
  })
})
